//! The workers that an operator knows, and which of them get work.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use alloy::primitives::{U256, keccak256};
use metrics::{Unit, counter, describe_counter, describe_gauge, gauge};

use super::wire::{Hello, Identity, Refusal};

/// A worker that has not answered discovery for this long is gone.
const EXPIRY: Duration = Duration::from_secs(3);
/// Most names since the operator's start, because each has its own metrics.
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
    /// Its rank of workflows follows from this.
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
    heard: Option<Instant>,
    refused: Option<(Refusal, Instant)>,
    last_result: Option<Instant>,
    paused_until: Option<Instant>,
    was_up: bool,
}

impl Member {
    fn is_alive(&self, now: Instant) -> bool {
        self.heard.is_some_and(|heard| now < heard + EXPIRY)
    }

    fn is_up(&self, now: Instant) -> bool {
        self.is_alive(now) && self.paused_until.is_none_or(|until| until <= now)
    }
}

#[derive(Default)]
pub(super) struct Roster(BTreeMap<String, Member>);

impl Roster {
    pub(super) fn hear(&mut self, own: &Identity, hello: &Hello, now: Instant) {
        if self.0.len() >= MAX_NAMES && !self.0.contains_key(&hello.name) {
            return;
        }
        let member = self.0.entry(hello.name.clone()).or_insert_with(|| {
            let seed = U256::from_be_bytes(keccak256(&hello.name).0).wrapping_to();
            let worker = Worker { name: hello.name.clone(), instance: hello.instance, seed };
            ["idle", "active", "failed", "late"].into_iter().for_each(|result| worker.count(result, 0));
            Member { worker, heard: None, refused: None, last_result: None, paused_until: None, was_up: false }
        });
        let is_taken = member.worker.instance != hello.instance && member.is_alive(now);
        match own.accepts(&hello.identity).and(if is_taken { Err(Refusal::Name) } else { Ok(()) }) {
            Ok(()) => (member.worker.instance, member.heard) = (hello.instance, hello.is_ready.then_some(now)),
            Err(refusal) => {
                if member.refused.replace((refusal, now)).is_none_or(|(last, at)| last != refusal || at + EXPIRY < now)
                {
                    tracing::warn!(worker = hello.name, %refusal, "a worker is refused");
                }
            }
        }
    }

    pub(super) fn available(&self, now: Instant) -> Vec<Worker> {
        self.0.values().filter(|member| member.is_up(now)).map(|member| member.worker.clone()).collect()
    }

    /// Gives a worker no work until it answers discovery again.
    pub(super) fn fell_silent(&mut self, name: &str) {
        self.0.get_mut(name).into_iter().for_each(|member| member.heard = None);
    }

    pub(super) fn delivered(&mut self, name: &str, now: Instant) {
        self.0.get_mut(name).into_iter().for_each(|member| member.last_result = Some(now));
    }

    /// Pauses a worker that replies but has completed no run `since` then, as when its RPC node is behind.
    pub(super) fn pause_if_stuck(&mut self, name: &str, since: Instant, until: Instant) {
        if let Some(member) = self.0.get_mut(name).filter(|member| member.last_result < Some(since)) {
            member.paused_until = Some(until);
        }
    }

    /// Updates metrics and log, and returns what needs attention.
    pub(super) fn report(&mut self, now: Instant) -> Option<String> {
        let (mut available, mut problem) = (0, None);
        for (name, member) in &mut self.0 {
            let is_up = member.is_up(now);
            match (std::mem::replace(&mut member.was_up, is_up), is_up) {
                (false, true) => tracing::info!(worker = name, "a worker joined"),
                (true, false) if member.is_alive(now) => {
                    tracing::warn!(worker = name, "a worker completes no runs; pausing it")
                }
                (true, false) => tracing::warn!(worker = name, "a worker is silent or not ready; its share moves"),
                _ => {}
            }
            available += u32::from(is_up);
            gauge!("ditto_workers_up", "worker" => name.clone()).set(u32::from(is_up));
            if let Some((refusal, _)) = member.refused.filter(|(_, at)| now < *at + EXPIRY) {
                problem = Some(format!("worker {name} is refused: {refusal}"));
            }
        }
        gauge!("ditto_workers_available").set(available);
        problem.or_else(|| (available == 0).then(|| "no worker is available; scripts run locally".to_owned()))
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
        roster.hear(&own, &hello(1), now);
        roster.hear(&own, &hello(2), now);
        assert_eq!(roster.available(now)[0].instance, 1);
        assert!(roster.report(now).unwrap().contains("--name"));
        roster.hear(&own, &hello(2), now + EXPIRY);
        assert_eq!((roster.available(now + EXPIRY)[0].instance, roster.report(now + EXPIRY)), (2, None));
    }

    #[test]
    fn a_worker_without_results_is_paused_although_it_answers_discovery() {
        let (mut roster, own, now) = (Roster::default(), Identity::default(), Instant::now());
        let later = now + EXPIRY / 2;
        roster.hear(&own, &hello(1), now);
        roster.pause_if_stuck("a", now, later);
        roster.hear(&own, &hello(1), now);
        assert_eq!([now, later].map(|at| roster.available(at).len()), [0, 1]);
        roster.delivered("a", later);
        roster.pause_if_stuck("a", now, later + EXPIRY);
        assert_eq!(roster.available(later).len(), 1);
    }
}
