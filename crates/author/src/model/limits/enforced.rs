//! The limits that `publish` gives a session: the author's own, and by default the policy's targets, functions, ether
//! and fee. The defaults apply per operation, so checking them writes no storage.

use alloy::primitives::U256;
use alloy::sol_types::SolValue;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Budget, Limits};
use ditto_protocol::terms::DataPrice;

use crate::model::limits::encoded::{MAX_BUDGETS, MAX_BYTES, MAX_RULES, fee_rule, limit_ether};
use crate::model::manifest::{Manifest, ManifestError};

/// Gas that the fee limit allows besides the calls. A session outlives forks and changes of the network's terms, so
/// this covers validation under Glamsterdam (464,000), the certificate's share and about 25 kB of call data.
const OVERHEAD_GAS: u64 = 1_000_000;
/// Wei that the fee limit allows for a rollup's data fee, which does not follow the gas price: 0.0005 ether.
const DATA_FEE: u64 = 500_000_000_000_000;

/// Whether the chain limits a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Enforced {
    Limited(Limits),
    Unlimited(Reason),
}

/// Why a session has no limits. The text is a sentence without its full stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Reason {
    #[error("`policy.enforce_on_chain` is false")]
    Requested,
    #[error("A follower gets limits by listing the calls in [[policy.allow]]")]
    CuratorDecides,
    #[error("The policy has more entries than the {MAX_RULES} that the validator module takes, so split the workflow")]
    TooLarge,
}

impl Enforced {
    /// Decides a session's limits. `current` are those that it has.
    ///
    /// Default limits are dropped if the module cannot hold them, which `daily::require` refuses for a new publication. The
    /// author's own limits never are, and a session loses its limits only on request.
    pub(crate) fn decide(manifest: &Manifest, current: &Limits) -> Result<Self, ManifestError> {
        let requested =
            crate::model::limits::explicit(manifest)?.is_some() || manifest.policy.enforce_on_chain == Some(true);
        if manifest.policy.enforce_on_chain == Some(false) {
            return Ok(Self::Unlimited(Reason::Requested));
        }
        // Limits on the chain would block every update that needs another call.
        if manifest.policy.is_curators && !requested {
            return Ok(Self::Unlimited(Reason::CuratorDecides));
        }
        let required = requested || !current.rules.is_empty();
        match crate::model::limits::from_policy(manifest).map(|limits| with_defaults(limits.encoded, manifest)) {
            Ok(limits) => Ok(Self::Limited(limits)),
            Err(error) if required => Err(error),
            Err(_) => Ok(Self::Unlimited(Reason::TooLarge)),
        }
    }

    /// Decides the limits of a session that has none yet.
    pub(crate) fn for_new_session(manifest: &Manifest) -> Result<Self, ManifestError> {
        Self::decide(manifest, &Limits { rules: Vec::new(), budgets: Vec::new() })
    }

    /// Also requires the arguments of the manifest's `[[steps]]`.
    pub(crate) fn with_steps(mut self, manifest: &Manifest) -> Self {
        if let Self::Limited(limits) = &mut self {
            crate::model::limits::steps::fix_arguments(limits, manifest);
        }
        self
    }

    /// Warns about a session that the chain does not limit.
    pub(crate) fn warning(&self) -> Option<String> {
        let Self::Unlimited(reason) = self else { return None };
        Some(format!(
            "the session has no limits on the chain. Only operators check the policy: more than two thirds of their power \
             together could take everything that the account has, until the session ends. {reason}"
        ))
    }

    pub(crate) fn limits(&self) -> Option<&Limits> {
        match self {
            Self::Limited(limits) => Some(limits),
            Self::Unlimited(_) => None,
        }
    }
}

/// Adds the limits on an operation's fee and ether, as far as the module has room for them.
fn with_defaults(own: Limits, manifest: &Manifest) -> Limits {
    let mut limits = own.clone();
    if limits.budgets.len() < MAX_BUDGETS {
        limit_ether(&mut limits, Budget { maxPerOperation: manifest.policy.max_value.0, maxPerDay: U256::ZERO });
    }
    if manifest.policy.daily_fees().is_none() && limits.rules.len() < MAX_RULES {
        limits.rules.push(fee_rule(fee_limit(manifest), 0));
    }
    if limits.abi_encode().len() > MAX_BYTES { own } else { limits }
}

/// The default limit on an operation's fee. It depends only on the manifest, so that publishing it again
/// changes nothing.
pub(super) fn fee_limit(manifest: &Manifest) -> U256 {
    let paymaster = manifest
        .paymaster
        .as_ref()
        .map_or(U256::ZERO, |paymaster| U256::from(paymaster.verification_gas) + U256::from(paymaster.post_op_gas));
    let gas = U256::from(manifest.policy.max_call_gas) + U256::from(OVERHEAD_GAS) + paymaster;
    let data = DataPrice::of(manifest.target_chain).map_or(0, |_| DATA_FEE);
    gas.saturating_mul(manifest.policy.max_fee_per_gas.0).saturating_add(U256::from(data))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{Address, B256};
    use ditto_chain::StoragePrice;

    use super::*;
    use crate::chain::block::Block;
    use crate::chain::cost;
    use crate::fixtures::{GOOD, load};
    use crate::model::limits::onchain::{refused, refused_fee};
    use crate::model::manifest::AllowTable;

    const NONE: Limits = Limits { rules: Vec::new(), budgets: Vec::new() };

    #[test]
    fn targets_ether_and_fee_are_limited_by_default() {
        let manifest = load(GOOD).unwrap();
        let enforced = Enforced::decide(&manifest, &NONE).unwrap();
        let limits = enforced.limits().unwrap();
        let pay = |to, times| {
            refused(
                limits,
                &[],
                std::iter::repeat_n(
                    (Address::with_last_byte(to), manifest.policy.allow[0].max_value.0, &[][..]),
                    times,
                ),
            )
        };
        assert_eq!(pay(1, 1), None);
        assert!(pay(9, 1).is_some() && pay(1, 100).is_some());

        let rules = crate::chain::block::Rules { storage: StoragePrice(110_020), ..Default::default() };
        let block = Block { number: 1, hash: B256::ZERO, timestamp: 0, base_fee_per_gas: Some(1), rules };
        let fee = manifest.policy.max_fee_per_gas.0.to();
        let highest = cost::max_run_cost(&block, manifest.policy.max_call_gas, fee, None, None);
        assert_eq!(refused_fee(limits, &[], highest), None);
        assert!(refused_fee(limits, &[], highest * U256::from(2)).is_some());
    }

    #[test]
    fn only_the_defaults_give_way() {
        let mut manifest = load(GOOD).unwrap();
        let is_limited = |manifest: &Manifest, current: &Limits| {
            Enforced::decide(manifest, current).map(|enforced| enforced.limits().is_some()).ok()
        };
        let some = crate::model::limits::from_policy(&manifest).unwrap().encoded;
        let mut large = manifest.clone();
        let entry = |last| AllowTable { target: Address::with_last_byte(last), ..manifest.policy.allow[0].clone() };
        large.policy.allow = (1..=MAX_RULES as u8 + 1).map(entry).collect();
        assert_eq!(is_limited(&large, &NONE), Some(false));
        assert_eq!(is_limited(&large, &some), None);
        large.policy.enforce_on_chain = Some(true);
        assert_eq!(is_limited(&large, &NONE), None);

        assert_eq!(is_limited(&manifest, &some), Some(true));
        manifest.policy.enforce_on_chain = Some(false);
        assert_eq!(is_limited(&manifest, &some), Some(false));
        manifest.policy.max_fees_per_day = "1 ether".parse().ok();
        assert_eq!(is_limited(&manifest, &some), None);
    }
}
