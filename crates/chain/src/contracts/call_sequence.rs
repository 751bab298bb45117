//! The binding of `CallSequence`, which simulates operations' calls in order, on one state.

use alloy::primitives::U256;
use ditto_protocol::userop::UserOperation;

alloy::sol!(
    #[derive(Debug, PartialEq, Eq)]
    CallSequence,
    "../../abi/CallSequence.json"
);

/// What an operation would do at its place in a sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepResult {
    Succeeds = 1,
    Reverts = 2,
    /// It has executed already, or another operation with its nonce has.
    NonceUsed = 3,
}

impl StepResult {
    /// The results that `run` returns, up to the first invalid one.
    #[must_use]
    pub fn read(returned: &[u8]) -> Vec<Self> {
        let all = [Self::Succeeds, Self::Reverts, Self::NonceUsed];
        returned.iter().map_while(|byte| all.into_iter().find(|result| *result as u8 == *byte)).collect()
    }
}

impl From<&UserOperation> for CallSequence::Step {
    fn from(op: &UserOperation) -> Self {
        Self { account: op.sender, nonce: op.nonce, callGas: U256::from(op.call_gas), callData: op.call_data.clone() }
    }
}
