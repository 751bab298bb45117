//! Reads an endpoint's answers: which request each belongs to, and the single form in which workflows see it.
use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_protocol::proposal::Pin;
use ditto_sandbox::Read;
use ditto_workflow::reads::fuzz_api::canonical;
use serde_json::{Value, json};

const PIN: Pin = Pin { chain_id: 1, number: 5_000, hash: B256::repeat_byte(5) };

fn reads() -> [Read; 6] {
    let address = Address::ZERO;
    [
        Read::Call { to: address, data: Bytes::new() },
        Read::Balance { address },
        Read::Code { address },
        Read::StorageAt { address, slot: U256::ZERO },
        Read::Block { number: None },
        Read::Block { number: Some(7) },
    ]
}

pub(super) fn examples() -> Vec<Vec<u8>> {
    let block = |number: u64| {
        json!({
            "number": format!("{number:#x}"), "hash": PIN.hash, "parentHash": B256::ZERO, "timestamp": "0x10",
            "gasLimit": "0x1c9c380", "gasUsed": "0x0", "baseFeePerGas": "0x7", "miner": Address::ZERO, "mixHash": B256::ZERO,
        })
    };
    let results = [json!("0x1234"), json!("0x0f"), json!("0x"), json!("0x1"), block(PIN.number), block(7)];
    let answers = (0u64..).zip(results).map(|(id, result)| json!({ "jsonrpc": "2.0", "id": id, "result": result }));
    let refused = json!({ "jsonrpc": "2.0", "id": null, "error": { "code": -32005, "message": "slow down" } });
    [Value::from_iter(answers), refused].map(|body| body.to_string().into_bytes()).to_vec()
}

pub(super) fn run(data: &[u8]) {
    let reads = reads();
    let Some(results) = ditto_chain::fuzz_api::results(data, reads.len()) else { return };
    assert_eq!(results.len(), reads.len());
    for (read, result) in reads.iter().zip(results) {
        let Some(form) = result.and_then(|result| canonical(read, &PIN, &result)) else { continue };
        // Whichever client answered, the result has a single form, and converting it again does not change it.
        assert_eq!(canonical(read, &PIN, &form).as_ref(), Some(&form));
    }
}
