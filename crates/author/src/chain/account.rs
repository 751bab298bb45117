//! A DittoAccount's address, creation and owner.

use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolCall;
use anyhow::{Context, bail};
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{Intent, Rpc, RpcError};

use crate::chain::owners::optional;
use crate::chain::wallet;
use crate::model::manifest::ManifestError;

alloy::sol! {
    struct Session { address sessionKey; uint48 validAfter; uint48 validUntil; bytes32 policyHash; }
    function createAccount(address owner, address module, Session[] sessions, bytes32 salt) returns (address);
    function signer() external view returns (address);
    function accountOf(address owner, address module, Session[] sessions, bytes32 salt) view returns (address);
}

/// The values that determine a DittoAccount and its address.
#[derive(Clone, Debug)]
pub struct NewAccount {
    pub factory: Address,
    pub owner: Address,
    /// The validator module to install.
    pub module: Address,
    /// Sessions that are open from the start, without limits on the chain.
    pub sessions: Vec<DittoValidatorModule::Session>,
    pub salt: B256,
}

impl NewAccount {
    /// The transaction that creates the account. Anybody can send it, also more than once.
    #[must_use]
    pub fn intent(&self) -> Intent {
        let what = format!("create an account of {}", self.owner);
        Intent {
            what,
            to: self.factory,
            value: U256::ZERO,
            data: createAccountCall::new(self.arguments()).abi_encode().into(),
        }
    }

    /// The account's address, whether or not it exists.
    ///
    /// # Errors
    /// When the factory does not answer.
    pub async fn address(&self, rpc: &Rpc, block: B256) -> anyhow::Result<Address> {
        let address = rpc.call(self.factory, &accountOfCall::new(self.arguments()), block).await;
        address.with_context(|| format!("{} does not answer as a DittoAccountFactory", self.factory))
    }

    /// The account's address, and whether it exists. Refuses one that has another owner by now.
    pub async fn find(&self, rpc: &Rpc, block: B256) -> anyhow::Result<(Address, bool)> {
        let account = self.address(rpc, block).await?;
        if wallet::code(rpc, account, block).await?.is_empty() {
            return Ok((account, false));
        }
        let current = optional(owner(rpc, account, block).await)
            .with_context(|| format!("cannot check who owns the existing account {account}"))?;
        // The creation's owner is assumed unless the account shows another one.
        if let Some(current) = current.flatten()
            && current != self.owner
        {
            bail!(ManifestError::new(
                "salt",
                format!("account {account} now belongs to {current}: choose another one")
            ));
        }
        Ok((account, true))
    }

    fn arguments(&self) -> (Address, Address, Vec<Session>, B256) {
        let sessions = self.sessions.iter().map(|session| Session {
            sessionKey: session.sessionKey,
            validAfter: session.validAfter,
            validUntil: session.validUntil,
            policyHash: session.policyHash,
        });
        (self.owner, self.module, sessions.collect(), self.salt)
    }
}

/// The address of an account's owner; `None` if it is zero. DittoAccount and OpenZeppelin's accounts with an ECDSA
/// signer expose it. For other accounts the call fails.
pub(crate) async fn owner(rpc: &Rpc, account: Address, block: B256) -> Result<Option<Address>, RpcError> {
    let owner = rpc.call(account, &signerCall {}, block).await?;
    Ok((!owner.is_zero()).then_some(owner))
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;
    use serde_json::{Value, json};

    use super::*;
    use crate::fixtures::{endpoint, revert};

    const ACCOUNT: Address = Address::repeat_byte(0xaa);
    const OWNER: Address = Address::repeat_byte(1);

    /// Finds an existing account that gives this answer about its signer.
    async fn find(signer: Result<Value, Value>) -> anyhow::Result<(Address, bool)> {
        let rpc = endpoint(move |method, params| match method {
            "eth_getCode" => Ok(json!("0x01")),
            _ if Address::deserialize(&params[0]["to"]).unwrap() == ACCOUNT => signer.clone(),
            _ => Ok(json!(ACCOUNT.into_word())),
        });
        let new = NewAccount {
            factory: Address::repeat_byte(2),
            owner: OWNER,
            module: Address::ZERO,
            sessions: Vec::new(),
            salt: B256::ZERO,
        };
        new.find(&rpc, B256::ZERO).await
    }

    #[tokio::test]
    async fn a_failed_request_does_not_confirm_the_owner() {
        assert_eq!(find(Ok(json!(OWNER.into_word()))).await.unwrap(), (ACCOUNT, true));
        assert_eq!(find(Err(revert(&[]))).await.unwrap(), (ACCOUNT, true));
        let transferred = find(Ok(json!(B256::with_last_byte(9)))).await.unwrap_err();
        assert!(transferred.to_string().contains("now belongs to"), "{transferred}");
        let failed = find(Err(json!({ "code": -32_603, "message": "internal error" }))).await.unwrap_err();
        assert!(failed.to_string().starts_with("cannot check who owns") && failed.is::<RpcError>(), "{failed:#}");
    }
}
