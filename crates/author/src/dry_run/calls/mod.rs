//! Explains the evaluator's verdict about a run's calls, and adds findings to it.
//!
//! A rehearsal of the calls gives the details of a refusal, and their effects. It decides only what the evaluator cannot judge:
//! a manifest without a network, an account that does not exist yet, or an endpoint without state overrides.

mod list;
mod price;
mod refusal;
mod rehearse;
mod run_limit;

use ditto_chain::RpcError;
use ditto_evaluator::{Built, Code, Diagnostic, Evaluation, Join, List, Refusal};
use ditto_host::Untrusted;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::with_margin;
use futures::future::OptionFuture;
use serde::Serialize;

use self::list::WholeList;
pub(crate) use self::refusal::in_words;
use self::rehearse::{Calls, Rehearsed};
use crate::chain::cost;
use crate::chain::rehearsal::Change;
use crate::chain::run_gas::RunGas;
use crate::chain::run_report::{self, Cost, EventReport, Trial, Verdict};
use crate::dry_run::evaluation::{Case, Declared, Evaluated, Session, Subject, plain_calls};
use crate::dry_run::policy_check;
use crate::lint;
use crate::model::decoder::Decoder;
use crate::model::manifest::{Demand, Manifest, Refuser};
use crate::model::units::grouped;
use crate::system::PROGRAM;

/// How much a check finds out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Whether the run works.
    Verdict,
    /// Also its events, balance changes, cost and risks.
    Effects,
}

/// The result of a check. It is empty for a run without calls.
#[derive(Debug, Default, Serialize)]
pub(crate) struct CheckedCalls {
    /// Whether the policy and the session's limits allow the calls.
    pub policy: Option<Verdict>,
    /// Whether the calls succeed on the chain.
    pub trial: Option<Trial>,
    pub events: Vec<EventReport>,
    /// The account's balance changes.
    pub changes: Vec<Change>,
    pub cost: Option<Cost>,
    /// Why operators would not execute the calls: the policy's breach, and then their failure on the chain.
    #[serde(skip)]
    pub problems: Vec<Diagnostic>,
    #[serde(skip)]
    pub findings: Vec<Diagnostic>,
    /// Whether the calls would revert in a late block.
    #[serde(skip)]
    pub has_short_deadline: bool,
    /// The run's next operation, if the evaluator has built one.
    #[serde(skip)]
    pub operation: Option<Box<Built>>,
    #[serde(skip)]
    pub gas: Option<RunGas>,
    /// Whether a part of the result is unknown.
    #[serde(skip)]
    pub is_incomplete: bool,
    /// The failed request that may hide a problem or a risk.
    #[serde(skip)]
    pub failed_request: Option<RpcError>,
}

impl Case<'_> {
    /// Evaluates and checks declared calls.
    pub(crate) async fn check_steps(
        &self,
        subject: Option<Subject>,
        steps: &[Call],
        extent: Extent,
        decoder: &mut Decoder,
    ) -> (CheckedCalls, Option<anyhow::Error>) {
        let outcome = Outcome::Calls(steps.to_vec());
        let evaluated = match subject {
            Some(subject) => Box::pin(self.evaluate(subject, Session::Assumed, &Declared(steps), outcome)).await,
            None => Ok(None),
        };
        let evaluated = evaluated.and_then(|evaluated| match evaluated.as_ref().map(|one| &one.evaluation) {
            Some(Evaluation::Trouble(kind)) => Err(anyhow::anyhow!("the evaluation ends with {kind}")),
            _ => Ok(evaluated),
        });
        let usable = evaluated.as_ref().ok().and_then(Option::as_ref);
        (Box::pin(self.check(steps, usable, extent, decoder)).await, evaluated.err())
    }

    /// Checks the calls that a run has returned.
    pub(crate) async fn check(
        &self,
        returned: &[Call],
        evaluated: Option<&Evaluated>,
        extent: Extent,
        decoder: &mut Decoder,
    ) -> CheckedCalls {
        let Self { manifest, block, .. } = *self;
        let list = List::read(returned);
        let calls = list.as_ref().map_or(returned, |list| tried_calls(list, evaluated));
        let built = evaluated.and_then(Evaluated::operation);
        // The measurement includes the cost of calling the account, which does not count against the limit.
        let measured = built.filter(|built| built.calls == calls);
        let measured = measured.map(|built| built.call_gas_used.min(built.task.op.call_gas));
        let is_validated = built.is_some() && evaluated.is_some_and(|evaluated| evaluated.is_validated);
        let tried = manifest.account.filter(|_| !calls.is_empty()).map(|account| Calls::new(self, account, calls));
        let tried = OptionFuture::from(tried).await;
        let mut rehearsed = match &tried {
            Some(tried) => tried.rehearse(measured, is_validated, decoder).await,
            None if calls.is_empty() => Rehearsed::new(Some(true), "the first operation makes no calls"),
            None => Rehearsed::new(None, "`account` is not set in the manifest"),
        };
        let mut whole = match &list {
            Some(list) => WholeList::read(self, list, evaluated).await,
            None => WholeList::default(),
        };

        let needed_gas = rehearsed.trial.gas.filter(|gas| Some(*gas) != measured).map(with_margin);
        let all = plain_calls(returned);
        let covered = if list.is_some() && whole.executed.is_none() { &all } else { calls };
        let demand =
            Demand { calls: &all, call_gas: needed_gas.unwrap_or_default(), fee_per_gas: cost::least_fee(block) };
        let mut checked = CheckedCalls { operation: built.cloned().map(Box::new), ..CheckedCalls::default() };
        checked.add_policy(self, covered, demand, evaluated, decoder);
        let (trial, code) = match evaluated.map(|evaluated| (evaluated, &evaluated.evaluation)) {
            Some((evaluated, Evaluation::Refused(refusal))) if checked.problems.is_empty() => {
                refusal::explain(evaluated, refusal, &rehearsed, &mut whole, returned.len(), decoder)
            }
            Some((evaluated, Evaluation::Operation(built))) if rehearsed.trial.works == Some(true) => {
                let explanation = rehearsed.trial.explanation.clone() + &remarks(evaluated, built);
                (Trial { explanation, ..rehearsed.trial.clone() }, rehearsed.code)
            }
            _ => (rehearsed.trial.clone(), rehearsed.code),
        };
        if trial.works == Some(false) {
            checked.problems.push(code.error(Untrusted(&trial.explanation).multiline()));
        }

        checked.has_short_deadline = rehearsed.short_deadline.is_some();
        checked.findings.extend(rehearsed.short_deadline.take());
        checked.is_incomplete = rehearsed.failed_request.is_some() || whole.is_incomplete;
        checked.failed_request = rehearsed.failed_request.take();
        if let Some(tried) = tried.filter(|_| extent == Extent::Effects) {
            checked.add_effects(&tried, &rehearsed, evaluated, decoder).await;
            if list.is_some() && calls.len() < all.len() {
                list::extend_effects(&mut checked, whole.executed.as_ref().unwrap_or(&all), evaluated);
            }
        }
        checked.findings.extend(whole.into_findings());
        if let Some((evaluated, built)) = evaluated.zip(built) {
            checked.findings.extend(lint::size::above_limit(self.rpc.chain(), &built.task.op.call_data));
            checked.findings.extend(list::failures(evaluated, decoder));
            checked.gas = evaluated.run_gas(block, checked.cost.as_ref().map(|cost| cost.run_wei));
        } else if evaluated.is_none()
            && manifest.account.is_some()
            && self.contracts.is_some()
            && trial.works == Some(true)
        {
            let message = "the endpoint could not try the whole operation, so its size and validation are unchecked";
            checked.findings.push(Code::NotTried.warning(message));
        }
        CheckedCalls { trial: Some(trial), ..checked }
    }
}

/// The calls that stand for a list: those of its first operation, or else of the item at which it stops.
fn tried_calls<'a>(list: &'a List, evaluated: Option<&'a Evaluated>) -> &'a [Call] {
    let refused_key = match evaluated.map(|evaluated| &evaluated.evaluation) {
        Some(Evaluation::Operation(built)) => return &built.calls,
        Some(Evaluation::Refused(Refusal::At { key, .. })) => Some(key),
        _ => None,
    };
    let item = list.items.iter().find(|item| Some(&item.key) == refused_key).or(list.items.first());
    item.map_or(&[], |item| &item.calls)
}

/// What follows the description of calls that work.
fn remarks(evaluated: &Evaluated, built: &Built) -> String {
    let unvalidated = "; the account's validation of the operation could not be tried";
    let all_gas = format!(
        ". Their work depends on the gas that is left, so they get all {}, which counts against `max_fees_per_day`",
        grouped(built.task.op.call_gas)
    );
    let rest = match (&built.trailer.part, evaluated.forecast.estimate) {
        (Some(part), Some(estimate)) => format!(
            ". These are {} of {} items, so the list needs about {} operations. Later operations were tried on the present \
             state. This does not check whether earlier ones use up what they need, such as a contract's funds",
            part.keys().count(),
            part.open_before(),
            estimate.operations
        ),
        (Some(part), None) if part.end != built.trailer.cursor || built.task.terms.share.leaves_events() => {
            ". The other events follow in further operations".to_owned()
        }
        _ => String::new(),
    };
    let unvalidated = if evaluated.is_validated { "" } else { unvalidated };
    let all_gas = if built.depends_on_gas { &all_gas } else { "" };
    format!("{unvalidated}{all_gas}{rest}")
}

impl CheckedCalls {
    /// Lists all that the policy refuses of these calls, although the evaluator stops at the first breach. `demand` is the
    /// whole run's.
    fn add_policy(
        &mut self,
        case: &Case<'_>,
        calls: &[Call],
        demand: Demand<'_>,
        evaluated: Option<&Evaluated>,
        decoder: &Decoder,
    ) {
        let Case { manifest, policy, .. } = *case;
        let mut verdict = policy_check::policy(manifest, policy, calls, decoder);
        let exceeds_gas = verdict.allowed && u128::from(demand.call_gas) > policy.maxCallGas;
        policy_check::caps(&mut verdict, policy, demand.call_gas, demand.fee_per_gas);
        let breaks_limits = !policy_check::limit_breaches(manifest, calls, decoder).is_empty();
        // Only a follower has limits on arguments and budgets, not its curator.
        let refuser = manifest
            .followed_policy
            .as_ref()
            .and_then(|followed| followed.refuser(demand).or_else(|| breaks_limits.then_some(Refuser::Follower)));
        if let Some(breach) = &mut verdict.breach {
            // The module refuses calls beyond the limits in its validation, which says nothing about their size.
            let forecast = evaluated.map(|evaluated| &evaluated.forecast).filter(|_| !breaks_limits);
            let never_fits = forecast.is_some_and(|forecast| forecast.never_fits);
            let lines = [
                never_fits.then(|| "They do not fit with a higher `max_call_gas` either".to_owned()),
                forecast.and_then(|forecast| refusal::size_advice(forecast, calls.len())),
                refuser.map(|refuser| refuser.in_words().to_string()),
            ];
            breach.extend(lines.into_iter().flatten().map(|line| format!("\n{line}")));
            let is_own = refuser.is_none_or(|refuser| refuser == Refuser::Follower);
            verdict.fix = verdict.fix.filter(|_| is_own && !never_fits);
            // Calls that exceed the policy's gas revert in the evaluator.
            let refusal = evaluated.and_then(Evaluated::refusal).map(Refusal::code);
            let of_breach = if exceeds_gas { Code::CallGas } else { Code::Policy };
            let code = refusal.filter(|code| *code != Code::Reverts).unwrap_or(of_breach);
            let mut problem =
                code.error(format!("the policy refuses a run's calls: {}", Untrusted(breach).multiline()));
            if is_own {
                problem = problem.remedy(Join::Line, "Correct [policy] in the manifest, and publish");
            }
            self.problems.push(refuser.into_iter().fold(problem, |problem, refuser| refuser.tag(problem)));
        } else if let Some(refuser) = refuser {
            // A list may skip the items that a policy refuses, or stop at its limit.
            let warning = Code::Policy.warning(format!("not all calls are allowed. {}", refuser.in_words()));
            self.findings.push(refuser.tag(warning));
        }
        self.policy = Some(verdict);
    }

    async fn add_effects(
        &mut self,
        tried: &Calls<'_>,
        rehearsed: &Rehearsed,
        evaluated: Option<&Evaluated>,
        decoder: &mut Decoder,
    ) {
        let Case { rpc, block, .. } = *tried.case;
        let rehearsal = tried.rehearsal();
        let called = tried.calls.iter().filter(|call| !call.data.is_empty()).map(|call| call.to.into());
        let (changes, approvals, priced, targets, ()) = futures::join!(
            rehearsal.changes(tried.last_valid_second(), &rehearsed.logs),
            lint::approvals::remaining(&rehearsal, block.timestamp + 1),
            price::estimate(tried, rehearsed.trial.gas, evaluated),
            lint::chain::check_targets(rpc, block, Code::NoContract, called),
            decoder.units.learn(rpc, block.hash, rehearsed.logs.iter().map(|log| log.address)),
        );
        self.events = run_report::events(&rehearsed.logs, decoder);
        // The balance changes only illustrate the result, so it stands without them.
        self.changes = changes.unwrap_or_default();
        self.findings.extend(Code::ApprovalRemains.warnings(approvals));
        self.findings.extend(lint::submitter::gain(&self.events, &decoder.units));
        // Without an EntryPoint at its usual address, the cost is unknown too.
        self.is_incomplete |= priced.is_err() || targets.is_err();
        match targets {
            Ok(warnings) => self.findings.extend(warnings),
            Err(error) => self.failed_request = Some(error),
        }
        if let Ok((cost, lack)) = priced {
            self.cost = Some(cost);
            self.findings.extend(lack);
        }
    }

    /// Why operators would not execute the calls, as a warning before publishing.
    pub(crate) fn refusal_warning(&self, manifest: &Manifest, is_list: bool) -> Option<Diagnostic> {
        let code = self.problems.first()?.code;
        let trial = self.trial.as_ref()?;
        let cause = self.policy.as_ref()?.breach.as_ref().unwrap_or(&trial.explanation);
        // The items before a forbidden one execute.
        Some(refusal_warning(manifest, code, cause, is_list && trial.works != Some(false)))
    }
}

/// Warns before publishing that a run would fail. `may_begin` says whether some of its items would execute.
pub(super) fn refusal_warning(manifest: &Manifest, code: Code, cause: &str, may_begin: bool) -> Diagnostic {
    let message = if manifest.triggers.iter().any(|trigger| trigger.event.is_some()) {
        format!("a dry run with the last event, which may be handled already, fails: {cause}")
    } else if may_begin {
        format!("operators would not execute the whole list: {cause}")
    } else {
        format!("operators would execute nothing now: {cause}")
    };
    code.warning(message).command(Join::Line, format!("`{PROGRAM} run` shows more"))
}

/// The risk of publishing although this error has prevented the checks for other risks.
pub(crate) fn failed_check(error: impl std::fmt::Display) -> Diagnostic {
    let message = format!("the dry run could not check for risks of a wrong payment: {error}");
    Code::CheckFailed.warning(message).remedy(Join::Sentence, "Try again, or use another endpoint")
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Address;
    use serde_json::Value;

    use super::*;
    use crate::fixtures::{GOOD, endpoint, load, network};
    use crate::model::publication;

    #[test]
    fn permitted_calls_above_the_gas_limit_have_their_own_code() {
        let manifest = load(GOOD).unwrap();
        let policy = publication::policy(&manifest).unwrap();
        let network = network(endpoint(|_, _| Ok(Value::Null)));
        let case = Case::new(&network, &manifest, &policy);
        let code = |recipient: u8| {
            let calls = [Call { to: Address::with_last_byte(recipient).into(), value: [0; 32], data: Vec::new() }];
            let demand = Demand { calls: &calls, call_gas: manifest.policy.max_call_gas + 1, fee_per_gas: 0 };
            let mut checked = CheckedCalls::default();
            checked.add_policy(&case, &calls, demand, None, &Decoder::standard());
            checked.problems[0].code
        };
        assert_eq!(code(1), Code::CallGas);
        assert_eq!(code(7), Code::Policy, "more gas would not help a forbidden call");
    }

    #[test]
    fn a_failed_check_is_refused_unless_it_is_accepted() {
        let is_refused = |accepted| crate::send::risks::check(&[failed_check("no answer")], accepted).is_err();
        assert!(is_refused(&[]) && !is_refused(&[Code::CheckFailed]));
    }
}
