//! Finds the last block at a given time.

use crate::{Anchor, Header, Request, Rpc, RpcError};

/// No node has dropped so recent a block. If one is missing, the request has reached a lagging backend.
const KEPT_BLOCKS: u64 = 64;

/// Searches for the last ancestor of a block at or before `seconds`, or that block itself. Each request is a round
/// trip, so the search interpolates: a few requests find any block of a chain with an even block time.
///
/// `before` is an ancestor at or before that time, if one is known.
///
/// # Errors
/// Those of `block`.
pub async fn last_at<E, F>(
    top: Header,
    before: Option<Header>,
    seconds: u64,
    block: impl Fn(u64) -> F,
) -> Result<Option<Header>, E>
where
    F: Future<Output = Result<Header, E>>,
{
    let mut early = if top.timestamp > seconds { before.unwrap_or(top) } else { top };
    let mut late = top;
    let mut step = 1u64;
    while early.timestamp > seconds {
        late = early;
        if late.number == 0 {
            return Ok(None);
        }
        early = block(late.number.saturating_sub(step)).await?;
        let blocks = top.number - early.number;
        let passed = top.timestamp.saturating_sub(early.timestamp);
        let missing = early.timestamp.saturating_sub(seconds);
        // After a halt of the chain the block time is misleading: go back at least twice as far as before.
        step = step.saturating_mul(2).max(missing.saturating_mul(blocks).div_ceil(passed.max(1)));
    }
    let mut interpolates = true;
    while early.number + 1 < late.number {
        let blocks = late.number - early.number;
        let ahead = if interpolates {
            (seconds - early.timestamp).saturating_mul(blocks) / (late.timestamp - early.timestamp)
        } else {
            blocks / 2
        };
        let middle = block(early.number + ahead.clamp(1, blocks - 1)).await?;
        if middle.timestamp <= seconds {
            early = middle;
        } else {
            late = middle;
        }
        // Bisect next if this step did not halve the range, which happens when the block time varies.
        interpolates = 2 * (late.number - early.number) <= blocks + 1;
    }
    Ok(Some(early))
}

/// The number of the endpoint's last block at or before a Unix time, up to block `head`. `None` if the chain is younger.
///
/// # Errors
/// When the endpoint does not answer. A block that it has dropped counts as older than any time.
pub async fn block_at(rpc: &Rpc, head: u64, seconds: u64) -> Result<Option<u64>, RpcError> {
    let top: Header = match rpc.ask_for(Request::block(head)).await? {
        Some(top) => top,
        None => rpc.ask_for(Request::block(head).anchored(Anchor::Chain(rpc.log_anchor(head).await?))).await?,
    };
    let read = |number| async move {
        let dropped = Header { number, ..Header::default() };
        match rpc.ask_for::<Option<Header>>(Request::block(number)).await {
            Err(error) if error.is_pruned() => Ok(dropped),
            Ok(None) if head.saturating_sub(number) < KEPT_BLOCKS => {
                rpc.ask_for(Request::block(number).anchored(Anchor::Chain((head, top.hash).into()))).await
            }
            Ok(Some(block)) if block.number != number => Err(rpc.shape("a block with another number")),
            block => Ok(block?.unwrap_or(dropped)),
        }
    };
    Ok(last_at(top, None, seconds, read).await?.map(|block| block.number))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::cell::Cell;

    use futures::FutureExt;
    use proptest::prelude::*;

    use super::*;

    /// The number of the last block at a time, on a chain with these block times, and the number of requests made.
    fn found(times: &[u64], seconds: u64) -> (Option<u64>, u32) {
        let asked = Cell::new(0);
        let block =
            |number: u64| Header { number, timestamp: times[usize::try_from(number).unwrap()], ..Header::default() };
        let ask = |number| {
            asked.set(asked.get() + 1);
            std::future::ready(Ok::<_, ()>(block(number)))
        };
        let found = last_at(block(times.len() as u64 - 1), None, seconds, ask).now_or_never().unwrap().unwrap();
        (found.map(|block| block.number), asked.get())
    }

    #[test]
    fn a_few_requests_find_any_block_of_a_chain_with_an_even_block_time() {
        for pace in [1, 2, 12] {
            let times: Vec<u64> = (0..50_000).map(|number| 1_000 + number * pace).collect();
            for number in [0, 1, 40_000, 49_990, 49_998, 49_999] {
                let (last, asked) = found(&times, times[number] + pace - 1);
                assert!(last == Some(number as u64) && asked <= 4, "{last:?} for {number}, asked {asked} times");
            }
        }
    }

    proptest! {
        #[test]
        fn the_last_block_is_found_with_any_block_times(
            pauses in prop::collection::vec(prop_oneof![8 => 0u64..3, 1 => 0u64..5_000], 1..400),
            seconds in 0u64..50_000,
        ) {
            let times: Vec<u64> = pauses.iter().scan(1_000, |time, pause| { *time += pause; Some(*time) }).collect();
            let (last, asked) = found(&times, seconds);
            let expected = times.iter().rposition(|time| *time <= seconds).map(|number| number as u64);
            prop_assert_eq!(last, expected);
            // Twice the logarithm of the distance for each of the two phases.
            prop_assert!(asked <= 36, "{} questions", asked);
        }
    }
}
