//! Released signatures that take the delegated signer's local key. The operator itself also accepts a remote signer.

use std::sync::Arc;

use alloy::primitives::Address;
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::Rpc;
use ditto_core::telemetry::Readiness;
use ditto_protocol::clock::SlotClock;
use ditto_settlement::tx::Account;

use crate::commands::executor::ExecutorTarget;
use crate::commands::keys::epoch::arrange_with;
use crate::config::{KeysConfig, OperatorConfig};
use crate::duties::activation::Presence;
use crate::duties::stake::{Commit, Report};
use crate::keyring::Keys;
use crate::observe::slot_stats::SlotStats;
use crate::observe::status::StatusSource;
use crate::transactions::SendFlags;

#[doc(hidden)]
pub fn signer(keys: &KeysConfig) -> anyhow::Result<PrivateKeySigner> {
    keys.local_signer()
}

#[doc(hidden)]
pub fn arrange(target: &ExecutorTarget, key: PrivateKeySigner, flags: &SendFlags) -> anyhow::Result<()> {
    arrange_with(target, key.into(), flags)
}

impl Presence {
    /// Activates the operator, and repeats that while it runs. `account` is shared with the other senders of this
    /// process that use the signer.
    #[must_use]
    pub fn begin(rpc: Arc<Rpc>, obls: Address, signer: PrivateKeySigner, account: Option<Arc<Account>>) -> Self {
        Self::with_signer(rpc, obls, signer.into(), account)
    }
}

impl Commit {
    /// Creates the stage. `chains` are the target chain and L1. `account` assigns the signer's nonces on the target
    /// chain, if other parts of the process send with it.
    #[must_use]
    pub fn new(chains: [Arc<Rpc>; 2], signer: PrivateKeySigner, account: Option<Arc<Account>>, report: Report) -> Self {
        Self::with_signer(chains, signer.into(), account, report)
    }
}

impl StatusSource {
    /// Creates the source with the components that exist from the start.
    #[must_use]
    pub fn new(
        config: &Arc<OperatorConfig>,
        clock: &SlotClock,
        stats: &Arc<SlotStats>,
        readiness: &Readiness,
        keys: &Keys,
    ) -> Self {
        let keys = Keys { consensus: keys.consensus.clone(), signer: keys.signer.clone().into() };
        Self::with_keys(config, clock, stats, readiness, &keys)
    }
}
