//! Measures an endpoint's round trip and how late its blocks arrive, and derives the delay of a run.

use std::time::{Duration, Instant};

use alloy::eips::BlockNumHash;
use ditto_chain::{Head, LATEST, Request, Rpc, RpcError, read_head};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_service::doctor::Findings;

use super::SECTION;
use crate::block_space::BlockSpace;

/// Two at the operator, and two at the submitter.
const ROUND_TRIPS: f64 = 4.0;
/// The longest wait for a new block. It covers a block of every rollup; Ethereum's would make `doctor` slow.
const MAX_WAIT: Duration = Duration::from_secs(2);
/// The pause between two requests, which limits the precision.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The seconds that an endpoint may add without a warning, however short slots are. A nearby provider adds half of it.
const TOLERATED_SECONDS: f64 = 2.0;

/// All times are in seconds.
pub(super) struct Measured {
    round_trip: f64,
    /// The lowest age at which a block was seen, which is an upper bound of its lateness.
    lateness: f64,
    /// Whether a new block was seen, so that the bound is close.
    saw_arrival: bool,
    pub block_time: f64,
}

pub(super) async fn measure(rpc: &Rpc, known_head: &Head) -> Result<Measured, RpcError> {
    // This also opens the connection, which must not count as a round trip.
    let space = BlockSpace::read(rpc, BlockNumHash::new(known_head.number, known_head.hash)).await?;
    let block_time = space.blocks_in(Duration::from_secs(1)).recip();
    let mut measured = Measured { round_trip: f64::MAX, lateness: f64::MAX, saw_arrival: false, block_time };
    let began = Instant::now();
    let mut first = None;
    loop {
        let requested_at = Instant::now();
        let head = read_head(rpc, Request::header(LATEST)).await?;
        let age = SystemClock.now_ms().saturating_sub(head.timestamp.saturating_mul(1000));
        measured.round_trip = measured.round_trip.min(requested_at.elapsed().as_secs_f64());
        measured.lateness = measured.lateness.min(Duration::from_millis(age).as_secs_f64());
        measured.saw_arrival = head.timestamp > *first.get_or_insert(head.timestamp);
        let is_block_due = measured.lateness + MAX_WAIT.as_secs_f64() >= block_time;
        if measured.saw_arrival || !is_block_due || began.elapsed() >= MAX_WAIT {
            return Ok(measured);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

impl Measured {
    /// `poll_ms` is the time that a node may need to notice a block.
    pub fn report(&self, findings: &mut Findings, slot_seconds: u64, pin_lag_seconds: u64, poll_ms: u64) {
        let Self { round_trip, lateness, saw_arrival, block_time } = *self;
        let mut detail = format!("a round trip takes {:.0} ms, and ", round_trip * 1000.0);
        detail += &if saw_arrival {
            format!("a block arrived {lateness:.1} s after its timestamp")
        } else {
            format!("the latest block was at most {lateness:.1} s late; no new one came during this check")
        };
        let slot = slot_seconds as f64;
        let requests = ROUND_TRIPS * round_trip;
        let added = if saw_arrival { lateness + requests } else { requests };
        if added > slot.max(TOLERATED_SECONDS) {
            let fix = "This delays runs by more than a slot. Use a nearer endpoint, preferably your own node.";
            findings.warn(SECTION, "endpoint", detail, fix);
        } else {
            findings.ok(SECTION, "endpoint", detail);
        }

        let arrival = lateness + Duration::from_millis(poll_ms).as_secs_f64();
        // The first block after a pin waits longest. Timestamps are whole seconds.
        let wait = pin_lag_seconds as f64 + (slot - block_time.max(1.0)).max(0.0);
        let sent = arrival + wait + requests;
        let total =
            if sent < block_time { "one block".to_owned() } else { format!("up to {:.1} s", sent + block_time) };
        let detail = format!(
            "{total} from an event to its run, if the other nodes are as fast: {arrival:.1} s to see the block, \
             {wait:.1} s for the slot, {requests:.1} s for four round trips, and up to {block_time:.1} s for the next block"
        );
        findings.ok(SECTION, "expected delay", detail);
    }
}

#[cfg(test)]
mod tests {
    use ditto_service::doctor::Status;

    use super::*;

    #[test]
    fn the_delay_is_the_sum_of_its_parts_and_only_measured_ones_cause_a_warning() {
        let rollup = Measured { round_trip: 0.1, lateness: 0.3, saw_arrival: true, block_time: 0.2 };
        let ethereum = Measured { round_trip: 0.25, lateness: 6.0, saw_arrival: true, block_time: 12.0 };
        for (measured, slot, poll_ms, status, delay) in [
            (&rollup, 1, 0, Status::Ok, "up to 1.9 s"),
            (&rollup, 1, 500, Status::Ok, "up to 2.4 s"),
            (&Measured { round_trip: 0.5, lateness: 2.0, ..rollup }, 1, 0, Status::Warn, "up to 5.2 s"),
            (&ethereum, 12, 0, Status::Ok, "one block"),
            (&Measured { lateness: 13.0, saw_arrival: false, ..ethereum }, 12, 0, Status::Ok, "up to 27.0 s"),
        ] {
            let mut findings = Findings::default();
            measured.report(&mut findings, slot, 1, poll_ms);
            let found = findings.list();
            assert!(found[0].status == status && found[1].detail.starts_with(delay), "{found:?}");
        }
    }
}
