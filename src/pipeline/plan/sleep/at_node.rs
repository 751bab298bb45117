//! Asks the node for watched reads. Nothing is known about the inputs of its answers, so they count for one slot.

use std::sync::atomic::Ordering;

use ditto_chain::mirror::{FULL_GAS, Job, Query};
use ditto_protocol::proposal::Pin;
use ditto_runtime::stage::Deadline;
use ditto_workflow::watching::LIGHT_GAS;
use futures::StreamExt;

use super::Pass;
use super::answer::{Answer, read_of};

/// Light reads that wait for the node at the same time. Heavier ones get as much gas together.
const CONCURRENT: u64 = 256;
/// Heavy reads may begin during this part of a slot.
const HEAVY_PERCENT: u32 = 40;
/// Calls that the mirror cannot answer have no known cost. So only this many run at once, during this part of a slot.
const UNMETERED: usize = 8;
const UNMETERED_PERCENT: u32 = 20;

/// Asks for the lightest reads of a chain without a mirror, and returns the others to the next queue.
pub(super) async fn poll_by_gas(pin: Pin, queue: Vec<(Job, u64)>, heavy_until: &mut Option<Deadline>, pass: &Pass<'_>) {
    // The mirror also raises the limit of cheap calls, if they read their gas.
    let limited = |(job, expected): (Job, u64)| if expected < LIGHT_GAS { Job { gas: LIGHT_GAS, ..job } } else { job };
    let mut jobs: Vec<Job> = queue.into_iter().map(limited).collect();
    let Some(gas) = jobs.iter().map(|job| job.gas).min() else { return };
    let heavier = jobs.extract_if(.., |job| job.gas > gas).map(|job| job.id);
    pass.agenda().reads.watched.requeue(pin.chain_id, heavier);
    let ask = |job: Job| async move {
        if lacks_gas(pin, &job, pass).await { (job, None) } else { read(pin, job, pass).await }
    };
    let in_a_while = || Deadline::after(pass.scheduler.slot * HEAVY_PERCENT / 100);
    let until = if gas > LIGHT_GAS { *heavy_until.get_or_insert_with(in_a_while) } else { Deadline::none() };
    poll(jobs, ask, (CONCURRENT * LIGHT_GAS / gas) as usize, until, pass).await;
}

/// For the calls that a chain's mirror cannot answer.
pub(super) async fn poll_unmetered(pin: Pin, jobs: Vec<Job>, pass: &Pass<'_>) {
    let until = Deadline::after(pass.scheduler.slot * UNMETERED_PERCENT / 100);
    poll(jobs, |job| read(pin, job, pass), UNMETERED, until, pass).await;
}

/// Tries a new call with its gas limit. That only shows its cost, because its answer may depend on the gas.
async fn lacks_gas(pin: Pin, job: &Job, pass: &Pass<'_>) -> bool {
    let (Query::Call { from, to, data }, Some(node)) = (&*job.query, pass.scheduler.chains.get(&pin.chain_id)) else {
        return false;
    };
    let is_tried = job.gas < FULL_GAS && pass.agenda().needs_trial(job.id, pin.chain_id, *to, data);
    is_tried && node.lacks_gas((*from, *to), data, pin.hash, job.gas).await
}

async fn read(pin: Pin, job: Job, pass: &Pass<'_>) -> (Job, Option<Answer>) {
    let answer = Answer::remote(&job.query, pass.slot.context.reads.read(pin.chain_id, read_of(&job.query)).await);
    (job, Some(answer))
}

/// Stores the answers of `ask`; a read without one needs more gas. After the first `concurrent` reads, those that cannot
/// begin before `until` stay stale.
async fn poll<F: Future<Output = (Job, Option<Answer>)>>(
    jobs: Vec<Job>,
    ask: impl Fn(Job) -> F,
    concurrent: usize,
    until: Deadline,
    pass: &Pass<'_>,
) {
    pass.unanswered.fetch_add(jobs.len(), Ordering::Relaxed);
    let (optional, mut jobs) = (jobs.len().saturating_sub(concurrent), jobs.into_iter());
    let in_time = std::iter::from_fn(|| if until.expired() && jobs.len() <= optional { None } else { jobs.next() });
    let mut answers = futures::stream::iter(in_time).map(ask).buffer_unordered(concurrent).ready_chunks(concurrent);
    while let Some(answers) = answers.next().await.filter(|_| !pass.slot.context.gate.is_void()) {
        for (job, answer) in answers {
            pass.unanswered.fetch_sub(usize::from(answer != Some(Answer::Unknown)), Ordering::Relaxed);
            match answer {
                Some(answer) => pass.agenda().answered(job.id, answer, true),
                None => pass.agenda().reads.watched.needs_gas(job.id),
            }
        }
        pass.visit().await;
    }
    drop(answers);
    pass.unanswered.fetch_sub(jobs.len(), Ordering::Relaxed);
}
