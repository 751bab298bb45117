//! Gives a project's script the input that operators would, and runs it.

use alloy::primitives::B256;
use ditto_evaluator::{List, MAX_ITEMS, Owed, Progress, Ran, Script};
use ditto_protocol::proposal::{Pin, hash_pins};
use ditto_protocol::task::Occurrence;
use ditto_sandbox_api::Event;
use ditto_sandbox_api::job::{Input, Job};
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::calls::RunTerms;
use ditto_workflow::slot;

use super::{Pinned, RunOptions};
use crate::chain::block::Block;
use crate::chain::run_report::EventReport;
use crate::chain::saved_state;
use crate::dry_run::runner::Runner;
use crate::model::project::Project;
use crate::model::publication;
use crate::model::recorder::RecordedRun;

/// The events that a script receives.
#[derive(Clone)]
pub(super) struct RunEvents {
    pub events: Vec<Event>,
    /// Whether further ones wait.
    pub more: bool,
}

impl RunEvents {
    pub(super) fn owed(owed: &Owed) -> Self {
        Self { events: owed.logs.to_vec(), more: owed.more }
    }
}

/// A project's script, with the input of one run.
pub(super) struct Sandboxed<'a, R> {
    pub project: &'a Project,
    pub options: &'a RunOptions,
    pub pinned: &'a Pinned,
    pub pins: &'a [Pin],
    pub runner: &'a R,
    /// The script's additional input that lists the keys of handled items: its name, and the keys.
    pub handled: Option<(String, Vec<String>)>,
}

impl<R: Runner> Script for Sandboxed<'_, R> {
    async fn run(&self, events: &[Event], more: bool) -> Ran {
        let recorded = self.record(RunEvents { events: events.to_vec(), more }).await;
        Ran { outcome: recorded.map_or(Outcome::Crashed, |recorded| recorded.report.outcome), reads: B256::ZERO }
    }

    async fn run_after(&self, events: &[Event], more: bool, progress: &Progress) -> Ran {
        Self { handled: progress.handled_keys(), ..*self }.run(events, more).await
    }
}

impl<R: Runner> Sandboxed<'_, R> {
    /// Whether the script returns calls for the events that its own run emits. It may filter them out.
    pub(super) async fn reacts_to(&self, own: &[EventReport], block: &Block) -> anyhow::Result<bool> {
        let chain = self.project.manifest.target_chain;
        let events = own.iter().zip(0..).map(|(event, index)| event.as_event(chain, block, index));
        let (events, more) = ditto_sandbox_api::event::first_events(events);
        let next = self.record(RunEvents { events, more }).await?;
        Ok(matches!(next.report.outcome, Outcome::Calls(calls) if !calls.is_empty()))
    }

    /// Runs the script. The SDK returns only a list's first open items, so it runs again for the others, as operators do.
    pub(super) async fn with_whole_list(&self, events: RunEvents) -> anyhow::Result<RecordedRun> {
        let mut recorded = self.record(events.clone()).await?;
        let store = self.project.manifest.store();
        let split = |outcome: &Outcome| {
            let Outcome::Calls(calls) = outcome else { return None };
            let own = store.map_or(&calls[..], |store| store.split(calls).0);
            Some((List::read(own)?, calls[own.len()..].to_vec()))
        };
        let Some((mut whole, mut saves)) = split(&recorded.report.outcome) else { return Ok(recorded) };
        while whole.further > 0 && whole.items.len() < MAX_ITEMS {
            let mut progress = Progress::default();
            progress.handled.extend(whole.items.iter().map(|item| item.key.clone()));
            let mut handled = progress.handled_keys();
            if let (Some((_, keys)), Some((_, earlier))) = (&mut handled, &self.handled) {
                keys.extend_from_slice(earlier);
            }
            let rest = Self { handled, ..*self };
            let next = split(&rest.record(events.clone()).await?.report.outcome);
            let Some((next, state)) = next.filter(|(next, _)| next.further < whole.further) else { break };
            whole.items.extend(next.items.into_iter().filter(|item| !progress.handled.contains(&item.key)));
            whole.further = next.further;
            saves = state;
        }
        recorded.report.outcome = Outcome::Calls([whole.calls(), saves].concat());
        Ok(recorded)
    }

    /// Runs the script once.
    pub(super) async fn record(&self, events: RunEvents) -> anyhow::Result<RecordedRun> {
        let Self { project, options, pinned, pins, .. } = *self;
        if let Some(declared) = &project.declared {
            return Ok(RecordedRun::without_run(Outcome::Calls(declared.calls.clone())));
        }
        let manifest = &project.manifest;
        let target = pinned.blocks.iter().find(|pin| pin.chain == manifest.target_chain);
        let rules = target.map_or_else(crate::chain::block::Rules::default, |pin| pin.block.rules);
        let mut job = Job {
            code: project.code.as_bytes().into(),
            input: Input {
                workflow: options.id.to_string(),
                occurrence: Occurrence { workflow: options.id, slot: pinned.slot }.number().to_string(),
                account: manifest.account.unwrap_or_default().to_string(),
                slot: pinned.slot,
                timestamp_ms: pinned.seconds.saturating_mul(1_000),
                seed: slot::seed(pinned.slot, options.id, hash_pins(pins)).0,
                args_json: publication::args(manifest)?,
                chains: pins.iter().map(|pin| pin.chain_id).collect(),
                events: events.events,
                more_events: events.more,
                priority_fee_wei: rules.terms.priority_fee_wei,
                additions: saved_state::additions(
                    manifest,
                    options.state.as_deref().map(saved_state::parse).transpose()?,
                ),
            },
            limits: Limits::default(),
            until: None,
        };
        job.input.additions.extend(options.feeds.for_script::<R>(manifest, pinned.seconds).await?);
        job.input.additions.extend(self.handled.clone().map(|(name, keys)| (name, keys.into())));
        let terms = RunTerms {
            chain: manifest.target_chain,
            terms: rules.terms,
            tip_wei: manifest.tip.map_or(0, |tip| tip.0.saturating_to()),
            spare_call_gas: manifest.spare_call_gas.unwrap_or_default(),
            paymaster: manifest.paymaster.clone(),
        };
        self.runner.run(job, terms).await
    }
}
