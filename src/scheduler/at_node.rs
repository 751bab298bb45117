//! Polls watched reads at the node. It is unknown which state they depend on, so each answer is valid for one slot.
//!
//! To learn what a new call costs, it is tried with rising gas limits. Heavy calls then run last, a few at a time. A
//! contract that is cheap in that test and expensive later can delay other conditions on its chain.

use std::sync::atomic::Ordering;

use ditto_chain::mirror::{FULL_GAS, Job, Query};
use ditto_daemon::stage::Deadline;
use ditto_protocol::proposal::Pin;
use ditto_workflow::watching::LIGHT_GAS;
use futures::{FutureExt, StreamExt};

use super::Pass;
use super::answer::{Answer, read_of};
use super::together::{self, Sorted};

/// Light reads that wait for the node at the same time. Heavier ones get as much gas together.
const CONCURRENT: u64 = 256;
/// Heavy reads may begin during this part of a slot.
const HEAVY_PERCENT: u32 = 40;
/// Calls that the mirror cannot answer have no known cost. So only this many run at once, during this part of a slot.
const UNMETERED: usize = 8;
const UNMETERED_PERCENT: u32 = 20;
/// The nonces or balances, and the calls, that share a request.
const WORDS: usize = 2_500;
const CALLS: usize = 512;
/// The shared requests of one kind that wait for the node at the same time.
const SHARED_REQUESTS: usize = 4;

/// Asks for the lightest reads of a chain without a mirror, and returns the others to the next queue.
pub(super) async fn poll_by_gas(pin: Pin, queue: Vec<(Job, u64)>, heavy_until: &mut Option<Deadline>, pass: &Pass<'_>) {
    // The mirror also raises the limit of cheap calls, if they read their gas.
    let limited = |(job, expected): (Job, u64)| if expected < LIGHT_GAS { Job { gas: LIGHT_GAS, ..job } } else { job };
    let mut jobs: Vec<Job> = queue.into_iter().map(limited).collect();
    let Some(gas) = jobs.iter().map(|job| job.gas).min() else { return };
    let heavier = jobs.extract_if(.., |job| job.gas > gas).map(|job| job.id);
    pass.agenda().reads.watched.requeue(pin.chain_id, heavier);
    let Some(node) = pass.scheduler.chains.get(&pin.chain_id) else { return };
    let contracts = pass.agenda().contracts(pin.chain_id);
    let Sorted { nonces, balances, calls, others } = Sorted::new(jobs, contracts);
    let ask = |job: Job| async move {
        if lacks_gas(pin, &job, pass).await { (job, None) } else { read(pin, job, pass).await }
    };
    let heavy_deadline = || Deadline::after(pass.scheduler.slot_duration * HEAVY_PERCENT / 100);
    let until = if gas > LIGHT_GAS { *heavy_until.get_or_insert_with(heavy_deadline) } else { Deadline::none() };
    let concurrent = (CONCURRENT * LIGHT_GAS / gas) as usize;
    let rpc = node.rpc();
    tokio::join!(
        poll(others, ask, concurrent, until, pass),
        poll_together(pin, nonces, |slots| together::nonces(rpc, contracts, slots, pin), WORDS, pass),
        poll_together(pin, balances, |accounts| together::balances(rpc, accounts, pin), WORDS, pass),
        poll_together(pin, calls, |calls| together::calls(rpc, calls, pin), CALLS, pass),
    );
}

/// Polls reads with one request for so many of them. If `load` has no answers, each read gets its own request.
async fn poll_together<T: Clone, F: Future<Output = Option<Vec<Answer>>>>(
    pin: Pin,
    reads: Vec<(Job, T)>,
    load: impl Fn(Vec<T>) -> F,
    per_request: usize,
    pass: &Pass<'_>,
) {
    pass.unanswered.fetch_add(reads.len(), Ordering::Relaxed);
    let mut requests = Vec::new();
    for reads in reads.chunks(per_request) {
        let (jobs, subjects): (Vec<Job>, Vec<T>) = reads.iter().cloned().unzip();
        requests.push(load(subjects).map(|answers| (jobs, answers)));
    }
    let mut separate = Vec::new();
    let mut responses = futures::stream::iter(requests).buffer_unordered(SHARED_REQUESTS);
    while let Some((jobs, answers)) = responses.next().await {
        if pass.slot.context.gate.is_void() {
            return;
        }
        let Some(answers) = answers else {
            separate.extend(jobs);
            continue;
        };
        for (job, answer) in jobs.iter().zip(answers) {
            store(job, Some(answer), pass);
        }
        pass.visit().await;
    }
    pass.unanswered.fetch_sub(separate.len(), Ordering::Relaxed);
    poll(separate, |job| read(pin, job, pass), CONCURRENT as usize, Deadline::none(), pass).await;
}

/// Polls the calls that a chain's mirror cannot answer.
pub(super) async fn poll_unmetered(pin: Pin, jobs: Vec<Job>, pass: &Pass<'_>) {
    let until = Deadline::after(pass.scheduler.slot_duration * UNMETERED_PERCENT / 100);
    poll(jobs, |job| read(pin, job, pass), UNMETERED, until, pass).await;
}

/// Tries a new call with its gas limit. That only shows its cost, because its answer may depend on the gas.
async fn lacks_gas(pin: Pin, job: &Job, pass: &Pass<'_>) -> bool {
    let Query::Call { from, to, data } = &*job.query else { return false };
    let Some(node) = pass.scheduler.chains.get(&pin.chain_id) else { return false };
    let is_tried = job.gas < FULL_GAS && pass.agenda().reads.watched.is_unknown(job.id);
    is_tried && node.lacks_gas((*from, *to), data, pin.hash, job.gas).await
}

async fn read(pin: Pin, job: Job, pass: &Pass<'_>) -> (Job, Option<Answer>) {
    let answer = Answer::remote(&job.query, pass.slot.context.reads.read(pin.chain_id, read_of(&job.query)).await);
    (job, Some(answer))
}

/// Stores the answers of `ask`. After the first `concurrent` reads, those that cannot begin before `until` stay stale.
async fn poll<F: Future<Output = (Job, Option<Answer>)>>(
    jobs: Vec<Job>,
    ask: impl Fn(Job) -> F,
    concurrent: usize,
    until: Deadline,
    pass: &Pass<'_>,
) {
    pass.unanswered.fetch_add(jobs.len(), Ordering::Relaxed);
    let optional = jobs.len().saturating_sub(concurrent);
    let mut jobs = jobs.into_iter();
    let in_time = std::iter::from_fn(|| if until.expired() && jobs.len() <= optional { None } else { jobs.next() });
    let mut answers = futures::stream::iter(in_time).map(ask).buffer_unordered(concurrent).ready_chunks(concurrent);
    while let Some(answers) = answers.next().await {
        if pass.slot.context.gate.is_void() {
            break;
        }
        for (job, answer) in answers {
            store(&job, answer, pass);
        }
        pass.visit().await;
    }
    drop(answers);
    pass.unanswered.fetch_sub(jobs.len(), Ordering::Relaxed);
}

/// Stores a read's answer. Without one, it needs more gas.
fn store(job: &Job, answer: Option<Answer>, pass: &Pass<'_>) {
    if answer != Some(Answer::Unknown) {
        pass.unanswered.fetch_sub(1, Ordering::Relaxed);
    }
    match answer {
        Some(answer) => pass.agenda().answered(job.id, answer, true),
        None => pass.agenda().reads.watched.needs_gas(job.id),
    }
}
