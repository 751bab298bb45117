//! Dry runs: executes operations on the chain's state at the pin, without sending them.
//!
//! Each `eth_call` with state overrides tries all operations that are requested at about the same time. One kind
//! replaces the EntryPoint's code by a meter that measures the gas of executing the calls. Another replaces the
//! hook's code by one that approves the consents as certificates would, and passes the finished operations to the
//! real EntryPoint. Every operation is tried as if it were alone.

mod coalesce;
mod items;
mod prices;
mod sessions;

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256, Bytes, U256, address};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::bindings::dry_run::DryRun;
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Limits, limitsOfCall};
use ditto_chain::{Batcher, ContractsConfig, Gathering, RpcError, StoragePrice, routine_calls};
use ditto_evm::GasProfile;
use ditto_protocol::userop::lane_key;

use self::coalesce::{BatchConfig, Coalescer, Weigh};
use self::prices::Prices;
use self::sessions::Sessions;
pub use crate::margin::with_margin;
pub use crate::trial::{Metered, Trial, decode_revert};

/// How operations of a slot are collected into one call. Runs of one slot end some milliseconds apart, and the next
/// request depends on a call's answer. So a short pause ends the collection, and a steady stream fills it.
const GATHERING: Gathering = Gathering { quiet: Duration::from_millis(3), longest: Duration::from_millis(20) };
/// At most 64 operations are tried in one call. Those for which the call's gas is not enough are tried again.
const BATCH: BatchConfig = BatchConfig { max_queries: 64, gathering: GATHERING, max_wait: Duration::from_millis(50) };
/// In a slot that was planned ahead, an operation has time to wait for others at its first query. Operations that are
/// batched then stay together, and share all further requests and state loads.
const EARLY_BATCH: BatchConfig = BatchConfig {
    gathering: Gathering { quiet: Duration::from_millis(60), longest: Duration::from_millis(200) },
    ..BATCH
};
/// Receives the fees in dry runs. Nobody has its key, so it never has code. With a real submitter's address, that one
/// key could make every dry run fail, by delegating to code that refuses ether (EIP-7702).
pub const BENEFICIARY: Address = address!("000000000000000000000000000000000000dEaD");
/// The depth at which the meter calls an account: it calls itself first.
const ACCOUNT_DEPTH: usize = 2;
/// The gas for reading sessions: the least that dry runs get on any chain, so that it need not wait for the price of storage.
const STANDING_GAS: u64 = 1 << 24;

impl Weigh for DryRun::Question {
    fn bytes(&self) -> usize {
        96
    }
}

impl Weigh for CallMeter::Execution {
    fn bytes(&self) -> usize {
        self.callData.len()
    }
}

impl Weigh for DryRun::Certified {
    fn bytes(&self) -> usize {
        self.op.callData.len() + self.op.paymasterAndData.len()
    }
}

/// An account and its session key.
impl Weigh for (Address, Address) {
    fn bytes(&self) -> usize {
        0
    }
}

/// An answer, and the gas profile of its call if it ran locally.
type Answered<A> = (A, Option<GasProfile>);

/// A state override: the code to run in place of a contract's own.
#[derive(Clone, Copy)]
struct CodeOverride {
    address: Address,
    code: &'static Bytes,
}

/// Dry-runs operations on one chain.
#[derive(Clone, Debug)]
pub struct DryRuns {
    module: Address,
    standings: Coalescer<DryRun::Question, Answered<DryRun::Standing>>,
    early_standings: Coalescer<DryRun::Question, Answered<DryRun::Standing>>,
    limits: Coalescer<(Address, Address), Limits>,
    executions: Coalescer<CallMeter::Execution, Answered<CallMeter::Tried>>,
    items: Coalescer<CallMeter::Execution, bool>,
    operations: Coalescer<DryRun::Certified, Answered<DryRun::Tried>>,
    prices: Arc<Prices>,
    sessions: Sessions,
}

impl DryRuns {
    /// Must be called within a tokio runtime. `beneficiary` receives the operations' payments, as the submitter
    /// would.
    #[must_use]
    pub fn start(node: &Batcher, contracts: ContractsConfig, beneficiary: Address) -> Self {
        let ContractsConfig { entry_point, validator_module: module, hook, .. } = contracts;
        let chain = node.rpc().chain();
        let prices = Arc::new(Prices::new(node.clone()));
        let meter_prices = prices.clone();
        let item_prices = prices.clone();
        let dry_run_prices = prices.clone();
        let dry_run_code = CodeOverride { address: hook, code: &DryRun::DEPLOYED_BYTECODE };
        let meter_code = CodeOverride { address: entry_point, code: &CallMeter::DEPLOYED_BYTECODE };
        let limits_rpc = node.rpc().clone();
        let rpc = node.rpc().clone();
        let is_throttled = move || ditto_chain::is_throttled(&rpc);
        let standings = |config| {
            let node = node.clone();
            Coalescer::start(chain, config, is_throttled.clone(), move |block, questions| {
                let call = move |questions| DryRun::standingCall { entryPoint: entry_point, module, questions };
                Box::pin(call_with_code(node.clone(), STANDING_GAS, dry_run_code, block, questions, call))
            })
        };
        Self {
            module,
            standings: standings(BATCH),
            early_standings: standings(EARLY_BATCH),
            limits: Coalescer::start(chain, BATCH, is_throttled.clone(), move |block, sessions: Vec<_>| {
                let rpc = limits_rpc.clone();
                let call = |(account, session_key)| limitsOfCall { account, sessionKey: session_key };
                let calls = Vec::from_iter(sessions.into_iter().map(call));
                Box::pin(async move { routine_calls(&rpc, module, &calls, block).await })
            }),
            executions: Coalescer::start(chain, BATCH, is_throttled.clone(), move |block, executions| {
                let call = |executions| CallMeter::meterCall { executions };
                Box::pin(try_all(meter_prices.clone(), meter_code, block, executions, call))
            }),
            items: Coalescer::start(chain, BATCH, is_throttled.clone(), move |block, executions| {
                Box::pin(items::try_together(item_prices.clone(), block, executions))
            }),
            operations: Coalescer::start(chain, BATCH, is_throttled.clone(), move |block, operations| {
                let call =
                    move |operations| DryRun::dryRunCall { entryPoint: entry_point, module, operations, beneficiary };
                Box::pin(try_all(dry_run_prices.clone(), dry_run_code, block, operations, call))
            }),
            prices,
            sessions: Sessions::default(),
        }
    }

    /// The account's session with this key, if there is one, and the EntryPoint nonce of a lane.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn standing(
        &self,
        account: Address,
        session_key: Address,
        lane: u32,
        block: B256,
    ) -> Result<DryRun::Standing, RpcError> {
        self.session_state(account, session_key, lane, block, false).await
    }

    /// Like [`Self::standing`]. An operation that `is_early` waits longer for others, so that they load state together.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn session_state(
        &self,
        account: Address,
        session_key: Address,
        lane: u32,
        block: B256,
        is_early: bool,
    ) -> Result<DryRun::Standing, RpcError> {
        let question =
            DryRun::Question { account, sessionKey: session_key, nonceKey: lane_key(self.module, lane).to() };
        if self.prices.node.runs_calls() {
            let standings = if is_early { &self.early_standings } else { &self.standings };
            return Ok(standings.ask(block, question).await?.0);
        }
        // The endpoint executes the calls. With a longer wait, it would idle until the sandbox is done, and then the
        // sandbox would wait for it. So an early operation waits no longer than others.
        let asking = async { Ok(self.standings.ask(block, question).await?.0) };
        self.sessions.standing((block, account, session_key), lane, asking).await
    }

    /// The limits that the module enforces for a session.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn limits(&self, account: Address, session_key: Address, block: B256) -> Result<Limits, RpcError> {
        let node = &self.prices.node;
        if node.runs_calls() {
            return node.call(self.module, &limitsOfCall { account, sessionKey: session_key }, block, None).await;
        }
        let asking = self.limits.ask(block, (account, session_key));
        self.sessions.limits((block, account, session_key), asking).await
    }

    /// Measures the price of storage at a block.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn storage_price(&self, block: B256) -> Result<StoragePrice, RpcError> {
        self.prices.at(block).await
    }

    /// Measures the gas of executing `call_data` on the account, up to `cap`, and the lowest gas limit that needs no
    /// second dry run.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn measure(
        &self,
        account: Address,
        call_data: &Bytes,
        cap: u64,
        block: B256,
    ) -> Result<Metered, RpcError> {
        let execution = CallMeter::Execution { account, callData: call_data.clone(), gasCap: U256::from(cap) };
        let (metered, gas_profile) = self.executions.ask(block, execution).await?;
        let gas = metered.gasUsed.saturating_to();
        let trial = if metered.ok { Trial::Works { gas } } else { Trial::Fails(metered.reason) };
        Ok(Metered {
            trial,
            enough_gas: gas_profile.and_then(|gas_profile| gas_profile.enough_gas(ACCOUNT_DEPTH, gas)),
        })
    }

    /// Whether this call succeeds with the code of `ItemMeter` in place of the account's. `false` proves nothing.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn item_works(
        &self,
        account: Address,
        item: ItemMeter::executeItemCall,
        block: B256,
    ) -> Result<bool, RpcError> {
        let node = &self.prices.node;
        if node.runs_calls() {
            let gas = self.prices.at(block).await?.trial_gas();
            let outputs = node.call_each((account, &ItemMeter::DEPLOYED_BYTECODE), &[item], block, gas).await;
            return Ok(matches!(outputs[..], [Some(_)]));
        }
        let execution = CallMeter::Execution { account, callData: item.abi_encode().into(), gasCap: item.gasCap };
        self.items.ask(block, execution).await
    }

    /// Passes the operation to the EntryPoint as if it had its certificate.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn dry_run(&self, operation: DryRun::Certified, block: B256) -> Result<Trial, RpcError> {
        let (tried, _) = self.operations.ask(block, operation).await?;
        Ok(if tried.ok { Trial::Works { gas: tried.gasUsed.saturating_to() } } else { Trial::Fails(tried.reason) })
    }
}

/// Like [`call_with_code`], with the gas that dry runs get at this block.
async fn try_all<Q: Clone, A, C: SolCall<Return = Vec<A>>>(
    prices: Arc<Prices>,
    contract: CodeOverride,
    block: B256,
    questions: Vec<Q>,
    call: impl Fn(Vec<Q>) -> C,
) -> Result<Vec<Answered<A>>, RpcError> {
    let gas = prices.at(block).await?.trial_gas();
    call_with_code(prices.node.clone(), gas, contract, block, questions, call).await
}

/// Answers queries about a block with a code override: one call each if calls run locally, otherwise one combined
/// call at the node. Returns the answers to the first queries, as many as the gas allows.
async fn call_with_code<Q: Clone, A, C: SolCall<Return = Vec<A>>>(
    node: Batcher,
    gas: u64,
    contract: CodeOverride,
    block: B256,
    questions: Vec<Q>,
    call: impl Fn(Vec<Q>) -> C,
) -> Result<Vec<Answered<A>>, RpcError> {
    let CodeOverride { address: to, code } = contract;
    if !node.runs_calls() {
        let output = node.call_with(to, &call(questions), block, &[(to, code)], gas).await?;
        return Ok(output.into_iter().map(|output| (output, None)).collect());
    }
    let calls: Vec<C> = questions.iter().map(|question| call(vec![question.clone()])).collect();
    let answers = node.call_each((to, code), &calls, block, gas).await;
    let mut answers: Vec<Option<Answered<A>>> = answers
        .into_iter()
        .map(|answer| {
            // Each call has one query, and so one output.
            let (mut outputs, gas_profile): (Vec<A>, GasProfile) = answer?;
            Some((outputs.pop()?, Some(gas_profile)))
        })
        .collect();
    // The node answers the queries that did not run locally.
    let unanswered: Vec<Q> = questions
        .iter()
        .zip(&answers)
        .filter(|(_, answer)| answer.is_none())
        .map(|(question, _)| question.clone())
        .collect();
    if !unanswered.is_empty() {
        let outputs = node.call_with(to, &call(unanswered), block, &[(to, code)], gas).await?;
        for (answer, output) in answers.iter_mut().filter(|answer| answer.is_none()).zip(outputs) {
            *answer = Some((output, None));
        }
    }
    Ok(answers.into_iter().map_while(|answer| answer).collect())
}
