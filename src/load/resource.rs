//! The resources that can limit a slot's work, and the limit that each one sets on beginning another run.
//!
//! Waiting is not load: a script that waits for a read needs no processor, and a run counts as queued only after the
//! round trips of an ordinary run. Runs also queue at a busy node. The endpoint is then named as the limit, if its
//! answers take 50 ms longer than its quickest ones.

use std::time::Duration;

/// This many runs may be in progress whatever the load, so that a few slow ones do not stop the others.
pub(super) const BASE: usize = 16;
/// This many runs may be in progress even if the chain has room for fewer operations, because most runs may produce
/// none.
const BASE_OF_ROOM: usize = 8;
/// The scripts that compute or are ready to, for each processor. More would only queue in the sandbox.
const COMPUTING_PER_PROCESSOR: usize = 4;
/// The processor time of a typical run in a release build.
const RUN_TIME: Duration = Duration::from_millis(4);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum Resource {
    Processor,
    Memory,
    Endpoint,
    BlockSpace,
}

impl Resource {
    pub(crate) const ALL: [Self; 4] = [Self::Processor, Self::Memory, Self::Endpoint, Self::BlockSpace];

    /// Counts slots in which runs were deferred for lack of it.
    pub(crate) fn count(self, slots: u64) {
        metrics::counter!("ditto_operator_limited_slots_total", "resource" => <&str>::from(self)).increment(slots);
    }
}

/// The capacity of this machine.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Machine {
    pub processors: usize,
    /// The runs for which it has memory.
    pub runs: usize,
    /// The processes of its sandbox.
    pub scripts: usize,
}

/// The use of the resources at an instant.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Usage {
    /// The runs in progress.
    pub runs: usize,
    /// Those whose scripts have not ended.
    pub scripts: usize,
    /// The scripts that wait for no read.
    pub computing: usize,
    /// The runs that are younger than `latency`, and so may only be waiting for the endpoint.
    pub travelling: usize,
    /// The total round-trip time of a run's consecutive requests.
    pub latency: Duration,
    /// The runs that the machine finishes in the time for which a run may queue.
    pub draining: usize,
    /// Whether recent requests have queued at the endpoint.
    pub is_congested: bool,
    /// The operations that the slot's runs in progress may add.
    pub operations: usize,
    /// The further operations for which the chain has room.
    pub room: usize,
}

impl Machine {
    /// The most runs that count as no load while their requests travel: as many as the processors finish in that time.
    pub(super) fn max_travelling(self, latency: Duration) -> usize {
        (self.processors as f64 * latency.div_duration_f64(RUN_TIME)) as usize
    }

    /// The first resource that does not allow another run, if any.
    pub(super) fn lacks(self, usage: Usage) -> Option<Resource> {
        let queued = usage.runs.saturating_sub(usage.travelling.min(self.max_travelling(usage.latency)));
        let queued_at = if usage.is_congested { Resource::Endpoint } else { Resource::Processor };
        let limits = [
            (Resource::BlockSpace, usage.operations >= usage.room.max(BASE_OF_ROOM)),
            (Resource::Processor, usage.computing >= self.processors.saturating_mul(COMPUTING_PER_PROCESSOR)),
            (queued_at, queued >= BASE + usage.draining),
            (Resource::Memory, usage.runs >= self.runs || usage.scripts >= self.scripts),
        ];
        limits.into_iter().find_map(|(resource, is_reached)| is_reached.then_some(resource))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_is_no_load_and_each_resource_has_its_own_limit() {
        let lacks = |usage| Machine { processors: 2, runs: 512, scripts: 128 }.lacks(usage);
        let latency = Duration::from_millis(800);
        let waiting = Usage { runs: 300, travelling: 300, latency, operations: 300, room: 500, ..Usage::default() };
        assert_eq!(lacks(waiting), None);
        assert_eq!(lacks(Usage { travelling: 250, ..waiting }), Some(Resource::Processor));
        assert_eq!(lacks(Usage { travelling: 250, is_congested: true, ..waiting }), Some(Resource::Endpoint));
        assert_eq!(lacks(Usage { scripts: 8, computing: 8, ..waiting }), Some(Resource::Processor));
        assert_eq!(lacks(Usage { travelling: 250, draining: 50, ..waiting }), None);
        assert_eq!(lacks(Usage { runs: 450, travelling: 450, ..waiting }), Some(Resource::Processor));
        assert_eq!(lacks(Usage { runs: 512, draining: 500, ..waiting }), Some(Resource::Memory));
        assert_eq!(lacks(Usage { scripts: 128, ..waiting }), Some(Resource::Memory));
        assert_eq!(lacks(Usage { room: 300, ..waiting }), Some(Resource::BlockSpace));
    }
}
