//! The gas terms that Glamsterdam's storage prices require: docs/spec/contracts.md.

use ditto_protocol::CHAINS;

use crate::bindings::AttestationCenter::{GasTerms, gasTermsCall};
use crate::contracts::Contract;
use crate::error::Result;
use crate::planner::Planner;

/// For a storage slot that costs 110,020 gas.
const GLAMSTERDAM: GasTerms =
    GasTerms { reserveBase: 170_000, reservePerOperation: 8_000, alone: 320_000, perOperation: 40_000, base: 350_000 };
const ETHEREUM: u64 = 1;

/// Whether the target chain has Glamsterdam's prices.
pub(crate) fn has_forked(planner: &mut Planner) -> Result<bool> {
    let remote = planner.fork(planner.target_chain())?.remote();
    Ok(remote.head.block_access_list_hash.is_some() || remote.storage_price().is_dear())
}

/// The entries of `[gas_terms]` for Glamsterdam.
pub(crate) fn entries() -> [String; 5] {
    [
        format!("reserve_base = {}", GLAMSTERDAM.reserveBase),
        format!("reserve_per_operation = {}", GLAMSTERDAM.reservePerOperation),
        format!("alone = {}", GLAMSTERDAM.alone),
        format!("per_operation = {}", GLAMSTERDAM.perOperation),
        format!("base = {}", GLAMSTERDAM.base),
    ]
}

pub(crate) fn remedy() -> String {
    format!("set `[gas_terms]` to at least {}, and run `apply`", entries().join(", "))
}

/// Reports terms that are too low, on a chain that has Glamsterdam or will get it.
pub(crate) fn warning(planner: &mut Planner, center: Contract) -> Result<Option<&'static str>> {
    if fit_glamsterdam(&planner.read(center, gasTermsCall {})?) {
        return Ok(None);
    }
    if has_forked(planner)? {
        return Ok(Some("too low for this chain's storage prices (Glamsterdam)"));
    }
    let will_fork = CHAINS.iter().any(|chain| chain.id == center.chain && chain.mainnet == ETHEREUM);
    Ok(will_fork.then_some("enough today, but they must rise before this chain activates Glamsterdam"))
}

fn fit_glamsterdam(terms: &GasTerms) -> bool {
    terms.reserveBase >= GLAMSTERDAM.reserveBase && terms.alone >= GLAMSTERDAM.alone && terms.base >= GLAMSTERDAM.base
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_default_that_the_fork_outgrows_is_too_low() {
        assert!(fit_glamsterdam(&GLAMSTERDAM));
        assert!(!fit_glamsterdam(&GasTerms { reserveBase: 60_000, ..GLAMSTERDAM }));
        assert!(!fit_glamsterdam(&GasTerms { alone: 120_000, ..GLAMSTERDAM }));
        assert!(!fit_glamsterdam(&GasTerms { base: 150_000, ..GLAMSTERDAM }));
    }
}
