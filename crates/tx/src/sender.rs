//! Sends the transactions of one account, one after the other.
//!
//! Another process may use the same key: a standby operator submits with its delegated signer while `ditto-operator
//! activate` runs beside it. A transaction whose nonce was taken is signed again with a fresh one. Within one
//! process, one owner assigns the nonces, and every sender gets them from it ([`Sender::sharing`]).

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::eip2718::Encodable2718;
use alloy::network::{EthereumWallet, NetworkTransactionBuilder, TransactionBuilder};
use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::rpc::types::{TransactionReceipt, TransactionRequest};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail};
use ditto_chain::{Request, Rpc, RpcError};
use ditto_settlement::tx::{Account, NodeReply};
use serde_json::json;

/// Longest wait for a transaction to be mined.
const PATIENCE: Duration = Duration::from_secs(180);
/// Pause between two queries for a receipt, and before asking for a fresh nonce.
const PAUSE: Duration = Duration::from_millis(250);
/// Most signatures of one transaction when others take its nonces.
const TRIES: usize = 5;
/// Number of consecutive queries that show the nonce used but no receipt, after which another transaction is known
/// to have used it.
const LOST_POLLS: usize = 4;
/// EIP-7825: most gas of one transaction.
pub const TRANSACTION_GAS: u64 = ditto_protocol::network::NetworkConfig::TRANSACTION_GAS;

/// Fees per unit of gas.
#[derive(Clone, Copy, Debug)]
pub struct Fees {
    /// Highest total fee, in wei.
    pub max: u128,
    /// Tip for the block's proposer, in wei.
    pub priority: u128,
}

/// A transaction that is not signed yet.
#[derive(Clone, Debug)]
pub struct Intent {
    /// Purpose, for messages.
    pub what: String,
    /// Called contract.
    pub to: Address,
    pub value: U256,
    pub data: Bytes,
}

/// A transaction that an endpoint accepted.
#[derive(Clone, Copy, Debug)]
pub struct Sent {
    pub hash: B256,
    pub nonce: u64,
}

/// The address that pays for transactions. Their cost can be estimated without its key.
#[derive(Clone)]
pub struct Payer {
    rpc: Arc<Rpc>,
    address: Address,
    fees: Fees,
}

impl Payer {
    /// Reads the chain's gas prices for this address.
    pub async fn new(rpc: Arc<Rpc>, address: Address, base_fee: u128) -> Self {
        let asked = rpc.ask_for::<U256>(Request::new("eth_maxPriorityFeePerGas", &json!([]))).await;
        // Some clients lack the method. A tip of one gwei is enough on every chain.
        let priority = asked.map_or(1_000_000_000, |wei| wei.saturating_to::<u128>());
        // The base fee rises by at most an eighth per block, so twice the present fee lasts for six full blocks.
        let fees = Fees { max: base_fee.saturating_mul(2).saturating_add(priority), priority };
        Self { rpc, address, fees }
    }

    #[must_use]
    pub fn address(&self) -> Address {
        self.address
    }

    #[must_use]
    pub fn fees(&self) -> Fees {
        self.fees
    }

    /// Its balance, in wei.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn balance(&self) -> Result<U256, RpcError> {
        self.rpc.ask_for(Request::new("eth_getBalance", &json!([self.address, "latest"]))).await
    }

    /// Estimates a transaction's gas, and adds a fifth.
    ///
    /// # Errors
    /// When the transaction would fail.
    pub async fn estimate(&self, intent: &Intent) -> Result<u64, RpcError> {
        let asked = json!([{ "from": self.address, "to": intent.to, "value": intent.value, "data": intent.data }]);
        let gas = self.rpc.ask_for::<U64>(Request::new("eth_estimateGas", &asked)).await?.to::<u64>();
        Ok(gas.saturating_add(gas / 5))
    }
}

/// Sends transactions for one key.
pub struct Sender {
    rpc: Arc<Rpc>,
    wallet: EthereumWallet,
    payer: Payer,
    account: Option<Arc<Account>>,
}

impl Sender {
    /// Creates a sender for this chain.
    ///
    /// # Errors
    /// When the endpoint does not return gas prices.
    pub async fn new(rpc: Arc<Rpc>, key: PrivateKeySigner, base_fee: u128) -> anyhow::Result<Self> {
        let payer = Payer::new(rpc.clone(), key.address(), base_fee).await;
        Ok(Self { rpc, wallet: key.into(), payer, account: None })
    }

    /// The address that it sends from, for estimates.
    #[must_use]
    pub fn payer(&self) -> &Payer {
        &self.payer
    }

    /// Takes nonces from the account that other parts of this process send from, if there is one.
    #[must_use]
    pub fn sharing(self, account: Option<Arc<Account>>) -> Self {
        Self { account, ..self }
    }

    /// Address of the sending account.
    #[must_use]
    pub fn address(&self) -> Address {
        self.payer.address
    }

    #[must_use]
    pub fn fees(&self) -> Fees {
        self.payer.fees
    }

    /// The sender's balance, in wei.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn balance(&self) -> Result<U256, RpcError> {
        self.payer.balance().await
    }

    /// Estimates the transaction's gas, and adds a fifth.
    ///
    /// # Errors
    /// When the transaction would fail.
    pub async fn estimate(&self, intent: &Intent) -> Result<u64, RpcError> {
        self.payer.estimate(intent).await
    }

    /// Sends a transaction, and returns as soon as an endpoint accepts it.
    ///
    /// # Errors
    /// When no endpoint accepts it. The error names the transaction.
    pub async fn submit(&self, intent: &Intent, gas: u64) -> anyhow::Result<Sent> {
        let what = &intent.what;
        if gas > TRANSACTION_GAS {
            bail!("{what}: it takes {gas} gas, and a transaction may use at most {TRANSACTION_GAS} (EIP-7825)");
        }
        let mut tries = 1;
        loop {
            // Until an endpoint has the transaction, no other sender in this process gets a nonce.
            let turn = match &self.account {
                Some(account) => Some(account.turn(&self.rpc).await?),
                None => None,
            };
            let nonce = match &turn {
                Some(turn) => turn.nonce(),
                None => self.rpc.ask_for::<U64>(self.count("pending")).await?.to(),
            };
            let (hash, raw) = self.sign(intent, gas, nonce).await?;
            let sent = Sent { hash, nonce };
            let answer = self.rpc.ask(Request::new("eth_sendRawTransaction", &json!([raw]))).await;
            let handed = match &answer {
                Ok(_) => NodeReply::Yes,
                Err(RpcError::Node { message, .. }) => NodeReply::by(message),
                Err(_) => NodeReply::No,
            };
            // One endpoint may have accepted it without answering; the next one then reports the nonce as used.
            if handed == NodeReply::Yes || (handed == NodeReply::NonceTaken && self.is_mined(sent).await?) {
                if let Some(turn) = turn {
                    turn.used();
                }
                return Ok(sent);
            }
            // No endpoint accepted it, so it may be signed again.
            let again = matches!(handed, NodeReply::NonceTaken | NodeReply::Underpriced) && tries < TRIES;
            if let Err(error) = answer
                && !again
            {
                // An endpoint that does not answer may still have accepted it.
                let told = match error {
                    RpcError::Transport { .. } => {
                        format!(
                            "no endpoint confirmed that it accepted transaction {hash}; look it up before you send it again"
                        )
                    }
                    _ => "the endpoint does not accept the transaction".to_owned(),
                };
                return Err(error).with_context(|| format!("{what}: {told}"));
            }
            if let (Some(turn), NodeReply::NonceTaken) = (turn, handed) {
                turn.taken(self.rpc.ask_for::<U64>(self.count("latest")).await?.to());
            }
            tries += 1;
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Sends a transaction and waits until it is mined.
    ///
    /// # Errors
    /// When the transaction is not accepted, fails, takes too long, or loses its nonce to another one. The error
    /// names it.
    pub async fn send(&self, intent: &Intent, gas: u64) -> anyhow::Result<TransactionReceipt> {
        let sent = self.submit(intent, gas).await?;
        let mined = self.mined(&intent.what, sent).await;
        // Whatever the result: the nonce owner fills a nonce that stays unused.
        if let Some(account) = &self.account {
            account.settled(sent.nonce);
        }
        mined
    }

    /// Whether a transaction is mined although an endpoint reports its nonce as used. One query is not enough to
    /// say no: behind one provider, one machine may know the nonce while another does not have the receipt yet, and
    /// signing again would then repeat the transaction.
    async fn is_mined(&self, sent: Sent) -> Result<bool, RpcError> {
        for _ in 1..LOST_POLLS {
            if self.poll(sent).await?.0.is_some() {
                return Ok(true);
            }
            tokio::time::sleep(PAUSE).await;
        }
        Ok(self.poll(sent).await?.0.is_some())
    }

    async fn mined(&self, what: &str, sent: Sent) -> anyhow::Result<TransactionReceipt> {
        let Sent { hash, nonce } = sent;
        let deadline = tokio::time::Instant::now() + PATIENCE;
        let mut lost = 0;
        loop {
            let late = tokio::time::Instant::now() >= deadline;
            match self.poll(sent).await {
                Ok((Some(receipt), _)) if receipt.status() => return Ok(receipt),
                Ok((Some(_), _)) => bail!("{what}: transaction {hash} failed on the chain"),
                Ok((None, count)) => lost = if count > nonce { lost + 1 } else { 0 },
                Err(error) if late => return Err(error).with_context(|| format!("{what}: no receipt of {hash}")),
                Err(_) => {}
            }
            // Not sent again automatically: the transaction that replaced it may have had the same purpose.
            if lost == LOST_POLLS {
                bail!("{what}: another transaction took the nonce {nonce} of {hash}. If it is still needed, try again");
            }
            if late {
                bail!("{what}: transaction {hash} is in no block after {PATIENCE:?}; it may still get in");
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// The transaction's receipt, and the number of mined transactions of the account.
    async fn poll(&self, sent: Sent) -> Result<(Option<TransactionReceipt>, u64), RpcError> {
        let receipt = Request::new("eth_getTransactionReceipt", &json!([sent.hash]));
        // Sent together, both queries reach the same endpoint; in this order, the second sees the same state or a
        // later one.
        let mut answers = self.rpc.ask_all(vec![receipt, self.count("latest")]).await.into_iter();
        let shape = |cause: String| RpcError::shape(self.rpc.chain(), cause);
        let mut next = || answers.next().unwrap_or_else(|| Err(shape("no answer".to_owned())));
        let (receipt, count) = (next()?, next()?);
        let receipt = serde_json::from_str(receipt.get()).map_err(|error| shape(error.to_string()))?;
        let count = serde_json::from_str::<U64>(count.get()).map_err(|error| shape(error.to_string()))?;
        Ok((receipt, count.to()))
    }

    fn count(&self, block: &str) -> Request {
        Request::new("eth_getTransactionCount", &json!([self.payer.address, block]))
    }

    /// Returns the transaction's hash and its signed bytes.
    async fn sign(&self, intent: &Intent, gas: u64, nonce: u64) -> anyhow::Result<(B256, String)> {
        let signed = TransactionRequest::default()
            .with_from(self.payer.address)
            .with_to(intent.to)
            .with_value(intent.value)
            .with_input(intent.data.clone())
            .with_nonce(nonce)
            .with_chain_id(self.rpc.chain())
            .with_gas_limit(gas)
            .with_max_fee_per_gas(self.payer.fees.max)
            .with_max_priority_fee_per_gas(self.payer.fees.priority)
            .build(&self.wallet)
            .await
            .with_context(|| format!("{}: cannot be signed", intent.what))?;
        Ok((*signed.tx_hash(), alloy::hex::encode_prefixed(signed.encoded_2718())))
    }
}

#[cfg(test)]
mod tests;
