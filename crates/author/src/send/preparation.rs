//! Everything that a publication needs before it is shown: the project, the keys, the chain's state, and the plan.

use std::path::Path;
use std::sync::Arc;

use alloy::primitives::{Address, keccak256};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{ContractsConfig, Rpc};
use ditto_evaluator::{Code, Diagnostic, rendered};
use ditto_tx::sender::{Payer, Sender};
use serde_json::json;

use crate::chain::block::{Block, Rules};
use crate::chain::cache::Cache;
use crate::chain::headroom::GasFunds;
use crate::chain::local_names::LocalNames;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::open_grants::{self, OpenGrant};
use crate::chain::wallet::{self, Wallet};
use crate::chain::{following, pruning, rehearsal, support};
use crate::dry_run::compile::build;
use crate::dry_run::{ScriptRunner, attempt, expected};
use crate::lint;
use crate::model::decoder::Decoder;
use crate::model::limits;
use crate::model::manifest::{Form, Manifest};
use crate::model::project::Project;
use crate::model::tokens::Units;
use crate::send::checks::{self, Existing};
use crate::send::edit::Sending;
use crate::send::onchain::OnChain;
use crate::send::options::PublishOptions;
use crate::send::permits::{PermitInputs, Permits};
use crate::send::plan::{self, Choices, Count, FirstRun, Inputs, Plan};
use crate::send::preview::Preview;
use crate::send::steps::Steps;
use crate::send::{network_override, operation, owner, planned_status, prefetch};
use crate::system::PROGRAM;

/// The key that signs the account's operation, and the one that sends the transactions.
pub(crate) struct Keys {
    pub owner: Option<PrivateKeySigner>,
    pub sender: Option<Sender>,
    pub payer: Payer,
}

/// A planned publication.
pub(crate) struct Prepared {
    pub project: Project,
    pub network: Network,
    pub keys: Keys,
    pub found: OnChain,
    pub plan: Plan,
    pub steps: Steps,
    pub decoder: Decoder,
    /// `None` if there is nothing to send.
    pub permits: Option<Permits>,
    /// What operators watch while it sleeps.
    pub watching: Vec<String>,
    pub warnings: Vec<Diagnostic>,
}

/// How a plan relates to the account's other workflows and grants, and when it runs first. The command line and the
/// package each report the warnings in their own order.
pub(crate) struct Review {
    /// The warnings from comparing it with the other workflows.
    pub compared: Vec<Diagnostic>,
    pub first_run: FirstRun,
    pub count: Option<Count>,
    /// A warning that another workflow draws on the manifest's grant.
    pub shared_grant: Option<Diagnostic>,
    /// The open grants besides the manifest's own.
    pub other_grants: Vec<OpenGrant>,
    /// A warning that the grants cannot be read.
    pub unread_grants: Option<Diagnostic>,
}

/// Whether a plan's account is on the chain.
#[derive(Clone, Copy, Debug)]
pub(crate) enum AccountState {
    Deployed,
    /// An earlier transaction of the same plan creates it, so it has no grants to read.
    Planned,
}

impl Review {
    pub(crate) async fn read(inputs: Inputs<'_>, plan: &Plan, names: &LocalNames, account: AccountState) -> Self {
        let Inputs { network, manifest, .. } = inputs;
        let mut compared = checks::compare(inputs, plan, names).await;
        let status = planned_status::read(inputs, plan).await;
        let first_run = FirstRun::estimate(inputs, plan, &status).await;
        let count = Count::of(manifest, status.as_ref().ok());
        compared.extend(count.and_then(|count| count.warning(plan.starts_fresh(inputs))));
        let (grants, unread_grants) = match account {
            AccountState::Deployed => open_grants::or_warning(network, plan.wanted.account).await,
            AccountState::Planned => Default::default(),
        };
        let shared_grant = checks::shared_grant(manifest, plan, &grants);
        let other_grants = checks::other_grants(manifest, plan, grants);
        Self { compared, first_run, count, shared_grant, other_grants, unread_grants }
    }
}

impl Prepared {
    pub(crate) async fn read(options: &PublishOptions) -> anyhow::Result<Self> {
        let mut project = open_project(options).await?;
        let contracts = nodes::contracts(&project.manifest)?;
        let owner = owner::load_if_needed(options.dry_run, options.key.as_ref(), &options.signing)?;
        let payer_key = options
            .payer_key
            .as_ref()
            .map(|file| owner::load("--payer-key", Some(file), &options.signing))
            .transpose()?;
        let (rpc, block) = connect_target(&project.manifest).await?;
        let mut network = network(&project, &rpc, contracts, block);
        let head = (block.number, block.hash).into();
        let (supported, first_block, _prefetched) = futures::join!(
            support::require(&network),
            ditto_chain::first_block(&rpc, &contracts, network.first_block, head),
            rpc.log_anchor(block.number),
        );
        supported?;
        let followed = following::fill(&mut project, &rpc, &contracts, &block).await?;
        let with_all_chains = project.clone();
        // If the search fails, logs are read from the manifest's first block.
        network.first_block = first_block.unwrap_or(network.first_block);
        if let Some(file) = &options.network {
            network.flags = format!(" --network {}", file.display());
        }
        let _cache = Cache::open(&network);
        let (warnings, ()) =
            futures::join!(mistakes(&mut project, &network), prefetch_plan(&with_all_chains, &network));
        let mut warnings = warnings?;
        let manifest = &project.manifest;
        let wallet = read_wallet(&project, &network, owner.as_ref(), options).await?;
        let code = build(&project)?.code;
        anyhow::ensure!(followed.is_some() || !code.is_empty(), "{} has no code", project.code_path.display());
        let wanted = plan::wanted(manifest, code, followed, wallet)?;
        let keys = Keys::confirm(&network, wanted.account, owner, payer_key).await?;
        let mut decoder = Decoder::gather(manifest, &project.code);
        if !options.json
            && let Some(declared) = &project.declared
        {
            decoder.units = Units::on(rpc.chain());
            decoder.units.learn(&rpc, block.hash, declared.calls.iter().map(|call| call.to.into())).await;
        }
        let Existing { found, warnings: suspended, unsearched } =
            checks::existing(&network, manifest, &wanted, false, &decoder).await?;
        let PublishOptions { reset_state, keep_state, keep_earlier, .. } = *options;
        let pays_again = options.accept.contains(&Code::EditPaysAgain);
        let choices = Choices {
            reset_state,
            keep_state,
            keep_earlier,
            is_test: false,
            pays_again,
            sending: sending(options, &wanted.wallet),
        };
        let inputs = Inputs {
            network: &network,
            manifest,
            choices,
            found: &found,
            decoder: &decoder,
            script: Some(attempt::for_assessment),
        };
        let mut plan = Plan::make(inputs, wanted).await?;
        let steps = Steps::estimate(&plan, inputs, options, &keys.payer).await?;
        warnings.extend(unsearched.into_iter().chain(suspended).chain(plan.warnings.clone()));
        warnings.extend(Code::FeeLimit.warnings(steps.above_fee_cap(&network)));
        warnings.extend(Code::EndpointIncomplete.warnings(pruning::warning(&network).await));
        let review =
            Box::pin(Review::read(inputs, &plan, &LocalNames::around(&project.dir), AccountState::Deployed)).await;
        warnings.extend(review.compared);
        warnings.extend(review.shared_grant);
        warnings.extend(review.other_grants.iter().map(|other| other.warning(&network.flags)));
        warnings.extend(review.unread_grants);
        plan.first_run = Some(review.first_run);
        plan.count = review.count;
        if !plan.is_empty() {
            warnings.extend(checks::lacks_gas(inputs, options.added_deposit(found.deposit)));
        }
        if let Some(follows) = &plan.wanted.follows {
            let changes = follows.changes(&format!("do not publish this, or run `{PROGRAM} cancel`"));
            warnings.extend(Code::Curator.warnings(changes.into_iter().chain(follows.warnings())));
        }
        if keys.owner.is_none() && steps.sends_operation && !plan.calls.is_empty() {
            let message = "without the owner's key, it cannot be checked whether the account accepts its operation";
            warnings.push(Code::NotTried.warning(message));
        }
        let mut prepared =
            Self { project, network, keys, found, plan, steps, decoder, permits: None, watching: Vec::new(), warnings };
        if !prepared.steps.all.is_empty() {
            prepared.try_run(&with_all_chains, options).await?;
        }
        Ok(prepared)
    }

    /// Makes a dry run on all of its chains, and compares the session's permissions with the result.
    async fn try_run(&mut self, with_all_chains: &Project, options: &PublishOptions) -> anyhow::Result<()> {
        let Self { project, network, found, plan, steps, decoder, warnings, .. } = self;
        let Network { rpc, block, .. } = &*network;
        let mut expected =
            expected::estimate::<ScriptRunner>(with_all_chains, block, options.feeds.clone(), plan.resets_state).await;
        if !options.added_deposit(found.deposit).is_zero() && project.manifest.paymaster.is_none() {
            // The dry run does not see the deposit that this publication adds.
            expected.warnings.retain(|warning| warning.code != Code::NoGasFunds);
        }
        if let Some(limits) = limits::explicit(&plan.manifest)? {
            expected.units = rehearsal::units(rpc, block.hash, &limits.tokens()).await;
        }
        let manifest = &plan.manifest;
        let mut permits = Permits::new(PermitInputs {
            manifest,
            account: plan.wanted.account,
            until: plan.session_until,
            found,
            expected: &expected,
            block,
            enforced: &plan.enforced,
            decoder,
        });
        let deposit = found.deposit.saturating_add(options.added_deposit(found.deposit));
        // The account pays for publishing from its deposit first.
        let from_balance = steps.account_pays().saturating_sub(deposit);
        let funds = GasFunds {
            deposit: deposit.saturating_sub(steps.account_pays()),
            balance: found.balance.saturating_sub(from_balance),
        };
        // The headroom is advice, so a failed read only leaves it out.
        if let Ok(headroom) = checks::headroom(network, manifest, plan, funds, expected.gas).await {
            warnings.extend(checks::at_high_fees(manifest, &headroom));
            permits.headroom = Some(headroom);
        }
        if plan.wanted.follows.is_some() {
            permits.preview = Some(Preview::read(network, plan.wanted.account, expected.effects).await);
        }
        // The dry run repeats some of the earlier checks.
        let more: Vec<Diagnostic> =
            expected.warnings.into_iter().filter(|warning| !warnings.contains(warning)).collect();
        warnings.extend(Code::SessionLimits.warnings(plan.enforced.warning()));
        warnings.extend(more);
        self.watching = expected.watching;
        self.permits = Some(permits);
        Ok(())
    }
}

impl Keys {
    /// Checks that the key is the account's owner's.
    async fn confirm(
        network: &Network,
        account: Address,
        owner: Option<PrivateKeySigner>,
        payer_key: Option<PrivateKeySigner>,
    ) -> anyhow::Result<Self> {
        let Network { rpc, block, .. } = network;
        let base_fee = block.base_fee_per_gas.unwrap_or_default();
        let sender = match payer_key.or_else(|| owner.clone()) {
            Some(key) => Some(Sender::new(rpc.clone(), key, base_fee).await?.for_command()),
            None => None,
        };
        if let Some(owner) = &owner {
            owner::confirm(rpc, account, block.hash, owner.address()).await?;
        }
        let payer = match &sender {
            Some(sender) => sender.payer().clone(),
            None => {
                // Without a key nothing is sent, so the account can stand in for an owner that cannot be read.
                let owner = crate::chain::account::owner(rpc, account, block.hash).await;
                Payer::new(rpc.clone(), owner.ok().flatten().unwrap_or(account), base_fee).await
            }
        };
        Ok(Self { owner, sender, payer })
    }
}

/// The project, with the network and the endpoints that the flags name.
async fn open_project(options: &PublishOptions) -> anyhow::Result<Project> {
    let mut project = Project::open(&options.path, &options.settings())?;
    if let Some(file) = &options.network {
        network_override::apply(&mut project.manifest, file, &options.rpc).await?;
    }
    nodes::apply(&mut project.manifest, &options.rpc)?;
    Ok(project)
}

/// Connects to the target chain, and reads its latest block with its rules. Only a run needs the other chains.
async fn connect_target(manifest: &Manifest) -> anyhow::Result<(Arc<Rpc>, Block)> {
    let target = manifest.target_chain;
    let mut target_only = manifest.clone();
    target_only.chains.retain(|id, _| *id == target);
    let rpc = nodes::connect(&target_only).await?.remove(&target).context("the target chain is not connected")?;
    let mut block = nodes::blocks(&[(target, rpc.clone())].into(), target, At::Latest, &[]).await?[&target];
    block.rules = Rules::read(&rpc, &manifest.chains[&target], &json!(manifest.network), &block).await?;
    Ok((rpc, block))
}

/// A project that cannot be built has nothing to prefetch, and the plan reports why.
async fn prefetch_plan(project: &Project, network: &Network) {
    let manifest = &project.manifest;
    let Ok(wanted) = plan::wanted(manifest, project.code_bytes().to_vec(), None, Wallet::default()) else { return };
    let mut reads = prefetch::publication(network, manifest, wanted.lookup());
    reads.push(prefetch::read(pruning::warning(network)));
    futures::future::join_all(reads).await;
}

/// When the plan will execute.
fn sending(options: &PublishOptions, wallet: &Wallet) -> Sending {
    if options.dry_run || options.signing.file().is_some() || !wallet.signs_here() {
        Sending::Later
    } else {
        Sending::Now
    }
}

/// The account's type. Refuses one that operators or this key cannot act for.
async fn read_wallet(
    project: &Project,
    network: &Network,
    owner: Option<&PrivateKeySigner>,
    options: &PublishOptions,
) -> anyhow::Result<Wallet> {
    let Network { rpc, contracts, block, .. } = network;
    let mut wallet = match project.manifest.account {
        Some(account) => Wallet::read(rpc, account, block.hash).await?,
        None => Wallet::default(),
    };
    wallet.check(contracts.entry_point)?;
    operation::try_key(&mut wallet, rpc, owner, block.hash).await?;
    anyhow::ensure!(
        owner.is_none() || wallet.signs_here() || wallet.maker == wallet::Maker::Safe || options.dry_run,
        "nothing was sent: account {} does not accept this key. Replace `--key` with `--unsigned FILE`, and send that \
         file's transactions from its own wallet",
        project.manifest.account.unwrap_or_default()
    );
    Ok(wallet)
}

/// The network, for commands that read published workflows.
pub(crate) fn network(project: &Project, rpc: &Arc<Rpc>, contracts: ContractsConfig, block: Block) -> Network {
    let manifest = &project.manifest;
    let is_current_dir = project.dir == Path::new(".");
    Network {
        operator: None,
        rpc: rpc.clone(),
        contracts,
        schedule: manifest.network,
        first_block: manifest.registry_first_block,
        block,
        chains: manifest.chains.clone(),
        account: manifest.account,
        flags: if is_current_dir { String::new() } else { format!(" --network {}", project.dir.display()) },
    }
}

/// Rejects definite mistakes, and returns possible ones.
async fn mistakes(project: &mut Project, network: &Network) -> anyhow::Result<Vec<Diagnostic>> {
    let Network { rpc, contracts, block, .. } = network;
    // A workflow that was published with Windows line endings keeps its hash.
    if let Some(written) = project.as_written.take() {
        let request = WorkflowRegistry::codeOfCall { codeHash: keccak256(&written) };
        if project.manifest.publish == Form::Source && rpc.call(contracts.registry, &request, block.hash).await.is_ok()
        {
            project.code = written;
        }
    }
    let found = lint::find(project).into_iter().map(|hazard| hazard.diagnostic(project));
    let (wrong, mut messages): (Vec<_>, Vec<_>) = found.partition(Diagnostic::is_error);
    if !wrong.is_empty() {
        bail!("{}\n`{PROGRAM} check` shows where", rendered(&wrong).join("\n"));
    }
    messages.extend(checks::manifest_warnings(network, &project.manifest).await?);
    messages.extend(lint::chain::check_project(project, rpc, block).await);
    Ok(messages)
}
