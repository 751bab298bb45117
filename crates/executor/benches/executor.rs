//! Measures the time from a block with 300 due workflows to the transaction that runs them, and how many workflows a turn
//! carries. The chain is an anvil. Writes `target/bench/executor.json`.
#![allow(clippy::unwrap_used)]

fn main() {
    // cargo passes flags for a test harness.
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap();
    let rows = runtime.block_on(ditto_harness::executor::turns::rows());
    let directory = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/bench");
    std::fs::create_dir_all(&directory).unwrap();
    std::fs::write(directory.join("executor.json"), serde_json::to_string_pretty(&rows).unwrap()).unwrap();
    let p99 = rows[1]["value"].as_f64().unwrap();
    assert!(p99 < 300.0, "{p99:.0} ms from the block to the transaction");
}
