//! Curated workflows: a session or a workflow names a curator instead of a policy or code.
//!
//! A curator announces versions of both under a name, in the contract `Curators`. The owner of an account publishes a
//! [`Follow`] with that name, the initial version, a notice period for later ones, and the owner's outer limits.
//! Its hash replaces the policy's in the session, and the code's in the workflow. Operators read the
//! versions at each slot's pin, so all of them change to an update in the same slot.

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol;
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::curators::Curators::Version;
use ditto_chain::bindings::curators::{self, Curators};
use ditto_chain::{Request, RpcError};

use crate::policy::{self, Policy};

/// The first bytes of a published [`Follow`]. No script begins with a zero byte.
const MAGIC: &[u8; 16] = b"\0ditto/follow/1\0";

sol! {
    struct Followed {
        address curator;
        bytes32 name;
        uint64 notice;
        uint64 version;
        uint64 since;
        bytes within;
    }
}

/// The terms that an owner signs to follow a curator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Follow {
    /// The address that announces versions.
    pub curator: Address,
    /// The name under which it announces them: UTF-8, padded with zeros.
    pub name: B256,
    /// Seconds between an announcement and the time from which the version is in force for this follower.
    pub notice: u64,
    /// The number of the version that is in force from the beginning: the owner has read it.
    pub version: u64,
    /// When the account began to follow, in Unix seconds. Versions withdrawn earlier never come into force.
    pub since: u64,
    /// Limits every version ([`Policy::within`]).
    pub within: Policy,
}

/// A version that is in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InForce {
    /// Its number, from 1.
    pub number: u64,
    /// keccak256 of the code.
    pub code: B256,
    /// keccak256 of the policy.
    pub policy: B256,
}

impl Follow {
    /// Reads published content; `None` if it is anything else, such as code.
    #[must_use]
    pub fn read(content: &[u8]) -> Option<Self> {
        let encoded = content.strip_prefix(MAGIC)?;
        let followed = Followed::abi_decode(encoded).ok()?;
        let Followed { curator, name, notice, version, since, within } = followed;
        let follow = Self { curator, name, notice, version, since, within: policy::read(&within).ok()? };
        // Only the canonical encoding is accepted, so that equal sessions have equal hashes.
        (follow.encode() == content).then_some(follow)
    }

    /// The content to publish.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let Self { curator, name, notice, version, since, ref within } = *self;
        let within = within.abi_encode().into();
        let followed = Followed { curator, name, notice, version, since, within };
        [&MAGIC[..], &followed.abi_encode()].concat()
    }

    /// From when a later version than the signed one is in force, in Unix seconds, unless it is withdrawn before.
    #[must_use]
    pub fn applies_from(&self, later: &Version) -> u64 {
        later.announcedAt.saturating_add(self.notice).max(self.since)
    }

    /// Which of these versions is in force at a time, in Unix seconds. `None` if there is no such version.
    ///
    /// For an account that has followed the name since version 1, this is what the contract's `inForce` returns.
    #[must_use]
    pub fn in_force(&self, versions: &[Version], time: u64) -> Option<InForce> {
        let is_in_force = |(number, version): &(u64, &Version)| {
            let from = self.applies_from(version);
            // A version that is withdrawn later stays in force, because a rollback would come without notice.
            let waited = from <= time && (version.withdrawnAt == 0 || version.withdrawnAt >= from);
            *number == self.version || (*number > self.version && waited)
        };
        let (number, version) = (1..).zip(versions).filter(is_in_force).last()?;
        Some(InForce { number, code: version.codeHash, policy: version.policyHash })
    }
}

/// Asks for all versions that a curator announced under a name, by the state of a block. The contract limits how many
/// there can be.
#[must_use]
pub fn request(registry: Address, (curator, name): (Address, B256), block: B256) -> Request {
    Request::call(curators::ADDRESS, &Curators::versionsCall { registry, curator, name }.abi_encode(), block)
}

/// Reads the answer to [`request`], the first version first. The chain returns nothing where nobody has deployed the
/// contract yet.
#[must_use]
pub fn versions(answer: &Bytes) -> Vec<Version> {
    Curators::versionsCall::abi_decode_returns(answer).unwrap_or_default()
}

/// The version that is in force at a pin.
///
/// # Errors
/// When the endpoint does not answer.
#[cfg(not(target_family = "wasm"))]
pub async fn at_pin(
    node: &ditto_chain::Batcher,
    registry: Address,
    follow: &Follow,
    pin: &ditto_chain::Head,
) -> Result<Option<InForce>, RpcError> {
    let answer = node.ask(request(registry, (follow.curator, follow.name), pin.hash)).await?;
    let answer: Bytes = serde_json::from_str(answer.get())
        .map_err(|error| RpcError::shape(node.rpc().chain(), format!("the curator's versions: {error}")))?;
    Ok(follow.in_force(&versions(&answer), pin.timestamp))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::{FixedBytes, U256, keccak256};
    use proptest::prelude::*;

    use super::*;
    use crate::policy::Rule;

    fn follow() -> Follow {
        let rule = Rule { target: Address::repeat_byte(1), selector: FixedBytes([1, 2, 3, 4]), maxValue: U256::ZERO };
        let within = Policy { rules: vec![rule], maxValuePerOp: U256::ZERO, maxCallGas: 5, maxFeePerGas: 6 };
        let (curator, name) = (Address::repeat_byte(7), B256::right_padding_from(b"vault"));
        Follow { curator, name, notice: 600, version: 1, since: 0, within }
    }

    /// Versions that were announced, and withdrawn, at these times.
    fn announced(times: &[(u64, u64)]) -> Vec<Version> {
        let version = |(announced_at, withdrawn_at): &(u64, u64)| Version {
            codeHash: B256::ZERO,
            policyHash: B256::ZERO,
            announcedAt: *announced_at,
            withdrawnAt: *withdrawn_at,
        };
        times.iter().map(version).collect()
    }

    #[test]
    fn a_follow_is_neither_script_nor_calls() {
        assert_eq!(Follow::read(&follow().encode()), Some(follow()));
        for other in [&b"export default {}"[..], b"", b"\0ditto/calls/1\0\0", MAGIC] {
            assert_eq!(Follow::read(other), None);
        }
        assert_eq!(crate::registry::declared_calls(&follow().encode()), None);
        assert!(policy::read(&follow().encode()).is_err(), "it is no policy");
    }

    #[test]
    fn the_contract_is_where_its_bytecode_leads() {
        let at = curators::DEPLOYER.create2(B256::ZERO, keccak256(&Curators::BYTECODE));
        assert_eq!(
            at,
            curators::ADDRESS,
            "the bytecode has changed: write this address into crates/chain/src/contracts/bindings.rs"
        );
    }

    #[test]
    fn without_the_contract_nothing_is_in_force() {
        let in_force = |answer: Bytes| follow().in_force(&versions(&answer), 1_000);
        assert_eq!(in_force(Bytes::new()), None);
        assert_eq!(in_force(Curators::versionsCall::abi_encode_returns(&Vec::new()).into()), None, "an unknown name");
    }

    #[test]
    fn the_signed_version_begins_and_later_ones_wait() {
        let versions = announced(&[(1_000, 0), (2_000, 0), (3_000, 0)]);
        let at = |version, time| {
            let follow = Follow { version, since: 2_500, ..follow() };
            follow.in_force(&versions, time).map(|version| version.number)
        };
        assert_eq!([at(2, 2_500), at(2, 3_599), at(2, 3_600)], [Some(2), Some(2), Some(3)]);
        assert_eq!([at(1, 2_499), at(1, 2_600)], [Some(1), Some(2)], "it had waited when the account began to follow");
        assert_eq!(at(4, 5_000), None, "a version that does not exist");
    }

    #[test]
    fn a_withdrawn_version_never_begins_and_never_ends() {
        let versions = announced(&[(1_000, 0), (2_000, 2_700)]);
        let at = |since, time| {
            let follow = Follow { since, ..follow() };
            follow.in_force(&versions, time).map(|version| version.number)
        };
        assert_eq!([at(0, 2_650), at(0, 9_000)], [Some(2); 2], "it was in force when it was withdrawn");
        assert_eq!([at(2_701, 2_701), at(2_701, 9_000)], [Some(1); 2], "a later follower never gets it");
        let early = announced(&[(1_000, 0), (2_000, 2_599)]);
        assert_eq!(follow().in_force(&early, 9_000).map(|version| version.number), Some(1), "withdrawn in time");
    }

    proptest! {
        #[test]
        fn one_meaning_has_one_form(at: usize, flip in 1_u8.., more in proptest::collection::vec(any::<u8>(), 0..40)) {
            let mut changed = follow().encode();
            let at = at % changed.len();
            changed[at] ^= flip;
            changed.extend(&more);
            if let Some(read) = Follow::read(&changed) {
                prop_assert_ne!(&read, &follow());
                prop_assert_eq!(read.encode(), changed);
            }
        }

        #[test]
        fn the_version_in_force_never_goes_back(
            history in proptest::collection::vec((1_u64..500, proptest::option::of(0_u64..1_500)), 1..9),
            version in 0_usize..9,
            later in 0_u64..2_000,
        ) {
            let mut times: Vec<(u64, u64)> = Vec::new();
            for (pause, withdrawn) in history {
                let at = times.last().map_or(0, |last| last.0) + pause;
                times.push((at, withdrawn.map_or(0, |after| at + after)));
            }
            let version = version % times.len();
            let since = times[version].0 + later;
            let follow = Follow { version: version as u64 + 1, since, ..follow() };
            let mut before = 0;
            for time in (since..since + 8_000).step_by(20) {
                // The chain does not know yet what happens later.
                let known = times.iter().filter(|(announced_at, _)| *announced_at <= time);
                let known: Vec<_> = known.map(|(at, gone)| (*at, if *gone <= time { *gone } else { 0 })).collect();
                let now = follow.in_force(&announced(&known), time).unwrap().number;
                prop_assert!(now >= before, "{now} after {before} at {time}: {known:?}");
                before = now;
            }
        }
    }
}
