//! The manifest's keys for runs that must not wait: `tip`, `spare_call_gas`, `after_reverts` and `drain_events`.

use alloy::primitives::U256;
use ditto_evaluator::{Code, Diagnostic};
use ditto_workflow::registry::options::Options;

use crate::model::amount::Amount;
use crate::model::manifest::{AfterReverts, Manifest, ManifestError};

/// The keys that the manifest sets.
fn keys(manifest: &Manifest) -> Vec<&'static str> {
    let all = [
        ("tip", manifest.tip.is_some()),
        ("spare_call_gas", manifest.spare_call_gas.is_some()),
        ("after_reverts", manifest.after_reverts == AfterReverts::Pause),
        ("drain_events", manifest.drain_events),
    ];
    all.into_iter().filter(|(_, is_set)| *is_set).map(|(key, _)| key).collect()
}

/// Validates the keys, and converts them into options for operators. All others have their defaults.
pub(crate) fn options(manifest: &Manifest) -> Result<Options, ManifestError> {
    if manifest.overlap
        && let Some(key) = keys(manifest).first()
    {
        return Err(ManifestError::new(*key, "it cannot be combined with `overlap`: leave one of them out"));
    }
    let in_wei = |tip: Amount| {
        let problem = "write a price for one unit of gas, such as \"3 gwei\", or leave it out";
        u64::try_from(tip.0).ok().filter(|wei| *wei > 0).ok_or_else(|| ManifestError::new("tip", problem))
    };
    let tip_wei = manifest.tip.map(in_wei).transpose()?;
    if manifest.spare_call_gas == Some(0) {
        return Err(ManifestError::new("spare_call_gas", "write an amount of gas, such as 150000, or leave it out"));
    }
    let pause_after_reverts = manifest.after_reverts == AfterReverts::Pause;
    if pause_after_reverts && manifest.policy.daily_fees().is_none() {
        let problem = "a workflow that pauses keeps paying for reverts, so it needs `max_fees_per_day` in [policy]";
        return Err(ManifestError::new("after_reverts", problem));
    }
    if manifest.drain_events {
        check_draining(manifest).map_err(|problem| ManifestError::new("drain_events", problem))?;
    }
    Ok(Options {
        tip_wei,
        drain_events: manifest.drain_events,
        spare_call_gas: manifest.spare_call_gas,
        pause_after_reverts,
        ..Options::default()
    })
}

/// With `drain_events`, runs follow each other at once, so a limit for one run no longer bounds the spending.
fn check_draining(manifest: &Manifest) -> Result<(), &'static str> {
    if manifest.triggers.iter().all(|trigger| trigger.event.is_none()) {
        return Err("it needs an event trigger: leave it out");
    }
    let budgets = Vec::from_iter(manifest.policy.allow.iter().filter_map(|allow| allow.limiting_budget()));
    let has_daily_limits =
        !budgets.is_empty() && budgets.iter().all(|budget| budget.per_day.and_then(Amount::bounded).is_some());
    if !has_daily_limits && manifest.interval.unwrap_or_default() == 0 {
        return Err("runs then follow each other without a pause, so set `interval`, or `per_day` in every budget");
    }
    Ok(())
}

/// Reports values that do not have their full effect on a network with this tip of its own.
pub(crate) fn warnings(manifest: &Manifest, usual_tip: u64) -> Vec<Diagnostic> {
    let usual = Amount(U256::from(usual_tip));
    let cap = manifest.policy.max_fee_per_gas;
    let too_low = manifest.tip.filter(|tip| *tip <= usual).map(|tip| {
        format!("`tip` is {tip}, and every operation already offers {usual}: write more, such as \"3 gwei\"")
    });
    let too_high = manifest.tip.filter(|tip| *tip >= cap).map(|tip| {
        format!("`tip` is {tip}, so a run that offers it pays all of `policy.max_fee_per_gas` ({cap}), and no more")
    });
    let too_much = manifest.spare_call_gas.filter(|spare| *spare >= manifest.policy.max_call_gas).map(|spare| {
        format!("`spare_call_gas` is {spare}, but the calls never get more than `policy.max_call_gas` in all")
    });
    Code::ManifestMistake.warnings([too_low, too_high, too_much].into_iter().flatten())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::publication::{Beside, published_args};

    const ALL: &str = "tip = '3 gwei'\nspare_call_gas = 150000\nafter_reverts = 'pause'";

    fn with(top: &str) -> Manifest {
        load(&format!("{top}\n{}", GOOD.replace("[policy]", "[policy]\nmax_fees_per_day = '1 ether'"))).unwrap()
    }

    fn published(manifest: &Manifest) -> String {
        published_args(manifest, Beside::default()).unwrap()
    }

    #[test]
    fn the_keys_are_published_for_operators() {
        let read = Options::read(&published(&with(ALL))).unwrap();
        assert_eq!([read.tip_wei, read.spare_call_gas], [Some(3_000_000_000), Some(150_000)]);
        assert!(read.pause_after_reverts);
        assert_eq!(published(&with("after_reverts = 'suspend'\nattempts = 5")), r#"{"amount":"5"}"#);
    }

    #[test]
    fn draining_needs_events_and_a_limit_on_the_pace() {
        let event =
            format!("event = {{ signature = 'Paid()', contractAddress = '0x{}', chainId = 1 }}", "1".repeat(40));
        let drains = |top: &str, trigger: &str, budget: Option<&str>| {
            let mut manifest = with(top);
            manifest.drain_events = true;
            manifest.triggers = vec![toml::from_str(trigger).unwrap()];
            manifest.policy.allow[0].budget = budget.map(|budget| toml::from_str(budget).unwrap());
            options(&manifest).is_ok_and(|options| options.drain_events)
        };
        assert!(drains("interval = 60", &event, None) && drains("", &event, Some("per_day = '9'")));
        assert!(!drains("", &event, None) && !drains("", &event, Some("per_run = '2'")));
        assert!(!drains("interval = 60", "every = 5", None));
    }

    #[test]
    fn a_bad_value_names_its_key() {
        for (top, expected) in [
            ("tip = 0", "`tip`: write a price"),
            ("tip = '20 ether'", "`tip`: write a price"),
            ("spare_call_gas = 0", "`spare_call_gas`: write"),
            ("after_reverts = 'pause'", "needs `max_fees_per_day`"),
            ("overlap = true\nspare_call_gas = 1", "`spare_call_gas`: it cannot be combined with `overlap`"),
        ] {
            let error = options(&load(&format!("{top}\n{GOOD}")).unwrap()).unwrap_err().to_string();
            assert!(error.contains(expected), "{top}: {error}");
        }
    }

    #[test]
    fn a_value_without_its_full_effect_is_a_warning() {
        let count = |top| warnings(&with(top), 10_000_000).len();
        assert_eq!([ALL, "tip = 3", "tip = '3 ether'", "spare_call_gas = 500000"].map(count), [0, 1, 1, 1]);
    }
}
