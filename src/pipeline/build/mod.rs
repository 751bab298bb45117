//! Build: converts a run's calls into the operation that every operator computes.
//!
//! Every field follows from the pin: the nonce lane from the occurrence, the gas from a dry run at the pin
//! plus a margin, and the fee from the pin's base fee, all limited by the session's policy. So performer and
//! attesters compute the same operation, and nobody can make it more expensive. Then the finished operation is
//! executed once more as a whole, in a second dry run.

use std::collections::HashMap;
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, keccak256};
use alloy::sol_types::{Revert, SolError};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Batcher, ContractsConfig, RpcError};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::internal::Surcharge;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::MAX_CALL_DATA;
use ditto_protocol::task::{ConsentTerms, ProofOfTask, Task};
use ditto_protocol::verdict::Reason;
use ditto_runtime::stage::{Deadline, Handler, Outcome};
use ditto_sandbox::Call;
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;

use crate::config::AbstainConfig;
use crate::duties::attention::Attention;
use crate::load::sponsors::is_refusal;
use crate::observe::failures::Work;
use crate::observe::history::Event;
use crate::pipeline::calls::{call_data, share, with_events};
use crate::pipeline::cursor;
use crate::pipeline::ending::{Ending, Finish};
use crate::pipeline::engines::Engines;
use crate::pipeline::messages::{Due, LocalResult, Simulated, SlotContext, Trouble};
use crate::pipeline::surcharges;
use ditto_runtime::eviction::keep_most;
use ditto_workflow::curated::{self, Follow};
use ditto_workflow::dry_run::{DryRuns, Metered, Trial};
use ditto_workflow::operation::{Draft, Prices};
use ditto_workflow::policy::{Breach, Policy};
use ditto_workflow::state::Store;

/// Most policies kept in memory.
const POLICIES: usize = 4_096;
/// Most characters that the history keeps of a reason, because any contract may have written it.
const WHY: usize = 300;

/// The content behind the hash in a session.
#[derive(Clone, Debug)]
pub enum Signed {
    Policy(Arc<Policy>),
    /// The policies of a curator.
    Follow(Arc<Follow>),
}

/// Signed content that is read once for all occurrences that need it, and the block at which it is read.
pub type Reading = (B256, Shared<BoxFuture<'static, Result<Signed, NoPolicy>>>);

/// Why there is no policy.
#[derive(Clone, Debug)]
pub enum NoPolicy {
    /// The published policy is invalid.
    Breach(Breach),
    /// The endpoint failed.
    Rpc(RpcError),
}

pub struct Build {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// Ditto's contracts.
    pub contracts: ContractsConfig,
    /// Where consents are valid.
    pub domain: SigningDomain,
    /// This operator's engines.
    pub engines: Engines,
    /// The target chain's endpoints.
    pub node: Batcher,
    /// Tries operations on the target chain.
    pub dry_runs: DryRuns,
    /// Policies by hash, read or being read.
    pub policies: Mutex<HashMap<B256, Reading>>,
    /// Records the reads of the runs.
    pub attention: Arc<Attention>,
    /// The operations that this operator takes no part in.
    pub abstain: AbstainConfig,
    /// Ends the runs.
    pub finish: Finish,
}

impl Handler for Build {
    type Item = Simulated;
    const OUTCOMES: &'static [Outcome] = &["operation", "nothing", "refused", "trouble"];

    async fn handle(&self, simulated: Simulated, _deadline: Deadline) -> Outcome {
        let Simulated { due, outcome, reads, permit } = simulated;
        self.count_run(&outcome, &due);
        let result = match outcome.map(|outcome| with_events(outcome, &due)) {
            Err(trouble) => LocalResult::Trouble(trouble),
            Ok(ditto_sandbox::Outcome::Calls(calls)) => {
                // Later results are not used, and the next slot's operations need the capacity.
                match due.context.results_until.within(self.build(&due, &calls, reads)).await {
                    Some(Ok(result)) => result,
                    Some(Err(error)) => {
                        tracing::warn!(%error, "no operation: the endpoint failed");
                        self.finish.stats.failures.failed(Work::Trials, due.context.slot, &error);
                        LocalResult::Trouble(Trouble::Rpc)
                    }
                    None => LocalResult::Trouble(Trouble::Late),
                }
            }
            Ok(ditto_sandbox::Outcome::NothingToDo) => LocalResult::Nothing,
            Ok(outcome) if outcome.trouble() => LocalResult::Trouble(Trouble::Run(outcome.kind())),
            _ => LocalResult::Refused(Reason::Threw),
        };
        drop(permit);
        let label = result.label();
        self.finish.run((&due).into(), Ending::Result(result), &due.context).await;
        label
    }
}

impl Build {
    /// Counts a run for the readiness check.
    fn count_run(&self, outcome: &Result<ditto_sandbox::Outcome, Trouble>, due: &Due) {
        let (failures, slot) = (&self.finish.stats.failures, due.context.slot);
        match outcome {
            Ok(ditto_sandbox::Outcome::ReadFailed) => {
                failures.failed(Work::Runs, slot, &"the endpoint fails their reads")
            }
            Ok(ditto_sandbox::Outcome::Crashed) | Err(Trouble::Crashed) => {
                failures.failed(Work::Runs, slot, &"the sandbox's processes crash");
            }
            Ok(_) => failures.count(Work::Runs, slot, 1, 0),
            Err(_) => {}
        }
    }

    async fn build(&self, due: &Due, calls: &[Call], reads: B256) -> Result<LocalResult, RpcError> {
        let (context, workflow) = (&due.context, &due.workflow);
        let block = context.head.hash;
        let lane = workflow.lane(due.occurrence, context.edition);
        let is_early = context.is_early();
        let state = self.dry_runs.session_state(workflow.account, workflow.session_key, lane, block, is_early).await?;
        if !state.known {
            return Ok(self.refuse(due, Reason::Session, &"the account has no such session"));
        }
        let (session, nonce) = (state.session, state.nonce);
        let store = Store { registry: self.contracts.registry, session_key: workflow.session_key };
        if context.edition.rules().third_sdk
            && let Err(error) = store.check(calls)
        {
            return Ok(self.refuse(due, Reason::Policy, &error));
        }
        let is_kernel = nonce >> 64 == ditto_protocol::userop::kernel_key(self.contracts.validator_module, lane);
        if is_kernel && !context.edition.rules().kernel_accounts {
            return Ok(self.refuse(due, Reason::Session, &"Kernel accounts need the protocol's third edition"));
        }
        let terms = ConsentTerms {
            session_key: workflow.session_key,
            valid_after: context.head.timestamp,
            valid_until: self.network.valid_until(context.slot),
            share: share(due, calls, self.contracts.registry),
        };
        let open = session.sessionKey == workflow.session_key
            && session.validAfter.to::<u64>() <= terms.valid_after
            && (session.validUntil.is_zero() || terms.valid_until <= session.validUntil.to::<u64>());
        if !open {
            return Ok(self.refuse(
                due,
                Reason::Session,
                &"the session is not open for as long as the operation would be valid: it is paused, or ends too soon",
            ));
        }
        let policy = match self.policy(session.policyHash, context).await? {
            Ok(policy) => policy,
            Err(breach) => return Ok(self.refuse(due, Reason::Policy, &breach)),
        };
        let privileged =
            [workflow.account, self.contracts.entry_point, self.contracts.validator_module, self.contracts.hook];
        if let Err(breach) = policy.check(calls, &privileged) {
            return Ok(self.refuse(due, Reason::Policy, &breach));
        }
        let paymaster = workflow.paymaster(context.edition);
        if let Some(Err(breach)) = paymaster.map(|paymaster| policy.check_paymaster(paymaster.address)) {
            return Ok(self.refuse(due, Reason::Policy, &breach));
        }
        if policy.maxFeePerGas < context.terms.least_fee(context.head.base_fee) {
            return Ok(self.refuse(due, Reason::Policy, &"the policy's fee cap is below what the chain asks now"));
        }
        let call_data = call_data(due, calls, is_kernel);
        if call_data.len() > MAX_CALL_DATA {
            return Ok(self.refuse(due, Reason::Policy, &"the calls are larger than an operation may be"));
        }
        let storage = self.dry_runs.storage_price(block).await?;
        let cap = u64::try_from(policy.maxCallGas).unwrap_or(u64::MAX).min(self.network.at(context.slot).batch_gas);
        let cap = storage.most_call_gas(cap);
        // The calls must succeed with all the gas that the policy allows, and then with the limit computed from it.
        let metered = self.meter(workflow.account, &call_data, cap, block).await?;
        let call_gas = match metered.trial {
            Trial::Works { gas } => ditto_workflow::dry_run::with_margin(gas),
            Trial::Fails(data) => return Ok(self.refuse(due, Reason::Reverts, &revert_reason(&data, cap))),
        };
        if call_gas > cap {
            let breach = Breach::Gas { gas: call_gas, cap: cap.into() };
            return Ok(self.refuse(due, Reason::Policy, &breach));
        }
        let prices = Prices { terms: context.terms, base_fee: context.head.base_fee, storage };
        let (sender, fee_cap) = (workflow.account, policy.maxFeePerGas);
        let mut op = prices.operation(Draft { sender, nonce, call_data, call_gas, fee_cap, paymaster });
        if workflow.is_serial(context.edition) {
            let logging = if due.events.cursor.is_empty() { 0 } else { cursor::VALIDATION_GAS };
            op.verification_gas = due.occurrence.marked_gas(op.verification_gas.saturating_add(logging));
        }
        let (evidence, inputs) = (due.evidence.to_vec(), due.events.inputs.bytes());
        let task = Task { occurrence: due.occurrence, op, terms, evidence, inputs, run: B256::ZERO };
        if !self.network.at(context.slot).fits(std::slice::from_ref(&task)) {
            return Ok(self.refuse(due, Reason::Policy, &"the operation does not fit into one transaction"));
        }
        let limited = async {
            if metered.enough_gas.is_some_and(|enough| enough <= call_gas) {
                return Ok(None);
            }
            Ok(Some(self.meter(workflow.account, &task.op.call_data, call_gas, block).await?.trial))
        };
        let (limited, (whole, surcharge)) = tokio::try_join!(limited, self.dry_run(&task, due, &prices))?;
        let gas_used = if let Trial::Works { gas } = whole { gas } else { 0 };
        for trial in limited.into_iter().chain([whole]) {
            if let Trial::Fails(data) = trial {
                return Ok(self.refuse_failed_trial(due, &data));
            }
        }
        Ok(self.accept(due, task, surcharge, reads, gas_used))
    }

    /// Tries the whole operation at the price of a lone one. If its payer's funds or limits do not allow that, it runs
    /// without a surcharge.
    async fn dry_run(&self, task: &Task, due: &Due, prices: &Prices) -> Result<(Trial, Surcharge), RpcError> {
        let (context, storage) = (&due.context, prices.storage.validation_gas(0, false));
        // A workflow keeps the price that its author saw, because an edition needs no notice.
        let published = self.network.schedule().slot_at_ms(due.workflow.published_at.saturating_mul(1_000));
        let edition = self.network.edition(published.unwrap_or_default()).min(context.edition);
        let (chain, members) = (self.domain.chain_id, context.set.members.len());
        let surcharge = Surcharge::new(chain, edition, &prices.terms, prices.base_fee, members, storage);
        let alone = surcharges::added(task, surcharge.of(1));
        if surcharge.of(1) > 0 && self.network.at(context.slot).fits(std::slice::from_ref(&alone)) {
            let trial = self.dry_runs.dry_run(&self.domain, &alone, context.head.hash).await?;
            if matches!(trial, Trial::Works { .. }) {
                return Ok((trial, surcharge));
            }
        }
        Ok((self.dry_runs.dry_run(&self.domain, task, context.head.hash).await?, Surcharge::default()))
    }

    fn refuse_failed_trial(&self, due: &Due, data: &Bytes) -> LocalResult {
        let (context, workflow) = (&due.context, &due.workflow);
        let cause = ditto_workflow::dry_run::decode_revert(data);
        if is_fault_of_bundle(data) {
            self.finish.stats.failures.failed(Work::Trials, context.slot, &cause);
        }
        if is_refusal(data) == Some(true) {
            context.sponsors.refused(workflow.id, context.slot, false);
        }
        self.refuse(due, Reason::Reverts, &cause)
    }

    /// Completes a task whose trials have passed, and counts it.
    fn accept(&self, due: &Due, mut task: Task, surcharge: Surcharge, reads: B256, gas_used: u64) -> LocalResult {
        let (context, workflow) = (&due.context, &due.workflow);
        let hash = self.domain.user_op_hash(&task);
        let run = ProofOfTask {
            occurrence: due.occurrence,
            code_hash: workflow.code_hash,
            engine_id: self.engines.of(context.edition),
            trigger: workflow.trigger_hash,
            pins: context.pins_hash,
            reads,
            call_data: keccak256(&task.op.call_data),
            user_op_hash: hash,
        };
        task.run = run.hash();
        context.room.add(due.occurrence, gas_used);
        if context.room.is_scarce() {
            self.finish.in_flight.attempts(context.slot, [workflow.id]);
        }
        if workflow.paymaster(context.edition).is_some() {
            context.sponsors.accepted(workflow.id, true);
        }
        self.finish.stats.failures.count(Work::Trials, context.slot, 1, 0);
        self.attention.note(&task, &run);
        // Last, because the others' operation still takes room on the chain.
        if self.abstain.covers(workflow.code_hash, &task.op) {
            return LocalResult::Trouble(Trouble::Listed);
        }
        LocalResult::Operation { task: Box::new(task), hash, surcharge }
    }

    /// The gas of the calls; none for an operation without calls.
    async fn meter(&self, account: Address, call_data: &Bytes, cap: u64, block: B256) -> Result<Metered, RpcError> {
        if call_data.is_empty() {
            return Ok(Metered { trial: Trial::Works { gas: 0 }, enough_gas: Some(0) });
        }
        self.dry_runs.measure(account, call_data, cap, block).await
    }

    fn refuse(&self, due: &Due, reason: Reason, why: &dyn std::fmt::Display) -> LocalResult {
        tracing::debug!(reason = reason.label(), %why, "not executable");
        self.finish.stats.record(due.occurrence, due.context.slot, || Event::Refused {
            why: why.to_string().chars().take(WHY).collect(),
        });
        LocalResult::Refused(reason)
    }

    /// The policy that a session's hash stands for: its own, or the one of its curator that is in force at the pin.
    async fn policy(&self, hash: B256, context: &SlotContext) -> Result<Result<Arc<Policy>, Breach>, RpcError> {
        let follow = match self.signed(hash, context.head.hash).await? {
            Ok(Signed::Policy(policy)) => return Ok(Ok(policy)),
            // In the first edition, no operator can read it.
            Ok(Signed::Follow(follow)) if context.edition.rules().curators => follow,
            Ok(Signed::Follow(_)) => return Ok(Err(Breach::Unreadable)),
            Err(breach) => return Ok(Err(breach)),
        };
        let version = curated::at_pin(&self.node, self.contracts.registry, &follow, &context.head).await?;
        let Some(version) = version else { return Ok(Err(Breach::Unreadable)) };
        Ok(match self.signed(version.policy, context.head.hash).await? {
            Ok(Signed::Policy(policy)) => Ok(Arc::new(policy.within(&follow.within))),
            Ok(Signed::Follow(_)) => Err(Breach::Unreadable),
            Err(breach) => Err(breach),
        })
    }

    async fn signed(&self, hash: B256, block: B256) -> Result<Result<Signed, Breach>, RpcError> {
        let fresh = || read_policy(self.node.clone(), self.contracts.registry, hash, block);
        let (at, reading) = {
            let mut policies = self.policies.lock();
            if policies.len() >= POLICIES && !policies.contains_key(&hash) {
                let mut keep = keep_most();
                policies.retain(|_, _| keep());
            }
            policies.entry(hash).or_insert_with(|| (block, fresh().boxed().shared())).clone()
        };
        let mut read = reading.clone().await;
        if read.is_err() {
            // The next one reads the policy again.
            self.forget(hash, &reading);
            // It may be missing at another block and exist at this one.
            if at != block {
                read = fresh().await;
            }
        }
        match read {
            Ok(policy) => Ok(Ok(policy)),
            Err(NoPolicy::Breach(breach)) => Ok(Err(breach)),
            Err(NoPolicy::Rpc(error)) => Err(error),
        }
    }

    fn forget(&self, hash: B256, reading: &Shared<BoxFuture<'static, Result<Signed, NoPolicy>>>) {
        let mut policies = self.policies.lock();
        if policies.get(&hash).is_some_and(|(_, kept)| kept.ptr_eq(reading)) {
            policies.remove(&hash);
        }
    }
}

/// Whether the EntryPoint blames the bundle or its beneficiary (ERC-4337's codes AA9x), not the account or its paymaster.
fn is_fault_of_bundle(revert: &[u8]) -> bool {
    Revert::abi_decode(revert).is_ok_and(|revert| revert.reason.starts_with("AA9"))
}

async fn read_policy(node: Batcher, registry: Address, hash: B256, block: B256) -> Result<Signed, NoPolicy> {
    let call = WorkflowRegistry::policyOfCall { policyHash: hash };
    let bytes = match node.call(registry, &call, block, None).await {
        Ok(bytes) if keccak256(&bytes) == hash => bytes,
        Ok(_) | Err(RpcError::Reverted(_)) => return Err(NoPolicy::Breach(Breach::Unreadable)),
        Err(error) => return Err(NoPolicy::Rpc(error)),
    };
    if let Some(follow) = Follow::read(&bytes) {
        return Ok(Signed::Follow(Arc::new(follow)));
    }
    ditto_workflow::policy::read(&bytes).map(|policy| Signed::Policy(Arc::new(policy))).map_err(NoPolicy::Breach)
}

/// Why calls failed with `cap` gas. Running out of gas leaves no revert data.
fn revert_reason(data: &Bytes, cap: u64) -> String {
    if data.is_empty() {
        return format!("a call reverts without a reason, or the calls need more than {cap} gas");
    }
    ditto_workflow::dry_run::decode_revert(data)
}

#[cfg(test)]
mod tests;
