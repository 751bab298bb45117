//! Plans the account's own calls: the session, the end of earlier versions, and the publication.

use std::num::NonZero;

use alloy::primitives::Uint;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule::removeLimitsCall;
use ditto_evaluator::{Code, Join};
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Call;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::{MAX_REPLACES, Options, Successes, for_script};

use crate::chain::index::Publication;
use crate::chain::session_id::SessionId;
use crate::chain::{numbering, revision, saved_state};
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::ManifestError;
use crate::model::publication::{self, Beside};
use crate::model::units::date;
use crate::send::edit::{self, Edit};
use crate::send::plan::{Inputs, Plan};
use crate::send::{closing, opening, room, stopping, succession};

impl Plan {
    /// Whether it follows a cancellation, and so begins without state and with an armed crossing.
    pub(crate) fn starts_fresh(&self, inputs: Inputs<'_>) -> bool {
        self.resumed.is_some() && !inputs.choices.keep_state
    }

    /// The call that clears the saved state. Otherwise warns about the state that a new version inherits.
    async fn state_call(&mut self, inputs: Inputs<'_>) -> anyhow::Result<Option<Call>> {
        let Inputs { network, manifest, choices, found, .. } = inputs;
        let Some(store) = manifest.store() else {
            anyhow::ensure!(!choices.reset_state, "--reset-state: workflow.toml has no `state = true`");
            return Ok(None);
        };
        anyhow::ensure!(
            !choices.keep_earlier || found.earlier.is_empty(),
            "--keep-earlier: the versions would overwrite each other's state; give the new one another `name`"
        );
        let saved = saved_state::read(&network.rpc, network.block.hash, self.wanted.account, store).await?;
        let Some(saved) = saved_state::text(&saved) else { return Ok(None) };
        self.resets_state = choices.reset_state || self.starts_fresh(inputs);
        if !choices.reset_state && self.publishes.is_some() {
            self.warnings.push(if self.resets_state {
                Code::SavedState
                    .warning(format!("the cancelled version's state {saved} is cleared"))
                    .command(Join::Semicolon, "`--keep-state` keeps it")
            } else {
                Code::SavedState
                    .warning(format!("it continues with the saved state {saved}"))
                    .command(Join::Semicolon, "`--reset-state` clears it")
            });
        }
        Ok(self.resets_state.then(|| store.save(Default::default())))
    }

    /// The calls that open or change the session, and their purposes.
    async fn session_calls(&mut self, inputs: Inputs<'_>) -> anyhow::Result<(Vec<Call>, Vec<String>)> {
        let Inputs { network, found, decoder, .. } = inputs;
        let wanted = &self.wanted;
        let module = network.contracts.validator_module;
        let keep_earlier = inputs.choices.keep_earlier;
        let mut calls = Vec::new();
        let mut parts = Vec::new();
        if let Enforced::Limited(limits) = &mut self.enforced {
            let session_id = SessionId { account: wanted.account, session_key: wanted.session_key };
            let inexact = numbering::keep(network, session_id, &found.limits, limits).await?;
            self.warnings.extend(Code::SessionLimits.warnings(inexact));
        }
        if found.session.is_none()
            && let Some(key) = room::session_to_remove(network, wanted.account, decoder).await?
        {
            calls.push(stopping::revoke_session(network, key));
            parts.push(format!("remove the unused session {key}"));
        }
        if opening::loses_limits(self.enforced.limits(), found) {
            calls.push(revision::call(module, &removeLimitsCall { sessionKey: wanted.session_key }));
        }
        // Earlier versions that stay need the session, too.
        let kept = if keep_earlier { &found.earlier[..] } else { &[] };
        let all = kept
            .iter()
            .map(|earlier| &earlier.workflow)
            .chain([&wanted.workflow])
            .map(|workflow| workflow.validUntil.to::<u64>());
        self.session_until = opening::end(all);
        let earliest = earliest_reopening(inputs).await;
        match opening::opening(self.enforced.limits(), found, wanted, self.session_until, earliest) {
            None => self.already.push("the session".into()),
            Some((data, what)) => {
                calls.push(Call { to: module.into(), value: [0; 32], data });
                parts.push(what.to_owned());
                parts.extend(earliest.map(|time| {
                    format!("pause it until the cancelled workflow's operations have expired at {}", date(time))
                }));
            }
        }
        Ok((calls, parts))
    }

    /// Plans the account's batch, behind a guard that reverts if the session changes before it executes.
    pub(crate) async fn add_account_calls(&mut self, inputs: Inputs<'_>) -> anyhow::Result<()> {
        let found = inputs.found;
        let contracts = &inputs.network.contracts;
        let (mut calls, mut parts) = self.session_calls(inputs).await?;
        let keep_earlier = inputs.choices.keep_earlier;
        let is_suspended = |old: &Publication| found.suspended.contains(&old.id);
        let published = self.published;
        let replaced =
            found.earlier.iter().filter(|old| (!keep_earlier || is_suspended(old)) && Some(old.id) != published);
        for old in replaced.clone() {
            calls.push(revision::call(contracts.registry, &WorkflowRegistry::cancelCall { id: old.id }));
            let state = if is_suspended(old) { "which is suspended, and which" } else { "which" };
            parts.push(format!("cancel workflow {}, {state} this replaces", old.id));
        }
        self.replaced = replaced.clone().cloned().collect();
        match self.published {
            Some(id) => self.already.push(format!("the workflow: it is number {id}")),
            None => {
                // People also edit a workflow by cancelling it and publishing a new one. The old one may still have
                // an operation in flight.
                let cancelled = if !keep_earlier && found.earlier.is_empty() { found.cancelled.as_ref() } else { None };
                if let Some(cancelled) = cancelled {
                    parts.push(format!(
                        "continue counting where workflow {}, which was cancelled, stopped",
                        cancelled.id
                    ));
                }
                self.resumed = cancelled.cloned();
                let replaced: Vec<&Publication> = replaced.chain(cancelled).collect();
                // Successes in an earlier deployment of the contracts are unknown to this registry, so they are
                // passed on.
                let counted =
                    replaced.last().map_or(found.earlier_successes, |old| read_options(&old.workflow.args).earlier);
                if counted != Successes::default() && replaced.is_empty() {
                    parts
                        .push(format!("continue the count after {} successes in an earlier deployment", counted.count));
                }
                let workflow = self.publication(inputs, continued(replaced.into_iter()), counted).await?;
                self.publishes = Some(workflow.clone());
                calls.push(revision::call(contracts.registry, &WorkflowRegistry::publishCall { workflow }));
                parts.push("publish the workflow".into());
            }
        }
        if let Some(clear) = self.state_call(inputs).await? {
            calls.push(clear);
            parts.push("clear the saved state".into());
        }
        if calls.is_empty() {
            return Ok(());
        }
        let guard = revision::guard(inputs.network, self.wanted.account, self.wanted.session_key).await?;
        self.calls = [guard, std::mem::take(&mut self.calls), calls].concat();
        self.what = format!("have the account {}", parts.join(", "));
        Ok(())
    }

    /// The workflow with everything that it inherits from the versions in `replaces`. Adds the edit's guards to the calls.
    async fn publication(
        &mut self,
        inputs: Inputs<'_>,
        replaces: Vec<WorkflowId>,
        counted: Successes,
    ) -> anyhow::Result<WorkflowRegistry::Workflow> {
        let Inputs { network, manifest, decoder, .. } = inputs;
        let unlisted = replaces.get(MAX_REPLACES).copied();
        let args = publication::published_args(manifest, Beside { replaces, counted, named: true })?;
        let mut options = read_options(args.as_bytes());
        if let Some(id) = unlisted {
            let Successes { count, last } = succession::successes_until(network, id, decoder).await?;
            options.earlier = Successes {
                count: count.max(options.earlier.count),
                last: last.max(options.earlier.last).max(counted.last),
            };
        }
        if options.crossing.is_some()
            && let Some(old) = self.replaced.last().or(self.resumed.as_ref())
        {
            let slot =
                network.schedule.and_then(|slots| slots.slot_at_ms(network.block.timestamp.saturating_mul(1_000)));
            let fresh = if self.starts_fresh(inputs) { slot.and_then(|slot| NonZero::new(slot + 1)) } else { None };
            let old = read_options(&old.workflow.args);
            // If further successes are now carried in `earlier`, one of them may be later than the old `armed_from`.
            let inherited = if old.earlier == options.earlier { old.armed_from } else { None };
            options.armed_from = fresh.or(inherited);
            let waits = Code::SavedState
                .warning("if an earlier version has fired, this one acts only after the value has returned");
            let to_arm = |remedy: &str| format!("to start armed, {remedy}");
            self.warnings.push(match (fresh, &self.resumed) {
                (Some(_), _) => Code::SavedState
                    .warning("it starts armed, even if the cancelled version has fired")
                    .command(Join::Semicolon, "`--keep-state` prevents that"),
                (None, Some(_)) => waits.command(Join::Semicolon, to_arm("leave out `--keep-state`")),
                (None, None) => waits.remedy(Join::Semicolon, to_arm("cancel that version first")),
            });
        }
        if let Some(old) = self.replaced.last() {
            let (takeover, warning) =
                succession::takeover(network, old, &self.wanted.workflow, decoder, inputs.script).await?;
            options.takes_over = takeover.map(Box::new);
            self.warnings.extend(warning);
            if takeover.is_some_and(|takeover| takeover.events_since.is_some()) {
                options.unexpired_since = succession::unexpired_since(network, old).await?;
            }
        }
        if let Some(old) = self.replaced.last().or(self.resumed.as_ref()) {
            let edit = Edit {
                replaces: old.id,
                workflow: &self.wanted.workflow,
                code: &self.wanted.code,
                takeover: options.takes_over.as_deref().copied(),
                pays_again: inputs.choices.pays_again,
                sending: inputs.choices.sending,
            };
            let review = Box::pin(edit.review(network)).await?;
            options.takes_over = review.takeover.map(Box::new);
            if let Some(start) = review.valid_after {
                self.wanted.workflow.validAfter = Uint::from(start);
            }
            self.changes = review.changes;
            self.warnings.extend(review.warnings);
            self.calls.extend(review.guards);
        }
        let args = options.write(&for_script(&args));
        let args = args.filter(|args| args.len() <= publication::MAX_ARGS);
        let args = args.ok_or_else(|| {
            ManifestError::new("args", "they leave no room for the references to earlier versions: shorten them")
        })?;
        Ok(WorkflowRegistry::Workflow { args: args.into_bytes().into(), ..self.wanted.workflow.clone() })
    }
}

/// Keeps the late start of a moved payday, which the manifest does not contain.
pub(super) fn keep_start(wanted: &mut WorkflowRegistry::Workflow, inputs: Inputs<'_>) {
    let Inputs { network, choices, found, .. } = inputs;
    let Some((old, pace)) = found.earlier.last().zip(network.pace()) else { return };
    let new = Workflow::new(0, wanted.clone(), found.now);
    if !choices.pays_again && edit::leaves_out_first_run(&new, old.workflow.validAfter.to(), &pace) {
        wanted.validAfter = old.workflow.validAfter;
    }
}

/// The earlier versions that a publication continues: those that it replaces, and those that they replaced, the
/// newest first. So `count` and `interval` continue.
fn continued<'a>(replaced: impl DoubleEndedIterator<Item = &'a Publication> + Clone) -> Vec<WorkflowId> {
    let before = replaced.clone().rev().flat_map(|old| read_options(&old.workflow.args).replaces);
    let mut ids: Vec<WorkflowId> = replaced.rev().map(|old| old.id).collect();
    for id in before {
        if !ids.contains(&id) {
            ids.push(id);
        }
    }
    ids
}

/// When a session that a cancellation has closed may begin again, if that is in the future. Opening it earlier would let
/// an operation of the cancelled workflow execute.
async fn earliest_reopening(inputs: Inputs<'_>) -> Option<u64> {
    let Inputs { network, found, choices, .. } = inputs;
    if choices.is_test || opening::open_session(found).is_some() {
        return None;
    }
    closing::in_flight_until(network, found.cancelled.as_ref()?.id).await
}

/// The operators' options in published arguments. Invalid ones have nothing that could be continued.
pub(crate) fn read_options(args: &[u8]) -> Options {
    std::str::from_utf8(args).ok().and_then(|args| Options::read(args).ok()).unwrap_or_default()
}

/// Whether the same workflow is already published, whatever it continued. Successes in an earlier deployment are
/// passed on, unless the manifest contains them. A later start makes no difference once it has passed.
pub(crate) fn is_same(published: &WorkflowRegistry::Workflow, wanted: &WorkflowRegistry::Workflow, now: u64) -> bool {
    let args = std::str::from_utf8(&published.args).unwrap_or_default();
    let published_options = read_options(&published.args);
    let stated = read_options(&wanted.args).earlier;
    // With a full list of versions, `earlier` also has the successes of those that no longer fit.
    let is_inherited = stated == Successes::default()
        || (published_options.replaces.len() == MAX_REPLACES && published_options.earlier.count >= stated.count);
    let earlier = if is_inherited { stated } else { published_options.earlier };
    let without_history = Options {
        replaces: Vec::new(),
        earlier,
        name: String::new(),
        takes_over: None,
        armed_from: None,
        unexpired_since: None,
        ..published_options
    };
    let args = without_history.write(&for_script(args)).unwrap_or_else(|| args.to_owned());
    let mut published = WorkflowRegistry::Workflow { args: wanted.args.clone(), ..published.clone() };
    if published.validAfter.to::<u64>() <= now {
        published.validAfter = published.validAfter.min(wanted.validAfter);
    }
    published == *wanted && crate::model::same_json::same(&args, &String::from_utf8_lossy(&wanted.args))
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, B256};

    use super::*;

    fn earlier(id: u64, args: &str) -> Publication {
        let workflow = WorkflowRegistry::Workflow {
            account: Address::ZERO,
            codeHash: B256::ZERO,
            sessionKey: Address::ZERO,
            triggers: Vec::new(),
            args: args.as_bytes().to_vec().into(),
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
        };
        Publication { id, workflow, block: 0, cancelled: false }
    }

    #[test]
    fn an_edit_continues_the_replaced_versions() {
        let old = [earlier(4, r#"{"$ditto":{"replaces":[2,1]}}"#), earlier(7, r#"{"$ditto":{"replaces":[4,3]}}"#)];
        assert_eq!(continued(old.iter()), [7, 4, 3, 2, 1]);
        assert!(continued([].iter()).is_empty());
    }

    #[test]
    fn a_start_that_has_passed_needs_no_edit() {
        let wanted = earlier(0, "{}").workflow;
        let late = WorkflowRegistry::Workflow { validAfter: Uint::from(100), ..wanted.clone() };
        assert!(is_same(&late, &wanted, 100) && !is_same(&late, &wanted, 99));
        assert!(!is_same(&wanted, &late, 200), "a later start drops what is owed");
    }

    #[test]
    fn an_identical_workflow_is_published_once_regardless_of_its_history() {
        let is_same =
            |published: &WorkflowRegistry::Workflow, wanted: &WorkflowRegistry::Workflow| is_same(published, wanted, 0);
        let wanted = |args| earlier(0, args).workflow;
        let of = |args| earlier(9, args).workflow;
        assert!(is_same(&of(r#"{"a":1}"#), &wanted(r#"{"a":1}"#)));
        assert!(is_same(&of(r#"{"$ditto":{"late_hours":24,"replaces":[4]},"a":1}"#), &wanted(r#"{"a":1}"#)));
        assert!(
            is_same(&of(r#"{"$ditto":{"earlier":{"count":3,"last":9}}}"#), &wanted("{}")),
            "the counts of an earlier deployment do not matter"
        );
        let text = r#"{"$ditto":{"earlier":{"count":3,"last":9},"late_hours":24}}"#;
        assert!(
            is_same(&of(text), &wanted(text)) && !is_same(&of("{}"), &wanted(text)),
            "a count in the manifest matters"
        );
        assert!(!is_same(&of(r#"{"$ditto":{"late_hours":24,"overlap":true}}"#), &wanted("{}")));
        let skipping = r#"{"$ditto":{"skip_failures":true}}"#;
        assert!(is_same(
            &of(r#"{"$ditto":{"replaces":[4],"skip_failures":true,"unexpired_since":9}}"#),
            &wanted(skipping)
        ));
        assert!(!is_same(&of(skipping), &wanted("{}")) && !is_same(&of("{}"), &wanted(skipping)));
        assert!(!is_same(&of(r#"{"a":2}"#), &wanted(r#"{"a":1}"#)));
    }
}
