//! An owner can stop at the modules of 0.1 to 0.3, and move from them to a successor.

#![allow(clippy::unwrap_used)]

use alloy::primitives::{Address, B256, U256, Uint};
use alloy::sol_types::{SolCall, SolInterface};
use ditto_chain::RpcError;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    DittoValidatorModuleCalls as Calls, Limits, Session, enableSessionCall, enableSessionWithLimitsCall,
    isInitializedCall, limitsOfCall, onUninstallCall, predecessorCall, revisionOfCall, revokeAllSessionsCall,
    revokeSessionCall, sessionKeysOfCall, sessionOfCall,
};
use ditto_protocol::edition::OutsideEdition;
use ditto_sandbox_api::Call;
use serde_json::{Value, json};

use crate::chain::network::Network;
use crate::chain::published::Registered;
use crate::chain::revision::{call, supersede};
use crate::fixtures::{ENTRY_POINT, GOOD, MODULE, call_data, endpoint, load, network, returned, revert, twice};
use crate::send::closing::Closing;
use crate::send::sessions::Move;
use crate::send::stopping;

const OLD: Address = Address::repeat_byte(2);
const ACCOUNT: Address = Address::ZERO;
const KEYS: [Address; 2] = [Address::repeat_byte(7), Address::repeat_byte(8)];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Release {
    /// It has neither `limitsOf` nor `revokeAllSessions`.
    First,
    /// The modules of 0.2 and 0.3 have the same functions.
    Second,
}

fn session(key: Address) -> Session {
    Session { sessionKey: key, validAfter: Uint::ZERO, validUntil: Uint::ZERO, policyHash: B256::repeat_byte(9) }
}

fn limits() -> Limits {
    crate::model::limits::from_policy(&load(GOOD).unwrap()).unwrap().encoded
}

/// The answer of an old module at which the account has two sessions. A missing function reverts without data.
fn old_module(release: Release, data: &[u8]) -> Result<Value, Value> {
    match Calls::abi_decode(data).unwrap() {
        Calls::isInitialized(_) => returned::<isInitializedCall>(&true),
        Calls::sessionKeysOf(_) => returned::<sessionKeysOfCall>(&KEYS.into()),
        Calls::sessionOf(asked) => returned::<sessionOfCall>(&session(asked.sessionKey)),
        Calls::limitsOf(_) if release == Release::Second => returned::<limitsOfCall>(&limits()),
        Calls::revokeAllSessions(_) if release == Release::Second => Ok(json!("0x")),
        _ => Err(revert(&[])),
    }
}

/// A network that still has an old module, and has not announced this release's edition.
fn old_network(release: Release) -> Network {
    let mut network = network(endpoint(move |_, params| match call_data(params) {
        (ENTRY_POINT, _) => Ok(json!(B256::ZERO)),
        (_, data) => old_module(release, &data),
    }));
    network.block.rules.outside = Some(OutsideEdition::Unannounced);
    network
}

/// A successor to which the account has not moved. `old` answers the calls to its predecessor.
fn successor(old: impl Fn(&[u8]) -> Result<Value, Value> + Send + Sync + 'static) -> Network {
    network(endpoint(move |_, params| {
        let (to, data) = call_data(params);
        if to == OLD {
            return old(&data);
        }
        match Calls::abi_decode(&data).unwrap() {
            Calls::predecessor(_) => returned::<predecessorCall>(&OLD),
            Calls::sessionKeysOf(_) => returned::<sessionKeysOfCall>(&Vec::new()),
            Calls::revisionOf(_) => returned::<revisionOfCall>(&U256::ZERO),
            Calls::revokeAllSessions(_) => Ok(json!("0x")),
            _ => Err(revert(&[])),
        }
    }))
}

/// The calls to one function of a module.
fn calls_of<C: SolCall>(module: Address, calls: &[Call]) -> Vec<C> {
    let to_module = calls.iter().filter(|call| Address::from(call.to) == module);
    to_module.filter_map(|call| C::abi_decode(&call.data).ok()).collect()
}

/// Whether a guard repeats this read.
fn is_guarded(guard: &Call, read: &impl SolCall) -> bool {
    let read = read.abi_encode();
    guard.data.windows(read.len()).any(|part| part == read)
}

fn revoke_each(module: Address) -> [Call; 2] {
    KEYS.map(|key| call(module, &revokeSessionCall { sessionKey: key }))
}

#[tokio::test]
async fn sessions_move_from_the_first_release_without_limits() {
    let network = successor(|data| old_module(Release::First, data));
    let Move { guard, calls, sessions } = Move::plan(&network, ACCOUNT).await.unwrap().unwrap();
    let opened = Vec::from_iter(calls_of::<enableSessionCall>(MODULE, &calls).into_iter().map(|call| call.session));
    assert_eq!((opened, sessions), (KEYS.map(session).into(), 2));
    assert_eq!(calls_of::<onUninstallCall>(OLD, &calls).len(), 1);
    assert!(is_guarded(&guard, &sessionOfCall { account: ACCOUNT, sessionKey: KEYS[0] }));
    assert!(
        !is_guarded(&guard, &limitsOfCall { account: ACCOUNT, sessionKey: KEYS[0] }),
        "a StateGuard reverts if it calls a missing function"
    );
}

#[tokio::test]
async fn sessions_move_from_later_releases_with_their_limits() {
    let network = successor(|data| old_module(Release::Second, data));
    let Move { guard, calls, .. } = Move::plan(&network, ACCOUNT).await.unwrap().unwrap();
    let opened = calls_of::<enableSessionWithLimitsCall>(MODULE, &calls);
    assert_eq!(Vec::from_iter(opened.into_iter().map(|call| call.limits)), [limits(), limits()]);
    assert!(is_guarded(&guard, &limitsOfCall { account: ACCOUNT, sessionKey: KEYS[0] }));
}

#[tokio::test]
async fn a_failed_request_does_not_drop_a_session_s_limits() {
    let failures = [
        Err(json!({ "code": -32_603, "message": "internal error" })),
        Err(json!({ "code": -32_000, "message": "out of gas" })),
        Ok(json!("0x")),
    ];
    for failure in failures {
        let network = successor(move |data| {
            if data.starts_with(&limitsOfCall::SELECTOR) { failure.clone() } else { old_module(Release::Second, data) }
        });
        let error = Move::plan(&network, ACCOUNT).await.err().unwrap();
        assert!(error.is::<RpcError>() && error.to_string().contains("limits"), "{error:#}");
    }
}

#[tokio::test]
async fn a_successor_revokes_the_sessions_at_its_predecessor() {
    for (release, expected) in
        [(Release::First, revoke_each(OLD).to_vec()), (Release::Second, vec![call(OLD, &revokeAllSessionsCall {})])]
    {
        let network = successor(move |data| old_module(release, data));
        let here = vec![call(MODULE, &revokeAllSessionsCall {})];
        let revocation = stopping::revoke(&network, ACCOUNT).await.unwrap();
        assert_eq!(revocation.calls, [here, expected, vec![supersede(&network, Address::ZERO)]].concat());
    }
}

#[tokio::test]
async fn an_owner_revokes_on_an_old_network() {
    for (release, expected) in [
        (Release::First, revoke_each(MODULE).to_vec()),
        (Release::Second, vec![call(MODULE, &revokeAllSessionsCall {})]),
    ] {
        let network = old_network(release);
        let revocation = stopping::revoke(&network, ACCOUNT).await.unwrap();
        assert_eq!(revocation.calls, [expected, vec![supersede(&network, Address::ZERO)]].concat());
        assert_eq!(revocation.ends_all, release == Release::Second);
    }
}

#[tokio::test]
async fn an_owner_pauses_and_cancels_on_an_old_network() {
    for release in [Release::First, Release::Second] {
        let network = old_network(release);
        let found = Registered { session: Some(session(KEYS[0])), ..twice() };
        let pause = stopping::pause(&network, &found, Some(5_000)).await.unwrap();
        let [paused] = &calls_of::<enableSessionCall>(MODULE, &pause.calls)[..] else { panic!("{:?}", pause.calls) };
        assert_eq!(paused.session, Session { validAfter: Uint::from(5_000), ..session(KEYS[0]) });

        let [end, _] = revoke_each(MODULE);
        let calls = stopping::cancel(&network, &found, &Closing::Ends).await.unwrap();
        assert!(is_guarded(&calls[0], &sessionOfCall { account: ACCOUNT, sessionKey: KEYS[0] }));
        assert_eq!(Vec::from_iter(calls.iter().filter(|call| Address::from(call.to) == MODULE)), [&end]);
    }
}
