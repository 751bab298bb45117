//! The readiness check `peers`: whether this operator is connected to the aggregator.

use std::sync::Arc;

use ditto_core::doctor::ports::NOT_IN_THE_SET;
use ditto_core::telemetry::Check;
use ditto_p2p::Network;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;

/// Keeps the readiness check for peers up to date, and checks peers again when the set changes.
pub(crate) fn follow(
    network: Network,
    (sets, key): (AcceptedSets, PublicKey),
    (set_changed, mut apart): (Arc<Notify>, watch::Receiver<Option<String>>),
    ready: Check,
    stop: CancellationToken,
) {
    tokio::spawn(async move {
        let mut peers = network.watch_peers();
        loop {
            let aggregator = peers.borrow_and_update().iter().any(|peer| peer.role.is_aggregator());
            ready.set((!aggregator).then(|| {
                let member = sets.get().current().is_some_and(|set| set.by_key(&key).is_some());
                let why = apart.borrow_and_update().as_ref().map(|why| format!(": {why}")).unwrap_or_default();
                if member || !why.is_empty() {
                    return format!("not connected to the aggregator{why}");
                }
                format!("{NOT_IN_THE_SET}: peers admit only its members, and this operator watches until it is one. `ditto-operator doctor` shows what is missing, or that it was convicted")
            }));
            tokio::select! {
                () = stop.cancelled() => return,
                () = set_changed.notified() => network.recheck(),
                changed = peers.changed() => if changed.is_err() { return },
                Ok(()) = apart.changed() => {}
            }
        }
    });
}
