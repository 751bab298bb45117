#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use alloy::primitives::Uint;
use alloy::sol_types::SolValue;
use ditto_chain::ContractsConfig;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    enableSessionCall, isInitializedCall, predecessorCall, restrictSessionCall, revisionOfCall, revokeAllSessionsCall,
    revokeSessionCall, sessionKeysOfCall, setSessionStartCall,
};

use super::*;
use crate::chain::block::{Block, Rules};
use crate::fixtures::{endpoint, revert, twice};
use crate::model::session::NEVER;

const ACCOUNT: Address = Address::repeat_byte(0xaa);
const MODULE: Address = Address::repeat_byte(1);
const OLD_MODULE: Address = Address::repeat_byte(2);
const ENTRY_POINT: Address = Address::repeat_byte(3);
const NOW: u64 = 1_000;

/// The account's state at the network's module.
#[derive(Clone, Copy, Default)]
struct Module {
    sessions: u8,
    /// Its sessions at the preceding network's module, if it still uses that.
    old_sessions: Option<u8>,
    /// The first release's module has no revisions, no predecessor, and no `revokeAllSessions`.
    is_first_release: bool,
}

fn network(module: Module) -> Network {
    let rpc = endpoint(move |_, params| {
        let to: Address = serde_json::from_value(params[0]["to"].clone()).unwrap();
        let data: Bytes = serde_json::from_value(params[0]["data"].clone()).unwrap();
        let selector: [u8; 4] = data[..4].try_into().unwrap();
        let answer = match selector {
            revokeAllSessionsCall::SELECTOR | revisionOfCall::SELECTOR | predecessorCall::SELECTOR
                if module.is_first_release =>
            {
                return Err(revert(&[]));
            }
            sessionKeysOfCall::SELECTOR => {
                let count = if to == MODULE { module.sessions } else { module.old_sessions.unwrap() };
                Vec::from_iter((1..=count).map(Address::with_last_byte)).abi_encode()
            }
            predecessorCall::SELECTOR => OLD_MODULE.abi_encode(),
            isInitializedCall::SELECTOR => (to == MODULE || module.old_sessions.is_some()).abi_encode(),
            _ => U256::ZERO.abi_encode(),
        };
        Ok(json!(Bytes::from(answer)))
    });
    Network {
        rpc: Arc::new(rpc),
        contracts: ContractsConfig {
            attestation_center: Address::ZERO,
            obls: Address::ZERO,
            hook: Address::ZERO,
            validator_module: MODULE,
            registry: Address::ZERO,
            entry_point: ENTRY_POINT,
        },
        schedule: None,
        first_block: 0,
        block: Block { number: 1, hash: B256::ZERO, timestamp: NOW, base_fee_per_gas: None, rules: Rules::default() },
        operator: None,
        chains: [].into(),
        account: None,
        flags: String::new(),
    }
}

/// The transactions that "Revoke all" asks of the account's own wallet; empty if it is done.
async fn revoke_all(module: Module) -> Vec<Value> {
    let request = json!({ "action": "revoke", "account": ACCOUNT, "from": ACCOUNT });
    match next(&network(module), &serde_json::from_value(request).unwrap()).await.unwrap() {
        Step::Done => Vec::new(),
        Step::Send { transaction, further } => [vec![transaction], further].concat(),
        other => panic!("{}", json!(other)),
    }
}

async fn revocation_targets(module: Module) -> Vec<Address> {
    let transactions = revoke_all(module).await;
    transactions.iter().map(|transaction| serde_json::from_value(transaction["to"].clone()).unwrap()).collect()
}

#[tokio::test]
async fn revoking_all_reaches_each_module_with_sessions_and_then_is_done() {
    let module = |sessions, old_sessions| Module { sessions, old_sessions, is_first_release: false };
    assert_eq!(revocation_targets(module(2, None)).await, [MODULE]);
    assert!(revocation_targets(module(0, None)).await.is_empty());
    assert_eq!(revocation_targets(module(1, Some(1))).await, [MODULE, OLD_MODULE, ENTRY_POINT]);
    assert_eq!(revocation_targets(module(0, Some(1))).await, [OLD_MODULE, ENTRY_POINT]);
    assert_eq!(revocation_targets(module(1, Some(0))).await, [MODULE, ENTRY_POINT]);
    assert!(revocation_targets(module(0, Some(0))).await.is_empty(), "the old module stays installed");
}

#[tokio::test]
async fn the_first_release_s_module_revokes_each_session() {
    let module = |sessions| Module { sessions, old_sessions: None, is_first_release: true };
    let transactions = revoke_all(module(2)).await;
    for key in [1, 2] {
        let data = Bytes::from(revokeSessionCall { sessionKey: Address::with_last_byte(key) }.abi_encode());
        assert_eq!(transactions[usize::from(key) - 1]["data"], json!(data));
    }
    assert!(revoke_all(module(0)).await.is_empty());
}

/// The selector of the call that an action still needs for a session with these times.
async fn change(network: &Network, action: Action, valid_after: u64, valid_until: u64) -> Option<[u8; 4]> {
    let mut found = twice();
    let session = found.session.as_mut().unwrap();
    session.validAfter = Uint::from(valid_after);
    session.validUntil = Uint::from(valid_until);
    let call = remaining_change(network, &found, action).await.unwrap()?;
    Some(call.data[..4].try_into().unwrap())
}

#[tokio::test]
async fn pausing_and_resuming_take_one_call_and_then_are_done() {
    for is_first_release in [false, true] {
        let network = network(Module { is_first_release, ..Module::default() });
        let pause = if is_first_release { enableSessionCall::SELECTOR } else { restrictSessionCall::SELECTOR };
        let resume = if is_first_release { enableSessionCall::SELECTOR } else { setSessionStartCall::SELECTOR };
        assert_eq!(change(&network, Action::Pause, 0, 0).await, Some(pause));
        assert_eq!(change(&network, Action::Pause, NOW + 1, 0).await, Some(pause), "a timed pause loses its end");
        assert_eq!(change(&network, Action::Pause, NEVER, 0).await, None);
        assert_eq!(change(&network, Action::Pause, NOW + 1, NOW + 1).await, None, "paused until the session ends");
        assert_eq!(change(&network, Action::Resume, NEVER, 0).await, Some(resume));
        assert_eq!(change(&network, Action::Resume, 0, 0).await, None);
        for action in [Action::Pause, Action::Resume] {
            assert_eq!(change(&network, action, 0, NOW).await, None, "an ended session stays ended");
            let revoked = Found { session: None, ..twice() };
            assert!(remaining_change(&network, &revoked, action).await.unwrap().is_none());
        }
    }
}

#[test]
fn a_cancelled_workflow_can_only_be_revoked() {
    let found = Found { cancelled: true, ..twice() };
    let is_refused = |action: &str| {
        let request = json!({ "action": action, "account": found.workflow.account, "from": ACCOUNT });
        refusal(&serde_json::from_value(request).unwrap(), &found).is_some()
    };
    assert_eq!(["pause", "resume", "revoke"].map(is_refused), [true, true, false]);
}
