//! `ditto-operator trace`: prints an occurrence's history and its result on the chain.

use anyhow::Context;
use clap::Args;
use ditto_host::Untrusted;
use ditto_host::terminal::with_causes;
use ditto_protocol::clock::{Clock, Slot, SystemClock};
use ditto_protocol::network::NetworkConfig;

use crate::config::OperatorConfig;
use crate::membership::target_chain;
use crate::observe::history::{Event, Line, chain, is_ended, trace};
use crate::slashing_protection::Journal;

#[derive(Args)]
pub struct TraceOptions {
    /// Id of the workflow, or WORKFLOW@SLOT for one occurrence; without a slot, the latest known one
    #[arg(value_name = "WORKFLOW[@SLOT]", value_parser = parse_task)]
    task: (u64, Option<Slot>),
    /// Print one JSON object per line
    #[arg(long)]
    json: bool,
    /// Do not ask an endpoint for the result on the target chain if the history does not have it yet
    #[arg(long)]
    offline: bool,
}

fn parse_task(text: &str) -> Result<(u64, Option<Slot>), String> {
    let number = |text: &str| text.parse().map_err(|_| format!("{text:?} is no number; write 12 or 12@345678"));
    match text.split_once('@') {
        Some((workflow, slot)) => Ok((number(workflow)?, Some(number(slot)?))),
        None => Ok((number(text)?, None)),
    }
}

/// Prints what happened to an occurrence. `false`: nothing is known about it.
///
/// # Errors
/// When the history cannot be read.
pub fn act(options: &TraceOptions, config: &OperatorConfig) -> anyhow::Result<bool> {
    let (workflow, slot) = options.task;
    if let Some(other) = Journal::other_network(&config.state_dir, &config.network.name, config.network.target_chain) {
        anyhow::bail!(
            "`state_dir` ({}) belongs to network {}: give each instance its own",
            config.state_dir.display(),
            Untrusted(&other)
        );
    }
    let lines = trace(&config.state_dir, workflow, slot)
        .with_context(|| format!("no history in `state_dir` ({})", config.state_dir.display()))?;
    let Some(first) = lines.first() else {
        let which = slot.map_or_else(String::new, |slot| format!(" in slot {slot}"));
        eprintln!(
            "nothing is known of workflow {workflow}{which}: it was not due, was asleep, or lacked a session or funds; or this \
             operator did not run, or had neither a rank nor a vote in the slot; or it is too long ago"
        );
        return Ok(false);
    };
    let start = config.network.schedule().start_seconds(first.slot).saturating_mul(1_000);
    if !options.json {
        println!("workflow {workflow}, slot {} (its start is 0 ms)", first.slot);
    }
    for line in &lines {
        if options.json {
            println!("{}", serde_json::to_string(line)?);
        } else {
            // Results on the chain are read some time after they happen.
            let offset = i128::from(line.at_ms) - i128::from(start);
            let offset = if line.event.is_shown() { String::new() } else { format!("{offset} ms") };
            let attempt = if line.attempt == line.slot { String::new() } else { format!("  [slot {}]", line.attempt) };
            println!("{offset:>11}  {}{attempt}", Untrusted(&line.event));
        }
    }
    if options.offline || is_ended(&lines) {
        return Ok(true);
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    match runtime.block_on(read_from_chain(config, &lines)) {
        Ok(events) => {
            for event in events.iter().filter(|event| lines.iter().all(|line| line.event != **event)) {
                if options.json {
                    println!("{}", serde_json::to_string(event)?);
                } else {
                    println!("{:>11}  {}", "", Untrusted(event));
                }
            }
            if !options.json && !events.iter().any(Event::is_end) {
                println!("{:>11}  {}", "", not_executed_message(&config.network, &lines, SystemClock.now_ms() / 1_000));
            }
        }
        Err(error) => eprintln!("cannot read the chain: {}", with_causes(&error)),
    }
    Ok(true)
}

/// Searches the target chain for the occurrence with this history.
async fn read_from_chain(config: &OperatorConfig, lines: &[Line]) -> anyhow::Result<Vec<Event>> {
    let (rpc, contracts) = target_chain(config)?;
    Ok(chain::ask(&contracts, &rpc, lines).await?)
}

/// The message if the chain shows no result of the latest attempt: it may still come until the operation's validity
/// ends.
fn not_executed_message(network: &NetworkConfig, lines: &[Line], now: u64) -> String {
    let latest = lines.iter().map(|line| line.attempt).max().unwrap_or_default();
    if now <= network.valid_until(latest) {
        let until = network.expiry(latest);
        return format!("the chain does not show it executed yet; it may be until slot {until}");
    }
    "the chain does not show it executed".to_owned()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_task_is_a_workflow_with_or_without_a_slot() {
        assert_eq!(parse_task("12"), Ok((12, None)));
        assert_eq!(parse_task("12@34"), Ok((12, Some(34))));
        for bad in ["", "@", "12@", "x@1", "-1", "1@2@3"] {
            assert!(parse_task(bad).unwrap_err().contains("12@345678"), "{bad}");
        }
    }

    #[test]
    fn a_pending_operation_is_not_reported_as_lost() {
        let network: NetworkConfig = serde_json::from_value(serde_json::json!({
            "name": "x", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": alloy::primitives::Address::ZERO,
        }))
        .unwrap();
        let event = Event::Refused { why: String::new() };
        let lines = [Line { at_ms: 0, workflow: 3, slot: 65, attempt: 70, event }];
        assert!(not_executed_message(&network, &lines, 146).ends_with("yet; it may be until slot 73"));
        assert!(not_executed_message(&network, &lines, 147).ends_with("executed"));
    }
}
