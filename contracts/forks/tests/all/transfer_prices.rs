//! Compares what accounts pay for daily transfers with the gas of their batch, before and after Glamsterdam.

use std::fs;

use ditto_chain::StoragePrice;
use ditto_chain::storage_price::{PROBE, PROBE_GAS};
use ditto_forks::{GAS_PRICE, Recorded, Transaction};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::terms::Terms;
use ditto_protocol::{CertificateCost, DEFAULT_SERVICE_GAS};
use revm::primitives::hardfork::SpecId::{self, AMSTERDAM, OSAKA};
use revm::primitives::{U256, keccak256};

/// The `preVerificationGas` of the operations in `PriceForks.t.sol`, and the size of its operator set.
const WRITTEN_GAS: u64 = 50_000;
const MEMBERS: usize = 4;
/// The written chains, each with the bytes of an operation's call data.
const TRANSFERS: [(&str, usize); 4] =
    [("price-ether", 164), ("price-token", 228), ("price-limited", 228), ("price-budget", 644)];

/// Every size up to the largest with a surcharge. From there on, the margin changes slowly and in one direction.
const SIZES: [u64; 11] = [1, 2, 3, 4, 5, 6, 7, 8, 16, 24, 32];

/// The gas of a whole batch.
#[derive(Debug)]
struct Bill {
    operations: u64,
    /// What the chain takes from the submitter.
    used: u64,
    /// What the accounts pay.
    paid: u64,
    /// The part of that which goes to the rewards.
    service_fee: u64,
}

/// The bills of batches with each of the [`SIZES`].
fn bills(recorded: &Recorded, (name, call_data): (&str, usize), has_fee: bool, fork: SpecId) -> Vec<Bill> {
    let storage = StoragePrice(recorded.run(&PROBE, PROBE_GAS, fork).to());
    let terms = Terms { pre_verification_gas: 80_000, ..Terms::default() };
    let storage_gas = storage.validation_gas(0, false);
    let cost = CertificateCost::new(1, &terms, 1, MEMBERS, storage_gas);
    let usual = terms.pre_verification(&vec![0; call_data], 1);
    let event = keccak256("UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)");
    let mut transaction = Transaction::read(&format!("{name}{}", if has_fee { "-fee" } else { "" }));
    let bill = |(data, operations): (&str, u64)| {
        transaction.data = data.parse().unwrap();
        let result = recorded.replay_at(GAS_PRICE, &transaction, NetworkConfig::TRANSACTION_GAS, fork);
        let events = result.logs().iter().filter(|log| log.topics().first() == Some(&event));
        // Words of its data: nonce, success, cost, gas.
        let successes = events.map(|log| &log.data.data).filter(|data| data[63] == 1);
        let measured: Vec<u64> =
            successes.map(|data| U256::from_be_slice(&data[96..]).to::<u64>() - WRITTEN_GAS).collect();
        assert_eq!(measured.len() as u64, operations, "{name}, {fork:?}: {result:?}");
        let price = cost.price(usual, measured.len());
        Bill {
            operations,
            used: result.gas().tx_gas_used(),
            paid: measured.iter().sum::<u64>() + operations * price,
            service_fee: if has_fee { operations * u64::from(DEFAULT_SERVICE_GAS) } else { 0 },
        }
    };
    let batches = fs::read_to_string(format!("../cache/forks/{name}.batches")).unwrap();
    batches.lines().zip(1..).filter(|(_, operations)| SIZES.contains(operations)).map(bill).collect()
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn accounts_pay_at_most_a_fifth_more_than_the_chain_takes_and_the_submitter_loses_nothing() {
    let recorded = Recorded::read();
    let mut wrong = Vec::new();
    for fork in [OSAKA, AMSTERDAM] {
        for (transfer, has_fee) in TRANSFERS.into_iter().flat_map(|transfer| [(transfer, false), (transfer, true)]) {
            let bills = bills(&recorded, transfer, has_fee, fork);
            assert_eq!(bills.len(), SIZES.len());
            let case = format!("{fork:?}, {}, {}", transfer.0, if has_fee { "with a fee" } else { "without a fee" });
            let show = |bill: &Bill| {
                let count = bill.operations;
                format!("{count}: {} for {}", bill.paid / count, bill.used / count)
            };
            let shown: Vec<String> = bills.iter().map(show).collect();
            println!("{case}: {}", shown.join("; "));
            let is_fair = |bill: &Bill| bill.paid >= bill.used + bill.service_fee && 5 * bill.paid <= 6 * bill.used;
            wrong.extend(bills.iter().filter(|bill| !is_fair(bill)).map(|bill| format!("{case}: {bill:?}")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn a_transfer_among_24_costs_at_most_110_000_gas_and_the_service_fee_is_half_of_its_margin() {
    let bills = bills(&Recorded::read(), TRANSFERS[2], true, OSAKA);
    let bill = bills.iter().find(|bill| bill.operations == 24).unwrap();
    // Every tenth day stores a new word of spent occurrences, for 20,000 gas.
    assert!(bill.paid / 24 + 2_000 <= 110_000, "{bill:?}");
    let percent = 100 * bill.service_fee / (bill.paid - bill.used);
    assert!((45..=55).contains(&percent), "{percent}% of the margin: {bill:?}");
}
