//! Describes triggers and limits as text.

use alloy::primitives::{I256, U256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_host::{Untrusted, counted};
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{Comparison, Condition, PublishedTrigger, Reading, Trigger};
use serde_json::Value;

use crate::model::decoder::{Decoder, bytes};
use crate::model::manifest::{Manifest, TriggerTable};
use crate::model::publication;
use crate::model::publication::Validity;
use crate::model::tokens::{Unit, counts_token};
use crate::model::units::date;

const EVERY_SLOT: &str = "in every slot";

/// Maximum number of characters of a value that are shown.
const SHOWN: usize = 80;
/// Maximum number of values of a list that are shown.
const LISTED: usize = 6;

/// When the workflow is due, one line for each trigger. Leaves out triggers that cannot be published.
#[must_use]
pub(crate) fn triggers(manifest: &Manifest) -> Vec<String> {
    let Ok(published) = publication::triggers(manifest) else { return Vec::new() };
    manifest.triggers.iter().zip(&published).map(|(table, published)| trigger(table, published)).collect()
}

/// How often and in which period it may run, in one line; `None` without such limits.
#[must_use]
pub(crate) fn limits(manifest: &Manifest) -> Option<String> {
    let Validity { after, until } = Validity::of(manifest);
    let parts = [
        manifest
            .limiting_count()
            .map(|count| format!("executes {} at most", counted(count.try_into().unwrap_or(usize::MAX), "time"))),
        manifest.interval.map(|seconds| format!("{seconds} s apart at least")),
        window(after, until),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

/// The period of validity, from its first and last second; `None` without any.
#[must_use]
pub(crate) fn window(after: u64, until: u64) -> Option<String> {
    let parts = [(after, "from"), (until, "until")].map(|(at, word)| (at != 0).then(|| format!("{word} {}", date(at))));
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join(", "))
}

fn trigger(table: &TriggerTable, published: &PublishedTrigger) -> String {
    match (table, Trigger::parse(published.kind, &published.data)) {
        (TriggerTable { published: Some(one), .. }, _) => self::published(one.kind, &one.data, &Decoder::standard()),
        (TriggerTable { every: Some(_), .. }, _) | (_, Ok(Trigger::Calendar(_))) => {
            self::published(published.kind, &published.data, &Decoder::default())
        }
        (TriggerTable { cron: Some(schedule), .. }, _) => format!("by the clock: {schedule} (UTC)"),
        (TriggerTable { feed: Some(name), .. }, _) => feed_trigger(name),
        (TriggerTable { event: Some(params), .. }, _) => event(params),
        (TriggerTable { onchain: Some(params), .. }, Ok(Trigger::Condition(condition))) => {
            format!("while {} {}{}", condition_call(params), expectation(params, condition.comparison), crossing(table))
        }
        _ => String::new(),
    }
}

fn feed_trigger(feed: &str) -> String {
    format!("when feed `{feed}` has a new value")
}

/// Replaces the intervals that stand for feed triggers, in the descriptions of published triggers.
pub(crate) fn with_feeds(triggers: impl Iterator<Item = String>, options: &Options) -> Vec<String> {
    let others = triggers.filter(|text| options.feed_triggers.is_empty() || text != EVERY_SLOT);
    options.feed_triggers.iter().map(|name| feed_trigger(name)).chain(others).collect()
}

/// The addition to a condition's description if it fires once for each crossing.
pub(crate) fn crossing(table: &TriggerTable) -> String {
    if table.is_crossing() {
        once_per_crossing(table.rearm_at.as_ref().map(|level| text(Some(level))))
    } else {
        String::new()
    }
}

fn once_per_crossing(level: Option<String>) -> String {
    format!(", once per crossing{}", level.map_or_default(|level| format!(" (re-armed at {level})")))
}

/// Describes the triggers of a published workflow.
pub(crate) fn all_published(workflow: &WorkflowRegistry::Workflow, decoder: &Decoder) -> impl Iterator<Item = String> {
    let crossing = Options::read(&String::from_utf8_lossy(&workflow.args)).unwrap_or_default().crossing;
    (0..=u8::MAX).zip(&workflow.triggers).map(move |(index, one)| {
        let mut text = published(one.kind, &one.data, decoder);
        if let Some(crossing) = crossing.as_ref().filter(|crossing| crossing.trigger == index)
            && let Ok(condition) = Condition::parse(&one.data)
        {
            text += &once_per_crossing(
                crossing.rearm_at.map(|level| value(condition.reading, &level.0, unit(&condition, decoder))),
            );
        }
        text
    })
}

/// Describes a published trigger, in hexadecimal if its signature is unknown.
#[must_use]
pub(crate) fn published(kind: u8, data: &[u8], decoder: &Decoder) -> String {
    match Trigger::parse(kind, data) {
        Ok(Trigger::Cron(_)) => format!("by the clock: {} (UTC)", String::from_utf8_lossy(data)),
        Ok(Trigger::Calendar(calendar)) => {
            let rules = ditto_workflow::registry::declared_rules(&calendar).map(|rules| format!("={rules}"));
            format!("by the clock: {} ({}{})", calendar.fields(), calendar.zone(), rules.unwrap_or_default())
        }
        Ok(Trigger::Interval { every: 1, .. }) => EVERY_SLOT.to_owned(),
        Ok(Trigger::Interval { every, phase: 0 }) => format!("every {every} slots"),
        Ok(Trigger::Interval { every, phase }) => format!("every {every} slots, phase {phase}"),
        Ok(Trigger::Event(event)) => {
            let name = decoder.event(event.signature).unwrap_or_else(|| format!("event {}", event.signature));
            let filtered = if event.topics.is_empty() { "" } else { ", of certain parameters" };
            format!("on {name} of {} on chain {}{filtered}", event.emitter, event.chain_id)
        }
        Ok(Trigger::Condition(condition)) => {
            let call = decoder.call(&condition.data).unwrap_or_else(|| format!("call {}", bytes(&condition.data)));
            let target = condition.target;
            let chain = condition.chain_id;
            let word = if condition.position == 0 { String::new() } else { format!("word {} of ", condition.position) };
            format!("while {word}{call} of {target} on chain {chain} {}", threshold(&condition, decoder))
        }
        Ok(Trigger::Limit(limit)) => {
            let count = usize::try_from(limit.count).unwrap_or(usize::MAX);
            let count = (count > 0).then(|| format!("{} in all", counted(count, "time")));
            let interval = (limit.interval_seconds > 0).then(|| format!("every {} s", limit.interval_seconds));
            let parts: Vec<String> = count.into_iter().chain(interval).collect();
            format!("at most {}", parts.join(" and "))
        }
        Err(error) => format!("never: {error}"),
    }
}

/// Describes a condition's comparison, such as `is below 2000`.
pub(crate) fn threshold(condition: &Condition, decoder: &Decoder) -> String {
    let unit = unit(condition, decoder);
    let wanted = condition.operands.iter().take(LISTED).map(|operand| value(condition.reading, operand, unit));
    format!("{} {}", comparison(condition.comparison), Vec::from_iter(wanted).join(", "))
}

/// The unit of the amounts that a condition compares, if it is a token's.
#[must_use]
pub(crate) fn unit<'a>(condition: &Condition, decoder: &'a Decoder) -> Option<&'a Unit> {
    let is_token_amount = decoder.name(*condition.data.first_chunk::<4>()?).is_some_and(counts_token);
    if is_token_amount { decoder.units.of(condition.chain_id, condition.target) } else { None }
}

/// The value in a call's result that a condition compares.
#[must_use]
pub(crate) fn compared(condition: &Condition, returned: &[u8], unit: Option<&Unit>) -> Option<String> {
    let at = usize::from(condition.position) * 32;
    let word = returned.get(at..at + 32)?;
    Some(if condition.reading == Reading::Dynamic { bytes(returned) } else { value(condition.reading, word, unit) })
}

fn value(reading: Reading, word: &[u8], unit: Option<&Unit>) -> String {
    match (reading, <[u8; 32]>::try_from(word)) {
        (Reading::Unsigned, Ok(word)) => {
            let number = U256::from_be_bytes(word);
            unit.map_or_else(|| number.to_string(), |unit| unit.in_words(number))
        }
        (Reading::Signed, Ok(word)) => I256::from_be_bytes(word).to_string(),
        _ => bytes(word),
    }
}

fn event(params: &Value) -> String {
    let source = format!(
        "on {} of {} on chain {}",
        name(params, "signature"),
        text(params.get("contractAddress")),
        text(params.get("chainId"))
    );
    let filter = params.get("filter").and_then(Value::as_object);
    let filter: Vec<String> = filter
        .into_iter()
        .flatten()
        .filter(|(_, value)| !value.is_null())
        .map(|(name, value)| match value {
            Value::Array(_) => format!("{name} is one of {}", list(Some(value))),
            value => format!("{name} is {}", text(Some(value))),
        })
        .collect();
    if filter.is_empty() { source } else { format!("{source} where {}", filter.join(" and ")) }
}

fn condition_call(params: &Value) -> String {
    let target = text(params.get("target"));
    let chain = text(params.get("chainId"));
    let result = params.get("result").filter(|result| !result.is_null());
    let result = result.map_or_default(|result| format!("result {} of ", text(Some(result))));
    format!("{result}{}({}) of {target} on chain {chain}", name(params, "abi"), list(params.get("args")))
}

fn expectation(params: &Value, comparison: Comparison) -> String {
    let Some(condition) = params.get("onchainCondition").filter(|condition| !condition.is_null()) else {
        return "is true".to_owned();
    };
    let value = condition.get("value");
    let shown = match value {
        Some(Value::Array(_)) => list(value),
        _ => text(value),
    };
    format!("{} {shown}", self::comparison(comparison))
}

pub(crate) fn comparison(comparison: Comparison) -> &'static str {
    match comparison {
        Comparison::Equal => "is",
        Comparison::NotEqual => "is not",
        Comparison::GreaterThan => "is above",
        Comparison::GreaterThanOrEqual => "is at least",
        Comparison::LessThan => "is below",
        Comparison::LessThanOrEqual => "is at most",
        Comparison::OneOf => "is one of",
    }
}

/// The name in a signature.
fn name(params: &Value, key: &str) -> String {
    let signature = params.get(key).and_then(Value::as_str).unwrap_or_default().trim();
    let signature = signature.strip_prefix("function ").or(signature.strip_prefix("event ")).unwrap_or(signature);
    signature.split('(').next().unwrap_or_default().trim().to_owned()
}

fn list(value: Option<&Value>) -> String {
    let items = value.and_then(Value::as_array).map_or_default(Vec::as_slice);
    let mut shown: Vec<String> = items.iter().take(LISTED).map(|item| text(Some(item))).collect();
    if items.len() > LISTED {
        shown.push(format!("… {} in all", items.len()));
    }
    shown.join(", ")
}

fn text(value: Option<&Value>) -> String {
    match value {
        Some(Value::String(text)) => Untrusted(text).shortened(SHOWN),
        Some(value) => Untrusted(value).shortened(SHOWN),
        None => "?".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn descriptions_of(triggers: &str) -> Vec<String> {
        let manifest = load(&GOOD.replace("cron = \"0 * * * *\"", triggers)).unwrap();
        let text = crate::model::describe::triggers(&manifest);
        assert!(!text.is_empty(), "{:?}", publication::triggers(&manifest));
        text
    }

    #[test]
    fn every_trigger_kind_is_described() {
        assert_eq!(descriptions_of("cron = \"0 * * * *\""), ["by the clock: 0 * * * * (UTC)"]);
        assert_eq!(descriptions_of("every = 1"), ["in every slot"]);
        assert_eq!(descriptions_of("every = 30\nphase = 4"), ["every 30 slots, phase 4"]);
        let token = "0x0000000000000000000000000000000000000002";
        let event = format!(
            "event = {{ signature = \"event Transfer(address indexed from, address indexed to, uint256 value)\", \
             contractAddress = \"{token}\", chainId = 31337, filter = {{ to = [\"{token}\"] }} }}"
        );
        assert_eq!(
            descriptions_of(&event),
            [format!("on Transfer of {token} on chain 31337 where to is one of {token}")]
        );
        let condition = |more: &str| {
            format!(
                "onchain = {{ target = \"{token}\", abi = \"f(uint8) returns (bool)\", args = [7], chainId = 31337 {more} }}"
            )
        };
        let of = format!("while f(7) of {token} on chain 31337");
        assert_eq!(descriptions_of(&condition("")), [format!("{of} is true")]);
        // Older documents write numbers for conditions.
        let not = condition(", onchainCondition = { condition = 5, value = \"true\" }");
        assert_eq!(descriptions_of(&not), [format!("{of} is not true")]);
    }

    #[test]
    fn limits_are_described_in_one_line() {
        assert_eq!(limits(&load(GOOD).unwrap()).unwrap(), "until 2030-01-31 12:00:00 UTC");
        let limited = GOOD.replace("target_chain = 31337", "target_chain = 31337\ncount = 1\ninterval = 60");
        let text = limits(&load(&limited).unwrap()).unwrap();
        assert_eq!(text, "executes 1 time at most, 60 s apart at least, until 2030-01-31 12:00:00 UTC");
    }
}
