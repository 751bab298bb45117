//! Writes a command's transactions to a file, for a wallet that keeps its key.

use std::path::{Path, PathBuf};

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolError;
use anyhow::{Context, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry::DeploymentFailed;
use ditto_chain::{LATEST, Rpc, RpcError};
use ditto_host::counted;
use ditto_sandbox_api::Call;
use ditto_tx::safe::Batch;
use ditto_tx::sender::Intent;
use serde_json::{Value, json};

use crate::chain::rehearsal::{self, SentCall};
use crate::model::decoder::Decoder;
use crate::send::options::SigningFlags;
use crate::send::{gas, gas_limit};
use crate::system::{self, println};

mod registry {
    alloy::sol! {
        /// Of a module registry (ERC-7484).
        error InsufficientAttestations();
    }
}

/// The sender of a file's transactions.
#[derive(Clone, Copy, Default)]
pub(crate) struct Origin {
    pub from: Address,
    /// The nonce of the first transaction.
    pub nonce: Option<U256>,
    /// The delegate that the last transaction asks the wallet to authorize (EIP-7702).
    pub delegate: Option<Address>,
}

/// A file of transactions that has been written.
pub(crate) struct Written {
    path: PathBuf,
    origin: Origin,
    /// What each transaction does.
    steps: Vec<String>,
}

impl Written {
    pub(crate) fn show(&self) {
        println!(
            "\nwrote {} to {}. Nothing changes until {} sends them, once and in this order:",
            counted(self.steps.len(), "transaction"),
            self.path.display(),
            self.origin.from
        );
        for step in &self.steps {
            println!("  {step}");
        }
        if self.origin.nonce.is_some() {
            println!("If another transaction takes their nonces first, repeat this command.");
        }
    }
}

/// Runs the calls in order, as the Safe, so that its owners sign nothing that reverts.
///
/// # Errors
/// When a call would revert, or the latest block cannot be read.
pub async fn simulate(rpc: &Rpc, from: Address, calls: &[Intent]) -> anyhow::Result<()> {
    let head = rpc.header(LATEST).await?;
    let sent = |call: &Intent| SentCall {
        from,
        call: Call { to: call.to.into(), value: call.value.to_be_bytes(), data: call.data.to_vec() },
    };
    let sent: Vec<_> = calls.iter().map(sent).collect();
    let results = rehearsal::simulate(rpc, head.hash, head.timestamp + 1, &sent).await.unwrap_or_else(|error| {
        system::eprintln!("warning: the file's transactions were not simulated: {error}");
        Vec::new()
    });
    let Some((call, result)) = calls.iter().zip(results).find(|(_, result)| !result.works()) else { return Ok(()) };
    let reason = result.reason();
    let reason = if reason.starts_with(&registry::InsufficientAttestations::SELECTOR) {
        format!(
            "the Safe's module registry has no attestation of this module. Get one from its attesters, change the \
             registry with the adapter's `setRegistry`, or use `workflow account new --owner {from}`"
        )
    } else if reason.starts_with(&DeploymentFailed::SELECTOR) {
        format!("the batch runs out of gas. {}. `publish --payer-key FILE` stores code and policy first", gas::LIMITS)
    } else {
        Decoder::standard().revert(&reason)
    };
    anyhow::bail!("{}: it would revert: {reason}", call.what)
}

/// The sender's next nonce, unless it is a contract. A pending transaction is not counted: it may be an earlier copy.
pub(crate) async fn next_nonce(rpc: &Rpc, from: Address) -> Result<Option<U256>, RpcError> {
    let code = rpc.code(from, LATEST).await?;
    // An EIP-7702 delegation is the only code with this prefix.
    if !code.is_empty() && !code.starts_with(&[0xef, 0x01]) {
        return Ok(None);
    }
    Ok(Some(U256::from(rpc.nonce(from, LATEST).await?)))
}

async fn write_unsigned(
    path: &Path,
    rpc: &Rpc,
    Origin { from, nonce, delegate }: Origin,
    calls: &[Intent],
) -> anyhow::Result<()> {
    // A mistyped path may be a keystore's.
    if system::has_content(path) {
        ensure!(has_transactions(path), "the file exists, and has other content");
    }
    let chain = rpc.chain();
    let transaction = |call: &Intent| json!({ "chainId": U256::from(chain), "from": from, "to": call.to, "value": call.value, "data": call.data });
    let mut transactions: Vec<Value> = calls.iter().map(transaction).collect();
    for (transaction, call) in transactions.iter_mut().zip(calls) {
        if let Some(gas) = gas_limit::large_upload_limit(rpc, call).await? {
            transaction["gas"] = json!(U256::from(gas));
        }
    }
    if let Some(first) = nonce {
        for (index, transaction) in transactions.iter_mut().enumerate() {
            transaction["nonce"] = json!(first + U256::from(index));
        }
    }
    if let Some((last, delegate)) = transactions.last_mut().zip(delegate) {
        last["type"] = json!("0x4");
        last["authorizationList"] = json!([{ "chainId": U256::from(chain), "address": delegate }]);
    }
    let file = json!({ "transactions": transactions });
    Ok(system::write_file(path, format!("{file:#}\n"))?)
}

pub(crate) fn has_transactions(path: &Path) -> bool {
    let read = |bytes: Vec<u8>| serde_json::from_slice::<Value>(&bytes).ok();
    let bytes = system::read_limited(path, system::MAX_FILE_BYTES);
    bytes.ok().and_then(read).is_some_and(|content| content["transactions"].is_array())
}

impl SigningFlags {
    /// Removes the file of an earlier command when there is nothing to write, so that it is not sent by mistake.
    pub(crate) fn discard(&self) -> anyhow::Result<()> {
        let Some(path) = self.file().filter(|path| system::is_file(path) && has_transactions(path)) else {
            return Ok(());
        };
        system::remove_file(path).with_context(|| format!("cannot remove the outdated {}", path.display()))
    }

    /// Writes the transactions, which `from` must send in this order. Those of `pause` and `revoke` can be kept for an emergency.
    pub(crate) async fn write(&self, rpc: &Rpc, from: Address, calls: &[Intent]) -> anyhow::Result<Option<Written>> {
        self.write_as(rpc, Origin { from, ..Origin::default() }, calls).await
    }

    /// As [`Self::write`], with nonces, for transactions whose repetition would publish or pay twice.
    pub(crate) async fn write_once(
        &self,
        rpc: &Rpc,
        from: Address,
        calls: &[Intent],
    ) -> anyhow::Result<Option<Written>> {
        let nonce = if self.unsigned.is_some() { next_nonce(rpc, from).await? } else { None };
        self.write_as(rpc, Origin { from, nonce, delegate: None }, calls).await
    }

    /// `None` if no file is requested.
    pub(crate) async fn write_as(
        &self,
        rpc: &Rpc,
        origin: Origin,
        calls: &[Intent],
    ) -> anyhow::Result<Option<Written>> {
        let Some(path) = self.file() else { return Ok(None) };
        let chain = rpc.chain();
        let from = origin.from;
        if self.safe_file.is_some() {
            simulate(rpc, from, calls).await.with_context(|| format!("{} was not written", path.display()))?;
        }
        let written = match self.safe_file {
            Some(_) => Batch { chain, safe: from, name: "Ditto workflow", calls }.write(path).map_err(Into::into),
            None => write_unsigned(path, rpc, origin, calls).await,
        };
        written.with_context(|| format!("cannot write {}", path.display()))?;
        let steps = calls.iter().map(|call| call.what.clone()).collect();
        Ok(Some(Written { path: path.to_owned(), origin, steps }))
    }
}
