//! Makes room in a full cache.

/// A predicate for `retain` that evicts every eighth entry.
///
/// Emptying a cache would make all of its entries miss in the same slot, and evicting a single one would cost a pass over
/// the cache for each insertion.
pub fn keep_most() -> impl FnMut() -> bool {
    let mut seen = 0_usize;
    move || {
        seen += 1;
        seen % 8 != 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_eighth_is_evicted_and_at_least_one() {
        for (size, kept) in [(1, 0), (8, 7), (4_096, 3_584)] {
            let (mut cache, mut keep) = (vec![(); size], keep_most());
            cache.retain(|()| keep());
            assert_eq!(cache.len(), kept);
        }
    }
}
