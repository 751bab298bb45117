//! Tests operator sets, new accounts, published code and vault runs before and after Glamsterdam.

use ditto_forks::{GAS_PRICE, Recorded, Transaction};
use revm::context::result::ExecutionResult;
use revm::primitives::hardfork::SpecId::{AMSTERDAM, OSAKA};
use revm::primitives::{U256, keccak256};

/// EIP-7825. After Glamsterdam, gas for new state may exceed it.
const TRANSACTION_GAS: u64 = 1 << 24;
const BLOCK_GAS: u64 = 60_000_000;
/// The fixed fee in the contracts' tests, in gas.
const REWARD: u64 = 100_000;

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn calls_that_create_state_fit_a_block() {
    let recorded = Recorded::read();
    for (fork, gas) in [(OSAKA, TRANSACTION_GAS), (AMSTERDAM, BLOCK_GAS)] {
        for name in ["new-set", "new-account", "code", "arrange"] {
            let result = recorded.replay(&Transaction::read(name), gas, fork);
            println!("{fork:?}, {name}: {} gas", result.gas().tx_gas_used());
            assert!(result.is_success(), "{fork:?}, {name}: {result:?}");
        }
    }
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn vault_runs_succeed_and_repay_their_gas() {
    let recorded = Recorded::read();
    for fork in [OSAKA, AMSTERDAM] {
        let result = recorded.replay(&Transaction::read("vault-runs"), 1_500_000, fork);
        let events = |name: &'static str| result.logs().iter().filter(move |log| log.topics()[0] == keccak256(name));
        assert_eq!(events("DittoEntryPointWorkflowSuccess(address,uint256)").count(), 2, "{fork:?}: {result:?}");
        let pay = &events("DittoEntryPointExecutorPaid(address,uint256)").next().unwrap().data.data;
        let repaid = U256::from_be_slice(&pay[pay.len() - 32..]).to::<u64>() / GAS_PRICE - 2 * REWARD;
        let used = result.gas().tx_gas_used();
        println!("{fork:?}: {used} gas used, {repaid} repaid");
        assert!(repaid >= used, "{fork:?}");
    }
}

/// The data of a result's events with this signature, in words.
fn events(result: &ExecutionResult, signature: &str) -> Vec<Vec<U256>> {
    let logs = result.logs().iter().filter(|log| log.topics()[0] == keccak256(signature));
    logs.map(|log| log.data.data.chunks(32).map(U256::from_be_slice).collect()).collect()
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn a_vault_may_clear_the_storage_that_another_one_created() {
    let result = Recorded::read().replay(&Transaction::read("vault-refill"), 3_000_000, AMSTERDAM);
    assert_eq!(events(&result, "DittoEntryPointWorkflowSuccess(address,uint256)").len(), 2, "{result:?}");
    let paid = events(&result, "DittoEntryPointExecutorPaid(address,uint256)")[0][0];
    assert!(paid >= U256::from(result.gas().tx_gas_used() * GAS_PRICE));
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn no_vault_makes_the_transaction_run_out_of_gas() {
    let recorded = Recorded::read();
    let transaction = Transaction::read("vault-reserve");
    for fork in [OSAKA, AMSTERDAM] {
        let mut failures = 0;
        for gas in (100_000..1_400_000).step_by(2_500) {
            let result = recorded.replay(&transaction, gas, fork);
            assert!(result.is_success() || gas < 200_000, "{fork:?} with {gas} gas: {result:?}");
            failures += events(&result, "DittoEntryPointWorkflowFailed(address,uint256,uint256,uint256)").len();
        }
        assert!(failures > 0, "{fork:?}: the range reaches the second vault");
    }
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn an_operation_that_clears_new_storage_does_not_affect_its_neighbours() {
    let recorded = Recorded::read();
    // Each operation's success, and the gas that it is charged for.
    let outcomes = |slots: u32| -> Vec<(bool, U256)> {
        let result = recorded.replay(&Transaction::read(&format!("refill-{slots}")), TRANSACTION_GAS, AMSTERDAM);
        let events = events(&result, "UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)");
        events.iter().map(|words| (words[1] == U256::ONE, words[3])).collect()
    };
    let usual = outcomes(0);
    assert!(usual.iter().all(|(has_succeeded, _)| *has_succeeded));
    for slots in 0..=4 {
        let outcomes = outcomes(slots);
        let (has_succeeded, gas) = outcomes[1];
        assert!(has_succeeded && gas < usual[1].1 + U256::from(1_000), "{slots} slots: {outcomes:?}");
        assert_eq!([outcomes[0], outcomes[2]], [usual[0], usual[2]], "{slots} slots");
    }
}
