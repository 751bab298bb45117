//! Follows the second flow, and kills an executor in its turn if asked to.

use std::time::{Duration, Instant};

use alloy::eips::BlockNumberOrTag;
use alloy::primitives::{Address, U256};
use alloy::providers::Provider;
use alloy::rpc::types::Filter;
use alloy::sol_types::SolEvent;
use anyhow::Context;
use ditto_chain::bindings::obls::OBLS;
use ditto_executor::contracts::DittoEntryPoint as Dep;
use ditto_stake::bindings::handler::InternalTaskHandler;
use futures::future::try_join_all;
use serde::Serialize;

use super::payments::{Counts, EVERY, Payments, Plan, Run};
use super::setup::ask;
use super::{PAYMENT, SLOT_BLOCKS};
use crate::anvil::Chain;
use crate::bindings::counter::OccurrenceCounter;
use crate::money::{Party, VAULTS};
use crate::process::Children;
use crate::setup::Network;
use crate::setup::operators::Operator;
use crate::transactions::u64_of;

/// Most concurrent requests.
const AT_ONCE: usize = 64;
/// Blocks of its turn that a killed executor leaves unserved: enough for a payment to become due in them.
const LEFT: u64 = SLOT_BLOCKS - 2;

/// Timeout for the operators to certify their verdict on a killed executor. They do so some seconds after its turn.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The second flow in the report.
#[derive(Clone, Debug, Serialize)]
pub struct VaultsReport {
    /// Payments that had to be made, computed by the devnet from the vaults' plans.
    pub due: u64,
    /// Those that were made: reported by the entry point, and counted by the target.
    pub executed: u64,
    /// Payments that were made more than once.
    pub executed_twice: u64,
    /// Payments that were not made.
    pub lost: u64,
    /// The entry point's payments to the operators, minus the gas of their transactions there, in wei. Excludes the cost
    /// of other duties, such as certifying or proving faults.
    pub executors_net_wei: i128,
    /// The executor that was killed on purpose.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub killed: Option<KilledExecutor>,
}

impl VaultsReport {
    /// Whether everything due was executed once.
    #[must_use]
    pub fn ok(&self) -> bool {
        self.due == self.executed && self.executed_twice == 0 && self.lost == 0
    }
}

/// An executor that was killed in its turn.
#[derive(Clone, Debug, Serialize)]
pub struct KilledExecutor {
    pub name: String,
    /// Payments that became due in the rest of its turn, and were made by other executors.
    pub taken_over: u64,
    /// Whether the operators certified that it left its turn idle. Missing if they certify nothing in this run, or if a
    /// takeover of that turn has prevented the verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub judged_idle: Option<bool>,
    /// Whether another executor took that turn over.
    pub turn_taken_over: bool,
}

/// When an executor was killed.
#[derive(Clone, Debug)]
struct Killed {
    name: String,
    /// The operator that it served.
    operator: Address,
    /// The last block before, and its time in Unix seconds.
    after: Run,
    /// The last block of its turn.
    until: u64,
}

/// A process, its signer, and the operator that both serve.
#[derive(Clone, Debug)]
struct Executor {
    name: String,
    signer: Address,
    operator: Address,
}

/// The counted payments while they are made.
#[derive(Debug)]
pub struct VaultsWatch {
    chain: Chain,
    entry_point: Address,
    /// The vaults whose payments the target counts.
    counter: Address,
    executors: Vec<Executor>,
    /// The contract at which operators certify verdicts on executors, if they do.
    verdicts: Option<Address>,
    payments: Payments,
    /// The last block before the payments.
    before: u64,
    /// The last block that was read.
    seen: u64,
    /// When to kill the executor on duty, in Unix seconds.
    kill_at: Option<u64>,
    killed: Option<Killed>,
    /// When no more payments can be made, in Unix seconds.
    deadline: u64,
}

impl VaultsWatch {
    /// Counts these payments from now on.
    ///
    /// # Errors
    /// When the chain does not respond.
    pub async fn start(
        network: &Network,
        entry_point: Address,
        plans: Vec<(Address, Plan)>,
        kill_at: Option<u64>,
    ) -> anyhow::Result<Self> {
        let end = |(_, plan): &(Address, Plan)| plan.first + plan.times * EVERY;
        let (chain, operators) = (&network.chain, &network.operators);
        let executor = |one: &Operator| Executor {
            name: one.name(),
            signer: one.signer_address(),
            operator: one.controller.address(),
        };
        let verdicts = match &network.stake {
            Some(_) => Some(ask(chain, network.contracts.obls, &OBLS::powerSourceCall {}).await?),
            None => None,
        };
        let before = chain.provider.get_block_number().await.context("cannot fetch the block number")?;
        Ok(Self {
            chain: chain.clone(),
            entry_point,
            counter: network.demo.counter,
            executors: operators.iter().map(executor).collect(),
            verdicts,
            deadline: plans.iter().map(end).max().unwrap_or_default(),
            payments: Payments::new(plans),
            before,
            seen: before,
            kill_at,
            killed: None,
        })
    }

    /// Reads new blocks, and kills an executor if it is time. Returns a message about the kill.
    ///
    /// # Errors
    /// When the chain does not respond.
    pub async fn look(&mut self, children: &mut Children) -> anyhow::Result<Option<String>> {
        let provider = &self.chain.provider;
        let latest = provider.get_block_by_number(BlockNumberOrTag::Latest).await.context("cannot fetch the block")?;
        let header = latest.context("the chain has no block")?.header;
        let latest = Run { block: header.number, seconds: header.timestamp };
        for block in self.seen + 1..=latest.block {
            let seconds = match provider.get_block_by_number(block.into()).await.context("cannot fetch the block")? {
                Some(found) => found.header.timestamp,
                None => latest.seconds,
            };
            let filter = Filter::new()
                .address(self.entry_point)
                .event_signature(Dep::DittoEntryPointWorkflowSuccess::SIGNATURE_HASH)
                .from_block(block)
                .to_block(block);
            for log in provider.get_logs(&filter).await.context("cannot fetch the logs")? {
                if let Ok(success) = Dep::DittoEntryPointWorkflowSuccess::decode_log(&log.inner) {
                    self.payments.note(success.vault, Run { block, seconds });
                }
            }
        }
        self.seen = latest.block;
        self.strike(latest, children).await
    }

    /// Kills the executor on duty early in its turn, so that something becomes due before the next one's.
    async fn strike(&mut self, latest: Run, children: &mut Children) -> anyhow::Result<Option<String>> {
        if self.killed.is_some() || self.kill_at.is_none_or(|at| latest.seconds < at) {
            return Ok(None);
        }
        let at = |block: u64| Dep::executorAtCall { blockNumber: U256::from(block) };
        let epoch = ask(&self.chain, self.entry_point, &Dep::currentEpochCall {}).await?;
        let into = (latest.block + 1).saturating_sub(epoch.startBlock.to()) % SLOT_BLOCKS;
        let signer = ask(&self.chain, self.entry_point, &at(latest.block + 1)).await?;
        let Some(Executor { name, operator, .. }) = self.executors.iter().find(|one| one.signer == signer) else {
            return Ok(None);
        };
        if SLOT_BLOCKS - into < LEFT {
            return Ok(None);
        }
        children.kill(name);
        let until = latest.block + SLOT_BLOCKS - into;
        self.killed = Some(Killed { name: name.clone(), operator: *operator, after: latest, until });
        Ok(Some(format!("{name} is killed: it is on duty for vaults until block {until}")))
    }

    /// The parties whose balances the payments change, besides the operators.
    pub fn parties(&self) -> impl Iterator<Item = Party> {
        self.payments.vaults().chain([self.entry_point]).map(|vault| Party::new(VAULTS, vault))
    }

    /// Whether an executor was killed on purpose.
    #[must_use]
    pub fn has_killed_any(&self) -> bool {
        self.killed.is_some()
    }

    /// Whether this process was killed on purpose.
    #[must_use]
    pub fn has_killed(&self, name: &str) -> bool {
        self.killed.as_ref().is_some_and(|killed| killed.name == name)
    }

    /// Whether nothing is left to wait for: all payments are made, or cannot be made any more.
    #[must_use]
    pub fn is_over(&self, now_seconds: u64) -> bool {
        let Counts { due, executed, .. } = self.payments.counts();
        due == executed || now_seconds >= self.deadline
    }

    /// Reads the target's counts, and builds the report.
    ///
    /// # Errors
    /// When the chain does not respond.
    pub async fn report(&mut self) -> anyhow::Result<VaultsReport> {
        let vaults: Vec<Address> = self.payments.vaults().collect();
        for portion in vaults.chunks(AT_ONCE) {
            let counter = OccurrenceCounter::new(self.counter, &self.chain.provider);
            let answers = portion.iter().map(|vault| {
                let call = counter.count(*vault, PAYMENT);
                async move { call.call().await }
            });
            let answers = try_join_all(answers).await.context("the counter does not answer")?;
            for (vault, counted) in portion.iter().zip(answers) {
                self.payments.note_counted(*vault, u64_of(counted));
            }
        }
        let killed = match &self.killed {
            Some(killed) => Some(self.report_killed(killed).await?),
            None => None,
        };
        let executors_net_wei = self.earned().await?;
        let Counts { due, executed, executed_twice, lost } = self.payments.counts();
        Ok(VaultsReport { due, executed, executed_twice, lost, executors_net_wei, killed })
    }

    /// The operators' net earnings at the entry point, from the receipts of all transactions there, even reverted ones.
    async fn earned(&self) -> anyhow::Result<i128> {
        let (mut earned, mut spent) = (U256::ZERO, U256::ZERO);
        let blocks: Vec<u64> = (self.before + 1..=self.seen).collect();
        for portion in blocks.chunks(AT_ONCE) {
            let asked = portion.iter().map(|block| async move {
                let receipts = self.chain.provider.get_block_receipts((*block).into()).await;
                receipts.context("cannot fetch the receipts")
            });
            let receipts = try_join_all(asked).await?.into_iter().flatten().flatten();
            let is_executor = |sender| self.executors.iter().any(|executor| executor.signer == sender);
            for receipt in receipts.filter(|one| one.to == Some(self.entry_point) && is_executor(one.from)) {
                spent += U256::from(receipt.gas_used) * U256::from(receipt.effective_gas_price);
                let paid = receipt.inner.logs().iter();
                let paid = paid.filter_map(|log| Dep::DittoEntryPointExecutorPaid::decode_log(&log.inner).ok());
                earned += paid.map(|paid| paid.amount).sum::<U256>();
            }
        }
        let signed = |wei: U256| i128::try_from(wei).ok().context("the amount does not fit i128");
        Ok(signed(earned)? - signed(spent)?)
    }

    async fn report_killed(&self, killed: &Killed) -> anyhow::Result<KilledExecutor> {
        // The devnet's chain makes a block every second.
        let until = killed.after.seconds + killed.until - killed.after.block;
        let takeover = self.takeover_block(killed).await?;
        // After a takeover, another executor pays before the turn has ended.
        let last_own_block = takeover.map_or(killed.until, |block| block - 1);
        let taken_over = self.payments.made_later((killed.after.seconds, until), last_own_block);
        let turn_taken_over = takeover.is_some();
        let judged_idle = match self.verdicts {
            Some(verdicts) if self.is_judged(verdicts, killed.operator).await? => Some(true),
            Some(_) if !turn_taken_over => Some(false),
            _ => None,
        };
        Ok(KilledExecutor { name: killed.name.clone(), taken_over, judged_idle, turn_taken_over })
    }

    /// The block in which another executor took over the killed one's turn. Such a turn never counts as idle.
    async fn takeover_block(&self, killed: &Killed) -> anyhow::Result<Option<u64>> {
        let filter = Filter::new()
            .address(self.entry_point)
            .event_signature(Dep::DittoEntryPointTurnTakenOver::SIGNATURE_HASH)
            .from_block(killed.after.block + 1)
            .to_block(killed.until);
        let logs = self.chain.provider.get_logs(&filter).await.context("cannot fetch the logs")?;
        Ok(logs.first().and_then(|log| log.block_number))
    }

    /// Waits until the operators have certified that this one was idle; `false` if they do not.
    async fn is_judged(&self, verdicts: Address, operator: Address) -> anyhow::Result<bool> {
        let filter = Filter::new()
            .address(verdicts)
            .event_signature(InternalTaskHandler::ExecutorIdle::SIGNATURE_HASH)
            .topic3(operator.into_word())
            .from_block(0);
        let deadline = Instant::now() + TIMEOUT;
        while self.chain.provider.get_logs(&filter).await.context("cannot fetch the logs")?.is_empty() {
            if Instant::now() > deadline {
                return Ok(false);
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        Ok(true)
    }
}
