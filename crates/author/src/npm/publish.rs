//! The package's plan for a publication.

use alloy::primitives::{Address, U256};
use anyhow::{bail, ensure};
use ditto_evaluator::{Code, Diagnostic};
use ditto_workflow::policy;
use ditto_workflow::registry::Workflow;
use futures::future::join_all;
use serde::Deserialize;
use serde_json::{Value, json};

use super::description::Description;
use super::planned::{Planned, Transaction};
use crate::chain::block::Block;
use crate::chain::headroom::GasFunds;
use crate::chain::holding::{self, Holding};
use crate::chain::local_names::LocalNames;
use crate::chain::network::Network;
use crate::chain::open_grants::OpenGrant;
use crate::chain::run_gas::RunGas;
use crate::chain::wallet::Wallet;
use crate::chain::{cost, support};
use crate::dry_run::calls::{self, Extent};
use crate::dry_run::evaluation::{Case, Subject};
use crate::lint;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::limits::permitted;
use crate::model::manifest::ManifestError;
use crate::model::project::Project;
use crate::model::tokens::Units;
use crate::model::{bundle, publication, sentence, wait};
use crate::send::checks::{self, Existing};
use crate::send::onchain::Lookup;
use crate::send::plan::{self, Choices, Inputs, Plan};
use crate::send::preparation::{AccountState, Review};
use crate::send::{gas_limit, prefetch, risks};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Publication {
    manifest: Value,
    code: Option<String>,
    #[serde(default)]
    reset_state: bool,
    #[serde(default)]
    keep_state: bool,
    #[serde(default)]
    end_grants: bool,
    /// A preview before the wallet is asked for the grant, without which the steps cannot work.
    /// They are not tried, so the plan has no transactions.
    #[serde(default)]
    pending_grant: bool,
    /// The names of the risks that are accepted.
    #[serde(default)]
    accept: Vec<String>,
    /// The plan that creates the account.
    after: Option<Planned>,
    /// The deposit that the account is to have.
    deposit: Option<Amount>,
}

#[derive(Clone, Copy)]
struct Draft<'a> {
    project: &'a Project,
    /// The manifest as the dapp wrote it.
    written: &'a Value,
    pending_grant: bool,
}

/// The result of checking a project.
#[derive(Default)]
struct Findings {
    warnings: Vec<Diagnostic>,
    /// The gas of its declared calls.
    gas: Option<RunGas>,
}

pub(super) async fn plan(network: &Network, description: &Description, asked: Publication) -> anyhow::Result<Planned> {
    let Publication {
        manifest: written,
        code,
        reset_state,
        keep_state,
        end_grants,
        pending_grant,
        accept,
        after,
        deposit,
    } = asked;
    let accepted: Result<Vec<Code>, String> = accept.iter().map(|name| risks::parse(name)).collect();
    let accepted = accepted.map_err(|problem| ManifestError::new("accept", problem))?;
    let Network { rpc, contracts, block, .. } = network;
    let project = super::manifest::project(network, &written, code)?;
    let manifest = &project.manifest;
    let account = project.manifest.account.unwrap_or_default();
    ensure!(!(reset_state && keep_state), ManifestError::new("keepState", "it excludes `resetState`"));
    ensure!(!reset_state || manifest.state, ManifestError::new("resetState", "the manifest has no `state: true`"));
    if after.as_ref().is_some_and(|after| after.account != account || !after.calls.is_empty()) {
        bail!(ManifestError::new("after", "pass the plan of `prepareAccount` for the manifest's account"));
    }
    ensure!(
        lint::written::expired(manifest, block.timestamp + 1).is_none(),
        ManifestError::new("valid_until", "it is in the past")
    );
    let is_new = after.as_ref().is_some_and(|after| !after.transactions.is_empty());
    let draft = Draft { project: &project, written: &written, pending_grant };
    let (network, decoder, mistakes) = read_ahead(network, description, draft, is_new).await;
    let network = &supported(network).await?;
    let wallet = Wallet::read(rpc, account, block.hash).await?;
    wallet.check(contracts.entry_point)?;
    // A plan may be passed again after it was sent.
    let creation = if wallet.has_code { None } else { after };
    let wanted = plan::wanted(manifest, project.code_bytes().to_vec(), None, wallet)?;

    // A dapp's users could do nothing about an earlier deployment that their wallet's endpoint does not search.
    let Existing { found, mut warnings, .. } =
        checks::existing(network, manifest, &wanted, creation.is_some(), &decoder).await?;
    let pays_again = accepted.contains(&Code::EditPaysAgain);
    let choices = Choices { reset_state, keep_state, pays_again, ..Choices::default() };
    let inputs = Inputs { network, manifest, choices, found: &found, decoder: &decoder, script: None };
    let plan = Plan::make(inputs, wanted).await?;
    warnings.extend(plan.warnings.iter().cloned());
    let state = if creation.is_some() { AccountState::Planned } else { AccountState::Deployed };
    let review = Box::pin(Review::read(inputs, &plan, &LocalNames::nothing(), state)).await;
    warnings.extend(review.compared);

    let mut planned = match creation {
        Some(creation) => after_creation(creation, &plan),
        None => {
            Planned { permits: Vec::new(), ..Planned::for_calls(network, account, &plan.calls, String::new()).await? }
        }
    };
    let missing = deposit.unwrap_or_default().0.saturating_sub(found.deposit);
    if !missing.is_zero() {
        planned.deposit(network, missing);
    }
    for upload in &plan.uploads {
        let gas = gas_limit::large_upload_limit(rpc, &upload.intent).await?;
        planned.upload(Transaction { gas, ..upload.intent.clone().into() });
    }
    if !plan.is_empty() {
        planned.permits.extend(plan.replaced.iter().map(|old| format!("This replaces workflow {}.", old.id)));
        let workflow = Workflow::new(0, plan.wanted.workflow.clone(), 0);
        let steps = project.declared.as_ref();
        let slot_seconds = network.schedule.map_or(1, |schedule| schedule.slot_seconds);
        planned.permits.push(sentence::exact(&workflow, steps.map(|steps| &steps.calls[..]), slot_seconds, &decoder));
        planned.permits.extend(permitted::sentences(&plan.manifest, &decoder.units, plan.enforced.limits())?);
        let waits = wait::in_words(&workflow, manifest.target_chain);
        planned.permits.extend(waits.iter().map(|wait| format!("Note that {wait}.")));
        planned.permits.push(format!("The first run {}.", review.first_run.text));
        planned.permits.extend(review.count.map(|count| format!("It has {}.", count.in_words())));
        warnings.extend(Code::SessionLimits.warnings(plan.enforced.warning()));
        warnings.extend(checks::lacks_gas(inputs, missing));
        let checked = mistakes?;
        warnings.extend(checked.warnings);
        let funds = GasFunds { deposit: found.deposit.saturating_add(missing), balance: found.balance };
        // The warnings about high fees are advice, so a failed read only leaves them out.
        if let Ok(headroom) = checks::headroom(network, manifest, &plan, funds, checked.gas).await {
            warnings.extend(checks::at_high_fees(manifest, &headroom));
        }
    }
    if let Some(own) = manifest.granted() {
        let text = sentence::grant(&own, &decoder.units);
        planned.grants.push(OpenGrant { grant: own, workflows: Vec::from_iter(plan.published), text }.to_json());
    }
    warnings.extend(review.shared_grant);
    warnings.extend(planned.add_grants(&review.other_grants, end_grants));
    warnings.extend(review.unread_grants);
    if !plan.is_empty() {
        risks::check(&warnings, &accepted)?;
    }
    let mut details = json!({ "firstRun": review.first_run.at });
    if pending_grant {
        details["fees"] = fees(&network.block, &plan, found.deposit.saturating_add(found.balance), missing);
        planned = Planned { uploads: Vec::new(), calls: Vec::new(), transactions: Vec::new(), ..planned };
    }
    Ok(Planned { id: plan.published, details, ..planned }.with_warnings(warnings))
}

/// The network with its announced editions, from which an edit learns what is still owed. Fails unless this release can
/// publish there.
async fn supported(network: Network) -> anyhow::Result<Network> {
    let network = network.with_announced_editions().await?;
    support::require(&network).await?;
    Ok(network)
}

/// `Fees` in `workflows/sdk/actions/index.d.ts`. The first run costs most.
fn fees(block: &Block, plan: &Plan, funds: U256, deposit: U256) -> Value {
    let gas = cost::granted_transfer_gas(block, true);
    let data = [0; cost::GRANTED_TRANSFER_DATA];
    let for_limits = plan.enforced.limits().map_or(0, |limits| cost::first_limits_gas(block, limits));
    let per_run = cost::run_cost(block, gas.saturating_add(for_limits), &data, None);
    let runs = cost::runs(funds.saturating_add(deposit), per_run, cost::prefund(block, gas, &data, None));
    json!({ "perRun": Amount(per_run), "runsLeft": runs.saturating_to::<u32>(), "deposit": Amount(deposit) })
}

/// Reads prices and units, and looks for mistakes, while the plan's own reads are [under way](prefetch).
async fn read_ahead(
    network: &Network,
    description: &Description,
    draft: Draft<'_>,
    is_new: bool,
) -> (Network, Decoder, anyhow::Result<Findings>) {
    let project = draft.project;
    let Network { rpc, block, .. } = network;
    let manifest = &project.manifest;
    let wanted = plan::wanted(manifest, project.code_bytes().to_vec(), None, Wallet::default());
    let reads = wanted.map(|wanted| prefetch::publication(network, manifest, Lookup { is_new, ..wanted.lookup() }));
    let mut reads = reads.unwrap_or_default();
    reads.push(prefetch::read(supported(network.clone())));
    reads.extend(manifest.granted().map(|grant| prefetch::read(OpenGrant::read(network, grant, Vec::new()))));
    let checks = async {
        let mut decoder = Decoder::gather(manifest, &project.code);
        decoder.units = Units::on(rpc.chain());
        let called = manifest.policy.allow.iter().filter(|allow| allow.call.is_some()).map(|allow| allow.target);
        let tokens: Vec<Address> = manifest.granted().and_then(|grant| grant.token).into_iter().chain(called).collect();
        let (rules, ()) =
            futures::join!(block.rules.with_prices(rpc, block.hash), decoder.units.learn(rpc, block.hash, tokens));
        let mut priced = network.clone();
        priced.block.rules = rules;
        let mistakes = Box::pin(mistakes(&priced, description, draft, decoder.clone())).await;
        (priced, decoder, mistakes)
    };
    futures::join!(checks, join_all(reads)).0
}

/// The plan for an account that does not exist yet. It is a DittoAccount, whose owner can call it.
fn after_creation(creation: Planned, plan: &Plan) -> Planned {
    let Planned { account, from, uploads, mut transactions, permits, .. } = creation;
    transactions.push(Transaction {
        to: account,
        value: Amount(U256::ZERO),
        data: policy::account::execute(&plan.calls),
        gas: None,
    });
    Planned { from, uploads, transactions, permits, ..Planned::unsent(account, &plan.calls) }
}

/// Looks for mistakes in the project.
async fn mistakes(
    network: &Network,
    description: &Description,
    draft: Draft<'_>,
    mut decoder: Decoder,
) -> anyhow::Result<Findings> {
    let Draft { project, written, pending_grant } = draft;
    let Network { rpc, block, .. } = network;
    let manifest = &project.manifest;
    let broken = bundle::check_built(&project.code_path, &project.code).err();
    let mut warnings =
        Vec::from_iter(broken.map(|error| Code::ScriptFails.error(format!("operators cannot run the code: {error}"))));
    warnings.extend(lint::find_with_written(project, written).iter().map(|hazard| hazard.diagnostic(project)));
    let mut for_triggers = decoder.clone();
    let (of_manifest, of_network, of_triggers, tried) = futures::join!(
        checks::manifest_warnings(network, manifest),
        lint::chain::check_network(manifest, written, rpc, block, Some(&description.chains)),
        try_triggers(network, project, &mut for_triggers),
        async { if pending_grant { Ok(Findings::default()) } else { dry_run(network, project, &mut decoder).await } }
    );
    let of_manifest = of_manifest?;
    let tried = tried?;
    Ok(Findings { warnings: [warnings, of_manifest, of_network, of_triggers, tried.warnings].concat(), gas: tried.gas })
}

/// Tries the triggers on the target chain.
async fn try_triggers(network: &Network, project: &Project, decoder: &mut Decoder) -> Vec<Diagnostic> {
    let Network { rpc, block, .. } = network;
    let manifest = &project.manifest;
    let chains = [(rpc.chain(), rpc.clone())].into();
    let blocks = [(rpc.chain(), *block)].into();
    let mut warnings = Code::InvalidTrigger.warnings(lint::events::check_signatures(manifest, &chains, &blocks).await);
    let triggers = holding::triggers(manifest, &chains, &blocks, 0, decoder).await;
    warnings.extend(triggers.iter().filter(|held| held.is_broken).map(Holding::as_warning));
    warnings
}

/// Tries the declared calls. Only the command line has a sandbox for scripts.
async fn dry_run(network: &Network, project: &Project, decoder: &mut Decoder) -> anyhow::Result<Findings> {
    let manifest = &project.manifest;
    let Some(declared) = &project.declared else {
        let message = "the script was not run, so its calls are not checked for risks";
        return Ok(Findings { warnings: vec![Code::NotTried.note(message)], gas: None });
    };
    let policy = publication::policy(manifest)?;
    let case = Case::new(network, manifest, &policy);
    let subject = Subject::unpublished(project, 1, &network.block);
    let mut for_prefetch = decoder.clone();
    // If the evaluation fails, a finding says that the operation is unchecked.
    let ((checked, _), ()) = futures::join!(
        case.check_steps(subject, &declared.calls, Extent::Effects, decoder),
        prefetch::read(case.check(&declared.calls, None, Extent::Effects, &mut for_prefetch))
    );
    let own = lint::echo::own_events(manifest, &declared.calls, &checked.events, decoder);
    let mut warnings = Vec::from_iter(lint::echo::warning(manifest, &own, decoder));
    warnings.extend(checked.refusal_warning(manifest, false));
    warnings.extend(checked.failed_request.map(calls::failed_check));
    warnings.extend(checked.findings);
    Ok(Findings { warnings, gas: checked.gas })
}
