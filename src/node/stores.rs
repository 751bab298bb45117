//! Opens an operator's stores in its `state_dir`.

use ditto_daemon::store::StoreError;
use ditto_protocol::clock::SlotClock;

use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::slashing_protection::Journal;
use crate::slot_state::in_flight::InFlight;

pub(super) fn journal(config: &OperatorConfig, keys: &Keys, clock: &SlotClock) -> anyhow::Result<Journal> {
    let identity = Journal::identity(&config.network.name, config.network.target_chain, &keys.consensus.public());
    // Nothing can have been signed before slot 0.
    Ok(Journal::open(&config.state_dir, &identity, &config.journal, clock.current().unwrap_or_default())?)
}

/// Opens the record of due times without an operation. Without it, an operator follows the majority, so neither a
/// damaged file nor a full disk stops it.
pub(super) fn in_flight(config: &OperatorConfig, keys: &Keys) -> InFlight {
    let network = format!("{}/eip155:{}", config.network.name, config.network.target_chain);
    let key = alloy::hex::encode(keys.consensus.public().to_bytes());
    match InFlight::open(&config.state_dir, &network, &key) {
        Ok(in_flight) => in_flight,
        Err(error @ StoreError::Damaged { .. }) => {
            tracing::warn!(%error, "the record of failed attempts starts again: this operator follows the majority for \
                some time");
            InFlight::recreate(&config.state_dir, &network, &key).unwrap_or_default()
        }
        Err(error) => {
            tracing::error!(%error, "cannot open the record of failed attempts; they are not persisted");
            InFlight::default()
        }
    }
}
