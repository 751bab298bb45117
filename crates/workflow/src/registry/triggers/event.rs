//! Event triggers: filters for logs.

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_sandbox_api::{LOG_ALTERNATIVES, Read};

use super::MAX_TRIGGER_BYTES;

/// Most indexed parameters of an event, which are the topics besides the signature.
const MAX_TOPICS: usize = 3;

/// Matches logs of one contract with one signature and these indexed parameters.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct EventFilter {
    pub chain_id: u64,
    pub emitter: Address,
    /// Topic 0: the event's signature hash.
    pub signature: B256,
    /// The accepted values of topics 1 to 3; an empty list accepts any.
    pub topics: Vec<Vec<B256>>,
}

impl EventFilter {
    /// Parses a published event trigger.
    ///
    /// # Errors
    /// When it is invalid, with the reason.
    pub fn parse(data: &[u8]) -> Result<Self, String> {
        if data.len() > MAX_TRIGGER_BYTES {
            return Err(format!("it has {} bytes, {MAX_TRIGGER_BYTES} are allowed", data.len()));
        }
        let event =
            WorkflowRegistry::EventTrigger::abi_decode_validate(data).map_err(|_| "not abi.encode(EventTrigger)")?;
        // A copy has no spare capacity.
        let topics = event.topics.clone();
        let filter = Self { chain_id: event.chainId, emitter: event.emitter, signature: event.signature, topics };
        filter.check()?;
        Ok(filter)
    }

    fn check(&self) -> Result<(), String> {
        if self.signature.is_zero() {
            return Err("an event filter needs a signature".into());
        }
        if self.topics.len() > MAX_TOPICS {
            return Err(format!("{} indexed parameters, an event has {MAX_TOPICS} at most", self.topics.len()));
        }
        if self.topics.iter().any(|values| values.len() > LOG_ALTERNATIVES) {
            return Err(format!("more than {LOG_ALTERNATIVES} values for one indexed parameter"));
        }
        Ok(())
    }

    /// Encodes it for publication.
    ///
    /// # Errors
    /// When the registry or the operators would refuse it.
    pub fn published(&self) -> Result<Vec<u8>, String> {
        let event = WorkflowRegistry::EventTrigger {
            chainId: self.chain_id,
            emitter: self.emitter,
            signature: self.signature,
            topics: self.topics.clone(),
        };
        let data = event.abi_encode();
        Self::parse(&data).map(|_| data)
    }

    /// The read of matching logs in blocks `first` to `last`.
    #[must_use]
    pub fn read(&self, first: u64, last: u64) -> Read {
        let topics = self.log_topics();
        Read::Logs { address: vec![self.emitter], topics, from_block: Some(first), to_block: Some(last) }
    }

    /// The topics of a search for its logs.
    #[must_use]
    pub fn log_topics(&self) -> Vec<Vec<B256>> {
        let mut topics = vec![vec![self.signature]];
        topics.extend(self.topics.iter().cloned());
        // Nodes interpret a trailing "any" as "this topic exists".
        while topics.last().is_some_and(Vec::is_empty) {
            topics.pop();
        }
        topics
    }

    /// Whether a log matches: nodes' results are checked.
    #[must_use]
    pub fn matches(&self, emitter: Address, topics: &[B256]) -> bool {
        emitter == self.emitter
            && topics.first() == Some(&self.signature)
            && self.topics.iter().enumerate().all(|(index, values)| {
                values.is_empty() || topics.get(index + 1).is_some_and(|topic| values.contains(topic))
            })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use proptest::prelude::*;

    fn filter(topics: Vec<Vec<B256>>) -> EventFilter {
        EventFilter { chain_id: 1, emitter: Address::repeat_byte(1), signature: B256::repeat_byte(2), topics }
    }

    #[test]
    fn an_empty_position_matches_any_topic_and_a_value_only_itself() {
        let [a, b, signature] = [3, 4, 2].map(B256::repeat_byte);
        let some = filter(vec![vec![], vec![a, b]]);
        let matches = |topics: &[B256]| some.matches(some.emitter, topics);
        assert!(matches(&[signature, a, a]) && matches(&[signature, b, b, b]));
        assert!(
            !matches(&[signature, a]) && !matches(&[signature, a, signature]) && !matches(&[a, a, a]) && !matches(&[])
        );
        assert!(!some.matches(Address::ZERO, &[signature, a, a]), "the event comes from another contract");
        assert!(filter(vec![]).matches(some.emitter, &[signature]));
        assert!(
            filter(vec![vec![], vec![]]).matches(some.emitter, &[signature]),
            "empty positions at the end match a shorter log, as on the node"
        );
    }

    #[test]
    fn a_request_omits_trailing_wildcard_topics() {
        let Read::Logs { topics, from_block, to_block, .. } =
            filter(vec![vec![], vec![B256::repeat_byte(3)], vec![]]).read(16, 17)
        else {
            panic!("no logs")
        };
        assert_eq!(topics, [vec![B256::repeat_byte(2)], vec![], vec![B256::repeat_byte(3)]]);
        assert_eq!((from_block, to_block), (Some(16), Some(17)));
    }

    #[test]
    fn a_filter_that_cannot_fire_is_refused() {
        let word = B256::repeat_byte(9);
        for (filter, cause) in [
            (EventFilter { signature: B256::ZERO, ..filter(vec![]) }, "signature"),
            (filter(vec![vec![], vec![], vec![], vec![]]), "4 indexed"),
            (filter(vec![vec![word; 17]]), "more than 16"),
            (filter(vec![vec![word; 16]; 3]), "bytes"),
        ] {
            let error = filter.published().unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
        assert!(EventFilter::parse(&[0xff; 256]).is_err() && EventFilter::parse(&[]).is_err());
    }

    proptest! {
        #[test]
        fn a_published_trigger_round_trips(values in proptest::collection::vec(proptest::collection::vec(any::<[u8; 32]>(), 0..5), 0..4)) {
            let topics = values.into_iter().map(|topic| topic.into_iter().map(B256::from).collect()).collect();
            let filter = filter(topics);
            prop_assert_eq!(EventFilter::parse(&filter.published().unwrap()).unwrap(), filter);
        }

        #[test]
        fn junk_never_panics(data in proptest::collection::vec(any::<u8>(), 0..600)) {
            let _filter = EventFilter::parse(&data);
        }
    }
}
