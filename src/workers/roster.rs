//! The workers that an operator knows, and which of them get work.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use alloy::primitives::{U256, keccak256};
use metrics::{Unit, counter, describe_counter, describe_gauge, gauge};

use super::wire::{Hello, Identity, Refusal};

/// A worker that has not answered discovery for this long is gone.
const EXPIRY: Duration = Duration::from_secs(3);
/// Most distinct workers' names since the operator's start, because each has its own metrics.
const MAX_NAMES: usize = 1_024;

/// Describes the metrics that an operator has about its workers.
pub fn describe() {
    describe_gauge!("ditto_workers_available", "Simulation workers that get work. Only with a [workers] table.");
    describe_gauge!("ditto_workers_up", "1 while a worker gets work; 0 if it is silent, refused, not ready or paused.");
    describe_counter!(
        "ditto_workers_runs_total",
        "Scripts sent to a worker, by result: idle; active or failed (the operator runs it); late (it moves on)."
    );
    describe_gauge!("ditto_workers_request_seconds", Unit::Seconds, "Duration of a worker's last request.");
}

/// The recipient of requests.
#[derive(Clone, Debug)]
pub(super) struct Worker {
    pub name: String,
    pub instance: u64,
    /// Its seed for rendezvous hashing.
    pub seed: u64,
}

impl Worker {
    pub(super) fn count(&self, result: &'static str, runs: usize) {
        counter!("ditto_workers_runs_total", "worker" => self.name.clone(), "result" => result).increment(runs as u64);
    }
}

struct Member {
    worker: Worker,
    /// Its last acceptable answer to discovery, unless it has left a request unanswered since.
    last_hello: Option<Instant>,
    refused: Option<(Refusal, Instant)>,
    last_result: Option<Instant>,
    paused_until: Option<Instant>,
    was_up: bool,
}

impl Member {
    fn is_alive(&self, now: Instant) -> bool {
        self.last_hello.is_some_and(|last_hello| now < last_hello + EXPIRY)
    }

    fn is_up(&self, now: Instant) -> bool {
        self.is_alive(now) && self.paused_until.is_none_or(|until| until <= now)
    }
}

#[derive(Default)]
pub(super) struct Roster(BTreeMap<String, Member>);

impl Roster {
    pub(super) fn record_hello(&mut self, own: &Identity, hello: &Hello, now: Instant) {
        if self.0.len() >= MAX_NAMES && !self.0.contains_key(&hello.name) {
            return;
        }
        let member = self.0.entry(hello.name.clone()).or_insert_with(|| {
            let seed = U256::from_be_bytes(keccak256(&hello.name).0).wrapping_to();
            let worker = Worker { name: hello.name.clone(), instance: hello.instance, seed };
            for result in ["idle", "active", "failed", "late"] {
                worker.count(result, 0);
            }
            Member { worker, last_hello: None, refused: None, last_result: None, paused_until: None, was_up: false }
        });
        let mut admission = own.accepts(&hello.identity);
        let is_name_taken = member.worker.instance != hello.instance && member.is_alive(now);
        if admission.is_ok() && is_name_taken {
            admission = Err(Refusal::Name);
        }
        match admission {
            Ok(()) => {
                member.worker.instance = hello.instance;
                member.last_hello = hello.is_ready.then_some(now);
            }
            Err(refusal) => {
                let previous = member.refused.replace((refusal, now));
                if previous.is_none_or(|(last, at)| last != refusal || at + EXPIRY < now) {
                    tracing::warn!(worker = hello.name, %refusal, "a worker is refused");
                }
            }
        }
    }

    pub(super) fn available(&self, now: Instant) -> Vec<Worker> {
        self.0.values().filter(|member| member.is_up(now)).map(|member| member.worker.clone()).collect()
    }

    /// Gives a worker no work until it answers discovery again.
    pub(super) fn mark_silent(&mut self, name: &str) {
        if let Some(member) = self.0.get_mut(name) {
            member.last_hello = None;
        }
    }

    pub(super) fn record_result(&mut self, name: &str, now: Instant) {
        if let Some(member) = self.0.get_mut(name) {
            member.last_result = Some(now);
        }
    }

    /// Pauses a worker that replies but has completed no run `since` then, as when its RPC node is behind.
    pub(super) fn pause_if_stuck(&mut self, name: &str, since: Instant, until: Instant) {
        if let Some(member) = self.0.get_mut(name).filter(|member| member.last_result < Some(since)) {
            member.paused_until = Some(until);
        }
    }

    /// Updates metrics and log, and returns what needs attention.
    pub(super) fn report(&mut self, now: Instant) -> Option<String> {
        let mut available = 0;
        let mut problem = None;
        for (name, member) in &mut self.0 {
            let is_up = member.is_up(now);
            let was_up = std::mem::replace(&mut member.was_up, is_up);
            if is_up && !was_up {
                tracing::info!(worker = name, "a worker joined");
            } else if was_up && !is_up {
                if member.is_alive(now) {
                    tracing::warn!(worker = name, "a worker completes no runs; pausing it");
                } else {
                    tracing::warn!(worker = name, "a worker is silent or not ready; its share moves");
                }
            }
            available += u32::from(is_up);
            gauge!("ditto_workers_up", "worker" => name.clone()).set(u32::from(is_up));
            if let Some((refusal, _)) = member.refused.filter(|(_, at)| now < *at + EXPIRY) {
                problem = Some(format!("worker {name} is refused: {refusal}"));
            }
        }
        gauge!("ditto_workers_available").set(available);
        if problem.is_none() && available == 0 {
            return Some("no worker is available; scripts run locally".to_owned());
        }
        problem
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hello(instance: u64) -> Hello {
        Hello { name: "a".into(), instance, identity: Identity::default(), is_ready: true }
    }

    #[test]
    fn a_name_passes_to_another_process_only_after_the_first_is_gone() {
        let (mut roster, own, now) = (Roster::default(), Identity::default(), Instant::now());
        roster.record_hello(&own, &hello(1), now);
        roster.record_hello(&own, &hello(2), now);
        assert_eq!(roster.available(now)[0].instance, 1);
        assert!(roster.report(now).unwrap().contains("--name"));
        roster.record_hello(&own, &hello(2), now + EXPIRY);
        assert_eq!((roster.available(now + EXPIRY)[0].instance, roster.report(now + EXPIRY)), (2, None));
    }

    #[test]
    fn a_worker_without_results_is_paused_although_it_answers_discovery() {
        let (mut roster, own, now) = (Roster::default(), Identity::default(), Instant::now());
        let later = now + EXPIRY / 2;
        roster.record_hello(&own, &hello(1), now);
        roster.pause_if_stuck("a", now, later);
        roster.record_hello(&own, &hello(1), now);
        assert_eq!([now, later].map(|at| roster.available(at).len()), [0, 1]);
        roster.record_result("a", later);
        roster.pause_if_stuck("a", now, later + EXPIRY);
        assert_eq!(roster.available(later).len(), 1);
    }
}
