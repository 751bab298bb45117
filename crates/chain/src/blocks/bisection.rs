//! Finds the block from which something holds.

use std::ops::Range;

/// The first of these blocks at which `holds` is true, which it must be at all later ones too. The block after them if there is none.
///
/// # Errors
/// The first one of `holds`.
pub async fn first_block_where<E, F>(blocks: Range<u64>, holds: impl Fn(u64) -> F) -> Result<u64, E>
where
    F: Future<Output = Result<bool, E>>,
{
    let mut low = blocks.start;
    let mut high = blocks.end;
    while low < high {
        let middle = low.midpoint(high);
        if holds(middle).await? {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Ok(low)
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use futures::FutureExt;

    use super::*;

    #[test]
    fn the_result_is_within_the_range_or_just_after_it() {
        for first in 0..30_u64 {
            let found = first_block_where(10..20, |block| ready(Ok::<_, ()>(block >= first))).now_or_never();
            assert_eq!(found, Some(Ok(first.clamp(10, 20))));
        }
    }
}
