//! Sends a plan's steps with a key, one after the other.

use std::collections::BTreeMap;

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, U256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{LATEST, RpcError};
use ditto_tx::offered_data_gas;
use ditto_tx::sender::{Sender, TRANSACTION_GAS};

use crate::decode;
use crate::endpoints::Endpoints;
use crate::error::{Error, Result};
use crate::plan::Step;

pub struct Wallet {
    endpoints: Endpoints,
    key: PrivateKeySigner,
    /// For the first step on each chain. They know the transactions that an interrupted run left pending.
    first_senders: BTreeMap<u64, Sender>,
    /// The block of the last step on each chain.
    last_blocks: BTreeMap<u64, u64>,
    /// The chains that had a pending transaction.
    interrupted: Vec<u64>,
}

impl Wallet {
    /// Call this before planning, so that a pending transaction is either part of the fork or known to the wallet.
    pub async fn open(endpoints: &Endpoints, key: PrivateKeySigner) -> Result<Self> {
        let mut wallet = Self {
            endpoints: endpoints.clone(),
            key,
            first_senders: BTreeMap::new(),
            last_blocks: BTreeMap::new(),
            interrupted: Vec::new(),
        };
        for chain in endpoints.chains() {
            let sender = wallet.sender(chain).await?;
            wallet.first_senders.insert(chain, sender);
            if wallet.has_pending(chain).await? {
                wallet.interrupted.push(chain);
            }
        }
        Ok(wallet)
    }

    #[must_use]
    pub fn address(&self) -> Address {
        self.key.address()
    }

    /// A sender with the current gas price.
    async fn sender(&self, chain: u64) -> Result<Sender> {
        let rpc = self.endpoints.for_chain(chain)?;
        let base_fee = rpc.header(LATEST).await?.base_fee();
        let sender = Sender::new(rpc.clone(), self.key.clone(), base_fee).await.map_err(Error::Send)?.for_command();
        Ok(match self.last_blocks.get(&chain) {
            Some(&block) => sender.after_block(block),
            None => sender,
        })
    }

    /// Checks that the key can pay for all steps, on each chain.
    pub async fn check_funds(&self, steps: &[Step]) -> Result<()> {
        for (&chain, sender) in &self.first_senders {
            let gas =
                |step: &Step| gas_limit(step).saturating_add(offered_data_gas(chain, step.data.len(), sender.fees()));
            let cost = |step: &Step| U256::from(gas(step)) * U256::from(sender.fees().max) + step.value;
            let needed: U256 = steps.iter().filter(|step| step.chain == chain).map(cost).sum();
            let balance = sender.balance().await?;
            if balance < needed {
                return Err(Error::Funds { sender: self.address(), chain, balance, needed });
            }
        }
        Ok(())
    }

    /// Sends a step and waits for its receipt. Returns the transaction's hash.
    pub async fn send(&mut self, step: &Step) -> Result<B256> {
        let sender = match self.first_senders.remove(&step.chain) {
            Some(sender) => sender,
            None => self.sender(step.chain).await?,
        };
        // The node is asked, because a chain may price gas differently from the fork.
        let gas = match sender.estimate(&step.intent()).await {
            Ok(gas) => gas,
            // An interrupted run's transaction may have been mined since planning. The sender finds its receipt.
            Err(RpcError::Reverted(_)) if self.interrupted.contains(&step.chain) => 0,
            Err(RpcError::Reverted(data)) => {
                return Err(Error::Refused { what: step.what.clone(), reason: decode::revert(&data) });
            }
            Err(error) => return Err(error.into()),
        };
        self.interrupted.retain(|chain| *chain != step.chain);
        let receipt = sender.send(&step.intent(), gas.max(gas_limit(step))).await.map_err(Error::Send)?;
        if let Some(block) = receipt.block_number {
            self.last_blocks.insert(step.chain, block);
        }
        Ok(receipt.transaction_hash)
    }

    async fn has_pending(&self, chain: u64) -> Result<bool> {
        let rpc = self.endpoints.for_chain(chain)?;
        Ok(rpc.nonce(self.address(), LATEST).await? < rpc.nonce(self.address(), BlockId::pending()).await?)
    }
}

/// The fork's gas, and a fifth for refunds and for the gas that calls withhold.
fn gas_limit(step: &Step) -> u64 {
    (step.gas + step.gas / 5).min(TRANSACTION_GAS.max(step.gas))
}
