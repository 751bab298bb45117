//! Checks that submitting a batch of five or more operations loses no money, at the fees of every preset.
#![allow(clippy::unwrap_used, clippy::expect_used)]

use alloy::primitives::{Address, U256};
use ditto_config::presets::Preset;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::terms::{DataPrice, Terms};

const GWEI: u128 = 1_000_000_000;

/// The gas of a batch besides its operations: transaction, proposal, certificate. With 4 operators: measured on a
/// devnet. With 128, of which a third does not sign: `contracts/README.md`, Committees.
const CERTIFICATE: [u128; 2] = [232_000, 336_000];
/// The gas of each operation in the transaction, and the part that the EntryPoint charges to the account.
const OPERATION: [u128; 2] = [125_000, 115_000];
/// Polygon charges more for a pairing (PIP-88): 195,000 gas, plus 70,000 for the additions of points.
const PAIRING_137: u128 = 265_000;
/// The bytes of a certificate's transaction besides its operations, and the compressed size of all in percent: the
/// ABI pads each value to 32 bytes.
const AROUND: u128 = 1_700;
const COMPRESSED: u128 = 60;
/// Call data of a token's transfer.
const TRANSFER: usize = 260;

/// The terms on a chain.
fn terms(chain: u64) -> Terms {
    let rules: NetworkConfig = serde_json::from_value(serde_json::json!({
        "name": "n", "target_chain": chain, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": Address::ZERO,
    }))
    .expect("rules");
    rules.terms()
}

/// The earnings of a batch with this many operations, in percent of its cost.
fn percent(chain: u64, operations: u128, certificate: u128, base_fee: u128, data_wei: u128) -> u128 {
    let terms = Terms { data_wei, ..terms(chain) };
    let call_data = [1; TRANSFER];
    let [taken, charged] = OPERATION;
    // Both measured values include the gas of the calldata.
    let paid = u128::from(terms.pre_verification(&call_data, base_fee)) - 16 * TRANSFER as u128;
    let price = terms.least_fee(base_fee);
    let bytes = AROUND + operations * (NetworkConfig::OPERATION_BYTES + TRANSFER) as u128;
    let pairing = if chain == 137 { PAIRING_137 } else { 0 };
    // The submitter offers the tip that operations pay.
    let cost = (certificate + pairing + operations * taken) * price + bytes * COMPRESSED / 100 * data_wei;
    operations * (charged + paid) * price * 100 / cost
}

/// Base fees in gwei: the chain's lowest, a usual one, a high one.
///
/// Ethereum: below 1 gwei in most of 2026, 30 and more in earlier years. Base: at least 0.005 (its documentation, February 2026). Arbitrum:
/// at least 0.02 (ArbOS 51). Polygon: 30 to 280 in 2026.
fn base_fees(chain: u64) -> [u128; 3] {
    match chain {
        8_453 => [GWEI / 200, GWEI / 50, GWEI],
        42_161 => [GWEI / 50, GWEI / 10, GWEI],
        137 => [30 * GWEI, 100 * GWEI, 280 * GWEI],
        _ => [GWEI / 20, GWEI, 50 * GWEI],
    }
}

/// Wei for a byte of data. On the OP stack that is about a 27th of Ethereum's base fee, and as much as a blob's (Fjord, EIP-7918): from a
/// quiet day to 100 gwei.
const DATA: [u128; 4] = [GWEI / 200, GWEI / 20, GWEI, 10 * GWEI];

#[test]
fn submitting_loses_nothing_from_five_operations_on() {
    for preset in Preset::all() {
        let data = if DataPrice::of(preset.chain).is_some() { &DATA[..] } else { &[0] };
        for (certificate, base_fee) in
            CERTIFICATE.into_iter().flat_map(|gas| base_fees(preset.chain).map(|fee| (gas, fee)))
        {
            for data_wei in data {
                for operations in [5, 8, 32] {
                    let percent = percent(preset.chain, operations, certificate, base_fee, *data_wei);
                    assert!(
                        percent >= 100,
                        "{}: {operations} operations at {base_fee} wei, {data_wei} a byte: {percent} %",
                        preset.name
                    );
                }
            }
        }
    }
    assert!(percent(1, 1, CERTIFICATE[0], GWEI, 0) < 100, "a lone operation does not pay for its certificate");
}

#[test]
fn daily_budgets_fit_into_the_usual_verification() {
    // From contracts/README.md: the module's highest gas for a session's limits.
    for preset in Preset::all() {
        assert!(terms(preset.chain).verification_gas >= 192_000, "{}", preset.name);
    }
}

#[test]
fn an_announcement_overrides_the_defaults() {
    let rules = |more: serde_json::Value| -> NetworkConfig {
        let mut rules = serde_json::json!({
            "name": "n", "target_chain": 137, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": Address::ZERO,
        });
        rules.as_object_mut().expect("an object").extend(more.as_object().expect("an object").clone());
        serde_json::from_value(rules).expect("rules")
    };
    let plain = rules(serde_json::json!({}));
    assert_eq!(plain.terms().priority_fee_wei, 30_000_000_000);
    let more_expensive = rules(serde_json::json!({ "priority_fee_wei": 40_000_000_000u64 }));
    assert_eq!(more_expensive.terms().priority_fee_wei, 40_000_000_000, "more than usual stays");
    let announced =
        rules(serde_json::json!({ "edition_2_priority_fee_wei": 5, "edition_2_verification_gas": 400_000 }));
    let terms = announced.terms();
    assert_eq!((terms.priority_fee_wei, terms.verification_gas), (5, 400_000));
}

#[test]
fn the_price_of_a_byte_comes_from_the_rollup() {
    use alloy::sol_types::SolValue;
    let answer = U256::from(4_200_000).abi_encode();
    assert_eq!(DataPrice::OpStack.read(&answer), Some(42));
    let answer = [1u64, 3, 5, 7, 11, 13].map(U256::from).abi_encode();
    assert_eq!(DataPrice::Arbitrum.read(&answer), Some(3));
    assert_eq!(DataPrice::Arbitrum.read(&answer[..32]), None);
    let terms = Terms { pre_verification_gas: 1_000, data_wei: 42, priority_fee_wei: 1, ..Terms::default() };
    let bytes = (NetworkConfig::OPERATION_BYTES + 10) as u64;
    assert_eq!(terms.pre_verification(&[7; 10], 20), 1_000 + 160 + bytes * 42 / 21);
}
