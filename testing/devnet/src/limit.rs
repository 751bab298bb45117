//! Finds how many workflows this machine sustains.
//!
//! In one network, the number of workflows grows step by step until they are too many. A second network confirms the
//! number before that, or a smaller one: it starts fresh, as a network in production does, and runs longer.

use std::fmt::{Display, Formatter};

use anyhow::Context;
use serde::Serialize;

use crate::directory;
use crate::options::Options;
use crate::ramp::{Bottleneck, Step};
use crate::run::{self, Outcome};

/// The result, as it is written to the report.
#[derive(Clone, Debug, Serialize)]
pub struct Limit {
    /// Most workflows of which every occurrence was executed once and in time, also in a second network. 0: not even
    /// the fewest were.
    pub workflows: u64,
    /// How many of them were due in a slot.
    pub due_per_slot: f64,
    /// Whether the machine may sustain more than the largest number tried.
    pub may_be_more: bool,
    /// From the slot's start to the block, in milliseconds, in the second network.
    pub p99_ms: Option<u64>,
    /// The bottleneck.
    pub bottleneck: Bottleneck,
    /// Operators.
    pub operators: u64,
    /// Length of a slot.
    pub slot_seconds: u64,
    /// The steps by which the number was found.
    pub steps: Vec<Step>,
}

/// Finds the limit, prints it, and writes the report. `true` if there is one.
///
/// # Errors
/// When a network could not be brought up or watched.
pub async fn find(options: &Options) -> anyhow::Result<bool> {
    if let Some(dir) = &options.dir {
        directory::check_for_search(dir)?;
    }
    let under = |name: String| options.dir.as_ref().map(|dir| dir.join(name));
    let growing = Options { report: None, dir: under("growing".into()), ..options.clone() };
    let Outcome::Grown(steps) = run::network(&growing).await? else { anyhow::bail!("the network did not grow") };
    let limit = Limit::confirmed(options, steps, async |workflows| {
        say(options, &format!("\nA second network confirms {workflows} workflows, or fewer."));
        let dir = under(format!("with-{workflows}"));
        let again = Options { find_limit: false, workflows, report: None, dir, ..options.clone() };
        let Outcome::Report(report) = run::network(&again).await? else { return Ok(None) };
        let due_per_slot = report.due_expected as f64 / report.slots.max(1) as f64;
        Ok(Some(Confirmation { ok: report.ok, due_per_slot, p99_ms: report.latency_ms.due_to_executed.p99 }))
    });
    let limit = limit.await?;
    say(options, &limit.to_string());
    run::write(options, &limit)?;
    Ok(limit.workflows > 0)
}

/// The result of a second network with a number of workflows.
#[derive(Clone, Copy, Debug)]
struct Confirmation {
    ok: bool,
    due_per_slot: f64,
    p99_ms: Option<u64>,
}

impl Limit {
    /// The most workflows of an on-time step that a second network also sustains. `again` runs such a network.
    async fn confirmed(
        options: &Options,
        steps: Vec<Step>,
        mut again: impl AsyncFnMut(u64) -> anyhow::Result<Option<Confirmation>>,
    ) -> anyhow::Result<Self> {
        let last = steps.last().context("the network made no step")?;
        let mut limit = Self {
            workflows: 0,
            due_per_slot: 0.0,
            may_be_more: last.in_time,
            p99_ms: None,
            bottleneck: last.bottleneck.clone(),
            operators: options.operators,
            slot_seconds: options.slot_seconds,
            steps: Vec::new(),
        };
        for step in steps.iter().rev().filter(|step| step.in_time) {
            let Some(Confirmation { ok, due_per_slot, p99_ms }) = again(step.workflows).await? else { continue };
            if ok && p99_ms.is_some_and(|p99| p99 <= options.slot_seconds * 1_500) {
                (limit.workflows, limit.due_per_slot, limit.p99_ms) = (step.workflows, due_per_slot, p99_ms);
                break;
            }
            limit.may_be_more = false;
        }
        limit.steps = steps;
        Ok(limit)
    }
}

fn say(options: &Options, text: &str) {
    if !options.quiet {
        println!("{text}");
    }
}

impl Display for Limit {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        let Self { workflows, due_per_slot, operators, slot_seconds, bottleneck, .. } = self;
        let Bottleneck { stage, waited_ms, took_ms, resource, processors, node } = bottleneck;
        let number = match self.steps.first() {
            Some(fewest) if *workflows == 0 => format!("fewer than {} workflows", fewest.workflows),
            _ if self.may_be_more => format!("{workflows} workflows or more (see --workflows)"),
            _ => format!("{workflows} workflows"),
        };
        writeln!(f, "\nThis machine carries {number} with {operators} operators and slots of {slot_seconds} s.")?;
        if *workflows > 0 {
            writeln!(f, "  {due_per_slot:.0} occurrences were due in a slot, and all were executed once.")?;
        }
        writeln!(
            f,
            "  With more, most time goes to the stage {stage}: an item waited {waited_ms:.0} ms and took {took_ms:.0} ms."
        )?;
        let (processors, node) = (100.0 * processors, 100.0 * node);
        write!(f, "  Limit: {resource}. Processors {processors:.0} % busy, the chain's node {node:.0} % of one.")
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    /// The limit of a machine whose first network had these steps, and whose second one sustains this many workflows.
    async fn limit(steps: [(u64, bool); 3], carries: u64) -> (Limit, Vec<u64>) {
        let steps = steps.map(|(workflows, in_time)| Step { workflows, in_time, ..Step::default() });
        let mut tried = Vec::new();
        let again = async |workflows: u64| {
            tried.push(workflows);
            let p99_ms = Some(if workflows <= carries { 2_000 } else { 3_001 });
            Ok(Some(Confirmation { ok: true, due_per_slot: workflows as f64, p99_ms }))
        };
        let options = Options::parse_from(["ditto-devnet", "--find-limit"]);
        let limit = Limit::confirmed(&options, steps.to_vec(), again).await.unwrap();
        (limit, tried)
    }

    #[tokio::test]
    async fn a_second_network_confirms_the_number_or_a_smaller_one() {
        let grew = [(16, true), (20, true), (25, false)];
        let (found, tried) = limit(grew, 99).await;
        assert_eq!((found.workflows, found.may_be_more, tried), (20, false, vec![20]));
        assert!(found.to_string().contains("This machine carries 20 workflows with"), "{found}");
        let (found, tried) = limit(grew, 16).await;
        assert_eq!((found.workflows, found.steps.len(), tried), (16, 3, vec![20, 16]));
        let (found, _) = limit(grew, 0).await;
        assert_eq!(found.workflows, 0);
        assert!(found.to_string().contains("This machine carries fewer than 16 workflows"), "{found}");
        let (found, _) = limit([(16, true), (20, true), (25, true)], 99).await;
        assert!(found.to_string().contains("This machine carries 25 workflows or more"), "{found}");
    }
}
