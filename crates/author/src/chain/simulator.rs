//! Lets the evaluator try operations through an endpoint, under a session that need not exist yet.
//!
//! State overrides make the session open, with the given limits and with nothing spent today, and give the account
//! ether for its prefund. The views report a closed session, today's spending and missing gas money separately.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256, address, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::bindings::dry_run::DryRun;
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Limits, isInitializedCall};
use ditto_chain::{Anchor, ContractsConfig, EthCall, Request, Rpc, RpcError, StateOverrides, StoragePrice, at};
use ditto_evaluator::Simulator;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::task::Task;
use ditto_protocol::userop::lane_key;
use ditto_workflow::policy::{Breach, Policy};
use ditto_workflow::{Metered, Trial};

use crate::chain::block::Block;
use crate::chain::daily_budgets;
use crate::chain::session_id::SessionId;
use crate::chain::wallet::{self, Maker, Wallet};
use crate::model::limits::onchain::has_daily_budget;

/// The storage slots of the frozen module's mappings `_grants` and `_limits`.
const GRANTS: u8 = 3;
const LIMITS: u8 = 8;
/// The slot of `_spendings`: in `DailyBudgets`, and in a module that lacks that contract.
const SPENDINGS: u8 = 0;
const SPENDINGS_IN_MODULE: u8 = 9;
/// The bits of a `Grant`'s first word.
const ENABLED: usize = 96;
const LIMITED: usize = 104;
const OF_SAFE: usize = 160;
const HAS_DAILY_BUDGET: usize = 200;
/// Holds the session's limits as its code. Nobody has its key.
const LIMITS_STORE: Address = address!("000000000000000000000000000000000000bEEF");
/// Receives the fees. Nobody has its key, so it never has code.
const BENEFICIARY: Address = address!("000000000000000000000000000000000000dEaD");

/// The target chain at a block, with one assumed session.
#[derive(Clone)]
pub(crate) struct Assumed<'a> {
    pub rpc: &'a Rpc,
    pub block: &'a Block,
    pub contracts: ContractsConfig,
    pub policy: Arc<Policy>,
    pub limits: Limits,
    /// The overrides for validation; `None` if the account or the module cannot validate an operation here.
    pub session: Option<StateOverrides>,
}

/// The overrides that open a session with these limits. `None` if the account has not installed the module.
pub(crate) async fn open_session(
    rpc: &Rpc,
    block: B256,
    module: Address,
    session: SessionId,
    limits: &Limits,
) -> anyhow::Result<Option<StateOverrides>> {
    let SessionId { account, session_key: key } = session;
    let installed = isInitializedCall { account };
    let (is_installed, wallet, is_detached, budgets) = futures::join!(
        rpc.call(module, &installed, block),
        Wallet::read(rpc, account, block),
        wallet::is_detached(rpc, module, account, block),
        daily_budgets::contract(rpc, module, block),
    );
    if !is_installed? || is_detached? {
        return Ok(None);
    }
    let entry = |mapping: u8, outer: B256| {
        let inner = keccak256((outer, U256::from(mapping)).abi_encode());
        keccak256((account, inner).abi_encode())
    };
    let mut grant = U256::ZERO;
    grant.set_bit(ENABLED, true);
    grant.set_bit(LIMITED, !limits.rules.is_empty());
    grant.set_bit(OF_SAFE, wallet?.maker == Maker::Safe);
    grant.set_bit(HAS_DAILY_BUDGET, has_daily_budget(limits));
    let (keeper, spendings, stored) = match budgets? {
        Some(budgets) => (budgets, SPENDINGS, limits.abi_encode()),
        // An earlier module puts a STOP before the limits.
        None => (module, SPENDINGS_IN_MODULE, [vec![0], limits.abi_encode()].concat()),
    };
    let mut overrides = StateOverrides::default()
        .with_storage(module, entry(GRANTS, key.into_word()), grant)
        .with_storage(module, entry(LIMITS, key.into_word()), LIMITS_STORE.into_word())
        .with_code(LIMITS_STORE, &stored.into())
        // Creating its account would count as the operation's gas.
        .with_balance(BENEFICIARY, U256::ONE)
        .with_balance(account, U256::from(u128::MAX));
    for (_, number) in limits.budgets.iter().zip(1_u8..).filter(|(budget, _)| !budget.maxPerDay.is_zero()) {
        let id: U256 = (U256::from_be_slice(key.as_slice()) << 8) | U256::from(number);
        overrides = overrides.with_storage(keeper, entry(spendings, id.into()), B256::ZERO);
    }
    Ok(Some(overrides))
}

/// Makes a call with other code at its target, and with further overrides.
async fn call_as<C: SolCall>(
    rpc: &Rpc,
    block: &Block,
    (to, code): (Address, &Bytes),
    call: &C,
    overrides: StateOverrides,
) -> Result<C::Return, RpcError> {
    let Block { hash, rules, .. } = *block;
    let call = EthCall::function(to, call).sent_by(ditto_chain::DRY_RUN_ORIGIN).with_gas(rules.storage.trial_gas());
    let request = Request::execute_with(&call, at(hash), &overrides.with_code(to, code));
    rpc.returned::<C>(to, rpc.ask(request.anchored(Anchor::Hash(hash))).await)
}

/// The answer to a call with one question. The contracts return fewer answers when their gas runs low.
fn only<T>(rpc: &Rpc, mut answers: Vec<T>) -> Result<T, RpcError> {
    answers.pop().ok_or_else(|| too_little_gas(rpc))
}

fn too_little_gas(rpc: &Rpc) -> RpcError {
    RpcError::shape(rpc.chain(), "it gives a call too little gas for a dry run")
}

/// Has an account execute call data with this much gas.
pub(crate) async fn meter(
    rpc: &Rpc,
    block: &Block,
    entry_point: Address,
    account: Address,
    call_data: &Bytes,
    gas: u64,
) -> Result<Trial, RpcError> {
    let execution = CallMeter::Execution { account, callData: call_data.clone(), gasCap: U256::from(gas) };
    only(rpc, meter_all(rpc, block, entry_point, &[execution]).await?)
}

/// Tries each execution on the block's own state. One request takes as many as its gas allows.
pub(super) async fn meter_all(
    rpc: &Rpc,
    block: &Block,
    entry_point: Address,
    executions: &[CallMeter::Execution],
) -> Result<Vec<Trial>, RpcError> {
    let mut trials = Vec::new();
    while trials.len() < executions.len() {
        let call = CallMeter::meterCall { executions: executions[trials.len()..].to_vec() };
        let meter = (entry_point, &CallMeter::DEPLOYED_BYTECODE);
        let tried = call_as(rpc, block, meter, &call, StateOverrides::default()).await?;
        if tried.is_empty() {
            return Err(too_little_gas(rpc));
        }
        for one in tried {
            trials.push(if one.ok {
                Trial::Works { gas: one.gasUsed.saturating_to() }
            } else {
                Trial::Fails(one.reason)
            });
        }
    }
    Ok(trials)
}

/// The state of a session and of its nonce lane, with the overrides of [`open_session`].
pub(super) async fn read_standing(
    rpc: &Rpc,
    block: &Block,
    contracts: ContractsConfig,
    SessionId { account, session_key }: SessionId,
    lane: u32,
    overrides: Option<StateOverrides>,
) -> Result<DryRun::Standing, RpcError> {
    let ContractsConfig { entry_point, validator_module: module, hook, .. } = contracts;
    let question = DryRun::Question { account, sessionKey: session_key, nonceKey: lane_key(module, lane).to() };
    let call = DryRun::standingCall { entryPoint: entry_point, module, questions: vec![question] };
    only(rpc, call_as(rpc, block, (hook, &DryRun::DEPLOYED_BYTECODE), &call, overrides.unwrap_or_default()).await?)
}

impl Simulator for Assumed<'_> {
    async fn standing(&self, account: Address, key: Address, lane: u32) -> Result<DryRun::Standing, RpcError> {
        let session = SessionId { account, session_key: key };
        // The assumed limits decide whether operations end with a call that charges the budgets.
        let mut standing =
            read_standing(self.rpc, self.block, self.contracts, session, lane, self.session.clone()).await?;
        standing.known = true;
        standing.session.sessionKey = key;
        standing.session.validAfter = Default::default();
        standing.session.validUntil = Default::default();
        Ok(standing)
    }

    async fn policy(&self, _: B256) -> Result<Result<Arc<Policy>, Breach>, RpcError> {
        Ok(Ok(self.policy.clone()))
    }

    async fn limits(&self, _: Address, _: Address) -> Result<Limits, RpcError> {
        Ok(self.limits.clone())
    }

    async fn storage_price(&self) -> Result<StoragePrice, RpcError> {
        Ok(self.block.rules.storage)
    }

    async fn meter(&self, account: Address, call_data: &Bytes, gas: u64) -> Result<Metered, RpcError> {
        let trial = meter(self.rpc, self.block, self.contracts.entry_point, account, call_data, gas).await?;
        Ok(Metered { trial, enough_gas: None })
    }

    async fn try_items(
        &self,
        account: Address,
        call: &ItemMeter::tryItemsCall,
    ) -> Result<Vec<ItemMeter::Outcome>, RpcError> {
        call_as(self.rpc, self.block, (account, &ItemMeter::DEPLOYED_BYTECODE), call, StateOverrides::default()).await
    }

    async fn dry_run(&self, task: &Task) -> Result<Trial, RpcError> {
        // Without overrides, validation cannot be tried. The caller reports that.
        let Some(session) = self.session.clone() else { return Ok(Trial::Works { gas: 0 }) };
        let ContractsConfig { entry_point, validator_module: module, hook, attestation_center, .. } = self.contracts;
        let domain = SigningDomain { chain_id: self.rpc.chain(), attestation_center, entry_point };
        let call = DryRun::dryRunCall {
            entryPoint: entry_point,
            module,
            operations: vec![DryRun::Certified::new(&domain, task)],
            beneficiary: BENEFICIARY,
        };
        let tried =
            only(self.rpc, call_as(self.rpc, self.block, (hook, &DryRun::DEPLOYED_BYTECODE), &call, session).await?)?;
        Ok(if tried.ok { Trial::Works { gas: tried.gasUsed.saturating_to() } } else { Trial::Fails(tried.reason) })
    }
}
