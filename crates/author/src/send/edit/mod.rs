//! Reviews an edit: which rows it changes, whether it pays somebody twice or not at all, and for how long that holds.
//!
//! An edit that may execute late, such as a Safe's file, gets guards if it could then repeat or drop a payment. They
//! revert once the workflow is due again, executes again or gives up its open run. Guards protect CSV files, lists that
//! have needed several operations, and schedules that are due at most daily, but no workflows with events or `overlap`.
//! They apply to edits that:
//!
//! - change the schedule or `late_hours`, or set a future `valid_after`;
//! - remove a row, lower its amount, or change its key or the token;
//! - change the script or arguments of a list that is due at most daily, unless its run has begun.
//!
//! An edit that is sent at once gets them only if it moves a payday, or may give somebody another key.

mod changes;
mod payday;
mod previous;
#[cfg(test)]
mod tests;
mod timing;

use std::collections::BTreeSet;

use alloy::primitives::Address;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_host::counted;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Call;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::{Takeover, for_script};
use ditto_workflow::registry::triggers::Trigger;

pub(crate) use self::changes::Changes;
pub(crate) use self::payday::leaves_out_first_run;
use self::previous::{Previous, Run};
use crate::chain::history::Chains;
use crate::chain::network::Network;
use crate::chain::{following, published, revision};
use crate::model::payments::rows::key_of;
use crate::model::payments::script;
use crate::model::units::date;
use crate::send::fingerprint::Fingerprint;

/// When a plan executes.
#[derive(Clone, Copy, Default)]
pub(crate) enum Sending {
    /// At any time, as a Safe's file or a wallet's request.
    #[default]
    Later,
    /// At once, or after a prompt.
    Now,
}

/// A new version of a workflow.
pub(crate) struct Edit<'a> {
    pub replaces: WorkflowId,
    pub workflow: &'a WorkflowRegistry::Workflow,
    pub code: &'a [u8],
    /// What its triggers allow it to take over.
    pub takeover: Option<Takeover>,
    /// Whether a moved schedule is to repeat the run that was paid.
    pub pays_again: bool,
    pub sending: Sending,
}

#[derive(Default)]
pub(crate) struct Review {
    /// What the new version takes over, without what the replaced version has given up.
    pub takeover: Option<Takeover>,
    /// The Unix time at which the new version must begin, so that it does not repeat the last run.
    pub valid_after: Option<u64>,
    /// How the rows differ, if both versions pay a CSV file.
    pub changes: Option<Changes>,
    pub warnings: Vec<Diagnostic>,
    /// Calls that revert once this review is outdated.
    pub guards: Vec<Call>,
}

impl Edit<'_> {
    pub(crate) async fn review(&self, network: &Network) -> anyhow::Result<Review> {
        let now = network.block.timestamp;
        let found = published::read(network, self.replaces).await?;
        let mut review = Review { takeover: self.takeover, ..Review::default() };
        let Some(chains) = Chains::open(network, &found).await? else { return Ok(review) };
        let old = Previous::read(&chains, &found, now).await;
        let mut new = Workflow::new(0, self.workflow.clone(), now);
        review.takeover = self.takeover.map(|takeover| old.without_given_up(&new, takeover)).transpose()?;

        let code =
            following::content(&network.rpc, network.contracts.registry, &network.block, found.workflow.codeHash)
                .await?;
        let old_rows = script::read(&code);
        let new_rows = script::read(self.code);
        let has_sheet = old_rows.is_some() || new_rows.is_some();
        let recipients = Fingerprint::new(&found.workflow, &code, found.policy.as_ref()).parties;
        let new_parties = Fingerprint::new(self.workflow, self.code, None).parties;
        let removed = &recipients - &new_parties;
        if has_sheet && !old.has_ended {
            review.warnings.extend(drops_most(found.id, &recipients, &removed));
        }
        review.changes = old_rows.zip(new_rows).map(|(before, after)| Changes::between(&before, &after, &old.run));
        if let Some(changes) = &review.changes {
            review.warnings.extend(changes.check(&old.run)?);
        } else if let Run::Begun(begun) = &old.run {
            // Only a run shows a script's keys, but they are often the addresses that it names.
            let removed = BTreeSet::from_iter(removed.into_iter().map(key_of));
            let gone = Vec::from_iter(begun.handled.iter().filter(|key| has_sheet || removed.contains(key)));
            review.warnings.extend(changes::pays_again(&gone, "the open run"));
        }

        // Events have a cursor, and no Safe could sign between the runs of a frequent keeper.
        let is_rare = old.is_rare(&old.workflow);
        if old.workflow.has_events() || !(has_sheet || old.has_parts || is_rare) {
            return Ok(review);
        }
        // A new recipient was not paid by the last run, so leaving a run out could drop their first payment.
        let keeps_recipients = Fingerprint::new(&found.workflow, &code, None).parties == new_parties;
        match old.repeated_run(&new) {
            Some(repeat) if repeat.is_moved_payday && keeps_recipients && !self.pays_again => {
                new.valid_after = repeat.valid_after;
                review.valid_after = Some(repeat.valid_after);
                review.warnings.push(repeat.left_out());
            }
            repeat => review.warnings.extend(repeat.map(|repeat| repeat.pays_again())),
        }
        if self.takeover.is_some() {
            review.warnings.extend(old.ended_early(&new).or_else(|| old.expires_waiting_events(&new)));
        }
        let keeps_schedules = schedules(&found.workflow) == schedules(self.workflow);
        let keeps_times = self.takeover.is_some()
            && keeps_schedules
            && old.open_slots(&new) == old.open_slots(&old.workflow)
            && new.valid_after <= now;
        let keeps_items = match &review.changes {
            Some(changes) => changes.suit_any_run(),
            None if has_sheet => false,
            None => !is_rare || matches!(old.run, Run::Begun(_)) || !self.may_change_list(&found.workflow, &code),
        };
        let moves_payday = !keeps_schedules && is_rare && old.is_rare(&new);
        let needs_guards = match self.sending {
            Sending::Later => !(keeps_times && keeps_items),
            Sending::Now => moves_payday || review.changes.as_ref().is_some_and(Changes::may_rekey),
        };
        if needs_guards && !old.has_ended {
            let until = old.unchanged_until(&new);
            review.guards.push(revision::without_further_operation(network, new.account, found.id).await?);
            review.guards.extend(until.map(|until| revision::not_after(found.id, until)));
            review.warnings.push(expires(found.id, until));
        }
        Ok(review)
    }

    /// Whether the old script may return a list, and the new one another.
    fn may_change_list(&self, old: &WorkflowRegistry::Workflow, code: &[u8]) -> bool {
        let args = |version: &WorkflowRegistry::Workflow| for_script(&String::from_utf8_lossy(&version.args));
        script::may_return_list(code) && (code != self.code || args(old) != args(self.workflow))
    }
}

fn schedules(version: &WorkflowRegistry::Workflow) -> Vec<&WorkflowRegistry::Trigger> {
    version
        .triggers
        .iter()
        .filter(|one| Trigger::parse(one.kind, &one.data).is_ok_and(|one| one.is_schedule()))
        .collect()
}

/// Warns if the edit removes more than half of the recipients. It counts addresses instead of keys, because two lists
/// may both number their people from 1.
fn drops_most(id: WorkflowId, recipients: &BTreeSet<Address>, removed: &BTreeSet<Address>) -> Option<Diagnostic> {
    if 2 * removed.len() <= recipients.len() {
        return None;
    }
    let message = format!(
        "this replaces workflow {id}, which has the same name, and STOPS PAYING {} of its {}",
        removed.len(),
        counted(recipients.len(), "recipient")
    );
    let warning = Code::EditDropsRecipients.warning(message).with("workflow", id).with("count", removed.len());
    let remedy =
        "If this is a second list, give it another `name`. If the same people have new addresses, keep the name";
    Some(warning.remedy(Join::Sentence, remedy))
}

fn expires(id: WorkflowId, until: Option<u64>) -> Diagnostic {
    let late = until.map_or_default(|until| format!("after {}, or ", date(until)));
    let message = format!(
        "this edit reverts {late}once workflow {id} executes again, because it could then repeat or drop a payment"
    );
    Code::PlanExpires
        .note(message)
        .with("workflow", id)
        .with("until", until)
        .remedy(Join::Sentence, "Prepare it again then")
}
