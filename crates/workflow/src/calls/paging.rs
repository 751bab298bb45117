//! Divides calls into requests, so that each has its own gas, and sees the state that the earlier ones left.
//!
//! A request executes its calls until their gas is used up. The rest goes into further requests, which are sent together.
//! No state passes from one request to another, so each first repeats the earlier calls that may have changed state.
//! The division follows from the calls and the block alone, so all operators make the same requests.

use std::ops::Range;

use alloy::primitives::Bytes;
use ditto_sandbox_api::Read;
use ditto_sandbox_api::calls::{Calls, OneCall};
use futures::future::join_all;

use super::budget::Share;
use super::page::{self, FULL_GAS, Gas, Returned, USUAL_GAS};
use super::{RESULT_BYTES, Source, Unanswered, result_of};

/// Most requests of one read. They hold about 1,200 million gas.
const MAX_PAGES: usize = 64;
/// The rest of the calls is divided into about this many requests at a time.
const PAGES_AT_ONCE: usize = 16;
/// The bytes of calls at which the first requests are divided.
const PAGE_BYTES: usize = 32 << 10;
/// Most bytes of calls in a request, with those that it repeats. Their call data must leave the calls their gas.
const MAX_PAGE_BYTES: usize = 128 << 10;
/// Most gas of the repeated calls before one that is short of gas. So every call gets at least the other half.
const MAX_REPEATED_GAS: u64 = FULL_GAS.calls / 2;

/// Calls, and the results that are known.
struct Progress<'a> {
    calls: &'a Calls,
    results: Vec<Option<Returned>>,
    sender_code: Bytes,
}

/// Executes the calls. Their encoded results may have `max_bytes`.
pub(super) async fn execute(
    source: &impl Source,
    calls: &Calls,
    max_bytes: usize,
    share: &mut Share<'_>,
) -> Result<Vec<Returned>, Unanswered> {
    let sender_code = result_of(source, at_block(calls, Read::Code { address: calls.sender })).await?;
    let mut progress = Progress { calls, results: vec![None; calls.calls.len()], sender_code };
    let mut open = by_size(&calls.calls);
    let mut gas = USUAL_GAS;
    let mut pages = 0;
    while !open.is_empty() {
        if pages + open.len() > MAX_PAGES {
            return Err(Unanswered::Gas);
        }
        share.spend(open.len() - usize::from(pages == 0)).await?;
        pages += open.len();
        let answers = join_all(open.iter().map(|range| progress.send(source, range.clone(), gas))).await;
        // The first error by position, and not by time, is the same for all operators.
        let answers = answers.into_iter().collect::<Result<_, _>>()?;
        open = progress.record(open, answers, gas)?;
        if progress.result_bytes() > max_bytes {
            return Err(Unanswered::Size);
        }
        gas = FULL_GAS;
    }
    Ok(progress.results.into_iter().flatten().collect())
}

impl Progress<'_> {
    /// Sends one request, and returns the results of the range's first calls that more gas would not change.
    async fn send(&self, source: &impl Source, range: Range<usize>, gas: Gas) -> Result<Vec<Returned>, Unanswered> {
        let mut page = self.writes_before(range.start);
        let repeated = page.len();
        page.extend(&self.calls.calls[range]);
        if page.iter().copied().map(page::size).sum::<usize>() > MAX_PAGE_BYTES {
            return Err(Unanswered::State);
        }
        let request = page::request(self.calls, page.iter().copied(), &self.sender_code, gas);
        let answer: Bytes = result_of(source, at_block(self.calls, request)).await?;
        // Without any result, the node has not run the contract.
        let is_plausible = |results: &Vec<Returned>| (1..=page.len()).contains(&results.len());
        let mut results = page::results(&answer).filter(is_plausible).ok_or(Unanswered::Failed)?;
        let repeated_gas: u64 = results.drain(..repeated.min(results.len())).map(|one| one.gas).sum();
        let had_most_gas = results.len() == 1 && gas == FULL_GAS && repeated_gas <= MAX_REPEATED_GAS;
        if had_most_gas && results.iter().any(|only| only.is_too_long) {
            return Err(Unanswered::Size);
        }
        results.pop_if(|last| !had_most_gas && (last.is_short_of_gas || last.is_too_long));
        Ok(results)
    }

    /// The calls before this index that have changed state, or may have.
    fn writes_before(&self, index: usize) -> Vec<&OneCall> {
        let earlier = self.calls.calls.iter().zip(&self.results).take(index);
        let has_failed = |result: &Option<Returned>| result.as_ref().is_some_and(|result| !result.has_succeeded);
        earlier.filter(|(call, result)| call.writes && !has_failed(result)).map(|(call, _)| call).collect()
    }

    /// Stores the answers to these requests, and returns the next requests.
    fn record(
        &mut self,
        sent: Vec<Range<usize>>,
        answers: Vec<Vec<Returned>>,
        gas: Gas,
    ) -> Result<Vec<Range<usize>>, Unanswered> {
        // All calls before the first request have their results, so sending it again would not help.
        if gas == FULL_GAS && answers.first().is_some_and(Vec::is_empty) {
            return Err(Unanswered::State);
        }
        let mut unfinished = Vec::new();
        for (range, answer) in sent.into_iter().zip(answers) {
            let done = answer.len();
            for (result, returned) in self.results[range.clone()].iter_mut().zip(answer) {
                *result = Some(returned);
            }
            if done < range.len() {
                // Slightly fewer than the full gas would have held.
                let fitting = done as u64 * FULL_GAS.calls / gas.calls * 15 / 16;
                unfinished.push((range.start + done..range.end, fitting as usize));
            }
        }
        let most_parts = (PAGES_AT_ONCE / unfinished.len().max(1)).max(1);
        let divide = |(rest, fitting): (Range<usize>, usize)| {
            let step = fitting.max(rest.len().div_ceil(most_parts));
            rest.clone().step_by(step).map(move |start| start..rest.end.min(start + step))
        };
        Ok(unfinished.into_iter().flat_map(divide).collect())
    }

    fn result_bytes(&self) -> usize {
        self.results.iter().flatten().map(|result| RESULT_BYTES + result.data.len()).sum()
    }
}

/// The first requests.
fn by_size(calls: &[OneCall]) -> Vec<Range<usize>> {
    let mut ranges: Vec<Range<usize>> = Vec::new();
    let mut bytes = 0;
    for (index, call) in calls.iter().enumerate() {
        bytes += page::size(call);
        match ranges.last_mut() {
            Some(range) if bytes <= PAGE_BYTES => range.end += 1,
            _ => {
                ranges.push(index..index + 1);
                bytes = page::size(call);
            }
        }
    }
    ranges
}

fn at_block(calls: &Calls, read: Read) -> Read {
    match calls.block {
        Some(number) => Read::Past { number: number.to(), read: Box::new(read) },
        None => read,
    }
}
