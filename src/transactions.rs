//! Shows a transaction to one of the network's contracts, and sends it on request.
//!
//! Nothing is sent without `--send`. With it, the user must confirm in the terminal or pass `--yes`.

use std::sync::Arc;

use alloy::primitives::utils::{format_ether, format_units};
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{Revert, SolCall, SolError, SolInterface};
use anstream::println;
use anyhow::{Context, bail};
use clap::Args;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{EthCall, Header, LATEST, Rpc, RpcError, at};
use ditto_executor::contracts::DittoEntryPoint::DittoEntryPointErrors;
use ditto_host::terminal::{BOLD, DIM, GOOD, WARNING};
use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerErrors;
use ditto_stake::bindings::treasury::Rewards::RewardsErrors;
use ditto_stake::explain_revert;
use ditto_tx::Signer;
use ditto_tx::sender::{Intent, Payer, REPLACEMENT_NOTE, Sender};
use serde_json::{Value, json};

use crate::config::OperatorConfig;
use crate::membership::Step;

/// Whether to send, and the output format.
#[derive(Args)]
pub struct SendFlags {
    /// Send the transaction. Without this flag, it is only shown.
    #[arg(long)]
    pub send: bool,
    /// Send without asking.
    #[arg(long, short, requires = "send")]
    pub yes: bool,
    /// Print JSON. With `--send`, requires `--yes`.
    #[arg(long)]
    pub json: bool,
}

/// The sender, with or without its key.
pub(crate) struct Caller {
    pub address: Address,
    pub key: Option<Signer>,
    /// Its role for the operator.
    pub role: &'static str,
}

/// A contract call, and the texts that describe it to the user.
pub(crate) struct Call<'a> {
    /// What the call does, in words.
    pub what: &'a str,
    /// The contract and function, such as `OBLS.register`.
    pub name: &'a str,
    pub data: Vec<u8>,
    /// The next steps.
    pub next: &'a str,
}

impl<'a> Call<'a> {
    pub fn from_step(step: &'a Step, name: &'a str, next: &'a str) -> Self {
        Self { what: &step.intent.what, name, data: step.intent.data.to_vec(), next }
    }
}

impl Step {
    /// Sends it without asking, and returns the hash of the mined transaction.
    ///
    /// # Errors
    /// Explains why the contract would refuse it, or names the transaction that failed.
    pub async fn send(&self, sender: &Sender) -> anyhow::Result<B256> {
        let gas = sender.estimate(&self.intent).await.map_err(|error| refused(error, self.function))?;
        Ok(sender.send(&self.intent, gas).await?.transaction_hash)
    }
}

/// A contract at one block, read before anything is sent.
pub(crate) struct ContractView {
    pub rpc: Arc<Rpc>,
    /// The contract that is called.
    pub address: Address,
    /// Its name.
    name: &'static str,
    block: Header,
}

impl ContractView {
    pub async fn connect(config: &OperatorConfig) -> anyhow::Result<Self> {
        let target = config.network.target_chain;
        let obls = config.contracts().context("the target chain names no contracts")?.obls;
        let chain = config.chains.get(&target).context("the target chain has no table")?;
        let rpc = Arc::new(Rpc::new(target, chain)?);
        // On the wrong chain, the transaction would be useless but still cost money.
        rpc.check_chain_ids().await?;
        let view = Self::obls(rpc, obls).await?;
        let code: Bytes = view.rpc.code(obls, at(view.block.hash)).await?;
        if code.is_empty() {
            bail!("there is no contract at {obls} on chain {target}: correct `chains.{target}.contracts.obls`");
        }
        Ok(view)
    }

    /// A view of OBLS at the chain's latest block.
    pub async fn obls(rpc: Arc<Rpc>, address: Address) -> anyhow::Result<Self> {
        Self::latest(rpc, address, "OBLS").await
    }

    /// A view of any contract at the chain's latest block.
    pub async fn latest(rpc: Arc<Rpc>, address: Address, name: &'static str) -> anyhow::Result<Self> {
        let block = rpc.header(LATEST).await?;
        Ok(Self { rpc, address, name, block })
    }

    /// The hash of the view's block.
    pub fn block(&self) -> B256 {
        self.block.hash
    }

    /// The Unix time of the view's block.
    pub fn time(&self) -> u64 {
        self.block.timestamp
    }

    /// Calls the contract.
    pub async fn ask<C: SolCall>(&self, call: &C) -> anyhow::Result<C::Return> {
        let answer = self.rpc.call(self.address, call, self.block.hash).await;
        answer.with_context(|| format!("{} does not answer", self.name))
    }

    /// Estimates costs for this address, at the current gas price.
    pub async fn payer(&self, address: Address) -> Payer {
        Payer::new(self.rpc.clone(), address, self.block.base_fee()).await
    }

    /// A sender with this key, at the current gas price.
    pub async fn sender(&self, key: Signer) -> anyhow::Result<Sender> {
        Sender::with_signer(self.rpc.clone(), key, self.block.base_fee()).await
    }

    /// A controller's registration at OBLS; `None` when it is not registered.
    pub async fn operator(&self, controller: Address) -> anyhow::Result<Option<OBLS::operatorOfReturn>> {
        let found = self.rpc.call(self.address, &OBLS::operatorOfCall { controller }, self.block.hash).await;
        let found = found.context("cannot read the registration from OBLS")?;
        Ok((!found.member.key.is_empty()).then_some(found))
    }

    /// The controller of this delegated signer; zero if there is none.
    pub async fn controller_of(&self, signer: Address) -> anyhow::Result<Address> {
        let found = self.rpc.call(self.address, &OBLS::controllerOfCall { signer }, self.block.hash).await;
        found.context("cannot read the signer's controller from OBLS")
    }
}

/// Reports that nothing has to be sent.
pub(crate) fn already(flags: &SendFlags, message: &str, as_json: &Value) -> anyhow::Result<()> {
    if flags.json {
        println!("{}", serde_json::to_string_pretty(as_json)?);
    } else {
        println!("{GOOD}{message}{GOOD:#}: nothing to do");
    }
    Ok(())
}

/// Shows the transaction, and sends it if requested.
pub(crate) async fn carry_out(
    flags: &SendFlags,
    view: &ContractView,
    caller: &Caller,
    call: Call<'_>,
) -> anyhow::Result<()> {
    carry_out_claim(flags, view, caller, call, None).await
}

/// As [`carry_out`], but refuses to send if the gas may cost more than the `claimed` wei.
pub(crate) async fn carry_out_claim(
    flags: &SendFlags,
    view: &ContractView,
    caller: &Caller,
    call: Call<'_>,
    claimed: Option<U256>,
) -> anyhow::Result<()> {
    let ContractView { rpc, address, name: contract, block } = view;
    let Call { what, name, data, next } = call;
    let intent = Intent { what: what.to_owned(), to: *address, value: U256::ZERO, data: data.into() };
    let call = EthCall::new(intent.to, intent.data.clone()).sent_by(caller.address);
    let estimate = rpc.estimate_gas(&call, None).await.map_err(|error| refused(error, contract))?;
    // Unused gas is not paid, and the execution may need more by the time it is mined.
    let gas = estimate.saturating_add(estimate / 5);
    let base_fee = block.base_fee();
    // Without a key, the sender is only used for its fee estimate; a Safe chooses its own fees.
    let sender = match &caller.key {
        Some(key) => Some(view.sender(key.clone()).await?.for_command()),
        None => None,
    };
    let price = sender.as_ref().map_or(base_fee.saturating_mul(2), |sender| sender.fees().max.into());
    let cost = U256::from(gas).saturating_mul(U256::from(price));
    if claimed.is_some_and(|claimed| cost > claimed) {
        let loss = format!(
            "the gas may cost {} ether, which is more than the claim pays. Earnings add up, so claim later, or add \
             `--accept-loss`",
            format_ether(cost)
        );
        if flags.send {
            bail!("nothing was sent: {loss}");
        }
        eprintln!("warning: {loss}");
    }
    let balance: U256 = rpc.balance(caller.address, LATEST).await?;
    let mut report = json!({
        "chain": rpc.chain(), "call": name, "from": caller.address, "to": intent.to, "value": "0", "data": intent.data,
        "gas": gas, "max_fee_per_gas_wei": price.to_string(), "max_cost_wei": cost.to_string(),
        "balance_wei": balance.to_string(),
    });
    if !flags.json {
        println!("{BOLD}{what}{BOLD:#}\n");
        println!("  chain  {}", rpc.chain());
        println!("  call   {name}");
        println!("  from   {}   {DIM}the {}{DIM:#}", caller.address, caller.role);
        println!("  to     {}   {DIM}{contract}{DIM:#}", intent.to);
        println!("  value  0\n  data   {}", intent.data);
        println!("  gas    {gas} at most, at {} gwei at most", format_units(price, "gwei")?);
        println!("  cost   {} ether at most; the {} has {}", format_ether(cost), caller.role, format_ether(balance));
        println!("         {DIM}{REPLACEMENT_NOTE}{DIM:#}\n");
    }
    let sender = match sender {
        Some(sender) if flags.send => sender,
        _ => {
            if flags.json {
                println!("{}", serde_json::to_string_pretty(&report)?);
            } else if caller.key.is_some() {
                println!("{WARNING}nothing was sent{WARNING:#}: `--send` sends it");
            } else {
                println!("Anybody may see this; only the {} can send it.", caller.role);
            }
            return Ok(());
        }
    };
    if balance < cost {
        let missing = format_ether(cost - balance);
        bail!("the {} {} has too little: send it {missing} ether more", caller.role, caller.address);
    }
    if !flags.yes && !confirmed(flags.json)? {
        bail!("nothing was sent");
    }
    let receipt = sender.send(&intent, gas).await?;
    let hash = receipt.transaction_hash;
    let used = receipt.gas_used;
    if flags.json {
        report["transaction"] = json!(hash);
        report["block"] = json!(receipt.block_number);
        report["gas_used"] = json!(used);
        println!("{}", serde_json::to_string_pretty(&report)?);
    } else {
        let block = receipt.block_number.unwrap_or_default();
        println!("{GOOD}done{GOOD:#}  transaction {hash} in block {block}, {used} gas\n{next}");
    }
    Ok(())
}

/// Explains a failed gas estimate, with the contract's own reason if it has one.
pub(crate) fn refused(error: RpcError, contract: &str) -> anyhow::Error {
    let RpcError::Reverted(data) = &error else {
        return anyhow::Error::new(error).context("the node returns no gas estimate");
    };
    if let Some(why) =
        explain_revert(data).or_else(|| Revert::abi_decode(data).ok().map(|revert| format!("{:?}", revert.reason)))
    {
        return anyhow::anyhow!("{contract} would refuse it: {why}");
    }
    if let Ok(why) = DittoEntryPointErrors::abi_decode(data) {
        return anyhow::anyhow!("{contract} would refuse it: {why:?}");
    }
    if let Ok(why) = ditto_stake::bindings::slasher::Slasher::SlasherErrors::abi_decode(data) {
        return anyhow::anyhow!("{contract} would refuse it: {why:?}");
    }
    if let Ok(why) = RewardsErrors::abi_decode(data) {
        return anyhow::anyhow!("{contract} would refuse it: {why:?}");
    }
    if let Ok(why) = ChallengeManagerErrors::abi_decode(data) {
        return anyhow::anyhow!("{contract} would refuse it: {why:?}");
    }
    match OBLS::OBLSErrors::abi_decode(data) {
        Ok(OBLS::OBLSErrors::KeyInUse(_)) => {
            anyhow::anyhow!(
                "OBLS would refuse it: that consensus key is another controller's. Each operator has one of its own"
            )
        }
        Ok(OBLS::OBLSErrors::SignerInUse(_)) => {
            anyhow::anyhow!("OBLS would refuse it: that signer is another operator's. Each operator has one of its own")
        }
        Ok(why) => anyhow::anyhow!("OBLS would refuse it: {why:?}"),
        Err(_) => anyhow::Error::new(error).context(format!("{contract} would refuse it")),
    }
}

pub(crate) fn confirmed(json: bool) -> anyhow::Result<bool> {
    let answer = if json { None } else { ditto_host::confirm("Send?")? };
    answer.context("pass `--yes` to send: cannot ask for confirmation here")
}

pub(crate) fn block_on(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}
