//! Joins and leaves the operator sets: OBLS leaves inactive operators out, and the delegated signer sets the
//! status.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use anyhow::Context;
use ditto_chain::Rpc;
use ditto_chain::bindings::obls::OBLS;
use ditto_tx::{Account, Signer};
use tokio::task::JoinHandle;

use crate::transactions::ContractView;
use ditto_tx::sender::{Intent, Sender};

/// Pause between two attempts: about one block of the slowest chain.
const ACTIVATION_INTERVAL: Duration = Duration::from_secs(12);
/// How long a stopping operator tries to deactivate. A container gets ten seconds before it is killed.
const DEACTIVATION_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause between two attempts to deactivate.
const DEACTIVATION_INTERVAL: Duration = Duration::from_millis(500);

/// Activates and deactivates the operator at OBLS.
pub struct Presence {
    activator: Activator,
    task: JoinHandle<()>,
}

#[derive(Clone)]
struct Activator {
    rpc: Arc<Rpc>,
    obls: Address,
    signer: Signer,
    /// The shared source of the signer's nonces, if the operator is a standby.
    account: Option<Arc<Account>>,
}

impl Presence {
    /// Activates the operator, and repeats that while it runs: the deactivation from its last stop may be mined
    /// only now. `account` is shared with the other senders of this process that use the signer.
    pub(crate) fn begin(rpc: Arc<Rpc>, obls: Address, signer: Signer, account: Option<Arc<Account>>) -> Self {
        let activator = Activator { rpc, obls, signer, account };
        let task = tokio::spawn(activator.clone().keep_active());
        Self { activator, task }
    }

    /// Deactivates the operator, as far as possible in the remaining time. Does not wait for the transaction to be
    /// mined.
    pub async fn end(self) {
        self.task.abort();
        let leaving = async {
            while let Err(error) = self.activator.deactivate().await {
                tracing::warn!("cannot deactivate this operator yet; retrying: {error:#}");
                tokio::time::sleep(DEACTIVATION_INTERVAL).await;
            }
        };
        if tokio::time::timeout(DEACTIVATION_TIMEOUT, leaving).await.is_err() {
            tracing::error!("this operator was not deactivated in time: run `ditto-operator deactivate`");
        }
    }
}

impl Activator {
    async fn keep_active(self) {
        let mut last_logged = String::new();
        loop {
            let message = match self.activate().await {
                Ok(()) => {
                    "this operator is active: the next operator sets include it, if it has voting power".to_owned()
                }
                Err(error) => format!("this operator is not active yet; retrying: {error:#}"),
            };
            if message != last_logged {
                tracing::info!("{message}");
                last_logged = message;
            }
            tokio::time::sleep(ACTIVATION_INTERVAL).await;
        }
    }

    async fn activate(&self) -> anyhow::Result<()> {
        let (active, sender) = self.read_status().await?.with_context(|| {
            let signer = self.signer.address();
            format!(
                "{signer} is no operator's delegated signer: `ditto-operator register` or `set-signer` makes it one"
            )
        })?;
        if !active {
            let (intent, gas) = self.intent(&sender, true).await?;
            sender.send(&intent, gas).await?;
        }
        Ok(())
    }

    /// Sends the deactivation even if OBLS shows the operator as inactive: a pending activation could otherwise be mined
    /// afterwards.
    async fn deactivate(&self) -> anyhow::Result<()> {
        let Some((_, sender)) = self.read_status().await? else { return Ok(()) };
        let (intent, gas) = self.intent(&sender, false).await?;
        let transaction = sender.submit(&intent, gas).await?.hash;
        tracing::info!(%transaction, "deactivated this operator: the next operator sets leave it out");
        Ok(())
    }

    /// Whether the operator is active, and a sender that can change it; `None` when the signer belongs to no
    /// operator.
    async fn read_status(&self) -> anyhow::Result<Option<(bool, Sender)>> {
        let view = ContractView::obls(self.rpc.clone(), self.obls).await?;
        let controller = view.controller_of(self.signer.address()).await?;
        let Some(registration) = view.operator(controller).await? else { return Ok(None) };
        let sender = view.sender(self.signer.clone()).await?.sharing(self.account.clone());
        Ok(Some((registration.active, sender)))
    }

    /// The transaction that activates or deactivates, and its gas.
    async fn intent(&self, sender: &Sender, active: bool) -> anyhow::Result<(Intent, u64)> {
        let what = if active { "activate this operator" } else { "deactivate this operator" };
        let data = OBLS::setActiveCall { active }.abi_encode().into();
        let intent = Intent { what: what.to_owned(), to: self.obls, value: U256::ZERO, data };
        let gas = sender.estimate(&intent).await?;
        Ok((intent, gas))
    }
}
