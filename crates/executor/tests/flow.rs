//! The whole flow on a real chain, with the real contracts. Several tests are about what an earlier operator program got
//! wrong: it sent other workflows than it had checked, simulated without a price, and sent the same ones again while a
//! transaction was late.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod support;

use alloy::primitives::{Address, B256, U256};
use ditto_core::telemetry::measured;
use ditto_executor::checks::{Check, Records};
use ditto_executor::contracts::DittoEntryPoint::deregisterOperatorFromAVSCall;
use ditto_executor::contracts::Workflow;
use ditto_executor::situation::Slot;
use ditto_executor::verdict::Idle;
use ditto_testing::entry_point::REWARD;
use support::{GWEI, Stand};

const PAYEE: Address = Address::repeat_byte(0x77);
const LATER: u64 = 4_000_000_000;

/// Begins the first epoch, so that this executor is on duty.
async fn on_duty(stand: &Stand) -> support::Running {
    let executor = stand.executor(0).await;
    stand.mine_until("the first epoch begins", async || stand.epoch().await == 1).await;
    executor
}

/// The whole way, from a chain without an epoch: the executor arranges it, proves the header of a real block, and runs what
/// would succeed, and nothing else. Its pay is what the contract promises.
#[tokio::test(flavor = "multi_thread")]
async fn what_is_due_runs_once_and_pays() {
    assert!(measured("ditto_executor_runs_total", &[]) >= 0.0, "this installs the recorder");
    let stand = Stand::new(1).await;
    for due in 0..12 {
        // Those that would fail are among the others, so that a list of the wrong ones would show.
        stand.vault(PAYEE, 0, 100 * GWEI).await;
        match due % 4 {
            0 => drop(stand.vault(PAYEE, LATER, 100 * GWEI).await),
            1 => drop(stand.vault(PAYEE, 0, 1).await), // only for a lower price
            2 => drop(stand.vault(stand.dep, 0, 100 * GWEI).await), // reverts: the entry point takes no ether
            _ => {}
        }
    }
    let executor = on_duty(&stand).await;
    stand.mine_until("all that are due have run", async || executor.totals().succeeded == 12).await;
    for _ in 0..3 {
        stand.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }

    let totals = executor.totals();
    assert_eq!(stand.anvil.balance(PAYEE).await, U256::from(12), "each paid one wei, once");
    assert_eq!((totals.succeeded, totals.failed, totals.refused), (12, 0, 0));
    let runs = totals.earned.saturating_sub(U256::from(12 * REWARD));
    assert!(runs > U256::ZERO, "the reward, and the gas");
    assert_eq!(stand.active().await, 9, "the finished ones are gone");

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
    stand.mine_until("its turn is over", ran).await;
    stand.mine_until("it is on duty", async || measured("ditto_executor_on_duty", &[]) > 0.0).await;
}

/// The contract's constants are right for a real chain: a success nets the reward, less the gas that nobody pays for.
#[tokio::test(flavor = "multi_thread")]
async fn a_success_nets_the_reward() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    stand.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    let before = executor.totals();
    for _ in 0..8 {
        // Not the last time: a finished workflow clears storage, and the executor keeps what the chain refunds for that.
        stand.vault_that_pays(2, PAYEE, LATER, 100 * GWEI).await;
    }
    // All become due in the same block.
    stand.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    stand.mine_until("all have run", async || executor.totals().succeeded == 8).await;
    let after = executor.totals();
    let net = (after.earned - after.spent.saturating_sub(before.spent)).to::<u64>();
    let (least, most) = (8 * (REWARD - 3_000 * GWEI), 8 * (REWARD + 3_000 * GWEI));
    assert!(after.transactions == 3 && net > least && net < most, "{before:?} {after:?}");
}

/// While blocks are too dear for a transaction, it is replaced: the same nonce, and never a second one.
#[tokio::test(flavor = "multi_thread")]
async fn a_late_transaction_is_replaced() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    stand.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    let nonce = stand.anvil.nonce(stand.signers[0].address()).await;
    for _ in 0..3 {
        stand.vault(PAYEE, LATER, 400 * GWEI).await;
    }
    stand.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    stand.anvil.mine().await;
    stand.wait_until("it is sent", async || stand.anvil.pending().await == 1).await;
    // Four times the fee, in every block.
    stand
        .mine_until("the replacement is mined", async || {
            stand.anvil.next_base_fee(8 * GWEI).await;
            executor.totals().succeeded >= 3
        })
        .await;
    assert_eq!(stand.anvil.balance(PAYEE).await, U256::from(3), "each ran once");
    assert_eq!(stand.anvil.nonce(stand.signers[0].address()).await, nonce + 1, "in one transaction");
}

/// A vault that loses its money between the simulation and the block costs gas once, and is not tried again at once.
#[tokio::test(flavor = "multi_thread")]
async fn a_vault_that_refuses_has_to_wait() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    let vault = stand.vault(PAYEE, 0, 100 * GWEI).await;
    stand.wait_until("it is sent", async || stand.anvil.pending().await == 1).await;
    let wei = stand.anvil.balance(vault).await;
    stand.anvil.set_balance(vault, U256::ZERO).await;
    stand.mine_until("the refusal is counted", async || executor.totals().refused == 1).await;
    stand.anvil.set_balance(vault, wei).await;
    let refused_at = stand.anvil.number().await;
    stand.mine_until("it runs after all", async || executor.totals().succeeded == 1).await;
    assert!(stand.anvil.number().await >= refused_at + 6, "not at once");
    assert_eq!(executor.totals().refused, 1);
}

/// `ditto-operator status` reads from the chain what the executor itself has counted.
#[tokio::test(flavor = "multi_thread")]
async fn the_chain_tells_what_an_executor_did() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    stand.vault(PAYEE, 0, 100 * GWEI).await;
    stand.mine_until("it has run", async || executor.totals().succeeded == 1).await;
    let (standing, totals) = (stand.standing(0).await, executor.totals());
    assert_eq!((standing.money.earned, standing.money.last_run), (totals.earned, totals.last_run));
    assert!(standing.money.spent > U256::ZERO && standing.money.spent < totals.spent, "the epoch began before");
    assert_eq!((standing.turns.own.len(), standing.turns.of), (10, 10), "nobody else is there");
    assert!(standing.now.active && standing.is_on_duty() && standing.operator.is_some());
    assert!(standing.next_turn().is_some_and(|first| first <= standing.now.head.number + 1));
}

/// Whoever has no ether misses its turns. Health says so before, with the address, and the missed turn has the same reason.
#[tokio::test(flavor = "multi_thread")]
async fn a_signer_without_ether_is_noticed_before_its_turn_is_missed() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    stand.mine_until("it is ready", async || executor.ready.line() == "ready").await;
    let (signer, before) = (stand.signers[0].address(), executor.totals());
    let wei = stand.anvil.balance(signer).await;
    stand.anvil.set_balance(signer, U256::ZERO).await;
    stand.vault(PAYEE, 0, 100 * GWEI).await;
    let told = format!("the signer {signer} has 0 ether");
    stand.mine_until("it is told", async || executor.ready.line().contains(&told)).await;
    assert!(!executor.ready.is_ready());
    stand.mine_until("the turn is over", async || executor.totals().missed_turns > before.missed_turns).await;
    assert!(executor.totals().last_missed.unwrap().reason.contains(&told));
    stand.anvil.set_balance(signer, wei).await;
    stand.mine_until("it runs after all", async || executor.totals().succeeded == 1).await;
    stand.mine_until("it is ready again", async || executor.ready.line() == "ready").await;
}

/// While a node is frozen or down, turns pass unseen. All of them are missed, and not only the one under way.
#[tokio::test(flavor = "multi_thread")]
async fn turns_that_pass_without_a_block_are_missed() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    stand.mine_until("it is ready", async || executor.ready.line() == "ready").await;
    let before = executor.totals();
    // More than two turns at once. If the executor sees a block in between, the next ones pass unseen.
    let missed = async || {
        stand.anvil.ask::<serde_json::Value>("anvil_mine", serde_json::json!(["0x1d"])).await;
        executor.totals().missed_turns >= before.missed_turns + 2
    };
    stand.mine_until("the unseen turns count", missed).await;
    let reason = executor.totals().last_missed.unwrap().reason;
    assert!(reason.contains("there was no block since"), "{reason}");
}

/// Who has left on purpose is not told to come back.
#[tokio::test(flavor = "multi_thread")]
async fn who_has_left_is_not_hindered() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    stand.mine_until("it has done something", async || executor.totals().took_part()).await;
    let operator = stand.operator(0).await;
    stand.send(operator, stand.dep, deregisterOperatorFromAVSCall { operator }).await;
    stand.mine_until("it is told", async || executor.ready.line().contains("has left the DittoEntryPoint")).await;
    assert!(executor.ready.is_ready(), "{}", executor.ready.line());
}

/// Two processes with one key would run the same workflows: none of them sends anything then.
#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_sent_while_a_copy_runs() {
    let stand = Stand::new(1).await;
    let executor = on_duty(&stand).await;
    stand.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    executor.alone.not_ready("another process runs with this operator's key");
    let nonce = stand.anvil.nonce(stand.signers[0].address()).await;
    stand.vault(PAYEE, 0, 100 * GWEI).await;
    let missed = async || executor.totals().last_missed.is_some_and(|turn| turn.reason.contains("another process"));
    stand.mine_until("a turn is missed", missed).await;
    assert_eq!((stand.anvil.nonce(stand.signers[0].address()).await, stand.anvil.pending().await), (nonce, 0));
    executor.alone.ready();
    stand.mine_until("it goes on", async || executor.totals().succeeded == 1).await;
}

/// The next epoch is the executors' work. While a chain is too dear for it, that shows.
#[tokio::test(flavor = "multi_thread")]
async fn an_epoch_that_nobody_ends_is_noticed() {
    let overdue = || measured("ditto_executor_epoch_overdue_slots", &[]);
    assert!(!overdue().is_nan(), "this installs the recorder");
    let stand = Stand::new(1).await;
    let _executor = on_duty(&stand).await;
    stand.anvil.ask::<serde_json::Value>("anvil_mine", serde_json::json!([10 * support::SLOT])).await;
    stand
        .mine_until("it shows", async || {
            stand.anvil.next_base_fee(600 * GWEI).await;
            overdue() > 1.0
        })
        .await;
    assert_eq!(stand.epoch().await, 1);
}

/// Of two executors, the one on duty runs what is due. The other arranges nothing and sends nothing.
#[tokio::test(flavor = "multi_thread")]
async fn only_the_one_on_duty_sends() {
    let stand = Stand::new(2).await;
    let executors = [stand.executor(0).await, stand.executor(1).await];
    stand.mine_until("the first epoch begins", async || stand.epoch().await == 1).await;
    for round in 1..=6 {
        stand.vault(PAYEE, 0, 100 * GWEI).await;
        stand.mine_until("it has run", async || stand.anvil.balance(PAYEE).await == U256::from(round)).await;
        // Into another slot.
        for _ in 0..support::SLOT {
            stand.anvil.mine().await;
        }
    }
    stand
        .mine_until("all is counted", async || {
            executors.iter().map(|executor| executor.totals().succeeded).sum::<u64>() == 6
        })
        .await;
    let failed: u64 = executors.iter().map(|executor| executor.totals().failed).sum();
    assert_eq!(failed, 0);
}

/// The one that waits makes the same checks as the one on duty, and knows afterwards what was due, and in whose turn.
#[tokio::test(flavor = "multi_thread")]
async fn who_waits_keeps_what_was_due() {
    let stand = Stand::new(2).await;
    let directory = tempfile::tempdir().unwrap();
    let vault = stand.vault(PAYEE, LATER, 100 * GWEI).await;
    stand.vault(PAYEE, 2 * LATER, 100 * GWEI).await;
    let passive = stand.executor_that_keeps(0, Some(directory.path())).await;
    let begins = async || stand.is_on_duty(1).await && stand.is_on_duty_in(6, 1).await;
    stand.mine_until("the other one's turn", begins).await;
    stand.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    stand.anvil.mine().await;
    let first = stand.anvil.number().await + 1;
    while stand.is_on_duty(1).await {
        stand.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    let last = stand.anvil.number().await;
    assert!(!passive.pipeline.shutdown().await.left_behind.iter().any(|left| left.stage == "executor_observe"));
    drop(passive.records);
    let checks = stand.checks(0, Some(directory.path())).unwrap();
    let kept: Vec<_> = (first..=last).filter_map(|block| checks.of(block).unwrap()).collect();
    assert!(!kept.is_empty(), "blocks {first} to {last}");
    for check in kept {
        let due: Vec<Address> = check.due.iter().map(|workflow| workflow.vaultAddress).collect();
        assert_eq!((check.executor, due), (stand.signers[1].address(), vec![vault]));
    }
}

/// An executor that is registered and does nothing gets a bad verdict, once somebody else has done its work.
#[tokio::test(flavor = "multi_thread")]
async fn who_leaves_a_turn_idle_is_told_apart() {
    let stand = Stand::new(2).await;
    let directory = tempfile::tempdir().unwrap();
    stand.vault(PAYEE, LATER, 100 * GWEI).await;
    let working = stand.executor_that_keeps(0, Some(directory.path())).await;
    let begins = async || stand.is_on_duty(1).await && stand.is_on_duty_in(8, 1).await;
    stand.mine_until("the idle one's turn", begins).await;
    stand.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    // Slowly, because both executors would have to keep up with a real chain, too.
    while stand.is_on_duty(1).await {
        stand.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
    assert_eq!(stand.anvil.balance(PAYEE).await, U256::ZERO);
    assert!(stand.idle(&working.records).await.is_empty(), "nobody has shown that it pays");
    stand.mine_until("the other one does the work", async || stand.anvil.balance(PAYEE).await == U256::ONE).await;
    let (idle, operator) = (stand.idle(&working.records).await, stand.operator(1).await);
    assert!(!idle.is_empty() && idle.iter().all(|idle| idle.operator == operator), "{idle:?}");
}

/// What was due is known from an executor's own records, and what was left from the chain.
#[tokio::test(flavor = "multi_thread")]
async fn who_ran_anything_was_not_idle() {
    let stand = Stand::new(1).await;
    let _executor = on_duty(&stand).await;
    let (mut runs, mut vaults) = (Vec::new(), Vec::new());
    for paid in 1..=2 {
        vaults.push(stand.vault(PAYEE, 0, 100 * GWEI).await);
        stand.mine_until("it has run", async || stand.anvil.balance(PAYEE).await == U256::from(paid)).await;
        runs.push(stand.standing(0).await.money.last_run.unwrap());
    }
    let directory = tempfile::tempdir().unwrap();
    let mut checks = stand.checks(0, Some(directory.path())).unwrap();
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
    assert_eq!(stand.idle(&records).await, [Idle { epoch: 1, operator }]);
}

/// A run that is not mined in its turn is cancelled: later it would revert, and until then it would keep the nonce.
#[tokio::test(flavor = "multi_thread")]
async fn a_run_that_misses_its_turn_is_cancelled() {
    let stand = Stand::new(2).await;
    let _executor = stand.executor(0).await;
    let signer = stand.signers[0].address();
    stand.mine_until("its turn begins", async || stand.epoch().await == 1 && stand.is_on_duty(0).await).await;
    stand.vault(PAYEE, 0, 400 * GWEI).await;
    stand.wait_until("it is sent", async || stand.anvil.pending().await == 1).await;
    let nonce = stand.anvil.nonce(signer).await;
    // Dearer than an executor pays, until its turn is over, and for two more blocks.
    let mut over = 0;
    while over < 3 {
        over += u8::from(!stand.is_on_duty(0).await);
        stand.anvil.next_base_fee(600 * GWEI).await;
        stand.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    stand
        .mine_until("the nonce is free", async || {
            stand.anvil.next_base_fee(GWEI).await;
            stand.anvil.nonce(signer).await > nonce
        })
        .await;
    assert_eq!(stand.anvil.balance(PAYEE).await, U256::ZERO, "by a transaction that runs nothing");
    stand
        .mine_until("it runs in the next turn", async || {
            stand.anvil.next_base_fee(GWEI).await;
            stand.anvil.balance(PAYEE).await == U256::ONE
        })
        .await;
}

/// A turn carries hundreds of workflows in few transactions.
#[tokio::test(flavor = "multi_thread")]
async fn three_hundred_at_once() {
    let stand = Stand::new(1).await;
    for _ in 0..300 {
        stand.vault(PAYEE, LATER, 100 * GWEI).await;
    }
    let executor = on_duty(&stand).await;
    stand.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    stand.anvil.ask::<serde_json::Value>("evm_setNextBlockTimestamp", serde_json::json!([LATER])).await;
    stand.anvil.mine().await;
    let mined = std::time::Instant::now();
    stand.wait_until("the first transaction is sent", async || stand.anvil.pending().await == 1).await;
    println!("300 due workflows: sent {} ms after their block", mined.elapsed().as_millis());
    stand.mine_until("all have run", async || executor.totals().succeeded == 300).await;
    let totals = executor.totals();
    println!("in {} transactions", totals.transactions - 2);
    assert!(totals.transactions <= 2 + 3 && totals.failed + totals.refused == 0, "{totals:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "measures for minutes; `scripts/bench.sh executor` does it in release mode"]
async fn how_much_a_turn_carries() {
    support::turns::rows().await;
}
