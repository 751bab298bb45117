//! The tables of chains and terms in `docs/spec/protocol.md` follow from the code. `UPDATE_SCHEMAS=1` writes them.

use std::fs;

use alloy_core::primitives::Address;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::terms::DataPrice;
use ditto_protocol::{CHAINS, Chain};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/spec/protocol.md");
const CHAIN_HEADER: &str = "| Chain | Id | Unique timestamps | Minimum validity |\n|---|---|---|---|\n";
const TERMS_HEADER: &str =
    "| Target chain | Verification | Pre-verification | Tip | Certificate | Data fee |\n|---|---|---|---|---|---|\n";
const UNKNOWN_CHAIN: u64 = 999_999;

fn chain_row(chain: &Chain) -> String {
    let unique = if chain.has_unique_times() { "yes" } else { "no" };
    format!("| `{}` | {} | {unique} | {} s |\n", chain.name, chain.id, chain.least_validity_seconds)
}

fn terms_row(name: &str, id: u64) -> String {
    let settings = serde_json::json!({
        "name": "n", "target_chain": id, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": Address::ZERO,
    });
    let network: NetworkConfig = serde_json::from_value(settings).unwrap();
    let terms = network.terms();
    let chain = Chain::for_terms(id);
    let data_fee = match chain.data_price {
        None => "none",
        Some(DataPrice::OpStack) => "OP stack",
        Some(DataPrice::Arbitrum) => "Arbitrum",
    };
    format!(
        "| {name} | {} | {} | {} gwei | {} | {data_fee} |\n",
        terms.verification_gas,
        terms.pre_verification_gas,
        terms.priority_fee_wei as f64 / 1e9,
        chain.certificate_gas,
    )
}

fn with_rows(page: &str, header: &str, rows: &str) -> String {
    let (before, rest) = page.split_once(header).unwrap();
    let (_, after) = rest.split_once("\n\n").unwrap();
    format!("{before}{header}{rows}\n{after}")
}

#[test]
fn the_tables_are_current() {
    let chains: String = CHAINS.iter().map(chain_row).collect();
    let known = CHAINS.iter().map(|chain| terms_row(&format!("`{}`", chain.name), chain.id));
    let terms: String = known.chain([terms_row("others", UNKNOWN_CHAIN)]).collect();
    let page = fs::read_to_string(PAGE).unwrap();
    let expected = with_rows(&with_rows(&page, CHAIN_HEADER, &chains), TERMS_HEADER, &terms);
    if std::env::var_os("UPDATE_SCHEMAS").is_some() {
        fs::write(PAGE, &expected).unwrap();
    }
    assert!(fs::read_to_string(PAGE).unwrap() == expected, "run this test with UPDATE_SCHEMAS=1");
}
