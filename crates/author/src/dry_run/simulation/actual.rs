//! Builds a due run's next operation on the chain as it is. Unlike a dry run, this assumes neither gas funds nor an
//! unspent budget, so the operation can execute.

use alloy::primitives::U256;
use anyhow::{Context, bail};
use ditto_chain::RpcError;
use ditto_evaluator::{Code, Diagnostic, Evaluation, Join, Owed, Refusal, Skipped, without_script};
use ditto_protocol::clock::Slot;
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, ReadAnswer};

use super::sandboxed::{RunEvents, Sandboxed};
use super::{Pinned, RunOptions, explain_failure, pins};
use crate::chain::feeds::FeedFlags;
use crate::chain::items;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::published::Registered;
use crate::dry_run::calls::in_words;
use crate::dry_run::evaluation::{Case, Session, Subject};
use crate::dry_run::explain::Explanation;
use crate::dry_run::notes::Notes;
use crate::dry_run::payer::Payer;
use crate::dry_run::runner::Runner;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::project::Project;
use crate::model::recorder::RecordedRun;
use crate::model::units::item_key;

/// A run of a published project that is due in a slot, whose pin is the network's block.
pub(crate) struct DueRun<'a> {
    pub project: &'a Project,
    pub network: &'a Network,
    pub found: &'a Registered,
    pub slot: Slot,
    pub owed: &'a Owed,
    pub feeds: &'a FeedFlags,
}

pub(crate) struct ActualRun {
    /// Never `Trouble`, which is an error.
    pub evaluation: Evaluation,
    /// The script's run with all events.
    pub run: RecordedRun,
    /// Why that run failed.
    failure: Option<Explanation>,
    /// The missing funds, if its calls revert.
    lack: Option<String>,
}

impl DueRun<'_> {
    /// Runs the script, and has the evaluator build the operation.
    pub(crate) async fn evaluate<R: Runner>(&self, notes: &Notes) -> anyhow::Result<ActualRun> {
        let Self { project, network, found, slot, owed, feeds } = *self;
        let Network { rpc, block, .. } = network;
        let manifest = &project.manifest;
        let mut endpoints = nodes::connect(manifest).await?;
        // The network's client may override the base fee.
        endpoints.insert(rpc.chain(), rpc.clone());
        let mut blocks = nodes::blocks(&endpoints, rpc.chain(), At::Hash(block.hash), &[]).await?;
        blocks.insert(rpc.chain(), *block);
        let pins = pins(&blocks);
        let script = Sandboxed {
            project,
            options: &RunOptions { id: found.id, feeds: feeds.clone(), ..RunOptions::default() },
            pinned: &Pinned::new(manifest, &blocks, Some(slot)),
            pins: &pins,
            runner: &R::new(manifest, &endpoints, &pins, notes),
            handled: owed.progress.as_ref().and_then(|progress| progress.handled_keys()),
        };
        let run = match without_script(project.code_bytes(), owed) {
            Some(outcome) => RecordedRun::without_run(outcome),
            None => script.record(RunEvents::owed(owed)).await?,
        };
        let subject = Subject::published(network, found, project, owed.clone()).await?;
        let policy = found.policy.as_ref().context("the workflow's session has no policy")?;
        let case = Case::new(network, manifest, policy);
        let evaluated = case.evaluate(subject, Session::Actual(slot), &script, run.report.outcome.clone()).await?;
        let evaluation = evaluated.context("the network's slots are invalid")?.evaluation;
        let failure = explain_failure(project, &run, notes);
        if let Evaluation::Trouble(kind) = evaluation {
            bail!("the script did not finish: {}", failure.as_ref().map_or(kind, |failure| &failure.headline));
        }
        let lack = match (&evaluation, &run.report.outcome) {
            (Evaluation::Refused(Refusal::Reverts { .. }), Outcome::Calls(calls)) => self.missing_funds(calls).await?,
            _ => None,
        };
        Ok(ActualRun { evaluation, run, failure, lack })
    }

    /// The funds that the calls lack. A new account has none, and a transfer's revert often does not say so.
    async fn missing_funds(&self, calls: &[Call]) -> Result<Option<String>, RpcError> {
        let Network { rpc, block, .. } = self.network;
        let sent = calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(U256::ZERO, U256::saturating_add);
        if sent > self.found.balance {
            return Ok(Some(format!("{}, and the account has {}", Amount(sent), Amount(self.found.balance))));
        }
        Payer::without_gas(rpc, block.hash, self.found.workflow.account).lacks_tokens(calls).await
    }
}

impl ActualRun {
    /// Explains the evaluation's refusal.
    pub(crate) fn problems(&self, refusal: &Refusal, project: &Project, decoder: &Decoder) -> Vec<Diagnostic> {
        if let Some(failure) = &self.failure
            && refusal.code() == Code::ScriptFails
        {
            return self.script_problems(failure, project, decoder);
        }
        let cause = in_words(refusal.cause(), decoder);
        if let Refusal::At { key, .. } = refusal {
            let key = key.to_string();
            return vec![
                refusal.code().error(format!("the run waits at {}: {cause}", item_key(&key))).with("key", key),
            ];
        }
        let lack = self.lack.iter().map(|lack| format!("the calls need {lack}"));
        [vec![refusal.code().error(cause)], Code::LacksFunds.warnings(lack)].concat()
    }

    /// Reports where the script failed, and its last read that reverted.
    fn script_problems(&self, failure: &Explanation, project: &Project, decoder: &Decoder) -> Vec<Diagnostic> {
        let place = failure.line.map_or_else(|| project.code_name(), |line| project.place(line));
        let failed = Code::ScriptFails.error(format!("{place}: {}", failure.headline));
        let reverted = self.run.reads.iter().rev().find_map(|read| match &read.answer {
            Some(ReadAnswer::Reverted(data)) => Some(format!("a read reverted: {}", decoder.revert(data))),
            _ => None,
        });
        [vec![failed.remedy(Join::Line, &failure.advice)], Code::Reverts.warnings(reverted)].concat()
    }
}

/// Reports an item that an operation has skipped.
pub(crate) fn skip_warning(skipped: &Skipped, decoder: &Decoder) -> Diagnostic {
    let key = skipped.key.to_string();
    Code::ItemsSkipped
        .warning(format!("skipped {}: {}", item_key(&key), items::reason(skipped, decoder)))
        .with("key", key)
}
