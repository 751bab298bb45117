//! Vaults, which have workflows at a `DittoEntryPoint`: their balances, next calls, run costs and problems.
//!
//! [`owned`] finds an owner's vaults, [`next`] reads a workflow's next call, [`forecast`] dry-runs it as executors do,
//! [`payments`] projects how long the vault's ether and tokens last, [`runs`] sums the cost of earlier runs, and
//! [`problems`] finds the problems that `workflow watch` reports. Everything is read from the chain, at one block.
//!
//! In the JSON output, `payments_left` counts affordable payments across all of a vault's workflows, up to 100,000, and
//! `first_unpaid` describes the next one. `runs_left` ignores the other workflows, and is the only estimate for a
//! custom vault. `latest_runs` has the last 31 runs, newest first. If a transaction ran several workflows, each gets an
//! equal share of its cost, which the text marks as "about".

mod forecast;
mod last_run;
pub(crate) mod next;
pub(crate) mod owned;
pub(crate) mod payments;
mod problems;
pub(crate) mod runs;
pub(crate) mod scheduled;
pub(crate) mod sources;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use anyhow::Context;
use ditto_chain::{Anchor, CallsAt, ChainConfig, EthCall, Request, Rpc, RpcError, at};
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_executor::config::ExecutorConfig;
use ditto_executor::contracts::DittoEntryPoint::{creditOfCall, protocolFeesCall};
use futures::{StreamExt, TryStreamExt, stream};
use serde::Serialize;

use self::forecast::Executors;
use self::next::Next;
use self::payments::{Funds, Projection, Tokens};
pub(crate) use self::problems::troubles;
use self::runs::{History, Paid, Runs};
use crate::chain::block::Block;
use crate::chain::nodes::{self, At};
use crate::chain::owners::optional;
use crate::model::decoder::Decoder;
use crate::model::erc20::balanceOfCall;
use crate::model::units::{digits, maybe_digits};
use crate::status::stalled_chain;
use crate::system::{self, TracedCall};

/// The number of workflows that are read concurrently.
const CONCURRENCY: usize = 8;

/// A `DittoEntryPoint` at a block.
pub(crate) struct VaultRegistry {
    pub rpc: Arc<Rpc>,
    pub entry_point: Address,
    pub block: Block,
    /// Runs calls in the local EVM, to trace which contract answers.
    tracer: Rpc,
}

/// A vault and its workflows.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Vault {
    pub vault: Address,
    /// Its ether, in wei.
    #[serde(serialize_with = "digits")]
    pub balance_wei: U256,
    /// Ether that it did not accept from the entry point, and can withdraw there.
    #[serde(serialize_with = "digits")]
    pub credit_wei: U256,
    /// Its balances of the tokens that its workflows pay.
    pub tokens: Vec<Tokens>,
    #[serde(flatten)]
    pub foreseen: Projection,
    /// The total cost of its runs.
    #[serde(flatten)]
    pub paid: Paid,
    pub workflows: Vec<VaultWorkflow>,
}

/// A vault's workflow.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct VaultWorkflow {
    /// The vault's number for it.
    #[serde(serialize_with = "digits")]
    pub workflow: U256,
    pub state: State,
    /// Its next call, if the vault makes recurring ones.
    #[serde(flatten)]
    pub next: Option<Next>,
    /// For an ended workflow, its call as scheduled, if the chain still has it.
    pub scheduled: Option<Next>,
    /// Warnings about probable mistakes.
    pub warnings: Vec<String>,
    #[serde(flatten)]
    pub runs: Runs,
    #[serde(flatten)]
    pub paid: Paid,
    /// The cost of the next run at the current price, in wei.
    #[serde(serialize_with = "maybe_digits")]
    pub run_wei: Option<U256>,
    /// How many such runs the vault could pay for, with the ether that they send, if it made no other payments.
    #[serde(serialize_with = "maybe_digits")]
    pub runs_left: Option<U256>,
    /// How many of its next runs the vault can pay for, besides its other payments. `None` if the vault exposes no
    /// schedule.
    pub payments_left: Option<u64>,
    /// When the first run is due that the vault cannot pay for then, in Unix seconds.
    pub unpaid_from: Option<u64>,
    /// The token that is missing then. `None` if it is ether.
    pub unpaid_token: Option<Address>,
    /// The balance that the vault needs at the start of its next run, including the ether sent, in wei.
    #[serde(skip)]
    pub needs_wei: U256,
    /// The problem that prevents its next run.
    pub hindrance: Option<String>,
    /// The errors and warnings, with their codes.
    pub diagnostics: Vec<Diagnostic>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum State {
    /// It runs when it is due.
    Active,
    /// It failed, and may run again from a later block on.
    Resting,
    /// The vault cancelled it, or it has made its last run.
    Ended,
}

/// Vaults, and from which block on their runs are counted.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Vaults {
    pub vaults: Vec<Vault>,
    /// 0, unless the endpoint does not return older events.
    pub runs_since_block: u64,
}

impl VaultWorkflow {
    /// Records a diagnostic. The first error becomes the reason why the workflow cannot run.
    fn add(&mut self, found: Diagnostic) {
        if found.is_error() {
            self.hindrance.get_or_insert_with(|| found.to_string());
        } else {
            self.warnings.push(found.to_string());
        }
        self.diagnostics.push(found);
    }

    /// What could not be checked.
    pub(crate) fn failed_read(&self) -> Option<&Diagnostic> {
        self.diagnostics.iter().find(|found| matches!(found.code, Code::NotTried | Code::StaleChain))
    }

    /// Reports the tokens that are missing for the next run. The dry run only returns the token contract's error.
    fn name_missing_tokens(&mut self, tokens: &[Tokens]) {
        let Some(pays) = self.next.as_ref().and_then(|next| next.pays.as_ref()) else { return };
        let has = tokens.iter().find(|has| has.token == pays.token && has.amount < pays.amount);
        if let Some((has, why)) = has.zip(self.hindrance.as_mut()) {
            let has = &has.in_words;
            let pays = &pays.in_words;
            *why = format!("{why}. The vault has {has}, and a payment takes {pays}: send it tokens");
            self.diagnostics.push(
                Code::LacksFunds
                    .error(format!("the vault has {has}, and a payment takes {pays}"))
                    .remedy(Join::Colon, "send it tokens"),
            );
        }
    }
}

/// Reports an entry beyond those that executors follow by default.
fn not_followed(place: usize) -> Option<Diagnostic> {
    let followed = ExecutorConfig::default().max_workflows;
    let message =
        format!("it is entry {} of the DittoEntryPoint, and executors follow only the first {followed}", place + 1);
    let remedy = "it runs once earlier entries end, or executors raise `executor.max_workflows`";
    (place >= followed).then(|| Code::NotFollowed.error(message).with("entry", place + 1).remedy(Join::Colon, remedy))
}

impl VaultRegistry {
    /// The contract at the latest block.
    ///
    /// # Errors
    /// When the endpoint does not respond, or there is no `DittoEntryPoint` at this address.
    pub(crate) async fn open(endpoints: &ChainConfig, entry_point: Address) -> anyhow::Result<Self> {
        let chain = Rpc::new(0, endpoints)?.chain_id().await.context("the endpoint does not answer")?;
        let rpc = Arc::new(Rpc::new(chain, endpoints)?);
        let block = nodes::blocks(&[(chain, rpc.clone())].into(), chain, At::Latest, &[]).await?[&chain];
        let mut tracing = endpoints.clone();
        tracing.evm.calls = CallsAt::Auto;
        let tracer = Rpc::new(chain, &tracing)?;
        rpc.call(entry_point, &protocolFeesCall {}, block.hash)
            .await
            .with_context(|| format!("{entry_point} on chain {chain} is not a DittoEntryPoint"))?;
        Ok(Self { rpc, entry_point, block, tracer })
    }

    /// Reads these vaults, with all their runs.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn read(&self, vaults: &[Address], decoder: &mut Decoder) -> anyhow::Result<Vaults> {
        let history = runs::read(self, vaults).await?;
        self.with_runs(vaults, history, decoder).await
    }

    /// Reads the next calls of these vaults' active workflows, without their history.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn read_active(&self, vaults: &[Address], decoder: &mut Decoder) -> anyhow::Result<Vec<Vault>> {
        Ok(self.with_runs(vaults, History::default(), decoder).await?.vaults)
    }

    async fn with_runs(&self, vaults: &[Address], history: History, decoder: &mut Decoder) -> anyhow::Result<Vaults> {
        let active = owned::active(self).await?;
        let executors = Executors::at(self).await?;
        let mut found = Vec::with_capacity(vaults.len());
        let stalled = &stalled_chain(&self.rpc, self.block).await;
        let shared_decoder = &*decoder;
        for vault in vaults {
            // Each active workflow has its place in the entry point's list.
            let mut ids: BTreeMap<U256, Option<usize>> = history.ids(*vault).map(|id| (id, None)).collect();
            let own = active.iter().enumerate().filter(|(_, (owner, _))| owner == vault);
            ids.extend(own.map(|(place, (_, id))| (*id, Some(place))));
            let (balance_wei, credit_wei) = self.balance_and_credit(*vault).await?;
            let read_workflow = |(id, place): (U256, Option<usize>)| {
                let is_active = place.is_some();
                let executors = &executors;
                let history = &history;
                async move {
                    let (runs, paid) = history.runs(*vault, id);
                    let mut workflow = VaultWorkflow {
                        workflow: id,
                        state: if is_active { State::Active } else { State::Ended },
                        next: None,
                        scheduled: None,
                        warnings: Vec::new(),
                        runs,
                        paid,
                        run_wei: None,
                        runs_left: None,
                        payments_left: None,
                        unpaid_from: None,
                        unpaid_token: None,
                        needs_wei: U256::ZERO,
                        hindrance: None,
                        diagnostics: Vec::new(),
                    };
                    if is_active {
                        workflow.next = next::read(self, *vault, id).await?;
                        let of_call = workflow.next.as_ref().map_or_default(Next::warnings);
                        for found in
                            Code::ManifestMistake.warnings(of_call).into_iter().chain(place.and_then(not_followed))
                        {
                            workflow.add(found);
                        }
                        if let Some(warning) = stalled {
                            workflow.add(warning.clone());
                        }
                        executors.forecast(self, *vault, balance_wei, &mut workflow, shared_decoder).await?;
                    } else if let Some(registration) = history.registration(*vault, id) {
                        workflow.scheduled = next::scheduled(self, registration).await;
                    }
                    anyhow::Ok(workflow)
                }
            };
            let mut workflows: Vec<VaultWorkflow> =
                stream::iter(ids).map(read_workflow).buffered(CONCURRENCY).try_collect().await?;
            let funds = Funds { ether: balance_wei, tokens: self.tokens(*vault, &workflows).await? };
            let tokens = funds.tokens.iter().map(|(token, amount)| Tokens::new(*token, *amount)).collect();
            payments::count_tokens(&mut workflows, &funds.tokens);
            let foreseen = payments::project_payments(funds, &mut workflows, self.block.timestamp);
            let paid = workflows.iter().map(|workflow| workflow.paid).sum();
            found.push(Vault { vault: *vault, balance_wei, credit_wei, tokens, foreseen, paid, workflows });
        }
        self.put_into_words(&mut found, decoder).await;
        Ok(Vaults { vaults: found, runs_since_block: history.since })
    }

    /// The vault's ether, and what it can withdraw at the entry point.
    async fn balance_and_credit(&self, vault: Address) -> anyhow::Result<(U256, U256)> {
        let credit = creditOfCall { account: vault };
        let credit = self.rpc.call(self.entry_point, &credit, self.block.hash);
        Ok(futures::try_join!(self.rpc.balance(vault, at(self.block.hash)), credit)?)
    }

    /// The vault's balances of the tokens that these workflows pay, if those have a `balanceOf`.
    async fn tokens(&self, vault: Address, workflows: &[VaultWorkflow]) -> Result<BTreeMap<Address, U256>, RpcError> {
        let pays = workflows.iter().filter_map(|workflow| workflow.next.as_ref()?.pays.as_ref());
        let tokens: BTreeSet<Address> = pays.map(|pays| pays.token).collect();
        let balance = |token: Address| async move {
            let request = balanceOfCall { account: vault };
            optional(self.rpc.call(token, &request, self.block.hash).await).map(|balance| Some(token).zip(balance))
        };
        Ok(futures::future::try_join_all(tokens.into_iter().map(balance)).await?.into_iter().flatten().collect())
    }

    /// Describes the calls, with token amounts in their units if `known` has units enabled.
    async fn put_into_words(&self, vaults: &mut [Vault], decoder: &mut Decoder) {
        let all = vaults.iter().flat_map(|vault| &vault.workflows);
        let calls = all.flat_map(|workflow| workflow.next.iter().chain(&workflow.scheduled));
        let targets: Vec<Address> = calls.map(|next| next.target).collect();
        decoder.units.learn(&self.rpc, self.block.hash, targets).await;
        for vault in vaults {
            for tokens in &mut vault.tokens {
                tokens.put_into_words(decoder);
            }
            if let Some(unpaid) = &mut vault.foreseen.first_unpaid {
                for tokens in unpaid.needs_tokens.iter_mut().chain(&mut unpaid.has_tokens) {
                    tokens.put_into_words(decoder);
                }
            }
            for workflow in &mut vault.workflows {
                for next in workflow.next.iter_mut().chain(&mut workflow.scheduled) {
                    next.call = next.in_words(decoder);
                    if let Some(pays) = &mut next.pays {
                        pays.put_into_words(decoder);
                    }
                }
                workflow.name_missing_tokens(&vault.tokens);
            }
        }
    }

    /// Calls a contract in the local EVM, and returns the calls that it makes. Empty where that is impossible.
    async fn traced(&self, from: Address, to: Address, data: Vec<u8>) -> Vec<TracedCall> {
        let call = EthCall::new(to, data).sent_by(from);
        let request = Request::execute(&call, at(self.block.hash)).anchored(Anchor::Hash(self.block.hash));
        system::trace(&self.tracer, &request).await
    }
}
