//! Generates sample events that match a workflow's triggers, so that `check` can run the code without a chain.

use alloy::dyn_abi::{DynSolType, DynSolValue};
use alloy::json_abi::EventParam;
use alloy::primitives::{Address, B256, U256, keccak256};
use ditto_sandbox_api::Event;
use ditto_workflow::registry::triggers::{EventFilter, PublishedTrigger, Trigger};
use serde_json::Value;

use crate::model::document::signature::{self, Structs};
use crate::model::manifest::{Manifest, TriggerTable};
use crate::model::publication;

/// The amount in a sample event: one whole unit of most tokens.
const AMOUNT: u64 = 1_000_000_000_000_000_000;

/// One event for each event trigger; none if the workflow's runs get none.
#[must_use]
pub(crate) fn events(manifest: &Manifest) -> Vec<Event> {
    if manifest.overlap {
        return Vec::new();
    }
    let published = publication::triggers(manifest).unwrap_or_default();
    let both = manifest.triggers.iter().zip(&published);
    both.zip(0..).filter_map(|((table, published), index)| event(table, published, index)).collect()
}

fn event(table: &TriggerTable, published: &PublishedTrigger, log_index: u64) -> Option<Event> {
    let Ok(Trigger::Event(filter)) = Trigger::parse(published.kind, &published.data) else { return None };
    let text = match table.event.as_ref()?.get("signature")? {
        Value::String(text) => text.trim().to_owned(),
        json => json.to_string(),
    };
    let event = signature::event(&text, &Structs::default()).ok()?;
    let (indexed, others): (Vec<&EventParam>, Vec<&EventParam>) = event.inputs.iter().partition(|input| input.indexed);
    let topics = indexed.into_iter().enumerate().map(|(at, input)| topic(&filter, at, &parse_type(input)?));
    let data: Vec<DynSolValue> =
        others.into_iter().map(|input| Some(sample_value(&parse_type(input)?))).collect::<Option<_>>()?;
    Some(Event {
        chain_id: filter.chain_id,
        address: filter.emitter,
        topics: std::iter::once(Some(filter.signature)).chain(topics).collect::<Option<_>>()?,
        data: DynSolValue::Tuple(data).abi_encode_params().into(),
        block_number: 1,
        block_hash: B256::with_last_byte(1),
        log_index,
        transaction_hash: B256::with_last_byte(1),
    })
}

fn parse_type(input: &EventParam) -> Option<DynSolType> {
    DynSolType::parse(&input.selector_type()).ok()
}

/// An accepted value of the indexed parameter at this index.
fn topic(filter: &EventFilter, at: usize, kind: &DynSolType) -> Option<B256> {
    let accepted = filter.topics.get(at).and_then(|values| values.first()).copied();
    // A long value is indexed by its hash.
    accepted.or_else(|| {
        Some(sample_value(kind).as_word().unwrap_or_else(|| keccak256(sample_value(kind).abi_encode_packed())))
    })
}

fn sample_value(kind: &DynSolType) -> DynSolValue {
    match kind {
        DynSolType::Bool => DynSolValue::Bool(true),
        DynSolType::Int(bits) => DynSolValue::Int(alloy::primitives::I256::ONE, *bits),
        DynSolType::Uint(bits) if *bits >= 96 => DynSolValue::Uint(U256::from(AMOUNT), *bits),
        DynSolType::Uint(bits) => DynSolValue::Uint(U256::ONE, *bits),
        DynSolType::FixedBytes(size) => DynSolValue::FixedBytes(B256::ZERO, *size),
        DynSolType::Address => DynSolValue::Address(Address::with_last_byte(1)),
        DynSolType::Function => DynSolValue::Function(alloy::primitives::Function::ZERO),
        DynSolType::Bytes => DynSolValue::Bytes(Vec::new()),
        DynSolType::String => DynSolValue::String("text".into()),
        DynSolType::Array(item) => DynSolValue::Array(vec![sample_value(item)]),
        DynSolType::FixedArray(item, size) => DynSolValue::FixedArray(vec![sample_value(item); *size]),
        DynSolType::Tuple(items) => DynSolValue::Tuple(items.iter().map(sample_value).collect()),
        #[allow(unreachable_patterns, reason = "a feature of the library adds a kind")]
        _ => DynSolValue::Bool(true),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::decoder::Decoder;

    #[test]
    fn an_invented_event_fits_signature_and_filter() {
        let trigger = "event = { signature = \"Sold(address indexed to, string indexed name, (uint64 id, string why)[] lots, \
                       uint256 price)\", contractAddress = \"0x0000000000000000000000000000000000000002\", chainId = 31337, filter \
                       = { to = [\"0x0000000000000000000000000000000000000007\"] } }";
        let manifest = load(&GOOD.replace("cron = \"0 * * * *\"", trigger)).unwrap();
        let events = events(&manifest);
        assert_eq!(events.len(), 1);
        let published = publication::triggers(&manifest).unwrap();
        let Ok(Trigger::Event(filter)) = Trigger::parse(published[0].kind, &published[0].data) else { panic!() };
        assert!(filter.matches(events[0].address, &events[0].topics));
        let text = Decoder::gather(&manifest, "").log(&events[0].topics, &events[0].data, None).unwrap();
        assert!(text.contains("why: \"text\"") && text.ends_with("price: 1000000000000000000)"), "{text}");
        assert!(crate::lint::sample::events(&Manifest { overlap: true, ..manifest }).is_empty());
        assert!(crate::lint::sample::events(&load(GOOD).unwrap()).is_empty());
    }
}
