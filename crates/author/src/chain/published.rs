//! A published workflow with its session, policy and funds, and the problems that prevent it from running.

use alloy::primitives::{B256, Bytes, U256};
use anyhow::{Context, bail};
use ditto_chain::RpcError;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_evaluator::{Diagnostic, Join};
use ditto_host::counted;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::curated::Follow;
use ditto_workflow::policy::{self, Policy};
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{Limit, Trigger};
use ditto_workflow::registry::{Publication, Workflow};

use crate::chain::block::Block;
use crate::chain::following::{Following, content, policies};
use crate::chain::network::Network;
use crate::chain::publication_time::{exact, session_opened};
use crate::chain::read_error::ReadError;
use crate::chain::sponsor::Sponsor;
use crate::chain::{cost, spent};
use crate::model::decoder::Decoder;
use crate::model::describe;
use crate::model::due_dates::DueDates;
use crate::model::manifest::{Demand, FollowedPolicy};
use crate::model::session::Opening;
use crate::model::state::State;

/// A workflow in the registry, with its session and funds.
#[derive(Clone, Debug)]
pub(crate) struct Registered {
    pub id: WorkflowId,
    pub workflow: WorkflowRegistry::Workflow,
    /// Whether it is cancelled.
    pub cancelled: bool,
    /// The Unix time of its publication, or zero if it was not read.
    pub published_at: u64,
    /// Its session, if the account has it.
    pub session: Option<DittoValidatorModule::Session>,
    /// The session's policy, if it can be read.
    pub policy: Option<Policy>,
    /// The account's deposit at the EntryPoint, in wei.
    pub deposit: U256,
    /// The account's own balance, in wei.
    pub balance: U256,
    /// The paymaster that pays for its operations instead of the account.
    pub paymaster: Option<Sponsor>,
}

/// The executions that decide whether a workflow continues.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Past {
    /// Executions that count for `count` and `interval`.
    pub counted: u64,
    /// How many of them were by earlier versions.
    pub earlier: u64,
    /// The last of these executions.
    pub last: Option<Slot>,
    /// Whether operators have suspended it after too many consecutive reverts.
    pub rests: bool,
}

/// Reads a workflow.
///
/// # Errors
/// When there is no workflow with this number, or the endpoint does not respond.
pub(crate) async fn find(network: &Network, id: WorkflowId) -> anyhow::Result<Registered> {
    let (found, published_at) = futures::join!(read(network, id), exact(network, id));
    // Zero stands for an unknown time.
    Ok(Registered { published_at: published_at.unwrap_or_default(), ..found? })
}

/// As [`find`], without its time of publication, which takes a search of logs.
pub(crate) async fn read(network: &Network, id: WorkflowId) -> anyhow::Result<Registered> {
    let Network { rpc, contracts, block, .. } = network;
    let calls = (WorkflowRegistry::workflowOfCall { id }, WorkflowRegistry::isCancelledCall { id });
    let (workflow, cancelled) = futures::join!(
        rpc.call(contracts.registry, &calls.0, block.hash),
        rpc.call(contracts.registry, &calls.1, block.hash)
    );
    let workflow = match workflow {
        Ok(workflow) => workflow,
        Err(RpcError::Reverted(_)) => {
            let count = rpc.call(contracts.registry, &WorkflowRegistry::countCall {}, block.hash).await.unwrap_or(0);
            bail!("there is no workflow {id}: {} published on this network", counted(count as usize, "workflow"));
        }
        Err(error) => return Err(error).context("the registry does not answer"),
    };
    surrounded(network, id, workflow, cancelled?).await
}

/// When a workflow was published, in Unix seconds, however long ago. If the endpoint does not show that, the time at
/// which a first version's session was opened, or else that of its first operation.
pub(crate) async fn published_at(network: &Network, found: &Registered) -> Result<u64, ReadError> {
    if found.published_at != 0 {
        return Ok(found.published_at);
    }
    let cause = match exact(network, found.id).await {
        Ok(time) => return Ok(time),
        Err(cause) => cause,
    };
    if found.options().replaces.is_empty() {
        return session_opened(network, found.id).await?.ok_or(cause);
    }
    let operations = spent::all_operations(network, found.workflow.account, &[found.id]).await?;
    let schedule = network.schedule.ok_or(ReadError::UnknownSlots)?;
    let (first, _) = operations.first().ok_or(cause)?;
    Ok(schedule.start_seconds(first.slot))
}

/// What operators keep of a replaced version, without its time of publication.
pub(crate) async fn as_publication(network: &Network, id: WorkflowId) -> Result<Publication, RpcError> {
    let request = WorkflowRegistry::workflowOfCall { id };
    let workflow = network.rpc.call(network.contracts.registry, &request, network.block.hash).await?;
    Ok(Workflow::new(id, workflow, 0).publication())
}

/// Reads the session, policy and funds of a loaded workflow.
///
/// # Errors
/// When the node does not respond.
pub(crate) async fn surrounded(
    network: &Network,
    id: WorkflowId,
    workflow: WorkflowRegistry::Workflow,
    cancelled: bool,
) -> anyhow::Result<Registered> {
    let Network { rpc, contracts, block, .. } = network;
    let account = workflow.account;
    let session_key = workflow.sessionKey;
    let request = DittoValidatorModule::sessionOfCall { account, sessionKey: session_key };
    let (session, funds) = futures::join!(
        rpc.call(contracts.validator_module, &request, block.hash),
        cost::funds(rpc, contracts.entry_point, block.hash, account)
    );
    let session = match session {
        Ok(session) => Some(session),
        Err(RpcError::Reverted(_)) => None,
        Err(error) => return Err(error.into()),
    };
    let policy = match &session {
        Some(session) => policy_of(network, session.policyHash).await?,
        None => None,
    };
    let (deposit, balance) = funds?;
    let mut found =
        Registered { id, workflow, cancelled, published_at: 0, session, policy, deposit, balance, paymaster: None };
    if let Some(named) = found.options().paymaster {
        found.paymaster = Some(Sponsor::read(rpc, contracts.entry_point, block.hash, named.address).await?);
    }
    Ok(found)
}

/// Reads the published code, or the curator's that is in force.
///
/// # Errors
/// When the node does not return it.
pub(crate) async fn code(network: &Network, found: &Registered) -> anyhow::Result<Bytes> {
    let Network { rpc, contracts, block, .. } = network;
    let published = content(rpc, contracts.registry, block, found.workflow.codeHash).await?;
    let Some(follow) = Follow::read(&published) else { return Ok(published) };
    match Following::read(rpc, contracts.registry, &follow, block).await?.0 {
        Some(version) => content(rpc, contracts.registry, block, version.code).await,
        None => bail!("its curator has announced no version"),
    }
}

/// Reads the policy that a session's hash stands for at the network's block; `None` if it cannot be read.
///
/// # Errors
/// When the node does not respond.
pub(crate) async fn policy_of(network: &Network, hash: B256) -> Result<Option<Policy>, RpcError> {
    let Network { rpc, contracts, block, .. } = network;
    let published = async |hash| {
        let request = WorkflowRegistry::policyOfCall { policyHash: hash };
        match rpc.call(contracts.registry, &request, block.hash).await {
            Ok(bytes) => Ok(Some(bytes)),
            Err(RpcError::Reverted(_)) => Ok(None),
            Err(error) => Err(error),
        }
    };
    let Some(signed) = published(hash).await? else { return Ok(None) };
    let Some(follow) = Follow::read(&signed) else { return Ok(policy::read(&signed).ok()) };
    let (version, _) = Following::read(rpc, contracts.registry, &follow, block).await?;
    let Some(version) = version else { return Ok(None) };
    let curated = published(version.policy).await?.and_then(|policy| policy::read(&policy).ok());
    Ok(curated.map(|policy| policy.within(&follow.within)))
}

/// The two policies of a session that follows a curator, at the network's block; `None` for any other session.
///
/// # Errors
/// When the node does not return them.
pub(crate) async fn followed_policy(network: &Network, found: &Registered) -> anyhow::Result<Option<FollowedPolicy>> {
    let Network { rpc, contracts, block, .. } = network;
    if found.policy.is_none() {
        return Ok(None);
    }
    let Some(session) = &found.session else { return Ok(None) };
    let signed = content(rpc, contracts.registry, block, session.policyHash).await?;
    let Some(follow) = Follow::read(&signed) else { return Ok(None) };
    let Some(version) = Following::read(rpc, contracts.registry, &follow, block).await?.0 else { return Ok(None) };
    policies(rpc, contracts.registry, &follow, version, block).await.map(Some)
}

/// Adds whose policy causes a refusal, for a follower. The refusal is certain even if that cannot be read.
pub(crate) async fn attributed(
    network: &Network,
    found: &Registered,
    demand: Demand<'_>,
    refusal: Diagnostic,
) -> Diagnostic {
    // A follower signs the same terms as its code and as its policy.
    if found.session.as_ref().is_none_or(|session| session.policyHash != found.workflow.codeHash) {
        return refusal;
    }
    let Ok(followed) = Box::pin(followed_policy(network, found)).await else {
        return refusal.remedy(Join::Sentence, "It is unknown whether that is the curator's policy or the follower's");
    };
    match followed.and_then(|followed| followed.refuser(demand)) {
        Some(refuser) => refuser.explain(refusal),
        None => refusal,
    }
}

impl Registered {
    /// First and last second of its validity, zero if there is none.
    #[must_use]
    pub(crate) fn window(&self) -> (u64, u64) {
        (self.workflow.validAfter.to(), self.workflow.validUntil.to())
    }

    /// The triggers, or why it can never be due.
    ///
    /// # Errors
    /// Names the trigger that operators cannot parse.
    pub(crate) fn triggers(&self) -> Result<Vec<Trigger>, String> {
        let published = self.workflow.triggers.iter().map(|trigger| (trigger.kind, &trigger.data[..]));
        Trigger::parse_all(published).map_err(|error| error.to_string())
    }

    /// Shows its due times as its schedule names them.
    pub(crate) fn due_dates(&self) -> DueDates {
        DueDates::new(self.triggers().unwrap_or_default())
    }

    /// The workflow as operators read it.
    #[must_use]
    pub(crate) fn for_operators(&self) -> Workflow {
        Workflow::new(self.id, self.workflow.clone(), self.published_at)
    }

    /// The block with its priority fee set to the tip that each of this workflow's runs pays.
    pub(crate) fn tipped(&self, block: &Block) -> Block {
        match (self.options().tip_wei, &self.policy) {
            (Some(tip), Some(policy)) => cost::with_tip(block, tip, policy.maxFeePerGas),
            _ => *block,
        }
    }

    /// The funds that an operation with such calls needs, which also count against its daily fee limit.
    pub(crate) fn prefund(&self, block: &Block, call_gas: u64, call_data: &[u8]) -> U256 {
        let paymaster = self.options().paymaster;
        let cap = self.policy.as_ref().map_or(U256::MAX, |policy| U256::from(policy.maxFeePerGas));
        cost::offered(&self.tipped(block), call_gas, call_data, paymaster.as_ref(), cap)
    }

    /// The options for operators in its arguments. Invalid options count as none, as they do for operators.
    #[must_use]
    pub(crate) fn options(&self) -> Options {
        let args = std::str::from_utf8(&self.workflow.args).ok();
        args.and_then(|args| Options::read(args).ok()).unwrap_or_default()
    }

    /// The funds available for its operations, in wei.
    #[must_use]
    pub(crate) fn funds(&self) -> U256 {
        self.paymaster.map_or(self.deposit.saturating_add(self.balance), |paymaster| paymaster.deposit_wei)
    }

    /// Limits on its executions.
    #[must_use]
    pub(crate) fn limit(&self) -> Limit {
        let triggers = self.triggers().unwrap_or_default();
        let limits = triggers.into_iter().filter_map(|trigger| match trigger {
            Trigger::Limit(limit) => Some(limit),
            _ => None,
        });
        limits.last().unwrap_or_default()
    }

    /// Its session at this time; `None` if the account has none.
    #[must_use]
    pub(crate) fn opening(&self, now: u64) -> Option<Opening> {
        self.session.as_ref().map(|session| Opening::of(session, now))
    }

    /// Its session, unless that has ended. It may be paused.
    pub(crate) fn open_session(&self, now: u64) -> Option<&DittoValidatorModule::Session> {
        self.session.as_ref().filter(|session| Opening::of(session, now).goes_on())
    }

    /// When that session ends by itself, if it does.
    pub(crate) fn session_end(&self, now: u64) -> Option<u64> {
        self.open_session(now).map(|session| session.validUntil.to()).filter(|end| *end != 0)
    }

    /// Its triggers and limits, as text.
    pub(crate) fn describe_triggers(&self, decoder: &Decoder) -> Vec<String> {
        describe::with_feeds(describe::all_published(&self.workflow, decoder), &self.options())
    }

    /// Its state at this time, after these executions.
    #[must_use]
    pub(crate) fn state(&self, past: Past, now: u64) -> State {
        let (after, until) = self.window();
        let count = self.limit().count;
        match self.opening(now) {
            _ if self.cancelled => State::Cancelled,
            _ if count != 0 && past.counted >= count => State::Done,
            _ if until != 0 && now > until => State::Expired,
            None => State::Revoked,
            Some(Opening::Ended(_)) => State::Revoked,
            Some(Opening::Paused(_)) => State::Paused,
            _ if now < after => State::Waiting,
            _ if past.rests => State::Resting,
            _ => State::Active,
        }
    }

    /// Reports that its payer has less than this prefund.
    pub(crate) fn lacks_prefund(&self, network: &Network, needed: U256) -> Option<Diagnostic> {
        let paymaster = self.paymaster.map(|paymaster| paymaster.address);
        cost::lacks_prefund(self.funds(), needed, paymaster, network.contracts.entry_point)
    }
}

/// `once`, `7 times`.
#[must_use]
pub(crate) fn times(number: u64) -> String {
    if number == 1 { "once".into() } else { format!("{number} times") }
}

impl Following {
    /// The curator that a published workflow follows, from its session or code; `None` if there is none or the RPC
    /// request fails.
    pub(crate) async fn of_workflow(network: &Network, found: &Registered) -> Option<Self> {
        let registry = network.contracts.registry;
        let signed = found.session.iter().map(|session| session.policyHash).chain([found.workflow.codeHash]);
        for hash in signed {
            let content = content(&network.rpc, registry, &network.block, hash).await;
            if let Some(follow) = content.ok().and_then(|content| Follow::read(&content)) {
                return Self::read(&network.rpc, registry, &follow, &network.block)
                    .await
                    .ok()
                    .map(|(_, following)| following);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Uint;

    use super::*;
    use crate::fixtures::twice;
    use crate::model::session::NEVER;

    const NOW: u64 = 1_000;

    fn with_session(after: u64, until: u64) -> Registered {
        let mut found = twice();
        found.session = found.session.map(|session| DittoValidatorModule::Session {
            validAfter: Uint::from(after),
            validUntil: Uint::from(until),
            ..session
        });
        found
    }

    #[test]
    fn only_a_workflow_that_will_run_is_active() {
        let past = |counted| Past { counted, ..Past::default() };
        assert_eq!(twice().state(past(1), NOW), State::Active);
        assert_eq!(twice().state(past(2), NOW), State::Done, "used up");
        assert_eq!(Registered { session: None, ..twice() }.state(past(0), NOW), State::Revoked);
        assert_eq!(with_session(0, NOW).state(past(0), NOW), State::Revoked, "its session has ended");
        assert_eq!(with_session(NOW + 1, 0).state(past(0), NOW), State::Paused);
        assert_eq!(with_session(NEVER, 0).state(past(0), NOW), State::Paused);
        assert_eq!(twice().state(Past { rests: true, ..past(0) }, NOW), State::Resting);
        assert_eq!(Registered { cancelled: true, session: None, ..twice() }.state(past(2), NOW), State::Cancelled);
    }
}
