//! Tests operator sets, new accounts, published code and vault runs before and after Glamsterdam.

use ditto_forks::{GAS_PRICE, Recorded, Transaction};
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
