//! Finds workflows that run again and again, because a condition alone decides when they are due.

use ditto_evaluator::Code;
use ditto_workflow::registry::triggers::KIND_CONDITION;

use crate::lint::{Hazard, Severity};
use crate::model::manifest::Manifest;
use crate::model::{describe, publication};

/// Warns if nothing but conditions makes the workflow due, and nothing limits how often.
pub(crate) fn check(manifest: &Manifest) -> Option<Hazard> {
    // `interval` and `count` are published as a trigger, too.
    let published = publication::triggers(manifest).ok()?;
    let is_crossing = manifest.triggers.iter().any(|table| table.is_crossing());
    if is_crossing || published.is_empty() || published.iter().any(|trigger| trigger.kind != KIND_CONDITION) {
        return None;
    }
    let problem = format!(
        "it runs again and again {}, one run right after the other. If a run does not end that by itself, set `interval` \
         (least seconds between two runs) or `count` (most runs) at the top of the manifest, or `once_per_crossing = true` \
         in the trigger",
        describe::triggers(manifest).join(" and ")
    );
    Some(Hazard::new(Severity::Warning, Code::Repeats, problem))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    #[test]
    fn a_condition_without_a_limit_is_reported() {
        const CONDITION: &str = "onchain = { target = \"0x0000000000000000000000000000000000000002\", abi = \"price() returns (uint256)\", \
                                 args = [], chainId = 31337, onchainCondition = { condition = \"LESS_THAN\", value = \"5\" } }";
        let result_of = |text: &str| check(&load(text).unwrap()).map(|hazard| hazard.problem);
        let alone = GOOD.replace("cron = \"0 * * * *\"", CONDITION);
        assert!(result_of(&alone).unwrap().contains("again and again while price()"));
        for limit in ["interval = 3600", "count = 1"] {
            let top = format!("target_chain = 31337\n{limit}");
            assert_eq!(result_of(&alone.replace("target_chain = 31337", &top)), None, "{limit}");
        }
        let hourly = format!("cron = \"0 * * * *\"\n[[triggers]]\n{CONDITION}");
        assert_eq!(result_of(&GOOD.replace("cron = \"0 * * * *\"", &hourly)), None);
        assert_eq!(result_of(GOOD), None);
    }
}
