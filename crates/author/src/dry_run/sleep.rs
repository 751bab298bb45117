//! Describes how operators watch a workflow while it is idle (docs/design/architecture.md).

use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::registry::triggers::Trigger;
use ditto_workflow::slot::Chains;
use ditto_workflow::watching::{LIGHT_GAS, MAX_READS, WATCH_SLOTS, are_few, query_of};

use crate::chain::block::Block;
use crate::model::manifest::Manifest;
use crate::model::recorder::RecordedRun;
use crate::model::units::grouped;
use crate::model::{due, publication, wait};

const SCRIPT_SLEEPS: &str =
    "its script may sleep until a value that it reads changes; operators record few runs meanwhile";

/// What applies to a workflow's triggers, and to its script after this run.
pub(crate) async fn in_words(
    manifest: &Manifest,
    run: &RecordedRun,
    nodes: &Chains,
    blocks: &BTreeMap<u64, Block>,
) -> Vec<String> {
    let published = publication::triggers(manifest).unwrap_or_default();
    let triggers: Vec<Trigger> = published.iter().filter_map(|one| Trigger::parse(one.kind, &one.data).ok()).collect();
    let mut lines = Vec::new();
    let now = blocks.get(&manifest.target_chain).map_or(0, |block| block.timestamp);
    let next = due::next(manifest, &published, now, 2);
    let is_rare = matches!(next.as_deref(), Some([first, second]) if second.0 - first.0 > WATCH_SLOTS);
    let has_events = triggers.iter().any(|trigger| matches!(trigger, Trigger::Event(_)));
    if !wait::workflow(manifest).has_waiting_crossing(manifest.target_chain)
        && triggers.iter().any(Trigger::reads_a_chain)
    {
        lines.push("between runs, it sleeps until its triggers fire; operators record nothing meanwhile".to_owned());
    }
    if is_rare {
        lines.push("it sleeps between its due times".to_owned());
    } else if run.report.outcome == Outcome::NothingToDo && !has_events {
        lines.push(why_awake(manifest, run).unwrap_or_else(|| SCRIPT_SLEEPS.to_owned()));
    }
    for trigger in &triggers {
        if let Trigger::Condition(condition) = trigger
            && let Some((node, block)) = nodes.get(&condition.chain_id).zip(blocks.get(&condition.chain_id))
            && node.lacks_gas((Address::ZERO, condition.target), &condition.data, block.hash, LIGHT_GAS).await
        {
            let target = condition.target;
            let gas = grouped(LIGHT_GAS);
            lines.push(format!("its condition on {target} needs more than {gas} gas, so operators check it last"));
        }
    }
    lines
}

/// Says why operators cannot let an idle script sleep, if they cannot.
fn why_awake(manifest: &Manifest, run: &RecordedRun) -> Option<String> {
    let report = &run.report;
    if manifest.overlap || !manifest.feeds.is_empty() || manifest.follow.is_some() {
        Some("its script runs at every due time, because it has `overlap`, feeds or a curator".to_owned())
    } else if report.reads.iter().any(|(request, _)| query_of(request).is_none()) {
        Some(
            "its script runs at every due time, because it reads blocks, logs, fees or past state, or simulates calls"
                .to_owned(),
        )
    } else if !run.depends_only_on_reads {
        Some("its script runs at every due time, because it uses the time, the slot or random numbers".to_owned())
    } else {
        (!are_few(&report.reads)).then(|| {
            format!("its script runs at every due time, because it has more than {MAX_READS} reads, or a very long one")
        })
    }
}
