//! Brings a project onto anvil: the contracts, the account and the workflow, each only if it is missing or has changed.
//!
//! A test has no curators. So a follower is published with the code of one version, and the policy that is in force for it.

use alloy::primitives::{Address, keccak256};
use alloy::sol_types::SolValue;
use anyhow::{Context, bail};
use ditto_chain::ChainConfig;
use ditto_evaluator::{Code, Diagnostic};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

use super::deployment::{self, DEPLOYER};
use super::node::{Anvil, Transaction};
use crate::chain::block::{Block, Rules};
use crate::chain::block_override::BlockOverride;
use crate::chain::cache::Cache;
use crate::chain::following::{self, Following};
use crate::chain::network::Network;
use crate::chain::nodes::{self, RpcFlag};
use crate::chain::versions;
use crate::chain::wallet::Wallet;
use crate::dry_run::compile::build;
use crate::lint;
use crate::model::decoder::Decoder;
use crate::model::manifest::FollowedPolicy;
use crate::model::project::Project;
use crate::send::plan::{self, Choices, Inputs, Plan};
use crate::send::{modules, onchain, preparation};

/// The account of a manifest that has none, as in unit tests.
const TEST_ACCOUNT: Address = Address::repeat_byte(0x11);
/// A fork fetches state from its own endpoint while it answers.
const TIMEOUT_MS: u64 = 60_000;

/// A project whose manifest names the contracts on an anvil.
pub(super) struct Installed {
    pub anvil: Anvil,
    pub project: Project,
    pub account: Address,
}

pub(super) struct Publication {
    pub id: WorkflowId,
    /// Whether the chain did not have this version, with this session.
    pub is_new: bool,
    pub warnings: Vec<Diagnostic>,
}

/// Gives a follower its curator's version, from the manifest's own network. Without an endpoint for that, anvil must be its
/// fork.
pub(super) async fn fetch_followed(project: &mut Project, flags: &[RpcFlag]) -> anyhow::Result<Option<Following>> {
    let manifest = &mut project.manifest;
    if manifest.follow.is_none() {
        return Ok(None);
    }
    if manifest.chains.get(&manifest.target_chain).is_some_and(|chain| chain.rpc.is_empty()) {
        nodes::apply(manifest, flags)?;
    }
    manifest.policy.assume_fee_cap();
    following::fetch(project).await.context("cannot read the curator's version from the manifest's network")
}

/// Lets the rules for saving state name the test's registry in place of the network's.
fn replace_registry(followed: &mut FollowedPolicy, real: Address, tested: Address) {
    for rule in followed.curator.rules.iter_mut().chain(&mut followed.follower.rules) {
        if rule.target == real {
            rule.target = tested;
        }
    }
}

impl Installed {
    /// Replaces the manifest's network by one on the anvil that the flags name.
    pub(super) async fn new(mut project: Project, flags: &[RpcFlag]) -> anyhow::Result<Self> {
        let manifest = &mut project.manifest;
        let target = manifest.target_chain;
        let url = nodes::url_for(flags, target).context("name your anvil with `--rpc URL`")?;
        let mut chain = ChainConfig { timeout_ms: TIMEOUT_MS, ..ChainConfig::new(vec![url.into()]) };
        let anvil = Anvil::connect(target, &chain).await?;
        let deployed = deployment::deploy_contracts(&anvil, &project.dir).await?;
        chain.contracts = Some(deployed.contracts);
        if let Some(real) = manifest.contracts()
            && let Some(followed) = &mut manifest.followed_policy
        {
            replace_registry(followed, real.registry, deployed.contracts.registry);
        }
        nodes::apply(manifest, flags)?;
        manifest.chains.insert(target, chain);
        manifest.set_network(Some(deployed.schedule));
        manifest.registry_first_block = deployed.first_block;
        manifest.policy.assume_fee_cap();
        let account = manifest.account.unwrap_or(TEST_ACCOUNT);
        project.set_account(account)?;
        Ok(Self { anvil, project, account })
    }

    /// The network at a new block, with the rules of a new network.
    pub(super) async fn network(&self) -> anyhow::Result<Network> {
        let mut rpc = self.anvil.rpc.clone();
        // anvil shows the base fee to a call without a gas price, and the nodes of public chains do not.
        if rpc.chain() != nodes::DEVNET {
            rpc = BlockOverride::ZeroBaseFee.apply_to(rpc)?;
        }
        let block = self.anvil.mine().await?;
        let rules = Rules::usual(rpc.chain()).with_prices(&rpc, block.hash).await;
        let contracts = nodes::contracts(&self.project.manifest)?;
        Ok(preparation::network(&self.project, &rpc, contracts, Block { rules, ..block }))
    }

    /// Publishes the project or its edit, and moves the clock to where it may act.
    pub(super) async fn publish(&self, decoder: &Decoder) -> anyhow::Result<Publication> {
        let Self { anvil, project, account } = self;
        let mut warnings = Vec::from_iter(lint::find(project).iter().map(|hazard| hazard.diagnostic(project)));
        if let Some(mistake) = warnings.iter().find(|warning| warning.is_error()) {
            bail!("it cannot be published: {mistake}");
        }
        let mut network = self.network().await?;
        if !modules::is_initialized(&network, *account).await? {
            deployment::prepare_account(anvil, &network, *account).await?;
            network = self.network().await?;
        }
        let plan = self.plan(&network, decoder).await?;
        // A session ends after its workflow, and the plan would open it again.
        let has_ended = plan.session_until != 0 && plan.session_until <= network.block.timestamp;
        if let Some(id) = plan.published
            && (plan.is_empty() || has_ended)
        {
            return Ok(Publication { id, is_new: false, warnings: Vec::new() });
        }
        // Commands such as `cancel` do not reach a test's deployment.
        warnings.extend(plan.warnings.into_iter().map(Diagnostic::for_dapp));
        warnings.extend(Code::SessionLimits.warnings(plan.enforced.warning()));
        for upload in plan.uploads {
            let transaction = Transaction::call(DEPLOYER, upload.intent.to, upload.intent.data);
            anvil.send(transaction).await.with_context(|| format!("cannot publish {}", upload.content))?;
        }
        for call in plan.calls {
            let transaction = Transaction::call(*account, call.to.into(), call.data);
            anvil.send(transaction).await.with_context(|| format!("cannot {}", plan.what))?;
        }
        let network = self.network().await?;
        let found = versions::current(&network, *account, plan.wanted.session_key).await?;
        let found = found.context("the registry does not have the workflow after its publication")?;
        let pace = network.pace().context("the slots are unknown")?;
        // The jump to `valid_after` is left to the developer.
        let first_turn = Workflow { valid_after: 0, ..found.for_operators() }.first_turn(&pace);
        anvil.advance_to(pace.schedule.start_seconds(first_turn)).await?;
        Ok(Publication { id: found.id, is_new: true, warnings })
    }

    async fn plan(&self, network: &Network, decoder: &Decoder) -> anyhow::Result<Plan> {
        let _cache = Cache::open(network);
        let manifest = &self.project.manifest;
        let wallet = Wallet::read(&network.rpc, self.account, network.block.hash).await?;
        let mut wanted = plan::wanted(manifest, build(&self.project)?.code, None, wallet)?;
        if let Some(followed) = &manifest.followed_policy {
            wanted.policy = followed.in_force().abi_encode().into();
            wanted.policy_hash = keccak256(&wanted.policy);
        }
        let found = onchain::read(network, &wanted.lookup()).await?;
        let choices = Choices { is_test: true, ..Choices::default() };
        let inputs = Inputs { network, manifest, choices, found: &found, decoder, script: None };
        Box::pin(Plan::make(inputs, wanted)).await
    }
}
