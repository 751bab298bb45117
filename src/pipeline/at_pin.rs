//! The target chain at a slot's pin, as the evaluator sees it. The build stage and verifiers share it.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, keccak256};
use ditto_chain::bindings::dry_run::DryRun::{Certified, Standing};
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{
    Batcher, ContractsConfig, Head, Rpc, RpcError, StoragePrice, is_throttled, round_trip, routine_read,
};
use ditto_daemon::cache::Cache;
use ditto_evaluator::{Evaluation, Evaluator, Pricing, Ran, Run, Simulator};
use ditto_protocol::Chain;
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::Task;
use ditto_protocol::terms::Terms;
use ditto_workflow::curated::{self, Follow};
use ditto_workflow::dry_run::{DryRuns, Metered, Trial};
use ditto_workflow::policy::{Breach, Policy};
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};

use crate::pipeline::messages::SlotContext;
use crate::pipeline::script::DueScript;
use crate::slot_state::delay::REMOTE;

/// Most policies kept in memory.
const MAX_POLICIES: usize = 4_096;

/// The content behind the hash in a session.
#[derive(Clone, Debug)]
pub enum Signed {
    Policy(Arc<Policy>),
    /// The policies of a curator.
    Follow(Arc<Follow>),
}

/// Signed content that is read once for all occurrences that need it, and the block at which it is read.
pub type Reading = (B256, Shared<BoxFuture<'static, Result<Signed, NoPolicy>>>);

/// Policies by hash, read or being read.
pub type Policies = Cache<B256, Reading, MAX_POLICIES>;

/// Why there is no policy.
#[derive(Clone, Debug)]
pub enum NoPolicy {
    /// The published policy is invalid.
    Breach(Breach),
    /// The endpoint failed.
    Rpc(RpcError),
}

/// The chain reads and dry runs that the evaluator needs, at one slot's pin.
pub(crate) struct AtPin<'a> {
    pub node: &'a Batcher,
    pub dry_runs: &'a DryRuns,
    pub policies: &'a Policies,
    pub contracts: ContractsConfig,
    pub domain: &'a SigningDomain,
    pub context: &'a SlotContext,
    /// As [`Simulator::expected_call_gas`].
    pub expected_call_gas: Option<u64>,
}

/// The terms of a slot's operations, with a rollup's data fee at the pin.
pub(crate) async fn terms_at(
    network: &NetworkConfig,
    node: &Arc<Rpc>,
    slot: Slot,
    head: &Head,
) -> Result<Terms, RpcError> {
    let terms = network.at(slot).terms();
    let Some(price) = Chain::for_terms(network.target_chain).data_price else { return Ok(terms) };
    let (to, data) = price.question();
    let answer = routine_read(node, (to, data), head.hash).await?;
    let malformed = || RpcError::shape(node.chain(), format!("{to} does not return the data fee"));
    let answer: Bytes = serde_json::from_str(answer.get()).map_err(|_| malformed())?;
    Ok(Terms { data_wei: price.read(&answer).ok_or_else(malformed)?, ..terms })
}

impl Simulator for AtPin<'_> {
    async fn standing(&self, account: Address, session_key: Address, lane: u32) -> Result<Standing, RpcError> {
        self.dry_runs.session_state(account, session_key, lane, self.block(), self.context.is_early()).await
    }

    async fn policy(&self, hash: B256) -> Result<Result<Arc<Policy>, Breach>, RpcError> {
        self.policy_in_force(hash).await
    }

    async fn limits(&self, account: Address, session_key: Address) -> Result<Limits, RpcError> {
        self.dry_runs.limits(account, session_key, self.block()).await
    }

    async fn storage_price(&self) -> Result<StoragePrice, RpcError> {
        self.dry_runs.storage_price(self.block()).await
    }

    async fn meter(&self, account: Address, call_data: &Bytes, gas: u64) -> Result<Metered, RpcError> {
        self.dry_runs.measure(account, call_data, gas, self.block()).await
    }

    async fn try_items(
        &self,
        account: Address,
        call: &ItemMeter::tryItemsCall,
    ) -> Result<Vec<ItemMeter::Outcome>, RpcError> {
        let gas = self.storage_price().await?.trial_gas();
        self.node.call_with(account, call, self.block(), &[(account, &ItemMeter::DEPLOYED_BYTECODE)], gas).await
    }

    async fn is_known_to_work(&self, account: Address, item: ItemMeter::executeItemCall) -> bool {
        // The trial that follows reports an error.
        self.dry_runs.item_works(account, item, self.block()).await.unwrap_or(false)
    }

    async fn dry_run(&self, task: &Task) -> Result<Trial, RpcError> {
        self.dry_runs.dry_run(Certified::new(self.domain, task), self.block()).await
    }

    fn expected_call_gas(&self) -> Option<u64> {
        self.expected_call_gas
    }

    fn is_distant(&self) -> bool {
        !self.context.round_trip.is_zero()
    }
}

impl AtPin<'_> {
    /// The operation for the outcome of a script's first run.
    pub(crate) async fn evaluate(&self, script: &DueScript<'_>, ran: Ran) -> Result<Evaluation, RpcError> {
        self.evaluator(script, script.network, script.due.run()).evaluate(ran).await
    }

    pub(crate) fn evaluator<'a, S>(
        &'a self,
        script: &'a S,
        network: &'a NetworkConfig,
        run: Run<'a>,
    ) -> Evaluator<'a, Self, S> {
        let context = self.context;
        let pricing = Pricing {
            slot: context.slot,
            terms: context.terms,
            timestamp: context.head.timestamp,
            base_fee: context.head.base_fee,
            members: context.set.members.len(),
        };
        Evaluator { chain: self, script, network, contracts: self.contracts, pricing, run }
    }

    fn block(&self) -> B256 {
        self.context.head.hash
    }

    /// The policy that a session's hash stands for: its own, or the one of its curator that is in force at the pin.
    async fn policy_in_force(&self, hash: B256) -> Result<Result<Arc<Policy>, Breach>, RpcError> {
        let context = self.context;
        let follow = match self.signed_content(hash, context.head.hash).await? {
            Ok(Signed::Policy(policy)) => return Ok(Ok(policy)),
            Ok(Signed::Follow(follow)) => follow,
            Err(breach) => return Ok(Err(breach)),
        };
        let version = curated::at_pin(self.node, self.contracts.registry, &follow, &context.head).await?;
        let Some(version) = version else { return Ok(Err(Breach::Unreadable)) };
        Ok(match self.signed_content(version.policy, context.head.hash).await? {
            Ok(Signed::Policy(policy)) => Ok(Arc::new(policy.within(&follow.within))),
            Ok(Signed::Follow(_)) => Err(Breach::Unreadable),
            Err(breach) => Err(breach),
        })
    }

    /// The content behind a hash, from the cache or else from the registry at `block`.
    async fn signed_content(&self, hash: B256, block: B256) -> Result<Result<Signed, Breach>, RpcError> {
        let read_afresh = || read_policy(self.node.clone(), self.contracts.registry, hash, block);
        let (read_at, reading) = self.policies.get_or_insert(hash, || (block, read_afresh().boxed().shared()));
        let mut read = reading.clone().await;
        if read.is_err() {
            // Failures are not cached. Another read may have replaced this one already.
            self.policies.remove_if(&hash, |(_, cached)| cached.ptr_eq(&reading));
            // It may be missing at another block and exist at this one.
            if read_at != block {
                read = read_afresh().await;
            }
        }
        match read {
            Ok(policy) => Ok(Ok(policy)),
            Err(NoPolicy::Breach(breach)) => Ok(Err(breach)),
            Err(NoPolicy::Rpc(error)) => Err(error),
        }
    }
}

async fn read_policy(node: Batcher, registry: Address, hash: B256, block: B256) -> Result<Signed, NoPolicy> {
    let call = WorkflowRegistry::policyOfCall { policyHash: hash };
    // Running this call locally takes five round trips to load state that no other call needs, so a remote node runs
    // it. Under a rate limit the local call is still better, because loads share their requests.
    let asks_node = round_trip(node.rpc()) >= REMOTE && !is_throttled(node.rpc());
    let answer = if asks_node {
        node.call_at_node(registry, &call, block).await
    } else {
        node.call(registry, &call, block, None).await
    };
    let bytes = match answer {
        Ok(bytes) if keccak256(&bytes) == hash => bytes,
        Ok(_) | Err(RpcError::Reverted(_)) => return Err(NoPolicy::Breach(Breach::Unreadable)),
        Err(error) => return Err(NoPolicy::Rpc(error)),
    };
    if let Some(follow) = Follow::read(&bytes) {
        return Ok(Signed::Follow(Arc::new(follow)));
    }
    ditto_workflow::policy::read(&bytes).map(|policy| Signed::Policy(Arc::new(policy))).map_err(NoPolicy::Breach)
}
