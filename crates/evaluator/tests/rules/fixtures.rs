//! Values that all tests share.

use alloy::primitives::Address;
use ditto_evaluator::{Cursor, Key, Position};
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::NetworkConfig;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::{Trigger, Workflow};
use serde_json::{Value, json};

pub const TARGET: u64 = 1;
pub const WORKFLOW: u64 = 7;
pub const ACCOUNT: Address = Address::repeat_byte(0xac);
pub const SESSION_KEY: Address = Address::repeat_byte(0x5e);

/// A new network with slots of ten seconds.
pub fn network() -> NetworkConfig {
    let mut network = serde_json::from_value(json!({
        "name": "test", "target_chain": TARGET, "genesis_seconds": 0, "slot_seconds": 10, "aggregator": Address::ZERO,
    }))
    .unwrap();
    EditionStarts::since(0).configure(&mut network);
    network
}

pub fn workflow(triggers: &[Trigger], options: &Value) -> Workflow {
    let args = json!({ "$ditto": options }).to_string();
    Workflow {
        account: ACCOUNT,
        session_key: SESSION_KEY,
        triggers: Ok(triggers.to_vec()),
        options: Ok(Options::read(&args).unwrap()),
        args,
        ..Workflow::bare(WORKFLOW)
    }
}

/// A cursor on the target chain.
pub fn cursor(block: u64, index: u32) -> Cursor {
    [(TARGET, Position { block, index })].into_iter().collect()
}

pub fn keys<T: FromIterator<Key>>(texts: &[&str]) -> T {
    texts.iter().map(|text| Key::new(text)).collect()
}
