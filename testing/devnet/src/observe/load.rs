//! Measures a network's resource usage while its workflows are due: CPU, memory, and requests to the chain's node.

use std::time::Instant;

use serde::Serialize;

use super::scrape::{Scraped, Scraper};
use super::slots::honest;
use super::time::{CpuSnapshot, Time};
use crate::nodes::Nodes;
use crate::process::Children;

/// Resource usage in the counted slots. Requests and bytes are those of one operator, on average.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Load {
    /// Executions per slot in the second half of the counted slots. Under overload, this is the machine's capacity.
    pub executed_per_slot: f64,
    /// The part of the processors' time that was used.
    pub processors: f64,
    /// The most resident memory of an operator's own process.
    pub memory_bytes: u64,
    /// The workflows that slept at the last reading, on the operator with the fewest.
    pub asleep: u64,
    /// Requests to the node; those in a batch count one by one.
    pub requests_per_slot: f64,
    /// The same for each due occurrence.
    pub requests_per_occurrence: f64,
    /// The bodies of these requests and of their answers.
    pub megabytes_per_slot: f64,
}

/// The operators' counters at one moment, on average.
#[derive(Clone, Debug)]
struct Reading {
    at: Instant,
    requests: f64,
    bytes: f64,
}

/// Follows the operators' metrics.
#[derive(Debug, Default)]
pub struct LoadWatch {
    first: Option<(Reading, CpuSnapshot)>,
    last: Option<(Reading, f64)>,
    memory_bytes: u64,
    asleep: u64,
}

impl LoadWatch {
    /// Records the latest metrics, if they are new. Call it only while workflows are due.
    pub fn look(&mut self, scraper: &Scraper, nodes: &Nodes, children: &Children) {
        let known = self.last.as_ref().map(|(last, _)| last).or(self.first.as_ref().map(|(first, _)| first));
        let Some(at) = scraper.measured().filter(|at| known.is_none_or(|known| known.at < *at)) else { return };
        let of_all = |name: &str| honest(scraper, nodes, |heard: &Scraped| heard.metrics.total(name));
        let mean = |all: Vec<u64>| all.iter().sum::<u64>() as f64 / all.len().max(1) as f64;
        let (requests, bytes) = (mean(of_all("ditto_rpc_requests_total")), mean(of_all("ditto_rpc_bytes_total")));
        self.memory_bytes = of_all("process_resident_memory_bytes").into_iter().fold(self.memory_bytes, u64::max);
        let asleep =
            |heard: &Scraped| heard.metrics.by_label("ditto_operator_workflows", "state").remove("asleep").unwrap_or(0);
        self.asleep = honest(scraper, nodes, asleep).into_iter().min().unwrap_or(0);
        let reading = Reading { at, requests, bytes };
        match &self.first {
            None => self.first = Some((reading, CpuSnapshot::now(children))),
            Some((_, began)) => self.last = Some((reading, Time::since(began, children).busy())),
        }
    }

    /// `None` if the run was too short for two readings.
    #[must_use]
    pub fn load(&self, slot_seconds: u64, due_per_slot: f64, executed_per_slot: f64) -> Option<Load> {
        let ((first, _), (last, processors)) = (self.first.as_ref()?, self.last.as_ref()?);
        let slots = (last.at - first.at).as_secs_f64() / slot_seconds as f64;
        let requests_per_slot = (last.requests - first.requests) / slots;
        Some(Load {
            executed_per_slot,
            processors: *processors,
            memory_bytes: self.memory_bytes,
            asleep: self.asleep,
            requests_per_slot,
            requests_per_occurrence: requests_per_slot / due_per_slot.max(1.0),
            megabytes_per_slot: (last.bytes - first.bytes) / 1e6 / slots,
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_the_difference_between_readings_counts() {
        let first = Reading { at: Instant::now(), requests: 900.0, bytes: 5e6 };
        let last = Reading { at: first.at + Duration::from_secs(8), requests: 1_060.0, bytes: 7e6 };
        let mut watch =
            LoadWatch { first: Some((first, CpuSnapshot::now(&Children::default()))), ..LoadWatch::default() };
        assert_eq!(watch.load(2, 200.0, 200.0), None);
        watch.last = Some((last, 0.9));
        let measured = watch
            .load(2, 200.0, 200.0)
            .map(|load| (load.requests_per_slot, load.requests_per_occurrence, load.megabytes_per_slot));
        assert_eq!(measured, Some((40.0, 0.2, 0.5)));
    }
}
