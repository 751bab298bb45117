//! The package's plan for a publication.

use alloy::primitives::{Address, U256};
use anyhow::{bail, ensure};
use ditto_evaluator::internal::{Code, Diagnostic};
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::policy;
use ditto_workflow::registry::Workflow;
use serde::Deserialize;
use serde_json::Value;

use super::description::Description;
use super::planned::{Planned, Transaction};
use crate::chain::holding::{self, Holding};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::wallet::Wallet;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::limits::permitted;
use crate::model::manifest::ManifestError;
use crate::model::project::Project;
use crate::model::tokens::Units;
use crate::model::{bundle, publication, sentence};
use crate::send::checks::{self, Existing};
use crate::send::plan::{self, Choices, Inputs, Plan};
use crate::trial::call_check::{self, RunContext};
use crate::trial::evaluation::{self, Declared, Subject};
use crate::trial::hazards;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Publication {
    manifest: Value,
    code: Option<String>,
    #[serde(default)]
    reset_state: bool,
    #[serde(default)]
    keep_state: bool,
    /// The plan that creates the account.
    after: Option<Planned>,
    /// The deposit that the account is to have.
    deposit: Option<Amount>,
}

pub(super) async fn plan(network: &Network, description: &Description, asked: Publication) -> anyhow::Result<Planned> {
    let Publication { manifest: written, code, reset_state, keep_state, after, deposit } = asked;
    let (Network { rpc, contracts, block, .. }, project) =
        (network, super::manifest::project(network, &written, code)?);
    let (manifest, account) = (&project.manifest, project.manifest.account.unwrap_or_default());
    ensure!(!(reset_state && keep_state), ManifestError::new("keepState", "it excludes `resetState`"));
    ensure!(!reset_state || manifest.state, ManifestError::new("resetState", "the manifest has no `state: true`"));
    if after.as_ref().is_some_and(|after| after.account != account || !after.calls.is_empty()) {
        bail!(ManifestError::new("after", "pass the plan of `prepareAccount` for the manifest's account"));
    }
    ensure!(
        hazards::written::over(manifest, block.timestamp + 1).is_none(),
        ManifestError::new("valid_until", "it is in the past")
    );
    publication::check_edition(manifest, block.rules.edition)?;
    let wallet = Wallet::of(rpc, account, block.hash).await?;
    wallet.check(contracts.entry_point, block.rules.edition)?;
    // A plan may be passed again after it was sent.
    let creation = after.filter(|_| !wallet.has_code);
    let wanted = plan::wanted(manifest, project.code_bytes().to_vec(), None, wallet)?;

    let mut known = Decoder::gather(manifest, &project.code);
    known.units = Units::on(rpc.chain());
    let called = manifest.policy.allow.iter().filter(|allow| allow.call.is_some()).map(|allow| allow.target);
    let tokens: Vec<Address> = manifest.granted().and_then(|grant| grant.token).into_iter().chain(called).collect();
    known.units.learn(rpc, block.hash, tokens).await;
    // A dapp's users could do nothing about an earlier deployment that their wallet's endpoint does not search.
    let Existing { found, mut warnings, .. } =
        checks::existing(network, manifest, &wanted, creation.is_some(), &known).await?;
    let options = Choices { reset_state, keep_state, keep_earlier: false };
    let inputs = Inputs { network, manifest, options, found: &found, known: &known };
    let plan = Plan::make(inputs, wanted).await?;
    warnings.extend(plan.warnings.iter().cloned().chain(checks::compare(inputs, &plan, &Nearby::nothing()).await.0));

    let mut planned = match creation {
        Some(creation) => after_creation(creation, &plan),
        None => {
            Planned { permits: Vec::new(), ..Planned::of_calls(network, account, &plan.calls, String::new()).await? }
        }
    };
    let missing = deposit.unwrap_or_default().0.saturating_sub(found.deposit);
    if !missing.is_zero() {
        planned.deposit(network, missing);
    }
    plan.uploads.iter().for_each(|intent| planned.upload(intent.clone().into()));
    if !plan.is_empty() {
        planned.permits.extend(plan.replaced.iter().map(|old| format!("This replaces workflow {}.", old.id)));
        let (workflow, steps) = (Workflow::new(0, plan.wanted.workflow.clone(), 0), project.declared.as_ref());
        let slot_seconds = network.schedule.map_or(1, |schedule| schedule.slot_seconds);
        planned.permits.push(sentence::of(&workflow, steps.map(|steps| &steps.calls[..]), slot_seconds, &known));
        planned.permits.extend(permitted::sentences(manifest, &known.units, plan.enforced.limits())?);
        warnings.extend(Code::SessionLimits.warnings(plan.enforced.warning()));
        warnings.extend(checks::lacks_gas(inputs, missing));
        warnings.extend(mistakes(network, description, &project, &written, known.clone()).await?);
    }
    Ok(Planned { id: plan.published, ..planned }.with_warnings(warnings))
}

/// The plan for an account that does not exist yet. It is a DittoAccount, whose owner can call it.
fn after_creation(creation: Planned, plan: &Plan) -> Planned {
    let Planned { account, from, uploads, mut transactions, permits, .. } = creation;
    transactions.push(Transaction {
        to: account,
        value: Amount(U256::ZERO),
        data: policy::account::execute(&plan.calls),
    });
    Planned { from, uploads, transactions, permits, ..Planned::unsent(account, &plan.calls) }
}

/// All of them are warnings, because the released package refused none.
async fn mistakes(
    network: &Network,
    description: &Description,
    project: &Project,
    written: &Value,
    mut known: Decoder,
) -> anyhow::Result<Vec<Diagnostic>> {
    let (Network { rpc, block, .. }, manifest) = (network, &project.manifest);
    let broken = bundle::check_built(&project.code_path, &project.code).err();
    let mut warnings =
        Code::ScriptFails.warnings(broken.map(|error| format!("operators cannot run the code: {error}")));
    warnings.extend(hazards::of_written(project, written).iter().map(|hazard| hazard.diagnostic(project)));
    let (doubts, of_network, tried) = futures::join!(
        checks::doubts(network, manifest),
        hazards::chain::of_network((manifest, written), rpc, block, Some(&description.chains)),
        dry_run(network, project, &mut known)
    );
    Ok([warnings, doubts?, of_network, tried?].concat())
}

/// Tries the triggers on the target chain, and the declared calls. Only the command line has a sandbox for scripts.
async fn dry_run(network: &Network, project: &Project, known: &mut Decoder) -> anyhow::Result<Vec<Diagnostic>> {
    let (Network { rpc, block, .. }, manifest) = (network, &project.manifest);
    let (chains, blocks) = ([(rpc.chain(), rpc.clone())].into(), [(rpc.chain(), *block)].into());
    let mut warnings = Code::InvalidTrigger.warnings(hazards::events::of(manifest, &chains, &blocks).await);
    let triggers = holding::triggers(manifest, &chains, &blocks, 0, known).await;
    warnings.extend(triggers.iter().filter(|held| held.is_broken).map(Holding::as_warning));
    let Some(declared) = &project.declared else { return Ok(warnings) };
    let context = RunContext { rpc, block, seconds: block.timestamp.saturating_add(block.rules.pin_lag) };
    let policy = publication::policy(manifest)?;
    let evaluated = match Subject::unpublished(manifest, 1, block) {
        Some(subject) => {
            let run = (&Declared(&declared.calls), Outcome::Calls(declared.calls.clone()));
            evaluation::evaluate((manifest.contracts(), manifest.network), &subject, &policy, &context, run, true).await
        }
        None => None,
    };
    let checked =
        evaluation::check_calls(manifest, &declared.calls, evaluated.as_ref(), &policy, known, &context).await;
    let own = hazards::echo::own(manifest, &declared.calls, &checked.events, known);
    warnings.extend(Code::Repeats.warnings(hazards::echo::in_words(manifest, &own, known)));
    warnings.extend(call_check::refusal(manifest, checked.refusal, None, Some((&checked.policy, &checked.trial))));
    Ok([warnings, checked.warnings].concat())
}
