//! Sends certified messages to the chain, when it is this operator's turn.

use std::sync::Arc;
use std::time::Instant;

use alloy::primitives::U256;
use ditto_chain::Rpc;
use ditto_daemon::stage::{Actor, Deadline, Outcome};
use ditto_stake::{Certified, explain_error};
use ditto_tx::sender::Intent;
use ditto_tx::{Account, Signer};

use super::Report;
use crate::transactions::ContractView;

/// Most messages that wait for their turn. Each is certified again in the next round, so the oldest can go.
const MAX_WAITING: usize = 16;

/// A certified message, and when this operator sends it.
#[derive(Clone, Debug)]
pub struct Due {
    pub certified: Certified,
    pub at: Instant,
}

/// The stage that sends certified messages. It handles one transaction after the other, so this operator never sends two
/// at a time. The delegated signer pays.
pub struct Commit {
    target: Arc<Rpc>,
    l1: Arc<Rpc>,
    signer: Signer,
    account: Option<Arc<Account>>,
    report: Report,
    waiting: Vec<Due>,
}

impl Commit {
    /// Creates the stage. `account` assigns the signer's nonces on the target chain, if other parts of the process send
    /// with it.
    pub(crate) fn new(
        [target, l1]: [Arc<Rpc>; 2],
        signer: Signer,
        account: Option<Arc<Account>>,
        report: Report,
    ) -> Self {
        Self { target, l1, signer, account, report, waiting: Vec::new() }
    }

    /// Sends the message, unless another operator did. Returns the outcome.
    async fn send(&self, due: &Due) -> anyhow::Result<&'static str> {
        let message = &due.certified.message;
        let domain = &due.certified.domain;
        let (chain, account) = if domain.chain_id == self.target.chain() {
            (&self.target, self.account.clone())
        } else {
            (&self.l1, None)
        };
        let view = ContractView::latest(chain.clone(), domain.handler, "the message's contract").await?;
        if message.is_done(chain, domain, view.block()).await? {
            return Ok("sent_by_others");
        }
        let sender = view.sender(self.signer.clone()).await?.sharing(account);
        let what = format!("send the certified {}", message.name());
        let intent = Intent { what, to: domain.handler, value: U256::ZERO, data: due.certified.call() };
        // Fails if the contract would refuse the message, so no gas is wasted.
        let gas = sender.estimate(&intent).await.map_err(|error| anyhow::anyhow!(explain_error(&error)))?;
        let mined = sender.send(&intent, gas).await?;
        let transaction = mined.transaction_hash;
        let gas = mined.gas_used;
        tracing::info!(%transaction, gas, what = message.name(), "sent a certified message");
        Ok("mined")
    }
}

impl Actor for Commit {
    type Item = Due;

    async fn handle(&mut self, due: Due, _deadline: Deadline) -> Outcome {
        if self.waiting.len() == MAX_WAITING {
            self.waiting.remove(0);
        }
        self.waiting.push(due);
        "done"
    }

    fn next_tick(&self) -> Option<Instant> {
        self.waiting.iter().map(|due| due.at).min()
    }

    async fn tick(&mut self) {
        let Some(first) = (0..self.waiting.len()).min_by_key(|index| self.waiting[*index].at) else { return };
        let due = self.waiting.remove(first);
        let outcome = self.send(&due).await.unwrap_or_else(|error| {
            let what = due.certified.message.name();
            tracing::warn!(what, "cannot send a certified message; the next operator will: {error:#}");
            "failed"
        });
        self.report.sent(outcome);
    }
}

#[cfg(test)]
mod tests;
