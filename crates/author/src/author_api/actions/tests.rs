#![allow(clippy::unwrap_used)]

use alloy::primitives::Uint;
use alloy::sol_types::SolValue;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    enableSessionCall, isInitializedCall, predecessorCall, restrictSessionCall, revisionOfCall, revokeAllSessionsCall,
    revokeSessionCall, sessionKeysOfCall, setSessionStartCall,
};
use ditto_workflow::history::recent::Recent;

use super::*;
use crate::author_api::directory::Directory;
use crate::author_api::overview;
use crate::fixtures::{self, ENTRY_POINT, MODULE, NOW, endpoint, revert, twice};
use crate::model::session::NEVER;

const ACCOUNT: Address = Address::repeat_byte(0xaa);
const OLD_MODULE: Address = Address::repeat_byte(2);
const SIGNER: Address = Address::repeat_byte(0xbb);

/// The account's state at the network's module.
#[derive(Clone, Copy, Default)]
struct Module {
    sessions: u8,
    /// Its sessions at the preceding network's module, if it still uses that.
    old_sessions: Option<u8>,
    /// The first release's module has no revisions, no predecessor, and no `revokeAllSessions`.
    is_first_release: bool,
}

/// A network without workflows. The account is a Safe without funds or an adapter, and has one signer.
fn network(module: Module) -> Network {
    let rpc = endpoint(move |method, params| {
        match method {
            "eth_call" => {}
            "eth_getCode" => return Ok(json!("0x00")),
            "eth_getBalance" => return Ok(json!("0x0")),
            _ => return Err(json!({ "code": -32_601, "message": "method not found" })),
        }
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
            getOwnersCall::SELECTOR => vec![SIGNER].abi_encode(),
            getThresholdCall::SELECTOR => U256::ONE.abi_encode(),
            _ => U256::ZERO.abi_encode(),
        };
        Ok(json!(Bytes::from(answer)))
    });
    fixtures::network(rpc)
}

/// The transactions that an action for the whole account asks of this wallet; empty if it is done.
async fn transactions(module: Module, action: &str, from: Address) -> Vec<Value> {
    let request = json!({ "action": action, "account": ACCOUNT, "from": from });
    match next(&network(module), &serde_json::from_value(request).unwrap()).await.unwrap() {
        Step::Done => Vec::new(),
        Step::Send { transaction, further, .. } => [vec![transaction], further].concat(),
        other => panic!("{}", json!(other)),
    }
}

/// The transactions that "Revoke all" asks of the account's own wallet.
async fn revoke_all(module: Module) -> Vec<Value> {
    transactions(module, "revoke", ACCOUNT).await
}

fn targets(transactions: &[Value]) -> Vec<Address> {
    transactions.iter().map(|transaction| serde_json::from_value(transaction["to"].clone()).unwrap()).collect()
}

async fn revocation_targets(module: Module) -> Vec<Address> {
    targets(&revoke_all(module).await)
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

/// An account that has not moved from the preceding network.
fn at_predecessor(old_sessions: u8) -> Module {
    Module { old_sessions: Some(old_sessions), ..Module::default() }
}

#[tokio::test]
async fn revoking_all_is_offered_while_only_the_predecessor_has_sessions() {
    for (old_sessions, is_offered) in [(1, true), (0, false)] {
        let network = network(at_predecessor(old_sessions));
        let (page, _) =
            overview::page(&network, ACCOUNT, &Directory::default(), None, &Recent::default()).await.unwrap();
        assert_eq!(page.contains(">Revoke all</button>"), is_offered, "{page}");
    }
}

#[tokio::test]
async fn closing_ends_the_predecessor_s_sessions_and_then_is_done() {
    let closing = transactions(at_predecessor(1), "close", ACCOUNT).await;
    assert_eq!(targets(&closing), [MODULE, OLD_MODULE, ENTRY_POINT]);
    assert!(transactions(at_predecessor(0), "close", ACCOUNT).await.is_empty(), "the old module stays installed");
}

#[tokio::test]
async fn a_safe_that_closes_call_by_call_skips_the_module_without_sessions() {
    let closing = transactions(at_predecessor(1), "close", SIGNER).await;
    assert_eq!(targets(&closing), [ACCOUNT]);
    let data: Bytes = serde_json::from_value(closing[0]["data"].clone()).unwrap();
    let executed = execTransactionCall::abi_decode(&data).unwrap();
    assert_eq!(executed.to, OLD_MODULE);
    assert_eq!(executed.data[..], revokeAllSessionsCall::SELECTOR);
    assert!(transactions(at_predecessor(0), "close", SIGNER).await.is_empty());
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
            let revoked = Registered { session: None, ..twice() };
            assert!(remaining_change(&network, &revoked, action).await.unwrap().is_none());
        }
    }
}

#[test]
fn a_cancelled_workflow_can_only_be_revoked() {
    let found = Registered { cancelled: true, ..twice() };
    let is_refused = |action: &str| {
        let request = json!({ "action": action, "account": found.workflow.account, "from": ACCOUNT });
        refusal(&serde_json::from_value(request).unwrap(), &found).is_some()
    };
    assert_eq!(["pause", "resume", "revoke"].map(is_refused), [true, true, false]);
}
