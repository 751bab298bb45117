//! The logs that triggered a run, as the run receives them.

use alloy::primitives::{Address, B256, Bytes};
use serde::{Deserialize, Serialize};

/// Most events that a run receives. Like [`MAX_EVENT_BYTES`], this is a rule of the protocol, and operators cannot
/// configure it.
pub const MAX_EVENTS: usize = 500;
/// Most bytes of all events together, as [`Event::bytes`] counts them. The first event is always included, so no
/// log can block a workflow.
pub const MAX_EVENT_BYTES: usize = 256 << 10;

/// A log of a chain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    pub chain_id: u64,
    pub address: Address,
    /// At most four.
    pub topics: Vec<B256>,
    pub data: Bytes,
    pub block_number: u64,
    pub block_hash: B256,
    /// Index of the log in the block.
    pub log_index: u64,
    pub transaction_hash: B256,
}

impl Event {
    /// Size that counts towards the limit: 32 for each topic, the data, and 128 for the rest.
    #[must_use]
    pub fn bytes(&self) -> usize {
        128 + 32 * self.topics.len() + self.data.len()
    }
}

/// Splits ordered events into those for one run, and those that are left to the next one.
#[must_use]
pub fn next_run(events: &[Event]) -> (&[Event], &[Event]) {
    let mut bytes = 0;
    let fits = |(place, event): &(usize, &Event)| {
        bytes += event.bytes();
        *place == 0 || (*place < MAX_EVENTS && bytes <= MAX_EVENT_BYTES)
    };
    events.split_at(events.iter().enumerate().take_while(fits).count())
}

/// The first of these events, as many as a run receives, and whether there are more.
#[must_use]
pub fn first_events(events: impl IntoIterator<Item = Event>) -> (Vec<Event>, bool) {
    let events: Vec<Event> = events.into_iter().take(MAX_EVENTS + 1).collect();
    let (first, rest) = next_run(&events);
    (first.to_vec(), !rest.is_empty())
}

/// Writes events for a child.
pub fn write(events: &[Event], out: &mut Vec<u8>) {
    let length = |length: usize| u32::try_from(length).unwrap_or(u32::MAX).to_le_bytes();
    out.extend_from_slice(&length(events.len()));
    for event in events {
        for number in [event.chain_id, event.block_number, event.log_index] {
            out.extend_from_slice(&number.to_le_bytes());
        }
        out.extend_from_slice(event.address.as_slice());
        out.extend_from_slice(event.block_hash.as_slice());
        out.extend_from_slice(event.transaction_hash.as_slice());
        out.extend_from_slice(&length(event.topics.len()));
        event.topics.iter().for_each(|topic| out.extend_from_slice(topic.as_slice()));
        out.extend_from_slice(&length(event.data.len()));
        out.extend_from_slice(&event.data);
    }
}

/// Reads the events that [`write`] wrote, and advances `rest`.
pub fn read(rest: &mut &[u8]) -> Option<Vec<Event>> {
    let count = number(rest)?;
    let mut events = Vec::new();
    for _ in 0..count {
        let [chain_id, block_number, log_index] = [word(rest)?, word(rest)?, word(rest)?];
        let address = Address::from(take::<20>(rest)?);
        let [block_hash, transaction_hash] = [take(rest)?, take(rest)?].map(B256::new);
        let topics = (0..number(rest)?).map(|_| take(rest).map(B256::new)).collect::<Option<_>>()?;
        let length = number(rest)? as usize;
        let (data, after) = rest.split_at_checked(length)?;
        *rest = after;
        let data = Bytes::copy_from_slice(data);
        events.push(Event { chain_id, address, topics, data, block_number, block_hash, log_index, transaction_hash });
    }
    Some(events)
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (bytes, after) = rest.split_first_chunk::<N>()?;
    *rest = after;
    Some(*bytes)
}

fn number(rest: &mut &[u8]) -> Option<u32> {
    take(rest).map(u32::from_le_bytes)
}

fn word(rest: &mut &[u8]) -> Option<u64> {
    take(rest).map(u64::from_le_bytes)
}

/// `ctx.events` as JSON, in the form of viem's logs. The block's number is text, because it becomes a bigint.
pub fn for_script(events: &[Event]) -> String {
    let event = |event: &Event| {
        let topics: Vec<String> = event.topics.iter().map(|topic| format!("\"{topic}\"")).collect();
        format!(
            r#"{{"chainId":{},"address":"{}","topics":[{}],"data":"{}","blockNumber":"{}","blockHash":"{}","transactionHash":"{}","logIndex":{}}}"#,
            event.chain_id,
            event.address,
            topics.join(","),
            event.data,
            event.block_number,
            event.block_hash,
            event.transaction_hash,
            event.log_index
        )
    };
    format!("[{}]", events.iter().map(event).collect::<Vec<_>>().join(","))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn events_round_trip() {
        let one = Event {
            chain_id: 1,
            address: Address::repeat_byte(2),
            topics: vec![B256::repeat_byte(3); 4],
            data: vec![4; 70].into(),
            block_number: u64::MAX,
            block_hash: B256::repeat_byte(5),
            log_index: 6,
            transaction_hash: B256::repeat_byte(7),
        };
        let events = vec![one, Event::default()];
        let mut bytes = Vec::new();
        write(&events, &mut bytes);
        let whole = bytes.len();
        bytes.push(9);
        let mut rest = bytes.as_slice();
        assert_eq!((read(&mut rest), rest), (Some(events), &[9][..]));
        assert!((0..whole).all(|end| read(&mut &bytes[..end]).is_none()));
    }

    fn event(data: usize) -> Event {
        Event { data: vec![0; data].into(), ..Event::default() }
    }

    #[test]
    fn a_run_gets_the_first_events_and_a_flag_for_more() {
        let cut = |events: Vec<Event>| {
            let (taken, more) = first_events(events);
            (taken.len(), more)
        };
        assert_eq!(cut(vec![]), (0, false));
        assert_eq!(cut(vec![event(0); MAX_EVENTS]), (MAX_EVENTS, false));
        assert_eq!(cut(vec![event(0); MAX_EVENTS + 1]), (MAX_EVENTS, true));
        let half = MAX_EVENT_BYTES / 2 - 128;
        assert_eq!(cut(vec![event(half); 2]), (2, false));
        assert_eq!(cut(vec![event(half), event(half + 1)]), (1, true));
        // An event that is too long by itself is the only one.
        assert_eq!(cut(vec![event(MAX_EVENT_BYTES), event(0)]), (1, true));
        assert_eq!(cut(vec![event(0), event(MAX_EVENT_BYTES)]), (1, true));
    }
}
