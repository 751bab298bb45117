//! `workflow verify` on a chain whose batches cross hard forks.

use std::process::Command;
use std::sync::Arc;

use alloy::primitives::U64;
use ditto_chain::{LATEST, Request, read_head};
use ditto_harness::settlement::{Chain, Rules, now_ms};
use ditto_protocol::bls::Purpose;
use ditto_protocol::clock::Slot;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_settlement::batch::{Batch, Certified};
use ditto_settlement::submit::call;
use serde_json::{Value, json};

use super::BINARY;
use super::on_chain::Network;

/// Executes a batch of a slot with the only operator's certificate. This release would never build it: it names no pin,
/// and its workflow is not published.
async fn execute(chain: &Chain, slot: Slot) {
    let operator = &chain.operators[0];
    let domain = chain.domain();
    let proposed = chain.propose(&operator.signer, 1, slot, vec![chain.record(0, slot)]);
    let batch = Arc::new(Batch::new(&domain, proposed.id(&domain), proposed, now_ms()));
    let verdicts = VerdictVector(vec![Verdict::Approve]);
    let signature = operator.consensus.sign(&batch.digest(&domain, &verdicts).0, Purpose::Vote);
    let certified = Certified { batch, part: 0, verdicts, signers: vec![0], members: 1, signature };
    let aggregator = chain.submitter.address();
    chain.ask("anvil_impersonateAccount", json!([aggregator])).await;
    chain.send(aggregator, chain.contracts.attestation_center, call::submit(&certified).into(), 0).await;
}

#[tokio::test]
async fn only_batches_from_this_releases_edition_can_be_different() {
    let chain = Chain::start_with(1, 1, Rules { validity_slots: 1_000, ..Rules::default() }).await;
    chain.ask("evm_setAutomine", json!([true])).await;
    let mut network = Network { chain, directory: tempfile::tempdir().unwrap() };
    network.chain.contracts.registry = network.deploy("WorkflowRegistry", Vec::new()).await;
    let chain = &network.chain;
    let head = read_head(&chain.rpc, Request::header(LATEST)).await.unwrap();
    let fork = chain.network.schedule().slot_at_ms(head.timestamp * 1_000).unwrap() + 10;
    // This release's edition lasts for one slot.
    let starts =
        EditionStarts::from_fn(|edition| Some(if edition < EDITION { 0 } else { fork + u64::from(edition - EDITION) }));
    let line =
        |(edition, slot): (u32, Option<Slot>)| format!("network.{} = {}\n", EditionStarts::key(edition), slot.unwrap());
    network.announce(&starts.iter().map(line).collect::<String>()).await;
    chain.ask("anvil_mine", json!([U64::from(30), U64::from(1)])).await;
    for slot in [fork - 1, fork, fork + 1] {
        execute(chain, slot).await;
    }
    assert_eq!(chain.executions().await, 3);

    let center = chain.contracts.attestation_center.to_string();
    let mut command = Command::new(BINARY);
    command.env_clear().args(["workflow", "verify", "--from-block=0", "--json"]);
    let output = command.args(["--node-url", &chain.anvil.url, "--contract-addr", &center]).output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    let batches: Vec<Value> = printed.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(batches.len(), 3, "{printed}\n{}", String::from_utf8_lossy(&output.stderr));
    let expected = [
        ("unverifiable", format!("edition {} of the protocol", EDITION - 1), "release 1.0.0-rc.3 can repeat"),
        ("different", "another block".to_owned(), "its slot's pin"),
        ("unverifiable", format!("edition {} of the protocol", EDITION + 1), "a newer release can repeat"),
    ];
    for (batch, (result, cause, detail)) in batches.iter().zip(expected) {
        assert_eq!(batch["signers"], json!([chain.operators[0].controller]), "its certificate is checked: {batch}");
        let operation = &batch["operations"][0];
        let reason = operation["reason"].as_str().unwrap();
        assert!(operation["result"] == result && reason.contains(&cause) && reason.contains(detail), "{batch}");
    }
}
