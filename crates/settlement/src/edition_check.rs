//! Tells a node's owner when the network is outside this release's edition.
//!
//! Such a node keeps running, so that it takes up its work in the edition's first slot.

use std::time::Duration;

use ditto_announcement::Announcement;
use ditto_protocol::clock::{Clock, SlotClock, SystemClock};
use ditto_protocol::edition::{EDITION, OutsideEdition};
use ditto_protocol::network::{Adopted, NetworkConfig, announced_route};
use ditto_service::doctor::Findings;
use ditto_service::doctor::chain::Chains;
use ditto_telemetry::Check;

/// Pause between two checks: less than the shortest slot.
const INTERVAL: Duration = Duration::from_millis(250);

/// Fails `check` in slots outside the edition, until it is dropped. `network` must follow the announcement.
pub async fn watch(network: NetworkConfig, clock: SlotClock, check: Check) {
    loop {
        let is_announcement_read = announced_route(&network.adopted).is_some();
        match network.editions().check(clock.current().unwrap_or_default()) {
            Ok(()) => check.ready(),
            Err(OutsideEdition::Unannounced) if !is_announcement_read => {
                check.not_ready("reading the network's announcement");
            }
            Err(outside) => check.not_ready(outside.to_string()),
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Reports whether the current slot is in the edition, for `doctor`.
pub async fn examine(findings: &mut Findings, network: &NetworkConfig, chains: &Chains) {
    const SECTION: &str = "network";
    const WHAT: &str = "edition";
    let announced = with_announcement(network, chains).await;
    let slot = network.schedule().slot_at_ms(SystemClock.now_ms()).unwrap_or_default();
    match announced.as_ref().unwrap_or(network).editions().check(slot) {
        Ok(()) => findings.ok(SECTION, WHAT, format!("the network is in edition {EDITION}, which this release runs")),
        Err(OutsideEdition::Unannounced) if announced.is_none() => {
            findings.skip(SECTION, WHAT, "needs the network's announcement");
        }
        Err(outside) => findings.fail(SECTION, WHAT, outside.to_string(), "Until then, this node only waits."),
    }
}

/// The rules as a running node has them; `None` if no endpoint returns the announcement.
pub async fn with_announcement(network: &NetworkConfig, chains: &Chains) -> Option<NetworkConfig> {
    let target = chains.get(&network.target_chain)?;
    let center = target.contracts?.attestation_center;
    for node in &target.rpc {
        if let Ok(announcement) = Announcement::read(node, center).await
            && announcement.chain == network.target_chain
        {
            // A plain clone would share what it adopts with the configuration.
            let network = NetworkConfig { adopted: Adopted::default(), ..network.clone() };
            announcement.adopt(&network);
            return Some(network);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use ditto_fixtures::{ManualClock, middle_of};
    use ditto_protocol::edition::EditionStarts;
    use ditto_protocol::network::await_route;
    use ditto_telemetry::Readiness;

    use super::*;

    /// The check's failure in a slot.
    async fn failure(network: &NetworkConfig, slot: u64) -> Option<String> {
        let check = Readiness::new().check("edition");
        let clock = SlotClock::new(network.schedule(), ManualClock::at(middle_of(slot)));
        tokio::time::timeout(INTERVAL / 2, watch(network.clone(), clock, check.clone())).await.unwrap_err();
        check.failure()
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_is_ready_only_in_its_edition() {
        let mut network = ditto_fixtures::network();
        EditionStarts::from_fn(|edition| Some(if edition > EDITION { 200 } else { 100 })).configure(&mut network);
        assert_eq!(failure(&network, 99).await, Some(OutsideEdition::NotBegun { from: 100 }.to_string()));
        assert_eq!(failure(&network, 100).await, None);
        assert_eq!(failure(&network, 199).await, None);
        assert_eq!(failure(&network, 200).await, Some(OutsideEdition::Ended { from: 200 }.to_string()));
    }

    #[tokio::test(start_paused = true)]
    async fn governance_is_not_blamed_before_its_announcement_is_read() {
        let mut network = ditto_fixtures::network();
        EditionStarts::default().configure(&mut network);
        assert_eq!(failure(&network, 5).await, Some(OutsideEdition::Unannounced.to_string()));
        await_route(&network.adopted);
        assert_eq!(failure(&network, 5).await.unwrap(), "reading the network's announcement");
    }
}
