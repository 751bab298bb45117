//! The ledger's disk refuses writes while the aggregator runs. The database then accepts nothing until it is
//! reopened, so the process must end and report a failure.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::time::Duration;

use ditto_settlement::batch::Batch;
use ditto_settlement::config::LedgerConfig;
use ditto_settlement::ledger::{self, Ledger};

use serde_json::json;

use crate::ends;
use crate::support::{CHAIN, Chain, free_port, now_ms};
use crate::whole::{Aggregator, get};

/// The lines of a TOML table without inner tables.
fn lines(table: impl serde::Serialize) -> String {
    let values = serde_json::to_value(table).unwrap();
    // TOML and JSON write these values the same way.
    values.as_object().unwrap().iter().map(|(key, value)| format!("{key} = {value}\n")).collect()
}

pub async fn the_next_start_resumes(chain: &Chain) {
    let (directory, state, http) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap(), free_port());
    // A batch that nobody votes on is recorded as failed when its time is over.
    let (domain, slot) = (chain.domain(), chain.slot());
    let proposed = chain.propose(&chain.operators[0].signer, 1, slot, vec![chain.record(1, slot)]);
    let batch = Batch::new(&domain, proposed.id(&domain), proposed, now_ms());
    let identity = ledger::identity(&chain.network.name, &domain, chain.submitter.address());
    let ledger = Ledger::open(state.path(), &identity, domain, &LedgerConfig::default()).unwrap();
    assert!(ledger.propose(&batch, 0).await.unwrap());
    drop(ledger);

    let file = directory.path().join("aggregator.toml");
    let text = format!(
        "state_dir = {:?}\nkeys.submitter.env = \"SUBMITTER\"\ntelemetry.listen = \"127.0.0.1:{http}\"\n\
         p2p.listen = [\"/ip4/127.0.0.1/tcp/0\"]\n[network]\n{}[chains.{CHAIN}]\nrpc = [{:?}]\n\
         [chains.{CHAIN}.contracts]\n{}",
        state.path(),
        lines(&chain.network),
        chain.anvil.url,
        lines(chain.contracts),
    );
    std::fs::write(&file, text).unwrap();
    // A limit on file sizes stands for the full disk. Its signal is ignored, so it appears as a normal error.
    let child = Command::new("/bin/sh")
        .args(["-c", "trap '' XFSZ; exec \"$0\" run --config \"$1\"", env!("CARGO_BIN_EXE_ditto-aggregator")])
        .arg(&file)
        .env_clear()
        .env("SUBMITTER", chain.submitter.to_bytes().to_string())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    for _ in 0..300 {
        if get(http, "/health/live").await.contains("200 OK") {
            break;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let limited = Command::new("prlimit").args(["--pid", &child.id().to_string(), "--fsize=4096"]).status().unwrap();
    assert!(limited.success());
    chain.ask("evm_increaseTime", json!([200])).await;
    let ended = tokio::task::spawn_blocking(move || child.wait_with_output().unwrap()).await.unwrap();
    let error_text = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(1), "{error_text}");
    assert!(error_text.contains("error: the ledger") && error_text.contains("accepts no more changes"), "{error_text}");

    let aggregator = Aggregator::start(chain, state.path(), free_port());
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"expired\"} 1").await;
    aggregator.end().await;
    assert_eq!(ends(chain, state.path()), BTreeMap::from([((slot, "expired".to_owned()), 1)]));
}
