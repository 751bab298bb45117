//! Tests the contracts' hot paths before and after Glamsterdam: validation, `submit`, the handover and `handleOps`,
//! with the gas limits of operators and submitters.

use ditto_chain::StoragePrice;
use ditto_chain::storage_price::{PROBE, PROBE_GAS};
use ditto_forks::{Recorded, Submission};
use ditto_settlement::submit::gas;
use revm::primitives::U256;
use revm::primitives::hardfork::SpecId::{self, AMSTERDAM, OSAKA, PRAGUE};

/// The submitters' default configuration.
const MARGIN: u64 = 15;
/// The network's default for cheap storage.
const USUAL: u64 = 100_000;

fn limit(submission: &Submission) -> u64 {
    gas::limit(&submission.data, submission.operations, 4, submission.required, MARGIN)
}

fn price(recorded: &Recorded, fork: SpecId) -> StoragePrice {
    StoragePrice(recorded.run(&PROBE, PROBE_GAS, fork).to())
}

/// The least tried gas for validation with which an operation executes.
fn needed(recorded: &Recorded, state: &str, fork: SpecId) -> u64 {
    let of_state = recorded.submissions.iter().filter(|one| one.state == state && one.operations == 1);
    let works = |one: &&Submission| recorded.submit(one, limit(one), fork).executed == 1;
    of_state.filter(works).map(|one| one.verification_gas).min().unwrap()
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn the_storage_price_is_measured_on_the_chain() {
    let recorded = Recorded::read();
    assert!(!price(&recorded, PRAGUE).is_dear() && !price(&recorded, OSAKA).is_dear());
    assert_eq!(price(&recorded, AMSTERDAM), StoragePrice(110_028), "with the probe's own 8");
    // With more gas than a transaction may have, the measured price would be wrong: no trial may use that much after
    // the fork.
    assert_eq!(recorded.run(&PROBE, 30_000_000, AMSTERDAM), U256::from(12_108));
    assert_eq!(recorded.run(&PROBE, price(&recorded, AMSTERDAM).trial_gas(), AMSTERDAM), U256::from(110_028));
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn validation_fits_the_gas_that_the_price_gives_it() {
    let recorded = Recorded::read();
    for fork in [PRAGUE, OSAKA, AMSTERDAM] {
        let price = price(&recorded, fork);
        for (state, is_first) in [("first", true), ("later", false), ("next-word", false)] {
            let (needed, given) = (needed(&recorded, state, fork), price.validation_gas(USUAL, is_first));
            println!("{fork:?}, {state}: at most {needed} gas are needed, {given} are given");
            assert!(needed <= given, "{fork:?}, {state}: {needed} are needed, {given} are given");
        }
    }
    // The old limits are too low after the fork, so the tests above can detect a mistake.
    assert_eq!(needed(&recorded, "first", OSAKA), USUAL);
    assert!(needed(&recorded, "first", AMSTERDAM) > 2 * USUAL);
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn batches_execute_whole_with_the_gas_that_submitters_give() {
    let recorded = Recorded::read();
    for fork in [PRAGUE, OSAKA, AMSTERDAM] {
        for one in recorded.submissions.iter().filter(|one| one.operations > 1 && one.burners == 0) {
            if fork == AMSTERDAM && one.verification_gas == USUAL && one.state != "later" {
                continue;
            }
            let (given, came) = (limit(one), recorded.submit(one, limit(one), fork));
            let used = came.gas.tx_gas_used();
            println!("{fork:?}, {}, {} operations: {used} of {given} gas", one.state, one.operations);
            assert!(came.ok && came.executed == one.operations, "{fork:?}, {}: {came:?}", one.state);
        }
    }
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn an_operation_that_burns_its_gas_leaves_the_others_theirs() {
    let recorded = Recorded::read();
    for fork in [PRAGUE, OSAKA, AMSTERDAM] {
        for one in recorded.submissions.iter().filter(|one| one.burners == 1) {
            let came = recorded.submit(one, limit(one), fork);
            println!("{fork:?}, {}: {came:?}", one.state);
            assert_eq!(came.executed, one.operations - one.burners, "{fork:?}, {}: {came:?}", one.state);
        }
    }
}

/// Finds the least gas with which the AttestationCenter accepts a submission, to a thousandth, and the result with
/// it.
fn with_the_least(recorded: &Recorded, one: &Submission, fork: SpecId) -> (u64, u64) {
    let (mut refused, mut taken) = (0, limit(one));
    while taken - refused > taken / 1_000 {
        let middle = refused.midpoint(taken);
        // A transaction below the least gas for its calldata is invalid.
        let floor = gas::limit(&one.data, 0, 0, 0, 0).max(21_000 + 64 * one.data.len() as u64);
        let ok = middle > floor && recorded.submit(one, middle, fork).ok;
        if ok { taken = middle } else { refused = middle }
    }
    (taken, recorded.submit(one, taken, fork).executed)
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn too_little_gas_starves_no_operation_where_the_terms_fit_the_chain() {
    let recorded = Recorded::read();
    for (fork, state) in [(OSAKA, "next-word"), (AMSTERDAM, "next-word"), (AMSTERDAM, "dear-terms")] {
        for one in recorded.submissions.iter().filter(|one| one.burners == 1 && one.state == state) {
            let (gas, executed) = with_the_least(&recorded, one, fork);
            println!("{fork:?}, {state}: taken from {gas} gas on, of which {executed} execute");
            if (fork, state) != (AMSTERDAM, "next-word") {
                assert_eq!(executed, one.operations - one.burners, "{fork:?}, {state}");
            }
        }
    }
}
