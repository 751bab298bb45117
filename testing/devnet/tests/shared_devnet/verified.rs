//! `workflow verify` must agree with every execution of the stories' honest network.

use std::process::Command;

use serde_json::Value;

use crate::harness::{Devnet, bin_dir};

/// The batches with an operation that is neither confirmed nor dependent on a feed.
pub fn disputed(devnet: &Devnet) -> Vec<String> {
    let (node, center) = (&devnet.network.chain.url, devnet.network.contracts.attestation_center.to_string());
    let mut command = Command::new(bin_dir().join("ditto-operator"));
    command.args(["workflow", "verify", "--from-block=0", "--json", "--node-url", node, "--contract-addr", &center]);
    let output = command.output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(printed.contains(r#""same""#), "{}", super::said(&output));
    let is_disputed = |line: &&str| {
        let batch: Value = serde_json::from_str(line).unwrap();
        let is_fine = |operation: &Value| operation["result"] == "same" || operation["result"] == "unverifiable";
        !batch["operations"].as_array().is_some_and(|operations| operations.iter().all(is_fine))
    };
    println!("{} batches verified", printed.lines().count());
    printed.lines().filter(is_disputed).map(str::to_owned).collect()
}
