//! The whole flow on anvil, with the real contracts. Among other things, these tests check that the executor sends
//! exactly the simulated workflows, simulates with a gas price, and does not repeat runs while a transaction is late.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod departures;
mod revision;

use alloy::primitives::{Address, B256, U256};
use ditto_executor::checks::{Check, Records};
use ditto_executor::contracts::DittoEntryPoint::{deregisterOperatorFromAVSCall, registerWorkflowCall};
use ditto_executor::contracts::Workflow;
use ditto_executor::situation::Slot;
use ditto_executor::verdict::Idle;
use ditto_fixtures::entry_point::REWARD;
use ditto_harness::executor::{self as support, Fixture, GWEI};
use ditto_telemetry::measured;

const PAYEE: Address = Address::repeat_byte(0x77);
const LATER: u64 = 4_000_000_000;

/// Begins the first epoch, so that this executor is on duty.
async fn on_duty(fixture: &Fixture) -> support::Running {
    let executor = fixture.executor(0).await;
    fixture.mine_until("the first epoch begins", async || fixture.epoch().await == 1).await;
    executor
}

/// Starts on a chain without an epoch: the executor arranges one, proves the header of a real block, and runs only the
/// workflows that would succeed. Its pay matches the contract's terms.
#[tokio::test(flavor = "multi_thread")]
#[test_fork::fork]
async fn due_workflows_run_once_and_pay() {
    assert!(measured("ditto_executor_runs_total", &[]) >= 0.0, "this installs the recorder");
    let fixture = Fixture::new(1).await;
    for due in 0..12 {
        // Failing workflows are interleaved with the others, so that sending the wrong list is detected.
        fixture.vault(PAYEE, 0, 100 * GWEI).await;
        match due % 4 {
            0 => drop(fixture.vault(PAYEE, LATER, 100 * GWEI).await),
            1 => drop(fixture.vault(PAYEE, 0, 1).await), // only for a lower price
            2 => drop(fixture.vault(fixture.dep, 0, 100 * GWEI).await), // reverts: the entry point takes no ether
            _ => {}
        }
    }
    let executor = on_duty(&fixture).await;
    fixture.mine_until("all that are due have run", async || executor.totals().succeeded == 12).await;
    for _ in 0..3 {
        fixture.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }

    let totals = executor.totals();
    assert_eq!(fixture.anvil.balance(PAYEE).await, U256::from(12), "each paid one wei, once");
    assert_eq!((totals.succeeded, totals.failed, totals.refused), (12, 0, 0));
    let runs = totals.earned.saturating_sub(U256::from(12 * REWARD));
    assert!(runs > U256::ZERO, "the reward, and the gas");
    assert_eq!(fixture.active().await, 9, "the finished ones are gone");

    // Tests of this file may share a process.
    assert!(measured("ditto_executor_runs_total", &[("result", "succeeded")]) >= 12.0);
    for name in [
        "ditto_executor_epoch",
        "ditto_executor_workflows",
        "ditto_executor_balance_wei",
        "ditto_executor_earned_gwei_total",
        "ditto_executor_spent_gwei_total",
    ] {
        assert!(measured(name, &[]) > 0.0, "{name}");
    }
    assert!(measured("ditto_executor_transactions_total", &[("purpose", "epoch")]) >= 2.0);
    let ran = async || measured("ditto_executor_turns_total", &[("result", "ran")]) >= 1.0;
    fixture.mine_until("its turn is over", ran).await;
    fixture.mine_until("it is on duty", async || measured("ditto_executor_on_duty", &[]) > 0.0).await;
}

/// The contract's constants are right for a real chain: a success nets the reward, less the gas that nobody pays for.
#[tokio::test(flavor = "multi_thread")]
async fn a_success_nets_the_reward() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    fixture.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    let before = executor.totals();
    for _ in 0..8 {
        // Not the last time: a finished workflow clears storage, and the executor keeps what the chain refunds for that.
        fixture.vault_that_pays(2, PAYEE, LATER, 100 * GWEI).await;
    }
    // All become due in the same block.
    fixture.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    fixture.mine_until("all have run", async || executor.totals().succeeded == 8).await;
    let after = executor.totals();
    let net = (after.earned - after.spent.saturating_sub(before.spent)).to::<u64>();
    let (least, most) = (8 * (REWARD - 3_000 * GWEI), 8 * (REWARD + 3_000 * GWEI));
    assert!(after.transactions == 3 && net > least && net < most, "{before:?} {after:?}");
}

/// A run that no builder includes costs nothing, also when its turn ends.
#[tokio::test(flavor = "multi_thread")]
async fn runs_reach_the_chain_only_through_builders() {
    let fixture = Fixture::new(1).await;
    let builder = ditto_support::builder::Builder::start(&fixture.anvil.url, 0).await.unwrap();
    builder.lose_every(1);
    let config =
        ditto_executor::config::ExecutorConfig { builders: vec![builder.url.as_str().into()], ..Default::default() };
    let executor = fixture.executor_with(0, None, config).await;
    fixture.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    fixture.vault(PAYEE, 0, 400 * GWEI).await;
    fixture.mine_until("it is sent for many blocks", async || builder.bundles() >= 16).await;
    assert_eq!(fixture.anvil.balance(PAYEE).await, U256::ZERO);
    builder.lose_every(0);
    fixture.mine_until("it has run", async || executor.totals().succeeded == 1).await;
    assert_eq!((builder.included().await.len(), fixture.anvil.balance(PAYEE).await), (1, U256::ONE));
}

/// While the base fee is too high for a transaction, it is replaced under the same nonce; no second nonce is used.
#[tokio::test(flavor = "multi_thread")]
async fn a_late_transaction_is_replaced() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    fixture.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    let nonce = fixture.anvil.nonce(fixture.signers[0].address()).await;
    for _ in 0..3 {
        fixture.vault(PAYEE, LATER, 400 * GWEI).await;
    }
    fixture.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    fixture.anvil.mine().await;
    fixture.wait_until("it is sent", async || fixture.anvil.pending().await == 1).await;
    // Four times the fee, in every block.
    fixture
        .mine_until("the replacement is mined", async || {
            fixture.anvil.next_base_fee(8 * GWEI).await;
            executor.totals().succeeded >= 3
        })
        .await;
    assert_eq!(fixture.anvil.balance(PAYEE).await, U256::from(3), "each ran once");
    assert_eq!(fixture.anvil.nonce(fixture.signers[0].address()).await, nonce + 1, "in one transaction");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_run_that_a_reorganisation_drops_is_made_again() {
    let fixture = Fixture::new(1).await;
    let _executor = on_duty(&fixture).await;
    fixture.vault_that_pays(2, PAYEE, 0, 100 * GWEI).await;
    let before = fixture.anvil.number().await;
    let is_paid = async || fixture.anvil.balance(PAYEE).await == U256::ONE;
    fixture.mine_until("it has run", is_paid).await;
    let mined = fixture.anvil.number().await + 2;
    fixture.mine_until("the executor has seen that", async || fixture.anvil.number().await >= mined).await;
    fixture.anvil.ask::<serde_json::Value>("anvil_rollback", serde_json::json!([mined - before])).await;
    assert_eq!(fixture.anvil.balance(PAYEE).await, U256::ZERO);
    fixture.mine_until("it has run again", is_paid).await;
    let later = fixture.anvil.number().await + 5;
    fixture.mine_until("some blocks have passed", async || fixture.anvil.number().await >= later).await;
    assert!(is_paid().await);
}

/// Registers workflows of a vault that answers each call with this code.
async fn custom_vault(fixture: &Fixture, code: &str, workflows: u8) -> Address {
    let vault = Address::repeat_byte(0x66);
    fixture.anvil.set_balance(vault, U256::from(100 * GWEI) * U256::from(GWEI)).await;
    for id in 0..workflows {
        fixture.send(vault, fixture.dep, registerWorkflowCall { workflowId: U256::from(id) }).await;
    }
    fixture.anvil.ask::<serde_json::Value>("anvil_setCode", serde_json::json!([vault, code])).await;
    vault
}

#[tokio::test(flavor = "multi_thread")]
async fn a_run_that_does_not_cover_its_gas_is_not_sent() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    // With more than 50,000 gas, as in `payPrefund`: sends 0.07 ether, burns 30,000 gas, and names a limit of 2,000.
    let code = concat!(
        "0x61c3505a11600957005b",
        "5f5f5f5f66ffffffffffffff335af150",
        "5b61ea605a11601a57",
        "6107d05f5260205ff3"
    );
    fixture.anvil.next_base_fee(40 * GWEI).await;
    let vault = custom_vault(&fixture, code, 1).await;
    let balance = fixture.anvil.balance(vault).await;
    fixture.vault(PAYEE, 0, 100 * GWEI).await;
    let runs_at = async |base_fee, runs| {
        fixture.anvil.next_base_fee(base_fee).await;
        executor.totals().succeeded >= runs
    };
    fixture.mine_until("the ordinary vault runs", async || runs_at(30 * GWEI, 1).await).await;
    assert_eq!(fixture.anvil.balance(vault).await, balance);
    fixture.mine_until("the reward covers cheap gas", async || runs_at(1_000, 2).await).await;
    assert!(fixture.anvil.balance(vault).await < balance);
}

#[tokio::test(flavor = "multi_thread")]
async fn workflows_that_burn_their_gas_do_not_hold_back_other_vaults() {
    let fixture = Fixture::new(1).await;
    // With more than 1M gas, as in a run: burns it. Otherwise: sends 0.07 ether, and names a limit of 10M.
    let code = concat!("0x620f42405a10600a57fe5b", "5f5f5f5f66ffffffffffffff335af150", "629896805f5260205ff3");
    custom_vault(&fixture, code, 30).await;
    fixture.vault(PAYEE, 0, 100 * GWEI).await;
    let executor = on_duty(&fixture).await;
    fixture.mine_until("the ordinary vault runs", async || executor.totals().succeeded == 1).await;
    assert_eq!(executor.totals().failed, 0);
}

/// A vault that loses its money between the simulation and the block costs gas once, and is not tried again at once.
#[tokio::test(flavor = "multi_thread")]
async fn a_vault_that_refuses_has_to_wait() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    let vault = fixture.vault(PAYEE, 0, 100 * GWEI).await;
    fixture.wait_until("it is sent", async || fixture.anvil.pending().await == 1).await;
    let wei = fixture.anvil.balance(vault).await;
    fixture.anvil.set_balance(vault, U256::ZERO).await;
    fixture.mine_until("the refusal is counted", async || executor.totals().refused == 1).await;
    fixture.anvil.set_balance(vault, wei).await;
    let refused_at = fixture.anvil.number().await;
    fixture.mine_until("it runs after all", async || executor.totals().succeeded == 1).await;
    assert!(fixture.anvil.number().await >= refused_at + 6, "not at once");
    assert_eq!(executor.totals().refused, 1);
}

/// `ditto-operator status` reads from the chain the same totals that the executor counted.
#[tokio::test(flavor = "multi_thread")]
async fn the_on_chain_status_matches_the_executors_totals() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    fixture.vault(PAYEE, 0, 100 * GWEI).await;
    fixture.mine_until("it has run", async || executor.totals().succeeded == 1).await;
    let (status, totals) = (fixture.status(0).await, executor.totals());
    assert_eq!((status.money.earned, status.money.last_run), (totals.earned, totals.last_run));
    assert!(status.money.spent > U256::ZERO && status.money.spent < totals.spent, "the epoch began before");
    assert_eq!((status.turns.own.len(), status.turns.of), (10, 10), "nobody else is there");
    assert!(status.now.active && status.is_on_duty() && status.operator.is_some());
    assert!(status.next_turn().is_some_and(|first| first <= status.now.head.number + 1));
}

/// A signer without ether misses its turns. The health check warns beforehand, with the address and the same reason.
#[tokio::test(flavor = "multi_thread")]
async fn a_signer_without_ether_is_noticed_before_its_turn_is_missed() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    fixture.mine_until("it is ready", async || executor.ready.line() == "ready").await;
    let (signer, before) = (fixture.signers[0].address(), executor.totals());
    let wei = fixture.anvil.balance(signer).await;
    fixture.anvil.set_balance(signer, U256::ZERO).await;
    fixture.vault(PAYEE, 0, 100 * GWEI).await;
    let expected = format!("the signer {signer} has 0 ether");
    fixture.mine_until("it is reported", async || executor.ready.line().contains(&expected)).await;
    assert!(!executor.ready.is_ready());
    fixture.mine_until("the turn is over", async || executor.totals().missed_turns > before.missed_turns).await;
    assert!(executor.totals().last_missed.unwrap().reason.contains(&expected));
    fixture.anvil.set_balance(signer, wei).await;
    fixture.mine_until("it runs after all", async || executor.totals().succeeded == 1).await;
    fixture.mine_until("it is ready again", async || executor.ready.line() == "ready").await;
}

/// Turns pass unseen while a node is frozen or down. All of them count as missed, not only the current one.
#[tokio::test(flavor = "multi_thread")]
async fn turns_that_pass_without_a_block_are_missed() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    fixture.mine_until("it is ready", async || executor.ready.line() == "ready").await;
    let before = executor.totals();
    // More than two turns at once. If the executor sees a block in between, the next ones pass unseen.
    let missed = async || {
        fixture.anvil.ask::<serde_json::Value>("anvil_mine", serde_json::json!(["0x1d"])).await;
        let totals = executor.totals();
        let was_unseen = totals.last_missed.is_some_and(|last| last.reason.contains("there was no block since"));
        was_unseen && totals.missed_turns >= before.missed_turns + 2
    };
    fixture.mine_until("the unseen turns count, with their reason", missed).await;
}

/// An operator that left on purpose gets no alert.
#[tokio::test(flavor = "multi_thread")]
async fn an_operator_that_left_gets_no_skip_reason() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    fixture.mine_until("it has done something", async || executor.totals().took_part()).await;
    let operator = fixture.operator(0).await;
    fixture.send(operator, fixture.dep, deregisterOperatorFromAVSCall { operator }).await;
    fixture.mine_until("it is reported", async || executor.ready.line().contains("has left the DittoEntryPoint")).await;
    assert!(executor.ready.is_ready(), "{}", executor.ready.line());
}

/// Two processes with one key would run the same workflows: none of them sends anything then.
#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_sent_while_a_copy_runs() {
    let fixture = Fixture::new(1).await;
    let executor = on_duty(&fixture).await;
    fixture.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    executor.alone.not_ready("another process runs with this operator's key");
    let nonce = fixture.anvil.nonce(fixture.signers[0].address()).await;
    fixture.vault(PAYEE, 0, 100 * GWEI).await;
    let missed = async || executor.totals().last_missed.is_some_and(|turn| turn.reason.contains("another process"));
    fixture.mine_until("a turn is missed", missed).await;
    assert_eq!((fixture.anvil.nonce(fixture.signers[0].address()).await, fixture.anvil.pending().await), (nonce, 0));
    executor.alone.ready();
    fixture.mine_until("it goes on", async || executor.totals().succeeded == 1).await;
}

/// Executors must start the next epoch. A metric shows when high fees prevent that.
#[tokio::test(flavor = "multi_thread")]
#[test_fork::fork]
async fn an_epoch_that_nobody_ends_is_noticed() {
    let overdue = || measured("ditto_executor_epoch_overdue_slots", &[]);
    assert!(!overdue().is_nan(), "this installs the recorder");
    let fixture = Fixture::new(1).await;
    let _executor = on_duty(&fixture).await;
    fixture.anvil.ask::<serde_json::Value>("anvil_mine", serde_json::json!([10 * support::SLOT])).await;
    fixture
        .mine_until("it shows", async || {
            fixture.anvil.next_base_fee(600 * GWEI).await;
            overdue() > 1.0
        })
        .await;
    assert_eq!(fixture.epoch().await, 1);
}

/// Only the executor on duty runs the due workflows. The other arranges nothing and sends nothing.
#[tokio::test(flavor = "multi_thread")]
async fn only_the_executor_on_duty_sends() {
    let fixture = Fixture::new(2).await;
    let executors = [fixture.executor(0).await, fixture.executor(1).await];
    fixture.mine_until("the first epoch begins", async || fixture.epoch().await == 1).await;
    for round in 1..=6 {
        fixture.vault(PAYEE, 0, 100 * GWEI).await;
        fixture.mine_until("it has run", async || fixture.anvil.balance(PAYEE).await == U256::from(round)).await;
        // Into another slot.
        for _ in 0..support::SLOT {
            fixture.anvil.mine().await;
        }
    }
    fixture
        .mine_until("all is counted", async || {
            executors.iter().map(|executor| executor.totals().succeeded).sum::<u64>() == 6
        })
        .await;
    let failed: u64 = executors.iter().map(|executor| executor.totals().failed).sum();
    assert_eq!(failed, 0);
}

/// An off-duty executor makes the same checks as the one on duty, and records the due workflows of each turn.
#[tokio::test(flavor = "multi_thread")]
async fn an_off_duty_executor_records_due_workflows() {
    let fixture = Fixture::new(2).await;
    let directory = tempfile::tempdir().unwrap();
    let vault = fixture.vault(PAYEE, LATER, 100 * GWEI).await;
    fixture.vault(PAYEE, 2 * LATER, 100 * GWEI).await;
    let passive = fixture.executor_that_keeps(0, Some(directory.path())).await;
    let begins = async || fixture.is_on_duty(1).await && fixture.is_on_duty_in(6, 1).await;
    fixture.mine_until("the other one's turn", begins).await;
    fixture.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    fixture.anvil.mine().await;
    let first = fixture.anvil.number().await + 1;
    while fixture.is_on_duty(1).await {
        fixture.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    let last = fixture.anvil.number().await;
    assert!(!passive.pipeline.shutdown().await.left_behind.iter().any(|left| left.stage == "executor_observe"));
    drop(passive.records);
    let checks = fixture.checks(0, Some(directory.path())).unwrap();
    let kept: Vec<_> = (first..=last).filter_map(|block| checks.of(block).unwrap()).collect();
    assert!(!kept.is_empty(), "blocks {first} to {last}");
    for check in kept {
        let due: Vec<Address> = check.due.iter().map(|workflow| workflow.vaultAddress).collect();
        assert_eq!((check.executor, due), (fixture.signers[1].address(), vec![vault]));
    }
}

/// A registered executor that does nothing gets an idle verdict once another executor has done its work. The earlier entry
/// point has no takeover, which would end the turn without a verdict.
#[tokio::test(flavor = "multi_thread")]
async fn an_idle_executor_is_detected() {
    let fixture = Fixture::before_the_revision(2).await;
    let directory = tempfile::tempdir().unwrap();
    fixture.vault(PAYEE, LATER, 100 * GWEI).await;
    let working = fixture.executor_that_keeps(0, Some(directory.path())).await;
    let begins = async || fixture.is_on_duty(1).await && fixture.is_on_duty_in(8, 1).await;
    fixture.mine_until("the idle one's turn", begins).await;
    fixture.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    // Slowly, because both executors would have to keep up with a real chain, too.
    while fixture.is_on_duty(1).await {
        fixture.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
    assert_eq!(fixture.anvil.balance(PAYEE).await, U256::ZERO);
    assert!(fixture.idle(&working.records).await.is_empty(), "nobody has shown that it pays");
    fixture.mine_until("the other one does the work", async || fixture.anvil.balance(PAYEE).await == U256::ONE).await;
    let (idle, operator) = (fixture.idle(&working.records).await, fixture.operator(1).await);
    assert!(!idle.is_empty() && idle.iter().all(|idle| idle.operator == operator), "{idle:?}");
}

/// The due workflows come from an executor's own records, and the skipped ones from the chain.
#[tokio::test(flavor = "multi_thread")]
async fn an_executor_that_ran_any_workflow_is_not_idle() {
    let fixture = Fixture::new(1).await;
    let _executor = on_duty(&fixture).await;
    let (mut runs, mut vaults) = (Vec::new(), Vec::new());
    for paid in 1..=2 {
        vaults.push(fixture.vault(PAYEE, 0, 100 * GWEI).await);
        fixture.mine_until("it has run", async || fixture.anvil.balance(PAYEE).await == U256::from(paid)).await;
        runs.push(fixture.status(0).await.money.last_run.unwrap());
    }
    let directory = tempfile::tempdir().unwrap();
    let mut checks = fixture.checks(0, Some(directory.path())).unwrap();
    let records = Records::default();
    records.show(&checks);
    // Two turns, in which the second vault's workflow was due: one before the first run, and one with it.
    let operator = Address::repeat_byte(0x0b);
    for (epoch, last) in [(1, runs[0] - 4), (2, runs[0])] {
        let slot = Slot { epoch, first: last - 3, last };
        for block in slot.first..=last {
            let due = vec![Workflow { vaultAddress: vaults[1], workflowId: U256::ONE }];
            checks.keep(&Check { block, parent: B256::ZERO, slot, executor: operator, operator, due }).await.unwrap();
        }
    }
    assert_eq!(fixture.idle(&records).await, [Idle { epoch: 1, operator }]);
}

/// A run that is not mined in its turn is cancelled: later it would revert, and until then it would keep the nonce.
#[tokio::test(flavor = "multi_thread")]
async fn a_run_that_misses_its_turn_is_cancelled() {
    let fixture = Fixture::new(2).await;
    let _executor = fixture.executor(0).await;
    let signer = fixture.signers[0].address();
    fixture.mine_until("its turn begins", async || fixture.epoch().await == 1 && fixture.is_on_duty(0).await).await;
    fixture.vault(PAYEE, 0, 400 * GWEI).await;
    fixture.wait_until("it is sent", async || fixture.anvil.pending().await == 1).await;
    let nonce = fixture.anvil.nonce(signer).await;
    // The base fee exceeds the executor's limit until two blocks after its turn.
    let mut over = 0;
    while over < 3 {
        over += u8::from(!fixture.is_on_duty(0).await);
        fixture.anvil.next_base_fee(600 * GWEI).await;
        fixture.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    fixture
        .mine_until("the nonce is free", async || {
            fixture.anvil.next_base_fee(GWEI).await;
            fixture.anvil.nonce(signer).await > nonce
        })
        .await;
    assert_eq!(fixture.anvil.balance(PAYEE).await, U256::ZERO, "by a transaction that runs nothing");
    fixture
        .mine_until("it runs in the next turn", async || {
            fixture.anvil.next_base_fee(GWEI).await;
            fixture.anvil.balance(PAYEE).await == U256::ONE
        })
        .await;
}

/// A turn carries hundreds of workflows in few transactions.
#[tokio::test(flavor = "multi_thread")]
async fn three_hundred_due_workflows_all_run() {
    let fixture = Fixture::new(1).await;
    for _ in 0..300 {
        fixture.vault(PAYEE, LATER, 100 * GWEI).await;
    }
    let executor = on_duty(&fixture).await;
    fixture.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    fixture.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    fixture.anvil.mine().await;
    let mined = std::time::Instant::now();
    fixture.wait_until("the first transaction is sent", async || fixture.anvil.pending().await == 1).await;
    println!("300 due workflows: sent {} ms after their block", mined.elapsed().as_millis());
    fixture.mine_until("all have run", async || executor.totals().succeeded == 300).await;
    let totals = executor.totals();
    println!("in {} transactions", totals.transactions - 2);
    assert!(totals.transactions <= 2 + 3 && totals.failed + totals.refused == 0, "{totals:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "measures for minutes; `scripts/bench.sh executor` does it in release mode"]
async fn turn_throughput_is_measured() {
    support::turns::rows().await;
}
