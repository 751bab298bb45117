//! Measures how fast an executor answers a block, and how much it gets done in a turn.

use std::time::{Duration, Instant};

use alloy::primitives::Address;
use serde_json::{Value, json};

use super::{Fixture, GWEI, Running, SLOT};

const PAYEE: Address = Address::repeat_byte(0x77);
/// Workflows that are due in every measured block, and how many blocks are measured.
const DUE: u32 = 300;
const BLOCKS: u32 = 100;
/// More than a turn can carry.
const MANY: u32 = 3_000;
/// The first due time, and the interval in seconds.
const FIRST: u64 = 4_000_000_000;
const EVERY: u64 = 1_000_000_000;

/// An executor that is always on duty, with so many vaults. Their payments are due together, again and again.
async fn fixture(vaults: u32) -> (Fixture, Running) {
    let fixture = Fixture::new(1).await;
    for _ in 0..vaults {
        fixture.vault_that_pays(BLOCKS, PAYEE, FIRST, 100 * GWEI).await;
    }
    let executor = fixture.executor(0).await;
    fixture.mine_until("the epoch's transactions are counted", async || executor.totals().transactions == 2).await;
    (fixture, executor)
}

/// Makes a block, and returns how long it takes until a transaction is sent.
async fn answer(fixture: &Fixture) -> Duration {
    fixture.anvil.mine().await;
    let mined = Instant::now();
    while fixture.anvil.pending().await == 0 {
        assert!(mined.elapsed() < Duration::from_secs(30), "nothing is sent");
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    mined.elapsed()
}

/// Times from a block with due workflows to the transaction.
pub async fn answers() -> Vec<Duration> {
    let (fixture, executor) = fixture(DUE).await;
    let mut times = Vec::new();
    for round in 0..BLOCKS {
        fixture.anvil.ask::<Value>("evm_setNextBlockTimestamp", json!([FIRST + u64::from(round) * EVERY])).await;
        times.push(answer(&fixture).await);
        let done = u64::from((round + 1) * DUE);
        fixture.mine_until("all have run", async || executor.totals().succeeded == done).await;
    }
    times.sort();
    times
}

/// How many workflows run in one turn, and the longest time until a transaction is sent in it.
pub async fn turn() -> (u64, Duration) {
    let (fixture, _executor) = fixture(MANY).await;
    fixture.anvil.ask::<Value>("evm_setNextBlockTimestamp", json!([FIRST])).await;
    let mut longest = Duration::ZERO;
    // Nothing is sent for a turn's last block.
    for _ in 1..SLOT {
        longest = longest.max(answer(&fixture).await);
    }
    fixture.anvil.mine().await;
    (fixture.anvil.balance(PAYEE).await.to(), longest)
}

/// All results, in the format of `scripts/bench.sh`.
pub async fn rows() -> Vec<Value> {
    let row = |name: &str, value: f64, unit: &str, note: &str| {
        println!("{name} {value:.1} {unit}");
        json!({ "name": name, "value": value, "unit": unit, "note": note })
    };
    let times = answers().await;
    let at = |share: usize| times[(times.len() - 1) * share / 100].as_secs_f64() * 1e3;
    let answered = format!("{DUE} due workflows, each of another vault; {BLOCKS} blocks of an anvil on this machine");
    let unit = "ms from the block to the transaction";
    let mut rows = vec![
        row("executor.answer_p50_ms", at(50), unit, &answered),
        row("executor.answer_p99_ms", at(99), unit, &answered),
    ];
    let (carried, longest) = turn().await;
    let carries = format!("a turn of {SLOT} blocks, {MANY} due; a block comes when a transaction waits for it");
    rows.push(row("executor.workflows_per_turn", carried as f64, "workflows", &carries));
    rows.push(row("executor.answer_in_full_turn_ms", longest.as_secs_f64() * 1e3, "ms, the longest", &carries));
    rows
}
