//! Sends the setup's transactions in groups ([`TxGroup`]), with locally counted nonces, so that many share a block.
//! Each has a name for error messages.

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, Bytes, TxKind, U256};
use alloy::providers::Provider;
use alloy::providers::ext::DebugApi;
use alloy::rpc::types::trace::geth::{CallConfig, GethDebugTracingOptions, GethTrace};
use alloy::rpc::types::{TransactionReceipt, TransactionRequest};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail, ensure};
use ditto_chain::{ChainConfig, Rpc};
use ditto_operator::membership::Step;
use ditto_protocol::network::NetworkConfig;
use ditto_tx::{Account, Broadcast, Call, FeeRule, Fees, InMemory, NodeReply, Poll, Submission, Transmitter};

use crate::anvil::{CHAIN_ID, Chain, is_unknown_method};

/// Far above the fee of an almost empty chain, so no transaction is replaced.
const FEES: Fees = Fees { max: 50_000_000_000, priority: 1_000_000_000 };
const FEE_RULE: FeeRule = FeeRule { bump_percent: 0, ceiling: FEES.max, underpriced_retries: 0 };
/// The gas limit of the setup's largest transaction.
pub(crate) const LARGEST_GAS: u64 = 15_000_000;
/// Under Glamsterdam, stored code costs up to this many times as much gas as before. Storage slots rise by less.
const STORAGE_FACTOR: u64 = 8;
/// geth refuses a transaction that offers more than this in fees.
const FEE_CAP: u64 = 10_u64.pow(18);
/// Initial funds of a setup account: enough for everything, including deposits.
const FUNDS: u128 = 1_000_000 * 10_u128.pow(18);
/// Timeout for a request, and for the next transaction of a group.
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub struct Sender {
    rpc: Arc<Rpc>,
    account: Account,
    /// The block gas limit, if the chain has Glamsterdam's rules.
    forked_block_gas: Option<u64>,
}

/// A transaction in flight.
#[derive(Clone, Debug)]
pub struct Pending {
    what: String,
    rpc: Arc<Rpc>,
    from: Address,
    submission: Submission,
}

/// A group of transactions in flight, which certainly fits one block. Anvil drops transactions that do not fit,
/// together with all later ones of the same account.
#[derive(Debug)]
pub struct TxGroup {
    chain: Chain,
    open: Vec<Pending>,
    /// The block gas that the pending transactions leave.
    room: u64,
    receipts: Vec<TransactionReceipt>,
}

impl TxGroup {
    #[must_use]
    pub fn new(chain: &Chain) -> Self {
        Self { chain: chain.clone(), open: Vec::new(), room: 0, receipts: Vec::new() }
    }

    /// Adds a sent transaction; waits for all of them when they could fill a block.
    ///
    /// # Errors
    /// Names the first one that failed.
    pub async fn add(&mut self, pending: Pending) -> anyhow::Result<()> {
        if self.open.is_empty() {
            self.room = self.chain.block_gas().await?;
        }
        self.room = self.room.saturating_sub(pending.submission.gas);
        self.open.push(pending);
        if self.room < LARGEST_GAS { self.settle().await } else { Ok(()) }
    }

    /// Waits until all are mined; returns the receipts in the order of sending.
    ///
    /// # Errors
    /// Names the first failed one, with its revert reason.
    pub async fn finish(mut self) -> anyhow::Result<Vec<TransactionReceipt>> {
        self.settle().await?;
        Ok(self.receipts)
    }

    pub(crate) async fn settle(&mut self) -> anyhow::Result<()> {
        let open = std::mem::take(&mut self.open);
        self.receipts.extend(confirm(&self.chain, &open).await?);
        Ok(())
    }
}

impl Sender {
    /// A sender with exclusive use of this key, funded by the chain.
    ///
    /// # Errors
    /// When the chain does not respond.
    pub async fn funded(chain: &Chain, key: PrivateKeySigner) -> anyhow::Result<Self> {
        fund(chain, key.address()).await?;
        let config = ChainConfig::new(vec![chain.url.clone().into()]);
        let rpc = Arc::new(Rpc::new(CHAIN_ID, &ChainConfig { timeout_ms: TIMEOUT.as_secs() * 1000, ..config })?);
        let head = chain.provider.get_block(BlockId::latest()).await?.context("the chain has no block")?.header;
        let forked_block_gas = head.block_access_list_hash.map(|_| head.gas_limit);
        let sender = Self { rpc, account: Account::new(key, CHAIN_ID, []), forked_block_gas };
        sender.read_nonce().await.map(|()| sender)
    }

    /// Continues after the key's mined transactions, whoever sent them.
    pub(crate) async fn read_nonce(&self) -> anyhow::Result<()> {
        self.account.taken(self.account.mined(&self.rpc).await.context("cannot fetch the nonce")?);
        Ok(())
    }

    /// Its address.
    #[must_use]
    pub fn address(&self) -> Address {
        self.account.address()
    }

    /// The address of a contract that this sender deploys after `after` further transactions.
    #[must_use]
    pub fn deploys_at(&self, after: u64) -> Address {
        self.address().create(self.account.next_nonce().unwrap_or_default() + after)
    }

    /// Sends a call.
    ///
    /// # Errors
    /// When the chain refuses it.
    pub async fn call(
        &mut self,
        what: impl Into<String>,
        to: Address,
        value: U256,
        data: Vec<u8>,
        gas: u64,
    ) -> anyhow::Result<Pending> {
        self.send(what.into(), Call { value, ..Call::new(to, data.into(), gas) }).await
    }

    /// Deploys a contract; returns its future address.
    ///
    /// # Errors
    /// When the chain refuses it.
    pub async fn deploy(
        &mut self,
        what: &str,
        bytecode: &Bytes,
        arguments: Vec<u8>,
    ) -> anyhow::Result<(Address, Pending)> {
        let at = self.deploys_at(0);
        let code = [bytecode.as_ref(), &arguments].concat();
        // Storing code costs 200 gas per byte and calldata 18; the rest is for constructors.
        let gas = 250 * code.len() as u64 + 1_500_000;
        let call = Call { to: TxKind::Create, value: U256::ZERO, data: code.into(), gas, cancels: false };
        Ok((at, self.send(format!("deploy {what}"), call).await?))
    }

    /// Adapts a limit that suffices before Glamsterdam. Afterwards, the gas beyond the transaction cap pays for
    /// storage, so the limits of inner calls can stay as they are.
    fn gas_limit(&self, gas: u64) -> u64 {
        self.forked_block_gas.map_or(gas, |block| block.min(NetworkConfig::TRANSACTION_GAS + STORAGE_FACTOR * gas))
    }

    async fn send(&self, what: String, call: Call) -> anyhow::Result<Pending> {
        let call = Call { gas: self.gas_limit(call.gas), ..call };
        let fees = Fees { max: FEES.max.min(FEE_CAP / call.gas.max(1)), ..FEES };
        let (account, broadcast) = (&self.account, &Broadcast::public(self.rpc.clone()));
        let guard = account.turn(&self.rpc).await?;
        let mut submission = Submission::prepared(guard.nonce(), call.gas, 1);
        let transmitter = Transmitter { account, broadcast, store: InMemory, rule: FEE_RULE };
        let response = transmitter.send(None, &mut submission, &call, fees, 0).await.with_context(|| what.clone())?;
        if let Some(error) = response.error.filter(|_| response.reply != NodeReply::Yes) {
            return Err(error).with_context(|| format!("the chain rejected: {what}"));
        }
        guard.used();
        // Nothing fills gaps here, so the account need not remember the nonce.
        account.settled(submission.nonce);
        Ok(Pending { what, rpc: self.rpc.clone(), from: account.address(), submission })
    }
}

/// Funds a key, and sends its steps as `ditto-operator --send` does: each waits for its block.
pub(crate) async fn send_steps(chain: &Chain, key: &PrivateKeySigner, steps: &[Step]) -> anyhow::Result<()> {
    fund(chain, key.address()).await?;
    let config =
        ChainConfig { timeout_ms: TIMEOUT.as_secs() * 1000, ..ChainConfig::new(vec![chain.url.clone().into()]) };
    let rpc = Arc::new(Rpc::new(chain.provider.get_chain_id().await?, &config)?);
    let sender = ditto_tx::sender::Sender::new(rpc, key.clone(), chain.provider.get_gas_price().await?).await?;
    for step in steps {
        step.send(&sender).await?;
    }
    Ok(())
}

/// Funds an address. On another client than anvil, the node's first unlocked account pays.
///
/// # Errors
/// When the node refuses.
pub async fn fund(chain: &Chain, address: Address) -> anyhow::Result<()> {
    let set = chain.provider.raw_request::<_, ()>("anvil_setBalance".into(), (address, U256::from(FUNDS)));
    match set.await {
        Err(error) if is_unknown_method(&error) => {
            transfer_funds(chain, address).await.with_context(|| format!("the node does not fund {address}"))
        }
        result => result.with_context(|| format!("anvil does not fund {address}")),
    }
}

async fn transfer_funds(chain: &Chain, to: Address) -> anyhow::Result<()> {
    let from = *chain.provider.get_accounts().await?.first().context("it has no unlocked account")?;
    let transfer = TransactionRequest::default().from(from).to(to).value(U256::from(FUNDS));
    // A script may send from the same account. With a lower tip, its transaction cannot take this one's nonce.
    let transfer = transfer.max_priority_fee_per_gas(FEES.priority.into());
    let receipt = chain.provider.send_transaction(transfer).await?.with_timeout(Some(TIMEOUT)).get_receipt().await?;
    ensure!(receipt.status(), "the transfer reverted");
    Ok(())
}

async fn confirm(chain: &Chain, pending: &[Pending]) -> anyhow::Result<Vec<TransactionReceipt>> {
    let mut receipts = Vec::with_capacity(pending.len());
    for Pending { what, rpc, from, submission } in pending {
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        let receipt = loop {
            let poll = Poll::<TransactionReceipt>::ask(rpc, *from, submission.hashes()).await;
            match poll.with_context(|| format!("no receipt: {what}"))?.receipt(submission) {
                Some(receipt) => break receipt.clone(),
                None if tokio::time::Instant::now() < deadline => {}
                None => bail!("not mined within {TIMEOUT:?}: {what}"),
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        };
        if !receipt.status() {
            bail!(
                "failed on chain: {what} ({} gas used): {}",
                receipt.gas_used,
                reason(chain, receipt.transaction_hash).await
            );
        }
        receipts.push(receipt);
    }
    Ok(receipts)
}

/// Why a transaction failed, from its trace: the deepest failed frame.
async fn reason(chain: &Chain, hash: B256) -> String {
    let options = GethDebugTracingOptions::call_tracer(CallConfig::default());
    let Ok(GethTrace::CallTracer(mut frame)) = chain.provider.debug_trace_transaction(hash, options).await else {
        return "no trace".into();
    };
    while let Some(failed) = frame.calls.iter().position(|call| call.error.is_some()) {
        frame = frame.calls.swap_remove(failed);
    }
    format!(
        "{} at {} with {}",
        frame.revert_reason.or(frame.error).unwrap_or_else(|| "an unknown reason".into()),
        frame.to.unwrap_or_default(),
        frame.output.unwrap_or_default()
    )
}

/// Converts a number that is always small.
#[must_use]
pub fn u64_of(number: U256) -> u64 {
    number.saturating_to()
}
