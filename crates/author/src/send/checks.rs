//! What is read and checked around a publication's plan, by the command line and by the npm package.

use alloy::primitives::U256;
use anyhow::ensure;
use ditto_evaluator::internal::{Code, Diagnostic, Join};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::Options;

use crate::chain::headroom::{GasFunds, Headroom};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::open_grants::{self, OpenGrant};
use crate::chain::run_gas::RunGas;
use crate::chain::sponsor::Sponsor;
use crate::chain::{cost, outdated};
use crate::model::amount::{Amount, ether};
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::sentence::Payments;
use crate::model::state::State;
use crate::model::{due, project, publication, schedule};
use crate::send::onchain::{self, OnChain, Wanted};
use crate::send::plan::{Inputs, Plan, Target};
use crate::send::{earlier_deployment, first_run, in_flight, replaced, similar, suspended, twins};
use crate::trial::hazards;

/// The chain's state for a publication.
pub(crate) struct Existing {
    pub found: OnChain,
    /// About versions that operators have suspended.
    pub warnings: Vec<Diagnostic>,
    /// A warning that the endpoint cannot search earlier deployments.
    pub unsearched: Option<Diagnostic>,
}

/// `is_new`: an earlier transaction of the same plan creates the account.
pub(crate) async fn existing(
    network: &Network,
    manifest: &Manifest,
    wanted: &Target,
    is_new: bool,
    known: &Decoder,
) -> anyhow::Result<Existing> {
    let Network { rpc, contracts, block, .. } = network;
    hazards::payments::check(manifest, rpc, block.hash).await?;
    let sought = Wanted { is_new, ..wanted.look_for() };
    let mut found = onchain::read(network, &sought).await?;
    let mut unsearched = None;
    // A limit continues the count of an earlier deployment of the contracts.
    let is_first = !is_new && found.earlier.is_empty() && found.cancelled.is_none() && manifest.earlier.is_none();
    if is_first && (manifest.count.is_some() || manifest.interval.is_some()) {
        match earlier_deployment::successes(rpc, contracts, block, &sought).await {
            Ok(before) => found.before = before,
            Err(error) => {
                unsearched = Some(Code::EndpointIncomplete.warning(format!(
                    "cannot find out whether it ran in an earlier deployment of Ditto's contracts: {error}. If it did, \
                 write the number of its successes and the time of the last one, so that they count: `earlier = {{ \
                 count = 1, last = 2026-12-01T09:00:00Z }}`"
                )))
            }
        }
    }
    ensure!(
        manifest.paymaster.is_none() || network.block.rules.edition.rules().paymasters,
        "`paymaster`: accounts pay for their operations on this network, which follows the first edition of the protocol. \
         Remove the table, or publish when the network has switched to the second one"
    );
    ensure!(
        wanted.follows.is_none() || network.block.rules.edition.rules().curators,
        "`follow`: this network follows the first edition of the protocol, in which operators know no curators"
    );
    let resting = suspended::among(network, &found, wanted, known).await;
    found.resting = resting.iter().map(|resting| resting.id).collect();
    Ok(Existing {
        found,
        warnings: Code::Suspended.warnings(resting.iter().map(suspended::Suspended::in_words)),
        unsearched,
    })
}

/// Possible mistakes in the schedule, the targets and the fee.
pub(crate) async fn doubts(network: &Network, manifest: &Manifest) -> anyhow::Result<Vec<Diagnostic>> {
    let Network { rpc, block, .. } = network;
    let now = due::now();
    let mut messages = Code::Schedule.warnings(schedule::doubts(manifest));
    if hazards::written::over(manifest, now).is_none() {
        let never = due::not_within_a_year(manifest, &publication::triggers(manifest)?, now);
        messages.extend(Code::NeverDue.warnings(never));
    }
    let called = manifest.policy.allow.iter().filter(|allow| allow.call.is_some()).map(|allow| allow.target);
    let watched = publication::event_filters(manifest).filter(|filter| filter.chain_id == manifest.target_chain);
    messages.extend(hazards::chain::of_targets(rpc, block, called.chain(watched.map(|filter| filter.emitter))).await);
    messages.extend(hazards::old_state::of_manifest(network, manifest).await);
    let cap = manifest.policy.max_fee_per_gas;
    let request = Amount(U256::from(cost::least_fee(block)));
    if cap < request {
        let message = format!(
            "`policy.max_fee_per_gas` is {cap}, and the chain asks {request} for a unit of gas now: nothing runs until that falls"
        );
        let too_low = Code::FeeCap.warning(message).with("cap_wei", cap.0.to_string());
        messages.push(too_low.with("needed_wei", request.0.to_string()));
    }
    Ok(messages)
}

/// The warnings that follow from the account's other workflows, and those of them about workflows that do the same.
pub(crate) async fn compare(inputs: Inputs<'_>, plan: &Plan, nearby: &Nearby) -> (Vec<Diagnostic>, Vec<Diagnostic>) {
    let Inputs { network, manifest, found, known, .. } = inputs;
    let twins = twins::warnings(network, &plan.wanted, &found.others, nearby).await;
    let (alike, twins): (Vec<u64>, Vec<Diagnostic>) = twins.into_iter().unzip();
    let mut warnings = twins.clone();
    let declared = Options { feeds: manifest.feeds.clone(), ..Options::default() };
    let outdated = outdated::warnings(
        &network.rpc,
        network.block.hash,
        network.block.timestamp,
        &plan.wanted.workflow.triggers,
        &declared,
    )
    .await;
    warnings.extend(Code::Outdated.warnings(outdated));
    if plan.publishes.is_some() {
        warnings.extend(similar::warnings(network, &plan.wanted, &found.others, nearby, &alike).await);
        warnings.extend(Code::Replaces.warnings(replaced::warnings(network, plan, known).await));
    }
    warnings.extend(Code::InFlight.warnings(in_flight::warnings(network, plan, known).await));
    warnings.extend(used_up(network, plan, found, known).await);
    (warnings, twins)
}

/// The account's grants besides the manifest's own, as they are after the plan.
pub(crate) fn other_grants(manifest: &Manifest, plan: &Plan, mut grants: Vec<OpenGrant>) -> Vec<OpenGrant> {
    let own = manifest.granted().map(|grant| grant.hash());
    grants.retain(|other| Some(other.grant.hash()) != own);
    open_grants::release(&mut grants, &|id| plan.replaced.iter().any(|old| old.id == id));
    grants
}

/// Reports other workflows that draw on the manifest's grant after the plan.
pub(crate) fn shared_grant(manifest: &Manifest, plan: &Plan, grants: &[OpenGrant]) -> Option<Diagnostic> {
    let own = manifest.granted()?.hash();
    let shared = grants.iter().find(|open| open.grant.hash() == own)?;
    let is_version = |id: u64| plan.published == Some(id) || plan.replaced.iter().any(|old| old.id == id);
    let other = shared.workflows.iter().find(|id| !is_version(**id))?;
    let message = format!("workflow {other} uses the same grant, and together they can take only {}", shared.text);
    Some(Code::GrantTooSmall.warning(message).remedy(Join::Colon, "request a grant for each workflow"))
}

/// Reports that it and its earlier versions have already executed `count` times.
async fn used_up(network: &Network, plan: &Plan, found: &OnChain, known: &Decoder) -> Option<Diagnostic> {
    let status = first_run::planned_status(network, plan, found, known).await?;
    (status.state == State::Done).then(|| {
        let text = status.hindrances.join(", ");
        let next = status.counted().saturating_add(1);
        let done = Code::Done.warning(format!("it will not run: with its earlier versions {text}"));
        done.with("executed", status.counted())
            .remedy(Join::Sentence, format!("For one more execution, set `count = {next}`"))
    })
}

/// How far the base fee can rise after the plan, which leaves the account with `own` funds. `None` if a paymaster's
/// deposit cannot be read.
pub(crate) async fn headroom(
    network: &Network,
    manifest: &Manifest,
    plan: &Plan,
    own: GasFunds,
    measured: Option<RunGas>,
) -> Option<Headroom> {
    let Network { rpc, contracts, block, .. } = network;
    let mut funds = own;
    if let Some(paymaster) = &manifest.paymaster {
        let sponsor = Sponsor::read(rpc, contracts.entry_point, block.hash, paymaster.address).await.ok()?;
        funds = GasFunds { deposit: sponsor.deposit_wei, balance: U256::ZERO };
    }
    let workflow = Workflow::new(0, plan.wanted.workflow.clone(), block.timestamp);
    Some(Headroom::new(&workflow, &publication::policy_in_force(manifest).ok()?, measured, funds, block))
}

/// Reports what would stop runs at a fee that the policy allows.
pub(crate) fn at_high_fees(manifest: &Manifest, headroom: &Headroom) -> Vec<Diagnostic> {
    let daily = manifest.policy.max_fees_per_day.and_then(|limit| headroom.daily_limit(limit));
    headroom.warnings().into_iter().chain(daily).collect()
}

/// Reports that the account has too little for a run's gas, even with the `deposit` that the plan adds.
pub(crate) fn lacks_gas(Inputs { network, manifest, found, .. }: Inputs<'_>, deposit: U256) -> Option<Diagnostic> {
    let needed = cost::offered(&network.block, cost::LEAST_CALL_GAS, &[], None, manifest.policy.max_fee_per_gas.0);
    let has = found.deposit.saturating_add(found.balance).saturating_add(deposit);
    // The dry run reports a balance below the payment, and a grant provides its own funds.
    let steps = project::declared(manifest).ok().flatten().filter(|_| manifest.grant.is_none());
    let sent = steps.and_then(|steps| Payments::of(&steps.calls)?.sums.get(&None).copied());
    let sent = sent.filter(|sent| *sent <= found.balance).unwrap_or_default();
    let has = has - sent;
    let besides = if sent.is_zero() { "" } else { " besides the ether that a run sends" };
    (manifest.paymaster.is_none() && has < needed).then(|| {
        let message = format!(
            "the account cannot pay for gas: it has {}{besides}, and a run needs {} at least",
            ether(Amount(has)),
            Amount(needed).rounded()
        );
        Code::NoGasFunds
            .warning(message)
            .with("has_wei", has.to_string())
            .with("needed_wei", needed.to_string())
            .remedy(Join::Sentence, "Deposit for it, or send it ether")
    })
}
