//! Pays the operators of a run: they certify their earnings, and the devnet claims these for them.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, U256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolValue};
use anyhow::ensure;
use ditto_chain::{Batcher, Rpc, SetReader};
use ditto_protocol::consent::SigningDomain;
use ditto_stake::bindings::handler::InternalTaskHandler::setRewardsCall;
use ditto_stake::bindings::treasury::Rewards;
use ditto_stake::rewards::{RewardsReader, Standing, Tree};

use crate::anvil::{self, Chain};
use crate::setup::Network;
use crate::transactions::{Sender, TxGroup};

/// Short, so that a run has several epochs. Rates apply from the third one, in which the first slots begin.
const EPOCH_SECONDS: u32 = 4;
/// Wei for each executed operation.
const GWEI: u64 = 1_000_000_000;
const RATES: (u64, u64, u64) = (1_000 * GWEI, 3_000 * GWEI, 500 * GWEI);
/// Attesters must be silent in one of this many batches: rarely, because in a small network each vote counts.
const ATTENTION: u16 = 1_024;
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
    /// Deploys and funds the contract, and registers it with the `InternalTaskHandler`.
    ///
    /// # Errors
    /// Names the step that failed.
    pub async fn start(owner: &mut Sender, network: &Network, handler: Address, rpc: Arc<Rpc>) -> anyhow::Result<Self> {
        let (chain, contracts) = (network.chain.clone(), &network.contracts);
        let mut row = TxGroup::new(&chain);
        let arguments = (owner.address(), handler, contracts.attestation_center, EPOCH_SECONDS, RATES);
        let (rewards, pending) = owner.deploy("Rewards", &Rewards::BYTECODE, arguments.abi_encode_params()).await?;
        row.add(pending).await?;
        let (performer, attesters, aggregator) = RATES;
        let rates = Rewards::Rates { performer, attesters, aggregator };
        let definition = network.config.task_definition;
        let set_rates = Rewards::setRatesCall { taskDefinitionId: definition, rates, attention: ATTENTION };
        let ether = U256::from(GWEI) * U256::from(GWEI);
        for (what, to, value, data) in [
            (
                "name the contract that pays operators",
                handler,
                U256::ZERO,
                setRewardsCall { rewards_: rewards }.abi_encode(),
            ),
            ("set what operators earn", rewards, U256::ZERO, set_rates.abi_encode()),
            ("fund the operators' pay", rewards, ether, Vec::new()),
        ] {
            row.add(owner.call(what, to, value, data, 200_000).await?).await?;
        }
        row.finish().await?;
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
            let Standing { epoch, sums, .. } = self.books.standing().await?;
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
