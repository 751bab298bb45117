//! Pays the operators of a run: they certify their earnings, and the devnet claims these for them.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, U256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolCall;
use anyhow::ensure;
use ditto_chain::{Batcher, Rpc, SetReader};
use ditto_network::{Kind, govern};
use ditto_protocol::consent::SigningDomain;
use ditto_stake::bindings::treasury::Rewards;
use ditto_stake::rewards::{RewardsReader, RewardsState, Tree};
use serde_json::json;

use crate::anvil::{self, Chain};
use crate::setup::Network;
use crate::transactions::{Sender, TxGroup};

/// Short, so that a run has several epochs. Rates apply from the third one, in which the first slots begin.
const EPOCH_SECONDS: u32 = 4;
/// Wei for each executed operation.
const GWEI: u64 = 1_000_000_000;
const RATES: (u64, u64, u64) = (1_000 * GWEI, 3_000 * GWEI, 500 * GWEI);
/// Longest wait until the last slots' earnings are certified.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(200);

/// The rewards contract, and a reader of its state.
#[derive(Clone, Debug)]
pub struct Treasury {
    chain: Chain,
    books: RewardsReader,
}

impl Treasury {
    /// Adds rewards to the network, and funds them.
    ///
    /// # Errors
    /// Names the step that failed.
    pub async fn start(owner: &mut Sender, network: &Network, rpc: Arc<Rpc>) -> anyhow::Result<Self> {
        let (chain, contracts, governance) = (network.chain.clone(), &network.contracts, &network.governance);
        let rates = json!({ "performer_wei": RATES.0, "attesters_wei": RATES.1, "aggregator_wei": RATES.2 });
        governance
            .apply(json!({ "rewards": { "epoch_seconds": EPOCH_SECONDS, "rates": rates, "ceilings": rates } }))
            .await?;
        let ether = U256::from(GWEI * GWEI);
        governance
            .govern(move |planner, deployment| govern::fund(planner, deployment, Kind::Rewards, None, ether))
            .await?;
        owner.read_nonce().await?;
        let rewards = governance.address(Kind::Rewards)?;
        let domain = SigningDomain {
            chain_id: anvil::CHAIN_ID,
            attestation_center: contracts.attestation_center,
            entry_point: contracts.entry_point,
        };
        let sets = Arc::new(SetReader::new(rpc.clone(), contracts.obls, 0));
        let schedule = network.config.schedule();
        let books = RewardsReader { chain: Batcher::start(rpc, 10), sets, domain, schedule, rewards };
        Ok(Self { chain, books })
    }

    /// The target chain's id, and the contract.
    #[must_use]
    pub fn contract(&self) -> (u64, Address) {
        (anvil::CHAIN_ID, self.books.rewards)
    }

    /// Waits until the operators have certified everything up to `now`, claims all rewards, and returns the earnings of
    /// these accounts, in wei.
    ///
    /// # Errors
    /// When the operators do not certify it, or the contract refuses a claim.
    pub async fn pay_out(&self, now: u64, accounts: &[Address]) -> anyhow::Result<Vec<u64>> {
        let running = self.books.epochs().await?.at(now);
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        let sums = loop {
            let RewardsState { epoch, sums, .. } = self.books.standing().await?;
            if epoch >= running {
                break sums;
            }
            ensure!(
                tokio::time::Instant::now() < deadline,
                "the operators have certified their earnings up to epoch {epoch} only, and epoch {running} is long over"
            );
            tokio::time::sleep(POLL).await;
        };
        let list = sums.list();
        let tree = Tree::new(&list);
        // Claiming is permissionless.
        let mut sender = Sender::funded(&self.chain, PrivateKeySigner::random()).await?;
        let mut row = TxGroup::new(&self.chain);
        for (index, earned) in list.iter().enumerate() {
            let claim = Rewards::claimCall { earned: (*earned).into(), proof: tree.proof(index) }.abi_encode();
            let what = format!("claim what {} earned", earned.account);
            row.add(sender.call(what, self.books.rewards, U256::ZERO, claim, 300_000).await?).await?;
        }
        row.finish().await?;
        Ok(accounts.iter().map(|account| u64::try_from(sums.of(*account).total()).unwrap_or(u64::MAX)).collect())
    }
}
