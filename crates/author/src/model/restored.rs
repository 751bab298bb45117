//! Turns published code and policies back into the parts of a manifest.

use alloy::primitives::U256;
use anyhow::bail;
use ditto_workflow::policy::Policy;
use ditto_workflow::registry::declared_calls;

use crate::model::amount::Amount;
use crate::model::manifest::{AllowTable, PolicyTable};
use crate::model::project::Declared;

/// Published code as a script, or as the calls that it declares.
///
/// # Errors
/// When these cannot be read.
pub(crate) fn text_or_calls(code: &[u8]) -> anyhow::Result<(String, Option<Declared>)> {
    match declared_calls(code) {
        Some(Ok(calls)) => Ok((String::new(), Some(Declared { calls, code: code.to_vec() }))),
        Some(Err(error)) => bail!("the published calls cannot be read: {error}"),
        None => Ok((String::from_utf8_lossy(code).into_owned(), None)),
    }
}

/// A published policy as a manifest's table.
#[must_use]
pub(crate) fn policy(policy: &Policy) -> PolicyTable {
    let allow = policy.rules.iter().map(|rule| AllowTable {
        target: rule.target,
        call: (!rule.selector.is_zero()).then(|| rule.selector.to_string()),
        // The limit of the operation also limits each call.
        max_value: Amount(rule.maxValue.min(policy.maxValuePerOp)),
        bounds: serde_json::Map::new(),
        budget: None,
        per_follower: false,
    });
    PolicyTable {
        max_value: Amount(policy.maxValuePerOp),
        max_call_gas: u64::try_from(policy.maxCallGas).unwrap_or(u64::MAX),
        max_fee_per_gas: Amount(U256::from(policy.maxFeePerGas)),
        allow: allow.collect(),
        ..PolicyTable::default()
    }
}
