//! Chooses the endpoint and the batches for requests.

use std::time::Instant;

use alloy::primitives::B256;

use super::Endpoint;

/// Splits items into batches of at most `most` items and about `bytes` bytes.
pub(crate) fn batches<T>(mut all: &[T], most: usize, bytes: usize, length_of: impl Fn(&T) -> usize) -> Vec<&[T]> {
    let mut batches = Vec::new();
    while !all.is_empty() {
        let mut length = 0;
        let fits = all.iter().take(most).take_while(|one| {
            length += length_of(one);
            length <= bytes
        });
        let (batch, rest) = all.split_at(fits.count().max(1));
        batches.push(batch);
        all = rest;
    }
    batches
}

/// The endpoint to try next: the first that works, otherwise the one whose pause ends first.
pub(crate) fn next<'e>(
    endpoints: &'e [Endpoint],
    block: Option<B256>,
    tried: &[bool],
) -> Option<(&'e Endpoint, usize)> {
    let now = Instant::now();
    // If all are on the wrong chain, try one anyway to get its error.
    let lost = endpoints.iter().all(|endpoint| endpoint.chain_id_check.is_left_out(now));
    let here = |endpoint: &Endpoint| lost || !endpoint.chain_id_check.is_left_out(now);
    let untried = || (0..).zip(endpoints).filter(|(at, one)| here(one) && !tried.get(*at).is_some_and(|tried| *tried));
    let alone = endpoints.len() == 1;
    let usable = |endpoint: &Endpoint| alone || !endpoint.health().is_aside(block, now);
    let well = untried().find(|(_, endpoint)| endpoint.health().paused(now).is_none() && usable(endpoint));
    let failed = || {
        let resting = untried().filter(|(_, endpoint)| block.is_none() || usable(endpoint));
        resting.min_by_key(|(_, endpoint)| endpoint.health().paused(now).map_or(now, |(_, until)| until))
    };
    well.or_else(failed).map(|(at, endpoint)| (endpoint, at))
}
