//! How much later than usual a slot's work may be, because its block came late or its endpoint is remote.
//!
//! Deadlines are this operator's own: they change when it proposes and abstains, and never what it computes.

use std::time::Duration;

use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;

/// The most slots whose work is in progress at once.
pub(crate) const OPEN_SLOTS: usize = 16;
/// The longest delay. With slots of a second, a longer one would exceed [`OPEN_SLOTS`].
const MAX_DELAY: Duration = Duration::from_secs(12);
/// From this round trip on, an endpoint is remote, and saving a round trip is worth a request.
pub(crate) const REMOTE: Duration = Duration::from_millis(25);
/// The consecutive requests that a run gets time for: the plan's, a script's reads, and the dry runs of a list.
const ROUND_TRIPS: u32 = 16;
/// A submitter needs two round trips, and pays for a batch that expires on its way.
const SUBMISSION_ROUND_TRIPS: u32 = 2;
/// Polling can deliver at once all blocks that were produced during this many round trips.
const BURST_ROUND_TRIPS: u32 = 6;
/// The time for a slot's work. A long slot absorbs any delay that leaves this much of it.
const WORK: Duration = Duration::from_millis(3_500);

/// After the last vote, a submitter may have to request votes in parts, and then simulates and sends its transaction.
const SUBMISSION: Duration = Duration::from_millis(1_500);
/// Operations with a very long validity are awaited for this long, because they may have missed their quorum.
const LONGEST_QUEUE: Duration = Duration::from_secs(60);

/// A slot's delay. The default is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Delay {
    /// The time that is added to its deadlines, up to the last result.
    pub extension: Duration,
    /// The round trip to the target chain's endpoint, if that is remote.
    pub round_trip: Duration,
}

impl Delay {
    /// The delay of a slot whose plan begins this long after its start.
    pub(crate) fn new(network: &NetworkConfig, slot: Slot, lateness: Duration, round_trip: Duration) -> Self {
        let round_trip = if round_trip < REMOTE { Duration::ZERO } else { round_trip };
        let length = Duration::from_secs(network.slot_seconds);
        let absorbed = (length / 4).max(length.saturating_sub(WORK));
        let needed = (lateness + ROUND_TRIPS * round_trip).saturating_sub(absorbed);
        let available = validity(network, slot)
            .saturating_sub(Self::default().last_proposal(network) + SUBMISSION_ROUND_TRIPS * round_trip);
        Self { extension: needed.min(available).min(MAX_DELAY), round_trip }
    }

    /// The time from a slot's start until its last proposal has arrived, and a quick attester has run it.
    pub(crate) fn last_proposal(self, network: &NetworkConfig) -> Duration {
        Duration::from_secs(network.slot_seconds) * 3 / 2 + self.extension
    }

    /// The time from a slot's start until this operator's last result.
    ///
    /// A faster performer proposes more than this operator can run in a slot. Where operations stay valid for long, it
    /// finishes them in the following slots, because they would otherwise wait for their next proposal.
    pub(crate) fn last_result(self, network: &NetworkConfig, slot: Slot) -> Duration {
        self.last_proposal(network).max((validity(network, slot) / 2).min(MAX_DELAY))
    }

    /// The Unix time of a block that should show a slot's operations. Submitters queue them for half of their validity.
    pub(crate) fn expected_by(self, network: &NetworkConfig, slot: Slot) -> u64 {
        let submitted = self.last_result(network, slot) + SUBMISSION + SUBMISSION_ROUND_TRIPS * self.round_trip;
        let validity = validity(network, slot);
        let queued = (validity / 2).min(LONGEST_QUEUE);
        network.schedule().start_seconds(slot) + submitted.clamp(queued, validity).as_secs_f64().ceil() as u64
    }

    /// The time that a run may spend waiting for the endpoint, beyond its usual limits.
    pub(crate) fn waiting(self) -> Duration {
        (ROUND_TRIPS * self.round_trip).min(self.extension)
    }

    /// An ended slot is skipped once the pin of this many slots later is known.
    pub(crate) fn backlog_slots(self, slot_seconds: u64) -> Slot {
        1 + ((BURST_ROUND_TRIPS * self.round_trip).as_secs_f64() / slot_seconds as f64).round() as Slot
    }
}

/// The milliseconds after a slot's start until which its plan can begin. A third of the validity remains for the work.
pub(crate) fn last_plan_ms(network: &NetworkConfig, slot: Slot) -> u64 {
    let late = (validity(network, slot) * 2 / 3).min(MAX_DELAY);
    late.max(Duration::from_secs(network.slot_seconds)).as_millis() as u64
}

fn validity(network: &NetworkConfig, slot: Slot) -> Duration {
    Duration::from_millis(network.validity_in(slot).saturating_mul(network.slot_seconds).saturating_mul(1_000))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn network(slot_seconds: u64, validity_slots: u64) -> NetworkConfig {
        serde_json::from_value(serde_json::json!({
            "name": "n", "target_chain": 1, "genesis_seconds": 0, "aggregator": alloy::primitives::Address::ZERO,
            "slot_seconds": slot_seconds, "validity_slots": validity_slots,
        }))
        .unwrap()
    }

    fn extension(network: &NetworkConfig, slot: Slot, lateness: u64, round_trip: u64) -> u128 {
        let delay = Delay::new(network, slot, Duration::from_millis(lateness), Duration::from_millis(round_trip));
        delay.extension.as_millis()
    }

    #[test]
    fn a_slot_that_has_time_keeps_its_deadlines() {
        assert_eq!(extension(&network(1, 6), 10, 200, 5), 0);
        assert_eq!(extension(&network(12, 3), 10, 4_000, 250), 0);
        assert_eq!(last_plan_ms(&network(12, 3), 10), 12_000);
    }

    #[test]
    fn deadlines_follow_the_delay_and_end_with_the_validity() {
        assert_eq!(extension(&network(1, 6), 10, 300, 100), 1_650);
        assert_eq!(extension(&network(1, 6), 10, 2_000, 500), 3_500);
        assert_eq!(extension(&network(1, 1), 10, 2_000, 500), 0);
        assert_eq!(extension(&network(1, 7_200), 10, 9_000, 900), 12_000);
        assert_eq!(last_plan_ms(&network(1, 6), 10), 4_000);
    }

    #[test]
    fn results_count_for_half_of_a_long_validity_and_operations_are_expected_soon_after() {
        let times = |network: NetworkConfig, slot| {
            let start = network.schedule().start_seconds(slot);
            (
                Delay::default().last_result(&network, slot).as_secs(),
                Delay::default().expected_by(&network, slot) - start,
            )
        };
        assert_eq!(times(network(12, 3), 10), (18, 20));
        assert_eq!(times(network(1, 14), 10), (7, 9));
        assert_eq!(times(network(1, 7_200), 10), (12, 60));
    }
}
