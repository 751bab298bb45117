//! State between runs. The registry stores it by account and session, so all versions of a workflow share it.
//!
//! The SDK reads it like any contract's value, and appends the call that saves it.

use alloy::primitives::{Address, Bytes};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::registry::WorkflowRegistry::saveStateCall;
use ditto_sandbox_api::Call;
use serde_json::{Value, json};

/// Most bytes of a state, as in the registry's contract.
pub const MAX_STATE: usize = 256;

/// Where an account stores a workflow's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Store {
    pub registry: Address,
    pub session_key: Address,
}

impl Store {
    /// The entry for a run's `additions`. With `bytes`, the run uses them instead of reading the chain.
    #[must_use]
    pub fn addition(self, target_chain: u64, bytes: Option<&Bytes>) -> (String, Value) {
        let mut input =
            json!({ "chain": target_chain.to_string(), "registry": self.registry, "sessionKey": self.session_key });
        if let Some(bytes) = bytes {
            input["bytes"] = json!(bytes);
        }
        ("state".to_owned(), input)
    }

    /// The call that saves a state.
    #[must_use]
    pub fn save(self, state: Bytes) -> Call {
        let data = saveStateCall { sessionKey: self.session_key, state }.abi_encode();
        Call { to: self.registry.into_array(), value: [0; 32], data }
    }

    /// Separates a run's own calls from the state that its last call saves.
    #[must_use]
    pub fn split(self, calls: &[Call]) -> (&[Call], Option<Bytes>) {
        let saved = calls.split_last().and_then(|(last, own)| {
            let state = saveStateCall::abi_decode(&last.data).ok()?.state;
            (self.save(state.clone()) == *last).then_some((own, Some(state)))
        });
        saved.unwrap_or((calls, None))
    }

    /// Checks that the run's own calls save no state. A policy does not restrict arguments, so its rule would also
    /// cover the account's other workflows.
    ///
    /// # Errors
    /// Names the first call that does.
    pub fn check(self, calls: &[Call]) -> Result<(), DirectSave> {
        let saves =
            |call: &Call| Address::from(call.to) == self.registry && call.data.starts_with(&saveStateCall::SELECTOR);
        let (own_calls, _) = self.split(calls);
        match own_calls.iter().position(saves) {
            Some(index) => Err(DirectSave(index)),
            None => Ok(()),
        }
    }
}

/// The call with this index saves state itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("call {0}: a workflow saves only its own state, by returning {{ calls, state }}")]
pub struct DirectSave(usize);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_last_call_for_the_own_session_is_a_save() {
        let store = Store { registry: Address::repeat_byte(1), session_key: Address::repeat_byte(2) };
        let save = store.save("1".into());
        let elsewhere = Call { to: [3; 20], ..save.clone() };
        let both = [elsewhere, save.clone()];
        assert_eq!((store.split(&both), store.check(&both)), ((&both[..1], Some("1".into())), Ok(())));
        assert_eq!(store.split(&both[..1]), (&both[..1], None));
        let foreign = Store { session_key: Address::ZERO, ..store }.save("1".into());
        for wrong in [foreign, Call { value: [1; 32], ..save.clone() }] {
            assert_eq!(store.check(&[wrong.clone(), save.clone()]), Err(DirectSave(0)));
            assert_eq!(store.check(&[wrong]), Err(DirectSave(0)));
        }
    }
}
