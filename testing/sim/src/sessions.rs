//! The sessions of jobs that send ether, redeem a grant or follow the curator, and the curator's releases.
//!
//! The simulated module derives a session's policy from its key, so the key's last bytes hold the policy's numbers.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::registry::WorkflowRegistry::saveStateCall;
use ditto_model::Version;
use ditto_workflow::curated::Follow;
use ditto_workflow::policy::{PER_FOLLOWER, Policy, Rule};

use crate::chain::REGISTRY;
use crate::chain::token::{GRANTS, OTHER_TOKEN, TOKEN, redeemDelegationsCall, transferCall};

/// The usual limits of a policy: in gas, and in wei per gas.
pub const MAX_CALL_GAS: u64 = 1_000_000;
pub const MAX_FEE: u128 = 1_000_000_000_000;
const CURATOR: Address = Address::repeat_byte(0xc0);
/// The first bytes of such a session's key.
const PREFIX: [u8; 4] = *b"job ";
/// A release's code, before its number.
const RELEASE: &str = "export default () => []; // release ";

/// The session key for a version. A follower's notice must not be 0.
#[must_use]
pub fn key(version: &Version) -> Address {
    let notice = version.notice.unwrap_or(0);
    Address::from_slice(&[&PREFIX[..], &version.max_value.to_be_bytes(), &notice.to_be_bytes()].concat())
}

/// What the owner signed for a [`key`]; `None` for another session.
#[must_use]
pub fn signed(session: Address) -> Option<Bytes> {
    let numbers = session.as_slice().strip_prefix(&PREFIX)?;
    let within = policy(u64::from_be_bytes(*numbers.first_chunk()?));
    Some(match u64::from_be_bytes(*numbers.last_chunk()?) {
        0 => within.abi_encode().into(),
        notice => Follow { curator: CURATOR, name: B256::ZERO, notice, version: 1, since: 0, within }.encode().into(),
    })
}

/// The code and the policy of a release. Every second one leaves the token's address to its followers.
#[must_use]
pub fn release(number: u64, max_value: u64) -> [Bytes; 2] {
    let mut policy = policy(max_value);
    for rule in policy.rules.iter_mut().filter(|rule| rule.target == TOKEN && number % 2 == 1) {
        rule.target = PER_FOLLOWER;
    }
    [format!("{RELEASE}{number}").into_bytes().into(), policy.abi_encode().into()]
}

/// The number of the release with this code.
#[must_use]
pub fn release_of(code: &[u8]) -> Option<u64> {
    std::str::from_utf8(code).ok()?.strip_prefix(RELEASE)?.parse().ok()
}

fn policy(max_value: u64) -> Policy {
    let rules = vec![
        Rule { target: TOKEN, selector: transferCall::SELECTOR.into(), maxValue: U256::from(max_value) },
        Rule { target: OTHER_TOKEN, selector: transferCall::SELECTOR.into(), maxValue: U256::ZERO },
        Rule { target: GRANTS, selector: redeemDelegationsCall::SELECTOR.into(), maxValue: U256::ZERO },
        Rule { target: REGISTRY, selector: saveStateCall::SELECTOR.into(), maxValue: U256::ZERO },
    ];
    Policy { rules, maxValuePerOp: U256::from(max_value), maxCallGas: MAX_CALL_GAS.into(), maxFeePerGas: MAX_FEE }
}
