//! `ditto-operator arrange`: begins the next epoch at a `DittoEntryPoint`. Executors do this automatically; the command
//! is for an entry point without a running executor.

use anstream::{eprintln, println};
use ditto_chain::Heads;
use ditto_executor::epochs::{self, Progress, Step};
use ditto_executor::node::Node;
use ditto_executor::situation::Situation;
use ditto_host::terminal::{DIM, GOOD};
use ditto_tx::Signer;
use serde_json::json;

use super::entry_point::view;
use crate::commands::executor::{ExecutorTarget, latest_head};
use crate::transactions::{Call, Caller, SendFlags, already, block_on, carry_out};

/// Blocks within which the node must show a mined call.
const RESEND_AFTER_BLOCKS: u64 = 4;

/// Sends the two calls that the next epoch needs, and waits in between for the block that draws its order. Without `--send`,
/// shows the next call.
///
/// # Errors
/// When the node does not answer, or refuses a transaction.
pub fn arrange(target: &ExecutorTarget, key: Signer, flags: &SendFlags) -> anyhow::Result<()> {
    let caller = Caller { address: key.address(), key: Some(key), role: "delegated signer" };
    block_on(async {
        let (node, mut heads, _following) = target.follow(caller.address).await?;
        // The last call that was sent, and the chain's head at that time.
        let mut sent: Option<(Step, u64)> = None;
        let mut last_reported = None;
        loop {
            let situation = read(&node, &heads).await?;
            let block = situation.head.number;
            let progress = Progress::of(&situation);
            match progress {
                Progress::NotOver(_) | Progress::Begun(_) => {
                    return finish(flags, &situation, progress, sent.is_some());
                }
                Progress::Due(step, _)
                    if sent.is_none_or(|(last, at)| last != step || block > at + RESEND_AFTER_BLOCKS) =>
                {
                    if let Err(error) = send(target, &node, flags, &caller, step).await {
                        heads.changed().await;
                        if Progress::of(&read(&node, &heads).await?) == progress {
                            return Err(error);
                        }
                        eprintln!("somebody else has done this step");
                    } else if !flags.send {
                        return Ok(());
                    }
                    sent = Some((step, block));
                }
                Progress::Drawing(seed) if last_reported != Some(seed) => {
                    last_reported = Some(seed);
                    eprintln!(
                        "{DIM}waiting for block {seed}, which draws the order; the chain is at block {block}{DIM:#}"
                    );
                }
                Progress::Drawing(_) | Progress::Due(..) => {}
            }
            heads.changed().await;
        }
    })
}

async fn read(node: &Node, heads: &Heads) -> anyhow::Result<Situation> {
    Ok(Situation::read(node, latest_head(heads)?).await?)
}

async fn send(
    target: &ExecutorTarget,
    node: &Node,
    flags: &SendFlags,
    caller: &Caller,
    step: Step,
) -> anyhow::Result<()> {
    let (what, name, next) = match step {
        Step::Arrange => (
            "fix the stakes of the next epoch",
            "DittoEntryPoint.arrangeExecutors",
            "Next: a later block draws the order, and the second call brings its header.",
        ),
        Step::Begin(_) => ("begin the next epoch", "DittoEntryPoint.beginEpoch", "It starts with the next slot."),
    };
    let data = epochs::call(node, step).await?.to_vec();
    carry_out(flags, &view(target).await?, caller, Call { what, name, data, next }).await
}

fn finish(flags: &SendFlags, situation: &Situation, progress: Progress, has_sent: bool) -> anyhow::Result<()> {
    let (epoch, message, block) = match progress {
        Progress::Begun(start) => {
            (situation.next.number, format!("epoch {} starts with block {start}", situation.next.number), start)
        }
        Progress::NotOver(end) => {
            let left = end.saturating_sub(situation.head.number);
            let number = situation.epoch.number;
            (number, format!("epoch {number} is in force, and the next one can be arranged in {left} blocks"), end)
        }
        Progress::Due(..) | Progress::Drawing(_) => return Ok(()),
    };
    let begun = matches!(progress, Progress::Begun(_));
    let as_json = json!({ "epoch": epoch, "begun": begun, "block": block, "already": !has_sent });
    if !has_sent {
        return already(flags, &message, &as_json);
    }
    if flags.json {
        println!("{}", serde_json::to_string_pretty(&as_json)?);
    } else {
        println!("{GOOD}{message}{GOOD:#}");
    }
    Ok(())
}
