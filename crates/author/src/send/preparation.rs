//! Everything that a publication needs before it is shown: the project, the keys, the chain's state, and the plan.

use std::path::Path;
use std::sync::Arc;

use alloy::primitives::{Address, U256, keccak256};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{ContractsConfig, Rpc};
use ditto_tx::sender::{Payer, Sender};
use ditto_workflow::registry::options::Options;
use serde_json::json;

use crate::chain::block::Block;
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::published::Found;
use crate::chain::wallet::{self, Wallet};
use crate::chain::{cost, feeds, following, index, inspect, rehearsal, sdk};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::manifest::Form;
use crate::model::project::Project;
use crate::model::state::State;
use crate::model::tokens::Units;
use crate::model::{due, limits, publication, schedule};
use crate::send::onchain::{self, OnChain};
use crate::send::options::PublishOptions;
use crate::send::permits::Permits;
use crate::send::plan::{self, Inputs, Plan, Step};
use crate::send::{before, elsewhere, in_flight, owner, renewal, replaced, similar, suspended, twins};
use crate::trial::expected;
use crate::trial::hazards::{self, Severity};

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
    pub known: Decoder,
    /// `None` if there is nothing to send.
    pub permits: Option<Permits>,
    /// What operators watch while it sleeps.
    pub watching: Vec<String>,
    pub warnings: Vec<String>,
    /// The warnings about workflows that do the same.
    pub twins: Vec<String>,
}

impl Prepared {
    pub(crate) async fn read(options: &PublishOptions) -> anyhow::Result<Self> {
        let mut project = Project::open(&options.path, &options.overrides)?;
        if let Some(file) = &options.network {
            elsewhere::apply(&mut project.manifest, file, &options.rpc).await?;
        }
        nodes::apply(&mut project.manifest, &options.rpc)?;
        let target = project.manifest.target_chain;
        let contracts = nodes::contracts(&project.manifest)?;
        let mut everywhere = project.clone();
        // Only a run needs the other chains' endpoints.
        let mut here = project.manifest.clone();
        here.chains.retain(|id, _| *id == target);
        let owner = owner::load_unless(options.dry_run, options.key.as_ref(), &options.signing)?;
        let payer_key = options
            .payer_key
            .as_ref()
            .map(|file| owner::load("--payer-key", Some(file), &options.signing))
            .transpose()?;
        let rpc = nodes::connect(&here).await?.remove(&target).context("the target chain is not connected")?;
        let mut block = nodes::blocks(&[(target, rpc.clone())].into(), target, At::Latest, &[]).await?[&target];
        let (chain, slots) = (&project.manifest.chains[&target], json!(project.manifest.network));
        block.rules = crate::chain::block::Rules::of(&rpc, chain, &slots, &block).await;
        feeds::check_edition(&project.manifest, block.rules.edition)?;
        publication::check_edition(&project.manifest, block.rules.edition)?;
        let followed = following::fill(&mut project, &rpc, &contracts, &block).await?;
        if followed.is_some() {
            everywhere = project.clone();
        }
        let mut warnings = mistakes(&mut project, &rpc, &contracts, &block).await?;
        let mut network = network(&project, &rpc, contracts, block);
        if let Some(file) = &options.network {
            network.flags = format!(" --network {}", file.display());
        }
        let wanted = plan::wanted(&project, followed, wallet(&project, &network, owner.as_ref(), options).await?)?;
        let keys = Keys::confirm(&network, wanted.account, owner, payer_key).await?;
        let mut found = onchain::look(&rpc, &contracts, &block, &wanted.look_for()).await?;
        // A limit continues the count of an earlier deployment of the contracts.
        let manifest = &project.manifest;
        let is_new = found.earlier.is_empty() && found.cancelled.is_none() && manifest.earlier.is_none();
        if is_new && (manifest.count.is_some() || manifest.interval.is_some()) {
            match before::successes(&rpc, &contracts, &block, &wanted.look_for()).await {
                Ok(before) => found.before = before,
                Err(error) => warnings.push(format!(
                    "cannot find out whether it ran in an earlier deployment of Ditto's contracts: {error}. If it did, \
                 write the number of its successes and the time of the last one, so that they count: `earlier = {{ \
                 count = 1, last = 2026-12-01T09:00:00Z }}`"
                )),
            }
        }
        let mut known = Decoder::gather(&project.manifest, &project.code);
        if let Some(declared) = project.declared.as_ref().filter(|_| !options.json) {
            known.units = Units::on(rpc.chain());
            known.units.learn(&rpc, block.hash, declared.calls.iter().map(|call| call.to.into())).await;
        }
        if project.manifest.paymaster.is_some() && !network.is_in_second_edition() {
            bail!(
                "`paymaster`: accounts pay for their operations on this network, which follows the first edition of the protocol. \
             Remove the table, or publish when the network has switched to the second one"
            );
        }
        if wanted.follows.is_some() && !network.is_in_second_edition() {
            bail!(
                "`follow`: this network follows the first edition of the protocol, in which operators know no curators"
            );
        }
        let resting = suspended::among(&network, &found, &wanted, &known).await;
        found.resting = resting.iter().map(|resting| resting.id).collect();
        warnings.extend(resting.iter().map(suspended::Suspended::in_words));
        let (outdated, notes) = renewal::outdated(&network, &project, &found, &wanted, options.renew).await;
        found.outdated = outdated;
        let inputs = Inputs {
            network: &network,
            manifest: &project.manifest,
            options,
            found: &found,
            payer: &keys.payer,
            known: &known,
        };
        let plan = Plan::make(inputs, wanted).await?;
        warnings.extend(notes.into_iter().chain(plan.warnings.clone()).chain(index::pruning_warning(&network).await));
        let (permits, watching, twins) = Default::default();
        let mut prepared = Self { project, network, keys, found, plan, known, permits, watching, warnings, twins };
        prepared.compare_with_published().await;
        if !prepared.plan.steps.is_empty() {
            prepared.try_run(&everywhere, options).await?;
        }
        Ok(prepared)
    }

    /// Adds the warnings that follow from the account's other workflows, and from the plan.
    async fn compare_with_published(&mut self) {
        let Self { project, network, keys, found, plan, known, warnings, .. } = self;
        let Network { rpc, block, .. } = &*network;
        let nearby = Nearby::around(&project.dir);
        let twins = twins::warnings(network, &plan.wanted, &found.others, &nearby).await;
        let (alike, twins): (Vec<u64>, Vec<String>) = twins.into_iter().unzip();
        warnings.extend(twins.iter().cloned());
        let declared = Options { feeds: project.manifest.feeds.clone(), ..Options::default() };
        warnings.extend(
            crate::chain::outdated::warnings(
                rpc,
                (block.hash, block.timestamp),
                &plan.wanted.workflow.triggers,
                &declared,
            )
            .await,
        );
        if plan.publishes.is_some() {
            warnings.extend(similar::warnings(network, &plan.wanted, &found.others, &nearby, &alike).await);
            warnings.extend(replaced::warnings(network, plan, known).await);
        }
        warnings.extend(in_flight::warnings(network, plan, known).await);
        warnings.extend(used_up(network, plan, found, known).await);
        if let Some(follows) = &plan.wanted.follows {
            warnings.extend(follows.changes("do not publish this, or run `ditto-operator workflow cancel`"));
            warnings.extend(follows.doubts());
        }
        if keys.owner.is_none()
            && plan.sends_operation
            && plan.steps.iter().any(|step| matches!(step, Step::Operation { .. }))
        {
            warnings
                .push("without the owner's key, it cannot be checked whether the account accepts its operation".into());
        }
        self.twins = twins;
    }

    /// Makes a dry run on all of its chains, and compares the session's permissions with the result.
    async fn try_run(&mut self, everywhere: &Project, options: &PublishOptions) -> anyhow::Result<()> {
        let Self { project, network, found, plan, known, warnings, .. } = self;
        let Network { rpc, block, .. } = &*network;
        let mut expected = expected::of(everywhere, block, options.feeds.clone(), plan.resets_state).await;
        let edition = block.rules.edition;
        if expected.threw
            && plan.publishes.is_some()
            && let Some(problem) = sdk::warning(&project.code, sdk::of(edition), edition)
        {
            bail!("operators could not run it: {problem}");
        }
        if let Some(limits) = limits::of(&project.manifest)? {
            expected.units = rehearsal::units(rpc, block.hash, &limits.tokens()).await;
        }
        let manifest = &project.manifest;
        // In the second edition, a missed run is retried, and a reverted run counts as missed.
        let repeats = network.is_in_second_edition() && !manifest.overlap && manifest.late_hours != Some(0);
        let session = (plan.wanted.account, plan.session_until);
        let permits = Permits::of(manifest, session, found, &expected, (block, repeats), &plan.enforced, known);
        // The two checks overlap.
        let more: Vec<String> = expected.warnings.into_iter().filter(|warning| !warnings.contains(warning)).collect();
        warnings.extend(permits.warning().into_iter().chain(more));
        (self.watching, self.permits) = (expected.watching, Some(permits));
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
            Some(key) => Some(Sender::new(rpc.clone(), key, base_fee).await?),
            None => None,
        };
        if let Some(owner) = &owner {
            owner::confirm(rpc, account, block.hash, owner.address()).await?;
        }
        let payer = match &sender {
            Some(sender) => sender.payer().clone(),
            None => {
                let owner = owner::of(rpc, account, block.hash).await;
                Payer::new(rpc.clone(), owner.unwrap_or(account), base_fee).await
            }
        };
        Ok(Self { owner, sender, payer })
    }
}

/// The account's type. Refuses one that operators or this key cannot act for.
async fn wallet(
    project: &Project,
    network: &Network,
    owner: Option<&PrivateKeySigner>,
    options: &PublishOptions,
) -> anyhow::Result<Wallet> {
    let Network { rpc, contracts, block, .. } = network;
    let mut wallet = match project.manifest.account {
        Some(account) => Wallet::of(rpc, account, block.hash).await?,
        None => Wallet::default(),
    };
    wallet.check(contracts.entry_point, block.rules.edition)?;
    wallet.try_key(rpc, owner, block.hash).await?;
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
    let here = project.dir == Path::new(".");
    Network {
        operator: None,
        rpc: rpc.clone(),
        contracts,
        schedule: manifest.network,
        first_block: manifest.registry_first_block,
        block,
        chains: manifest.chains.clone(),
        account: manifest.account,
        flags: if here { String::new() } else { format!(" --network {}", project.dir.display()) },
    }
}

/// Reports that earlier versions have already executed `count` times.
async fn used_up(network: &Network, plan: &Plan, found: &OnChain, known: &Decoder) -> Option<String> {
    let workflow = plan.publishes.clone()?;
    // The workflow has no id yet, and no workflow has id 0.
    let (id, cancelled, policy, session) = (0, false, None, None);
    let (deposit, balance) = (found.deposit, found.balance);
    let new = Found { id, workflow, cancelled, published_at: 0, session, policy, deposit, balance, paymaster: None };
    let status = inspect::at(network, new, 0, known).await.ok()?;
    (status.state == State::Done).then(|| {
        let text = status.hindrances.join(", ");
        let next = status.counted().saturating_add(1);
        format!("it will not run: with its earlier versions {text}. For one more execution, set `count = {next}`")
    })
}

/// Rejects definite mistakes, and returns possible ones.
async fn mistakes(
    project: &mut Project,
    rpc: &Rpc,
    contracts: &ContractsConfig,
    block: &Block,
) -> anyhow::Result<Vec<String>> {
    // A workflow that was published with Windows line endings keeps its hash.
    if let Some(written) = project.as_written.take() {
        let request = WorkflowRegistry::codeOfCall { codeHash: keccak256(&written) };
        if project.manifest.publish == Form::Source && rpc.call(contracts.registry, &request, block.hash).await.is_ok()
        {
            project.code = written;
        }
    }
    let (wrong, doubtful): (Vec<_>, Vec<_>) =
        hazards::of(project).into_iter().partition(|hazard| hazard.severity == Severity::Wrong);
    if !wrong.is_empty() {
        let messages: Vec<String> = wrong.iter().map(|hazard| hazard.in_words(project)).collect();
        bail!("{}\n`ditto-operator workflow check` shows where", messages.join("\n"));
    }
    let mut messages: Vec<String> = doubtful.iter().map(|hazard| hazard.in_words(project)).collect();
    let manifest = &project.manifest;
    messages.extend(schedule::doubts(manifest));
    let now = due::now();
    if hazards::written::over(manifest, now).is_none() {
        messages.extend(due::not_within_a_year(manifest, &publication::triggers(manifest)?, now));
    }
    messages.extend(hazards::chain::of_network(project, rpc, block).await);
    let called = manifest.policy.allow.iter().filter(|allow| allow.call.is_some()).map(|allow| allow.target);
    let watched = hazards::echo::filters(manifest).filter(|filter| filter.chain_id == manifest.target_chain);
    messages.extend(hazards::chain::of_targets(rpc, block, called.chain(watched.map(|filter| filter.emitter))).await);
    let (cap, request) = (manifest.policy.max_fee_per_gas, Amount(U256::from(cost::least_fee(block))));
    if cap < request {
        messages.push(format!(
            "`policy.max_fee_per_gas` is {cap}, and the chain asks {request} for a unit of gas now: nothing runs until that falls"
        ));
    }
    Ok(messages)
}
