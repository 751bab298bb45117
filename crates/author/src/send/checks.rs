//! What is read and checked around a publication's plan, by the command line and by the npm package.

use alloy::primitives::U256;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::Options;

use crate::chain::headroom::{GasFunds, Headroom};
use crate::chain::local_names::LocalNames;
use crate::chain::network::Network;
use crate::chain::open_grants::{self, OpenGrant};
use crate::chain::run_gas::RunGas;
use crate::chain::sponsor::Sponsor;
use crate::chain::{cost, outdated};
use crate::lint;
use crate::model::amount::{Amount, ether};
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::sentence::Payments;
use crate::model::{due, project, publication, schedule, wait};
use crate::send::onchain::{self, Lookup, OnChain};
use crate::send::plan::{Inputs, Plan, Target};
use crate::send::{earlier_deployment, in_flight, replaced, similar, suspended, twins};

/// The chain's state for a publication.
pub(crate) struct Existing {
    pub found: OnChain,
    /// About versions that operators have suspended.
    pub warnings: Vec<Diagnostic>,
    /// A warning that the endpoint cannot search earlier deployments.
    pub unsearched: Option<Diagnostic>,
}

/// Reads the chain's state for a publication.
///
/// `is_new`: an earlier transaction of the same plan creates the account.
pub(crate) async fn existing(
    network: &Network,
    manifest: &Manifest,
    wanted: &Target,
    is_new: bool,
    decoder: &Decoder,
) -> anyhow::Result<Existing> {
    let Network { rpc, contracts, block, .. } = network;
    lint::payments::check(manifest, rpc, block.hash).await?;
    let lookup = Lookup { is_new, ..wanted.lookup() };
    let mut found = onchain::read(network, &lookup).await?;
    let mut unsearched = None;
    // `count` and `interval` include the runs in an earlier deployment of the contracts.
    let is_first = !is_new && found.earlier.is_empty() && found.cancelled.is_none() && manifest.earlier.is_none();
    if is_first && (manifest.count.is_some() || manifest.interval.is_some()) {
        match earlier_deployment::successes(rpc, contracts, block, &lookup).await {
            Ok(successes) => found.earlier_successes = successes,
            Err(error) => {
                unsearched = Some(Code::EndpointIncomplete.warning(format!(
                    "cannot find out whether it ran in an earlier deployment of Ditto's contracts: {error}. If it did, \
                 write the number of its successes and the time of the last one, so that they count: `earlier = {{ \
                 count = 1, last = 2026-12-01T09:00:00Z }}`"
                )))
            }
        }
    }
    let (suspended, warnings): (Vec<_>, Vec<_>) =
        suspended::find(network, &found, wanted, decoder).await.into_iter().unzip();
    found.suspended = suspended;
    Ok(Existing { found, warnings: Code::Suspended.warnings(warnings), unsearched })
}

/// Possible mistakes in the schedule, the targets and the fee.
pub(crate) async fn manifest_warnings(network: &Network, manifest: &Manifest) -> anyhow::Result<Vec<Diagnostic>> {
    let Network { rpc, block, .. } = network;
    let now = due::now();
    let mut messages = schedule::warnings(manifest);
    if lint::written::expired(manifest, now).is_none() {
        let never = due::not_within_a_year(manifest, &publication::triggers(manifest)?, now);
        messages.extend(Code::NeverDue.warnings(never));
    }
    let called = manifest.policy.allow.iter().filter(|allow| allow.call.is_some()).map(|allow| allow.target);
    let watched = publication::event_filters(manifest).filter(|filter| filter.chain_id == manifest.target_chain);
    let (called, watched) = futures::join!(
        lint::chain::check_targets(rpc, block, Code::NoContract, called),
        lint::chain::check_targets(rpc, block, Code::InvalidTrigger, watched.map(|filter| filter.emitter))
    );
    messages.extend([called?, watched?].concat());
    messages.extend(lint::old_state::check(network, &wait::workflow(manifest)).await);
    let cap = manifest.policy.max_fee_per_gas;
    let needed = Amount(U256::from(cost::least_fee(block)));
    if cap < needed {
        let message = format!(
            "`policy.max_fee_per_gas` is {cap}, and the chain asks {needed} for a unit of gas now: nothing runs until that falls"
        );
        let too_low = Code::FeeCap.warning(message).with("cap_wei", cap.0.to_string());
        messages.push(too_low.with("needed_wei", needed.0.to_string()));
    }
    Ok(messages)
}

/// Compares the plan with the account's other workflows.
pub(crate) async fn compare(inputs: Inputs<'_>, plan: &Plan, names: &LocalNames) -> Vec<Diagnostic> {
    let Inputs { network, manifest, found, .. } = inputs;
    let twins = twins::warnings(network, &plan.wanted, &found.others, names).await;
    let (alike, mut warnings): (Vec<u64>, Vec<Diagnostic>) = twins.into_iter().unzip();
    warnings.extend(replaced::under_other_names(manifest, &found.earlier));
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
        warnings.extend(similar::warnings(network, &plan.wanted, &found.others, names, &alike).await);
        warnings.extend(Code::Replaces.warnings(replaced::warnings(inputs, plan).await));
    }
    warnings.extend(Code::InFlight.warnings(in_flight::warnings(inputs, plan).await));
    warnings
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

/// How far the base fee can rise after the plan, which leaves the account with `own` funds.
///
/// # Errors
/// When a paymaster's deposit cannot be read, or the policy is invalid.
pub(crate) async fn headroom(
    network: &Network,
    manifest: &Manifest,
    plan: &Plan,
    own: GasFunds,
    measured: Option<RunGas>,
) -> anyhow::Result<Headroom> {
    let Network { rpc, contracts, block, .. } = network;
    let mut funds = own;
    if let Some(paymaster) = &manifest.paymaster {
        let sponsor = Sponsor::read(rpc, contracts.entry_point, block.hash, paymaster.address).await?;
        funds = GasFunds { deposit: sponsor.deposit_wei, balance: U256::ZERO };
    }
    let workflow = Workflow::new(0, plan.wanted.workflow.clone(), block.timestamp);
    Ok(Headroom::new(&workflow, &publication::policy_in_force(manifest)?, measured, funds, block))
}

/// Reports what would stop runs at a fee that the policy allows.
pub(crate) fn at_high_fees(manifest: &Manifest, headroom: &Headroom) -> Vec<Diagnostic> {
    let daily = manifest.policy.daily_fees().and_then(|limit| headroom.daily_limit(limit));
    headroom.warnings().into_iter().chain(daily).collect()
}

/// Reports that the account has too little for a run's gas, even with the `deposit` that the plan adds.
pub(crate) fn lacks_gas(inputs: Inputs<'_>, deposit: U256) -> Option<Diagnostic> {
    let Inputs { network, manifest, found, .. } = inputs;
    let needed = cost::offered(&network.block, cost::LEAST_CALL_GAS, &[], None, manifest.policy.max_fee_per_gas.0);
    // The dry run reports a balance below the payment.
    let sent = ether_sent(manifest).filter(|sent| *sent <= found.balance).unwrap_or_default();
    let has = found.deposit.saturating_add(found.balance).saturating_add(deposit) - sent;
    if manifest.paymaster.is_some() || has >= needed {
        return None;
    }
    let besides = if sent.is_zero() { "" } else { " besides the ether that a run sends" };
    let message = format!(
        "the account cannot pay for gas: it has {}{besides}, and a run needs {} at least",
        ether(Amount(has)),
        Amount(needed).rounded()
    );
    let warning =
        Code::NoGasFunds.warning(message).with("has_wei", has.to_string()).with("needed_wei", needed.to_string());
    Some(warning.remedy(Join::Sentence, "Deposit for it, or send it ether"))
}

/// The account's own ether that the declared steps send in a run. A grant provides its own funds.
fn ether_sent(manifest: &Manifest) -> Option<U256> {
    if manifest.grant.is_some() {
        return None;
    }
    let steps = project::declared(manifest).ok().flatten()?;
    Payments::from_calls(&steps.calls)?.sums.get(&None).copied()
}
