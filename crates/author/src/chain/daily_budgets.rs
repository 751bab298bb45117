//! Finds the contract that keeps a module's daily budgets.

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::dailyBudgetsCall;
use ditto_chain::{Rpc, RpcError};

use crate::chain::owners::optional;

/// `None` for a module of release 1.0.0-rc.3 or earlier. That keeps the budgets itself, and charges them for reverted runs too.
pub(crate) async fn contract(rpc: &Rpc, module: Address, block: B256) -> Result<Option<Address>, RpcError> {
    match rpc.call(module, &dailyBudgetsCall {}, block).await {
        // An earlier module reverts. An unreadable answer must not pass for one, because `publish` would raise a limit.
        Err(error @ (RpcError::Shape { .. } | RpcError::TooLarge { .. })) => Err(error),
        answer => optional(answer),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::fixtures::{endpoint, revert};

    async fn answering(answer: Result<Value, Value>) -> Result<Option<Address>, RpcError> {
        contract(&endpoint(move |_, _| answer.clone()), Address::ZERO, B256::ZERO).await
    }

    #[tokio::test]
    async fn only_a_revert_means_an_earlier_module() {
        let budgets = Address::repeat_byte(7);
        assert_eq!(answering(Ok(json!(budgets.into_word()))).await, Ok(Some(budgets)));
        assert_eq!(answering(Err(revert(&[]))).await, Ok(None));
        assert!(answering(Ok(json!("0x"))).await.is_err());
        assert!(answering(Err(json!({ "code": -32_603, "message": "internal error" }))).await.is_err());
    }
}
