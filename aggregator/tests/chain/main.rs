//! The whole aggregator on a real chain: proposals and votes arrive over libp2p, operations execute on anvil.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod editions;
mod full_disk;
mod lost_power;
mod whole;

use std::assert_matches;
use std::collections::BTreeMap;
use std::path::Path;

use alloy::primitives::U256;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Head, Request, SetReader, Settling};
use ditto_daemon::store::StoreIdentity;
use ditto_harness::settlement as support;
use ditto_p2p::{Network, SendError, Topic};
use ditto_protocol::bls::Purpose;
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::ProposedBatch;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::wire::{Vote, encode_batch};
use ditto_settlement::config::LedgerConfig;
use ditto_settlement::ledger::{self, Ledger};
use ditto_telemetry::status::Status;
use serde_json::json;
use support::{Chain, Rules, free_port};
use tokio_util::sync::CancellationToken;
use whole::{Aggregator, elected, fresh_slot, head, join_all, operator_set, sees_the_aggregator, vote};

fn identity(chain: &Chain) -> StoreIdentity {
    ledger::identity(&chain.network.name, &chain.domain(), chain.submitter.address())
}

fn ends(chain: &Chain, state: &Path) -> BTreeMap<(u64, String), usize> {
    let mut counts = BTreeMap::new();
    for task in ledger::list(state, &identity(chain)).unwrap() {
        *counts.entry((task.slot, task.state.label().to_owned())).or_default() += 1;
    }
    counts
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[test_fork::fork]
async fn jailed_signers_and_a_full_disk_cost_no_task() {
    let chain = Chain::start_with(4, 4, Rules { validity_slots: 60, ..Rules::default() }).await;
    lost_power::other_signers_certify_again(&chain).await;
    full_disk::the_next_start_resumes(&chain).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[expect(clippy::too_many_lines, reason = "the scenarios share one chain, and each counts on the ones before it")]
#[test_fork::fork]
async fn proposals_become_executed_operations_and_every_task_ends_once() {
    let chain = Chain::start(4, 4).await;
    let state = tempfile::tempdir().unwrap();
    let p2p = free_port();
    let aggregator = Aggregator::start(&chain, state.path(), p2p);
    aggregator.until("/health/ready", "200 OK").await;

    let set = operator_set(&chain).await;
    let stop = CancellationToken::new();
    let networks = join_all(&chain, &set, p2p, &stop).await;
    let by_rank = |slot: u64, rank: usize| elected(&chain, &set, slot, rank);

    // Governance caps the number of attesters: three seats among four operators, drawn for each slot. The contract
    // draws the same seats and accepts everybody who has one, and the aggregator accepts nobody else.
    chain.cap_attesters(chain.owner, 3).await;
    aggregator.until("/status", "\"max_attesters\":3").await;
    let capped = fresh_slot(&chain).await;
    let rule = TaskRule { task_definition: chain.network.task_definition, max_attesters: 3, ..TaskRule::default() };
    let electorate = Electorate::new(&set, &rule, capped);
    let asked = OBLS::Electorate {
        slot: capped,
        taskDefinitionId: rule.task_definition,
        seats: 3,
        minimumPower: Default::default(),
    };
    let call = OBLS::committeeOfCall { setId: set.id, electorate: asked };
    let owners = chain.rpc.call(chain.contracts.obls, &call, head(&chain).await.hash).await.unwrap();
    let owners: Vec<usize> = owners.into_iter().map(usize::from).collect();
    assert_eq!(electorate.seats().unwrap(), owners);
    let batch = chain.propose(&by_rank(capped, 0).signer, set.id, capped, vec![chain.record(3, capped)]);
    networks[0].publish(Topic::Proposals, encode_batch(&batch).unwrap()).await.unwrap();
    let mut unseated = 0;
    for (operator, network) in chain.operators.iter().zip(&networks) {
        let (index, _) = set.by_key(&operator.consensus.public()).unwrap();
        let sent = network.send_vote(vote(&chain, &set, operator, &batch, &[0])).await;
        // An operator without a seat is refused, or learns it later if its vote was faster than the proposal.
        assert!(sent.is_ok() || electorate.weight(index) == 0, "{sent:?}");
        unseated += usize::from(electorate.weight(index) == 0);
    }
    assert!(unseated > 0, "three seats have at most three owners");
    let refused = format!("ditto_aggregator_votes_total{{fate=\"not_in_committee\"}} {unseated}");
    aggregator.until("/metrics", &refused).await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"executed\"} 1").await;
    assert_eq!(chain.executions().await, 1);
    chain.cap_attesters(chain.owner, 0).await;
    aggregator.until("/status", "\"max_attesters\":0").await;

    // Two valid operations, one that reverts when executed, one that everybody rejects, and one operator that lies.
    let first = fresh_slot(&chain).await;
    let tasks = vec![chain.record(0, first), chain.record(1, first), chain.revert(2, first), chain.record(3, first)];
    let batch = chain.propose(&by_rank(first, 0).signer, set.id, first, tasks);
    networks[0].publish(Topic::Proposals, encode_batch(&batch).unwrap()).await.unwrap();
    for (operator, network) in chain.operators.iter().zip(&networks).take(3) {
        network.send_vote(vote(&chain, &set, operator, &batch, &[0, 0, 0, 3])).await.unwrap();
    }
    let mut forged = Vote::decode(&vote(&chain, &set, &chain.operators[3], &batch, &[0, 0, 0, 3])).unwrap();
    forged.signature = chain.operators[3].consensus.sign(&[7; 32], Purpose::Vote).to_bytes();
    networks[3].send_vote(forged.encode().unwrap()).await.unwrap();
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"executed\"} 3").await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"rejected\"} 1").await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"failed\"} 1").await;
    aggregator.until("/metrics", "ditto_aggregator_votes_total{fate=\"bad_signature\"} 1").await;
    assert_eq!(chain.executions().await, 3);
    let answer = aggregator.get("/status").await;
    let status: Status = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap();
    println!("{}", status.slots);
    assert!(status.ready && status.binary == "ditto-aggregator" && status.peers.len() >= 3, "{answer}");
    let certificate = status.last_certificate.unwrap();
    assert_eq!((certificate.slot, certificate.outcome.as_str()), (Some(first), "3 signers"));
    let submission = status.last_submission.unwrap();
    assert!(submission.outcome == "mined" && submission.what.starts_with("0x"), "{submission:?}");
    assert!(status.balance.unwrap().wei.parse::<u128>().unwrap() > 0);
    let names: Vec<_> = status.stages.iter().map(|stage| stage.stage.as_str()).collect();
    assert_eq!(names, ["collect", "verify", "ask", "aggregate", "submit", "confirm"]);
    assert!(status.stages.iter().all(|stage| stage.capacity > 0 && stage.workers > 0), "{answer}");
    let collect = &status.stages[0];
    assert!(collect.handled_total >= 5, "a batch and four votes were collected: {answer}");
    assert_eq!(status.operator_set.unwrap().members, 4);
    assert!(status.chains[0].head.is_some() && status.more.contains_key("submitter"), "{answer}");

    // A task that everybody rejects ends there, and no transaction is paid for.
    let refused = fresh_slot(&chain).await;
    let batch = chain.propose(&by_rank(refused, 0).signer, set.id, refused, vec![chain.record(3, refused)]);
    networks[0].publish(Topic::Proposals, encode_batch(&batch).unwrap()).await.unwrap();
    for (operator, network) in chain.operators.iter().zip(&networks).take(3) {
        network.send_vote(vote(&chain, &set, operator, &batch, &[3])).await.unwrap();
    }
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"rejected\"} 2").await;
    aggregator.until("/metrics", "ditto_aggregator_submissions_total{outcome=\"sent\"} 2").await;

    // Nobody votes on this batch, and another performer proposes the executed operations again.
    let second = fresh_slot(&chain).await;
    let batch = chain.propose(&by_rank(second, 0).signer, set.id, second, vec![chain.record(0, second)]);
    networks[0].publish(Topic::Proposals, encode_batch(&batch).unwrap()).await.unwrap();
    let twin =
        |rank: usize| chain.propose(&by_rank(second, rank).signer, set.id, second, vec![chain.record(1, second)]);
    for twin in [twin(1), twin(2)] {
        networks[0].publish(Topic::Proposals, encode_batch(&twin).unwrap()).await.unwrap();
        for (operator, network) in chain.operators.iter().zip(&networks).take(3) {
            network.send_vote(vote(&chain, &set, operator, &twin, &[0])).await.unwrap();
        }
    }
    let third = batch.proposal.slot;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"executed\"} 4").await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"superseded\"} 1").await;

    // Stopped with a certificate in flight while mining is paused; the next run continues with it.
    let held = fresh_slot(&chain).await;
    chain.ask("evm_setIntervalMining", json!([0])).await;
    let batch = chain.propose(&by_rank(held, 0).signer, set.id, held, vec![chain.record(2, held)]);
    networks[0].publish(Topic::Proposals, encode_batch(&batch).unwrap()).await.unwrap();
    for (operator, network) in chain.operators.iter().zip(&networks).take(3) {
        network.send_vote(vote(&chain, &set, operator, &batch, &[0])).await.unwrap();
    }
    aggregator.until("/metrics", "ditto_aggregator_submissions_total{outcome=\"sent\"} 4").await;
    aggregator.end().await;
    assert_eq!(ends(&chain, state.path())[&(held, "submitted".to_owned())], 1);
    chain.ask("anvil_dropAllTransactions", json!([])).await;
    chain.ask("evm_setIntervalMining", json!([1])).await;
    let aggregator = Aggregator::start(&chain, state.path(), free_port());
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"executed\"} 5").await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"expired\"} 1").await;
    aggregator.end().await;
    stop.cancel();

    assert_eq!(chain.executions().await, 5, "each operation executes once; the dropped transaction was sent again");
    let expected = [
        ((first, "executed"), 2),
        ((first, "failed"), 1),
        ((first, "rejected"), 1),
        ((third, "executed"), 1),
        ((third, "expired"), 1),
        ((third, "superseded"), 1),
        ((capped, "executed"), 1),
        ((held, "executed"), 1),
        ((refused, "rejected"), 1),
    ];
    let expected: BTreeMap<_, _> =
        expected.into_iter().map(|((slot, state), n)| ((slot, state.to_owned()), n)).collect();
    assert_eq!(ends(&chain, state.path()), expected);
}

/// An elected operator proposes one operation of an account.
async fn proposed(chain: &Chain, set: &OperatorSet, account: usize, by: &Network) -> ProposedBatch {
    let slot = fresh_slot(chain).await;
    let performer = &elected(chain, set, slot, 0).signer;
    let batch = chain.propose(performer, set.id, slot, vec![chain.record(account, slot)]);
    by.publish(Topic::Proposals, encode_batch(&batch).unwrap()).await.unwrap();
    batch
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[test_fork::fork]
async fn votes_under_the_previous_set_count_until_the_grace_period_ends() {
    // Votes are held back here until a set takes over, which takes seconds.
    let chain = Chain::start_with(4, 4, Rules { validity_slots: 30, ..Rules::default() }).await;
    let state = tempfile::tempdir().unwrap();
    let p2p = free_port();
    let aggregator = Aggregator::start(&chain, state.path(), p2p);
    aggregator.until("/health/ready", "200 OK").await;
    let first = operator_set(&chain).await;
    let stop = CancellationToken::new();
    let networks = join_all(&chain, &first, p2p, &stop).await;
    let approve = async |set: &OperatorSet, batch: &ProposedBatch, operators: &[usize]| {
        for index in operators {
            let vote = vote(&chain, set, &chain.operators[*index], batch, &[0]);
            networks[*index].send_vote(vote).await.unwrap();
        }
    };

    // Half of the power approves. Then the first operator loses its stake, and the last one gets more than half of
    // all power.
    let batch = proposed(&chain, &first, 0, &networks[0]).await;
    approve(&first, &batch, &[0, 1]).await;
    chain.commit_set(&[0, 100, 100, 300]).await;
    aggregator.until("/metrics", "ditto_aggregator_operator_set_id 2").await;
    // The third of four equal votes: these three have two fifths of the present power.
    approve(&first, &batch, &[2]).await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"executed\"} 1").await;

    // Under the next set two of them have four fifths of the power, and other indices.
    let second = operator_set(&chain).await;
    assert_eq!((second.id, second.members.len(), second.total_power), (2, 3, 500));
    let batch = proposed(&chain, &second, 1, &networks[1]).await;
    approve(&second, &batch, &[1, 3]).await;
    aggregator.until("/metrics", "ditto_aggregator_tasks_total{state=\"executed\"} 2").await;
    assert_eq!(chain.executions().await, 2);

    // It took over at one block, for everybody.
    let now = head(&chain).await;
    let call = OBLS::setOfCall { setId: second.id };
    let committed = chain.rpc.call(chain.contracts.obls, &call, now.hash).await.unwrap().createdAtBlock;
    let reader = SetReader::new(chain.rpc.clone(), chain.contracts.obls, chain.network.set_settles_blocks);
    let takes_over = committed + chain.network.set_settles_blocks;
    for (number, accepted) in [(takes_over - 1, (1, None)), (takes_over, (2, Some(1)))] {
        let (current, before) = reader.accepted(&Head { number, ..now }).await.unwrap();
        assert_eq!((current.id, before.map(|set| set.id)), accepted, "at block {number}");
    }
    // If the network counts seconds, the pin's time decides, whatever the time between blocks.
    let settling = Settling { blocks: u64::MAX, seconds: Some((60, 0)) };
    let reader = SetReader::new(chain.rpc.clone(), chain.contracts.obls, settling);
    let block: serde_json::Value = chain.rpc.ask_for(Request::block(committed)).await.unwrap();
    let time = u64::from_str_radix(block["timestamp"].as_str().unwrap().trim_start_matches("0x"), 16).unwrap();
    for (timestamp, id) in [(time + 59, 1), (time + 60, 2), (time + 59, 1)] {
        assert_eq!(reader.current(&Head { timestamp, ..now }).await.unwrap().id, id, "at {timestamp}");
    }

    // A certificate under the first set is made in time, and waits for funds while the grace time ends.
    chain.ask("anvil_setBalance", json!([chain.submitter.address(), U256::ZERO])).await;
    let late = proposed(&chain, &first, 2, &networks[1]).await;
    approve(&first, &late, &[0, 1, 2]).await;
    aggregator.until("/metrics", "ditto_aggregator_certificates_total 3").await;
    chain.end_grace().await;
    aggregator.until("/metrics", "ditto_aggregator_submissions_total{outcome=\"dropped\"} 1").await;
    // Operators in no accepted set are disconnected; the others learn that votes under this set no longer count.
    assert!(sees_the_aggregator(&networks[0], false).await, "an operator without stake is still admitted");
    let refused = networks[3].send_vote(vote(&chain, &first, &chain.operators[3], &late, &[0])).await;
    assert_matches!(refused, Err(SendError::Refused(_)));
    proposed(&chain, &first, 3, &networks[3]).await;
    aggregator.until("/metrics", "ditto_aggregator_batches_total{fate=\"unknown_set\"} 1").await;
    aggregator.end().await;
    stop.cancel();

    let ledger = Ledger::open(state.path(), &identity(&chain), chain.domain(), &LedgerConfig::default()).unwrap();
    let notes: Vec<_> = ledger.unfinished().unwrap().into_iter().map(|left| left.notes).collect();
    assert_matches!(&notes[..], [why] if why[&0].contains("SetNotAccepted"), "{notes:?}");
    assert_eq!(chain.executions().await, 2);
}
