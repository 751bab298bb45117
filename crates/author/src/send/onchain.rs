//! Reads the existing on-chain state: code, policy, session, earlier publications.

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::SolCall;
use anyhow::{bail, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{ContractsConfig, RpcError};
use ditto_evaluator::{Code, Join};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::options::Successes;
use futures::future::try_join_all;
use futures::{FutureExt, TryFutureExt};

use crate::chain::index::{Publication, published};
use crate::chain::network::Network;
use crate::chain::published::{Registered, surrounded};
use crate::chain::{cost, daily_budgets, wallet};
use crate::model::manifest::KeyError;
use crate::send::modules;
use crate::system::PROGRAM;

/// The existing on-chain state.
#[derive(Debug)]
pub(crate) struct OnChain {
    /// The Unix time of the block at which this was read.
    pub now: u64,
    /// Whether the registry has the code.
    pub has_code: bool,
    /// Whether the registry has the policy.
    pub has_policy: bool,
    /// The account's session with its policy and validity, if it exists.
    pub session: Option<DittoValidatorModule::Session>,
    /// The session's limits, without rules if it has none.
    pub limits: DittoValidatorModule::Limits,
    /// Whether the network's module charges the daily budgets for a run that reverts.
    pub charges_reverts: bool,
    /// The account's deposit at the EntryPoint, in wei.
    pub deposit: U256,
    /// The account's own balance, in wei.
    pub balance: U256,
    /// The account's publications with this session that are not cancelled, the oldest first.
    pub earlier: Vec<Publication>,
    /// Its active publications under other sessions.
    pub others: Vec<Publication>,
    /// The last cancelled one with this session.
    pub cancelled: Option<Publication>,
    /// Its successes in an earlier deployment of the contracts.
    pub earlier_successes: Successes,
    /// The publications that equal the wanted one and are suspended because their operations reverted.
    pub suspended: Vec<WorkflowId>,
}

/// The items to look up.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lookup {
    /// keccak256 of the code.
    pub code: B256,
    /// keccak256 of the policy.
    pub policy: B256,
    /// The account.
    pub account: Address,
    /// Its session.
    pub session_key: Address,
    /// Whether an earlier transaction of the same plan creates the account.
    pub is_new: bool,
}

/// Reads the chain.
///
/// # Errors
/// When the endpoint does not respond, or the contracts or the account are not as expected.
pub(crate) async fn read(network: &Network, lookup: &Lookup) -> anyhow::Result<OnChain> {
    let Network { rpc, contracts, block, .. } = network;
    let Lookup { account, session_key, .. } = *lookup;
    let check_deployed = async |(what, address)| {
        let code = wallet::code(rpc, address, block.hash).await?;
        ensure!(!code.is_empty(), "`{what}`: there is no contract at {address} on chain {}", rpc.chain());
        Ok(())
    };
    let ContractsConfig { registry, validator_module: module, entry_point, .. } = *contracts;
    try_join_all(
        [("registry", registry), ("validator_module", module), ("entry_point", entry_point)].map(check_deployed),
    )
    .await?;
    if !lookup.is_new {
        check_account(network, account).await?;
    }
    let code = WorkflowRegistry::codeOfCall { codeHash: lookup.code };
    let policy = WorkflowRegistry::policyOfCall { policyHash: lookup.policy };
    let session = DittoValidatorModule::sessionOfCall { account, sessionKey: session_key };
    let limits = DittoValidatorModule::limitsOfCall { account, sessionKey: session_key };
    let (has_code, has_policy, session, limits, budgets, (deposit, balance), publications) = futures::try_join!(
        has_content(network, &code, lookup.code),
        has_content(network, &policy, lookup.policy),
        rpc.call(module, &session, block.hash).map(unless_reverted),
        rpc.call(module, &limits, block.hash).err_into(),
        daily_budgets::contract(rpc, module, block.hash).err_into(),
        cost::funds(rpc, entry_point, block.hash, account).err_into(),
        async { if lookup.is_new { Ok(Vec::new()) } else { published(network, account).await } }
    )?;
    let (in_session, mut others): (Vec<_>, Vec<_>) =
        publications.into_iter().partition(|publication| publication.workflow.sessionKey == session_key);
    others.retain(|publication| !publication.cancelled);
    let (ended, earlier): (Vec<_>, Vec<_>) = in_session.into_iter().partition(|publication| publication.cancelled);
    Ok(OnChain {
        now: block.timestamp,
        has_code,
        has_policy,
        session,
        limits,
        charges_reverts: budgets.is_none(),
        deposit,
        balance,
        earlier,
        others,
        cancelled: ended.into_iter().next_back(),
        earlier_successes: Successes::default(),
        suspended: Vec::new(),
    })
}

/// Reads the session, policy and funds of a publication.
pub(crate) async fn with_session(network: &Network, publication: &Publication) -> anyhow::Result<Registered> {
    surrounded(network, publication.id, publication.workflow.clone(), publication.cancelled).await
}

fn unless_reverted<T>(answer: Result<T, RpcError>) -> anyhow::Result<Option<T>> {
    match answer {
        Err(RpcError::Reverted(_)) => Ok(None),
        answer => Ok(Some(answer?)),
    }
}

/// Refuses an account that cannot execute this network's operations.
pub(crate) async fn check_account(network: &Network, account: Address) -> anyhow::Result<()> {
    let rpc = &network.rpc;
    let module = network.contracts.validator_module;
    let block = network.block.hash;
    let problem = if wallet::code(rpc, account, block).await?.is_empty() {
        Code::AccountUnusable
            .error(format!(
                "there is no contract at {account} on chain {}, and it must be a smart account",
                rpc.chain()
            ))
            .command(Join::Sentence, format!("`{PROGRAM} account prepare` prepares a plain wallet"))
    } else if !modules::is_initialized(network, account).await? {
        Code::AccountUnusable
            .error(format!("{account} has not installed the DittoValidatorModule {module}"))
            .command(Join::Semicolon, format!("`{PROGRAM} account prepare` installs it"))
    } else if wallet::is_detached(rpc, module, account, block).await? {
        wallet::detached().prefixed(&format!("{account}: "))
    } else {
        return Ok(());
    };
    bail!(KeyError { key: "account", problem })
}

/// Whether the registry has this content. Content that does not match its hash means a broken registry.
async fn has_content<C: SolCall<Return = Bytes>>(network: &Network, call: &C, hash: B256) -> anyhow::Result<bool> {
    let registry = network.contracts.registry;
    let Some(bytes) = unless_reverted(network.rpc.call(registry, call, network.block.hash).await)? else {
        return Ok(false);
    };
    ensure!(
        keccak256(&bytes) == hash,
        "the registry {registry} gives other content for {hash}; is it the right address?"
    );
    Ok(true)
}
