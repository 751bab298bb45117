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

/// The endpoint that a new request would go to.
pub(crate) fn preferred(endpoints: &[Endpoint]) -> Option<&Endpoint> {
    next(endpoints, None, &[]).map(|(endpoint, _)| endpoint)
}

/// The endpoint to try next: the first that works, otherwise the one whose pause ends first.
pub(crate) fn next<'e>(
    endpoints: &'e [Endpoint],
    block: Option<B256>,
    tried: &[bool],
) -> Option<(&'e Endpoint, usize)> {
    let now = Instant::now();
    // If all are on the wrong chain, try one anyway to get its error.
    let are_all_left_out = endpoints.iter().all(|endpoint| endpoint.chain_id_check.is_left_out(now));
    let is_candidate = |endpoint: &Endpoint| are_all_left_out || !endpoint.chain_id_check.is_left_out(now);
    let untried = || {
        (0..).zip(endpoints).filter(|(index, one)| is_candidate(one) && !tried.get(*index).is_some_and(|tried| *tried))
    };
    let is_only_endpoint = endpoints.len() == 1;
    let usable = |endpoint: &Endpoint| is_only_endpoint || !endpoint.health().is_aside(block, now);
    let healthy = untried().find(|(_, endpoint)| endpoint.health().paused(now).is_none() && usable(endpoint));
    let least_paused = || {
        let paused = untried().filter(|(_, endpoint)| block.is_none() || usable(endpoint));
        paused.min_by_key(|(_, endpoint)| endpoint.health().paused(now).map_or(now, |(_, until)| until))
    };
    healthy.or_else(least_paused).map(|(index, endpoint)| (endpoint, index))
}
