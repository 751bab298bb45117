//! Compares the library with `mcl-wasm` on random input.

use std::cell::RefCell;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use alloy::primitives::U256;
use ditto_fixtures::npm;
use ditto_othentic::bls::{MessagePoint, SecretKey, Signature};
use proptest::collection::vec;
use proptest::prelude::*;
use serde::Deserialize;
use serde_json::json;

#[derive(Debug, PartialEq, Deserialize)]
struct Results {
    point: [U256; 2],
    keys: Vec<[U256; 4]>,
    signatures: Vec<[U256; 2]>,
    sum: [U256; 2],
}

#[test]
fn keys_points_signatures_and_sums_equal_mcls() {
    npm::find("mcl-wasm/package.json").unwrap();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/all/mcl.mjs");
    let mut node = Command::new("node").arg(script).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let pipes = RefCell::new((node.stdin.take().unwrap(), BufReader::new(node.stdout.take().unwrap()).lines()));

    let config = ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() };
    proptest!(config, |(texts in vec("0x[0-9a-fA-F]{64}", 1..4), domain: [u8; 32], message in vec(any::<u8>(), 0..100))| {
        let (input, output) = &mut *pipes.borrow_mut();
        writeln!(input, "{}", json!({ "texts": texts, "domain": domain, "message": message })).unwrap();
        let expected: Results = serde_json::from_str(&output.next().unwrap().unwrap()).unwrap();

        let point = MessagePoint::hash(domain.into(), &message);
        let secrets: Vec<_> = texts.iter().map(|text| SecretKey::derive(text)).collect();
        let signatures: Vec<_> = secrets.iter().map(|secret| secret.sign(&point)).collect();
        let ours = Results {
            point: point.words(),
            keys: secrets.iter().map(|secret| secret.public().words()).collect(),
            signatures: signatures.iter().map(Signature::words).collect(),
            sum: Signature::aggregate(signatures).words(),
        };
        prop_assert_eq!(ours, expected);
    });
    drop(pipes);
    assert!(node.wait().unwrap().success());
}
