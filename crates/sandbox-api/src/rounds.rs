//! Counts the round trips that a run waits for, one after another.

use crate::calls::Purpose;
use crate::job::ReadRequest;

/// The round in which each of a run's reads is answered, in the order of the requests.
#[derive(Debug, Default)]
pub struct Rounds(Vec<u32>);

impl Rounds {
    /// Adds a read that the run requested after it had consumed this many answers. Those of `earlier` are cached.
    pub fn add<'a>(
        &mut self,
        read: &ReadRequest,
        consumed: usize,
        earlier: impl Iterator<Item = &'a ReadRequest> + Clone,
    ) {
        let waited = self.0.iter().take(consumed).max().copied().unwrap_or_default();
        let own = if read.method == "eth_blockNumber" || earlier.clone().any(|other| other == read) {
            0
        } else if Purpose::from_method(&read.method).is_some()
            && earlier.clone().all(|other| other.method != read.method)
        {
            // The sender's code is read first, once.
            2
        } else {
            1
        };
        self.0.push(waited + own);
    }

    #[must_use]
    pub fn count(&self) -> u32 {
        self.0.iter().max().copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each read has a method, a parameter and the number of answers before it.
    fn count(reads: &[(&str, u8, usize)]) -> u32 {
        let mut rounds = Rounds::default();
        let mut earlier = Vec::new();
        for (method, parameter, consumed) in reads {
            let read = ReadRequest { chain_id: 1, method: (*method).into(), params: parameter.to_string() };
            rounds.add(&read, *consumed, earlier.iter());
            earlier.push(read);
        }
        rounds.count()
    }

    #[test]
    fn only_reads_that_wait_for_answers_add_rounds() {
        assert_eq!(count(&[("eth_call", 1, 0), ("eth_call", 2, 1), ("eth_call", 3, 2)]), 3);
        assert_eq!(count(&[("eth_call", 1, 0), ("eth_call", 2, 0), ("eth_call", 3, 1), ("eth_call", 4, 2)]), 2);
        assert_eq!(count(&[("eth_blockNumber", 0, 0), ("eth_call", 1, 1), ("eth_call", 1, 2)]), 1);
        assert_eq!(count(&[(crate::calls::MULTICALL, 1, 0), ("eth_call", 2, 0), ("eth_call", 3, 2)]), 3);
    }
}
