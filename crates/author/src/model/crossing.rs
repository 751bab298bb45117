//! Converts `once_per_crossing` and `rearm_at` into the option for operators.

use alloy::primitives::{Address, B256};
use ditto_workflow::registry::crossing::{CrossingError, CrossingOption};
use ditto_workflow::registry::triggers::{Condition, PublishedTrigger, Trigger};
use serde_json::Value;

use crate::model::declared::call_with_account;
use crate::model::document::{self, TriggerKind};
use crate::model::manifest::{ManifestError, TriggerTable};

/// The option for these tables, which are published as `published`.
pub(crate) fn option(
    tables: &[TriggerTable],
    published: &[PublishedTrigger],
) -> Result<Option<CrossingOption>, ManifestError> {
    let mut crossings = (0..=u8::MAX).zip(tables).filter(|(_, table)| table.is_crossing());
    let Some((trigger, table)) = crossings.next() else { return Ok(None) };
    let key = if table.rearm_at.is_some() { "rearm_at" } else { "once_per_crossing" };
    let wrong = |problem: String| ManifestError::new(format!("triggers[{trigger}].{key}"), problem);
    if let Some((second, _)) = crossings.next() {
        return Err(wrong(format!(
            "triggers[{second}] is a crossing too, and a workflow has only one: publish one for each"
        )));
    }
    if table.once_per_crossing == Some(false) {
        return Err(wrong("it contradicts `once_per_crossing = false`: remove one of them".into()));
    }
    let rearm_at = table.onchain.as_ref().zip(table.rearm_at.as_ref()).map(|(params, value)| level(params, value));
    let option = CrossingOption { trigger, rearm_at: rearm_at.transpose().map_err(wrong)? };
    let triggers = Trigger::parse_all(published.iter().map(|one| (one.kind, one.data.as_slice()))).unwrap_or_default();
    option.resolve(&triggers).map(|_| Some(option)).map_err(|error| wrong(error.to_string()))
}

/// Reads a value exactly as the condition's threshold is read.
fn level(params: &Value, value: &Value) -> Result<B256, String> {
    let unordered = || CrossingError::Unordered.to_string();
    // The level does not depend on the account.
    let mut params = call_with_account(params, Address::ZERO);
    *params.pointer_mut("/onchainCondition/value").ok_or_else(unordered)? = value.clone();
    let published = document::single_trigger(TriggerKind::Onchain, &params, "");
    let condition = Condition::parse(&published.map_err(|error| error.problem)?.data)?;
    condition.operands.first().and_then(|word| B256::try_from(&word[..]).ok()).ok_or_else(unordered)
}
