//! The released interface to challenges. `ditto_settlement` implements them, because the aggregator challenges too.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{ContractsConfig, Rpc};
pub use ditto_settlement::evidence::record_paths as files;
use ditto_settlement::tx::Account;
use ditto_settlement::{self, ChallengesConfig};
pub use ditto_settlement::{Answer, Challenger, Reason, SlasherClient};
use ditto_tx::Signer;
use tokio_util::sync::CancellationToken;

/// Challenges operators that this node has seen contradict themselves, without a budget.
pub struct Watcher {
    /// The target chain.
    pub chain: Arc<Rpc>,
    pub contracts: ContractsConfig,
    pub slasher: SlasherClient,
    pub state_dir: PathBuf,
    /// Delay between one challenger and the next, because only the first one convicts.
    pub step: Duration,
    /// The delegated signer, which pays.
    pub signer: Signer,
    /// Assigns its nonces, if other parts of the process send with it.
    pub account: Option<Arc<Account>>,
}

impl Watcher {
    /// Looks for new records, until `stop`.
    pub async fn follow(self, stop: CancellationToken) {
        let Self { chain, contracts, slasher, state_dir, step, signer, account } = self;
        let config = ChallengesConfig::default();
        let slasher = Some(slasher);
        internal::Watcher { chain, contracts, slasher, state_dir, step, signer, account, config }.follow(stop).await;
    }
}
