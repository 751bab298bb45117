//! Keeps log filters working that name a module by its released path.
//!
//! A log line's target is the path of its module, and a filter such as `ditto_core::p2p=debug` is configuration. After a
//! module moves, such a filter would silently match nothing.

/// Released module paths, and the present ones.
const MOVED: &[(&str, &str)] = &[
    ("ditto_author::workflow", "ditto_author::trial"),
    ("ditto_author::workflow::run", "ditto_author::trial::simulation"),
    ("ditto_core::admission", "ditto_p2p::admission"),
    ("ditto_core::chain", "ditto_chain"),
    ("ditto_core::owner", "ditto_runtime::owner"),
    ("ditto_core::p2p", "ditto_p2p"),
    ("ditto_core::stage", "ditto_runtime::stage"),
    ("ditto_core::store", "ditto_runtime::store"),
    ("ditto_core::telemetry::endpoints", "ditto_chain::endpoint_watch"),
    ("ditto_core::telemetry::health", "ditto_runtime::health"),
    ("ditto_operator::activation", "ditto_operator::duties::activation"),
    ("ditto_operator::agreement", "ditto_operator::observe::agreement"),
    ("ditto_operator::attention", "ditto_operator::duties::attention"),
    ("ditto_operator::attention::witness", "ditto_operator::duties::attention::reporter"),
    ("ditto_operator::attest", "ditto_operator::pipeline::attest"),
    ("ditto_operator::authors", "ditto_author"),
    ("ditto_operator::build", "ditto_operator::pipeline::build"),
    ("ditto_operator::challenges", "ditto_operator::duties::challenges"),
    ("ditto_operator::challenges", "ditto_settlement::challenge"),
    ("ditto_operator::checks", "ditto_operator::observe::checks"),
    ("ditto_operator::costs", "ditto_operator::load::costs"),
    ("ditto_operator::curated", "ditto_workflow::curated"),
    ("ditto_operator::dry_run", "ditto_workflow::dry_run"),
    ("ditto_operator::duties::challenges", "ditto_settlement::challenge"),
    ("ditto_operator::gate", "ditto_operator::slot_state::gate"),
    ("ditto_operator::gossip", "ditto_operator::pipeline::gossip"),
    ("ditto_operator::history", "ditto_operator::observe::history"),
    ("ditto_operator::income", "ditto_operator::observe::income"),
    ("ditto_operator::ingest", "ditto_operator::pipeline::plan"),
    ("ditto_operator::ingest", "ditto_operator::scheduler"),
    ("ditto_operator::ingest::admission", "ditto_operator::pipeline::plan::dispatch"),
    ("ditto_operator::ingest::due", "ditto_operator::due"),
    ("ditto_operator::ingest::due", "ditto_operator::index"),
    ("ditto_operator::ingest::due::executions", "ditto_operator::due::overlap"),
    ("ditto_operator::ingest::plan", "ditto_operator::pipeline::plan::dispatch"),
    ("ditto_operator::ingest::plan", "ditto_operator::pipeline::plan::open"),
    ("ditto_operator::ingest::plan", "ditto_operator::pipeline::plan::stage"),
    ("ditto_operator::load_control", "ditto_operator::load::control"),
    ("ditto_operator::offers", "ditto_operator::load::offers"),
    ("ditto_operator::performances", "ditto_operator::observe::performances"),
    ("ditto_operator::pipeline::gate", "ditto_operator::slot_state::gate"),
    ("ditto_operator::pipeline::in_flight", "ditto_operator::slot_state::in_flight"),
    ("ditto_operator::pipeline::plan::admission", "ditto_operator::pipeline::plan::dispatch"),
    ("ditto_operator::pipeline::plan::due", "ditto_operator::due"),
    ("ditto_operator::pipeline::plan::due", "ditto_operator::index"),
    ("ditto_operator::pipeline::plan::due::executions::bitmap", "ditto_operator::due::overlap"),
    ("ditto_operator::pipeline::plan::sleep", "ditto_operator::scheduler"),
    ("ditto_operator::policy", "ditto_workflow::policy"),
    ("ditto_operator::propose", "ditto_operator::pipeline::propose"),
    ("ditto_operator::quota", "ditto_operator::load::quota"),
    ("ditto_operator::reads", "ditto_workflow::reads"),
    ("ditto_operator::registry", "ditto_workflow::registry"),
    ("ditto_operator::simulate", "ditto_operator::pipeline::simulate"),
    ("ditto_operator::slot_stats", "ditto_operator::observe::slot_stats"),
    ("ditto_operator::stake", "ditto_operator::duties::stake"),
    ("ditto_operator::stake::rests", "ditto_operator::duties::stake::suspensions"),
    ("ditto_operator::standby", "ditto_operator::duties::standby"),
    ("ditto_operator::transactions", "ditto_tx"),
    ("ditto_operator::turns", "ditto_operator::slot_state::in_flight"),
    ("ditto_operator::vaults", "ditto_operator::duties::vaults"),
    ("ditto_settlement::tx", "ditto_tx"),
];

/// Adds a directive for the present path of each moved module that `filter` names.
///
/// Of two directives for one target the later one applies. So those derived from a parent module come first, and the
/// filter's own come last. A directive for a present path also overrides what is derived for the modules below it.
pub(super) fn with_present_paths(filter: &str) -> String {
    let directives: Vec<(&str, &str)> =
        filter.split(',').map(|part| part.split_at(part.find(['=', '[']).unwrap_or(part.len()))).collect();
    let mut derived: Vec<(usize, String)> = Vec::new();
    for (target, rest) in directives.iter().filter(|(target, _)| target.starts_with("ditto_")) {
        for (old, new) in MOVED.iter().copied() {
            let present = match target.strip_prefix(old) {
                Some(below) if below.is_empty() || below.starts_with("::") => format!("{new}{below}"),
                // A parent such as `ditto_operator` needs no help for a module that is still below it.
                _ if old.starts_with(target) && !new.starts_with(target) => new.to_owned(),
                _ => continue,
            };
            let overrides =
                |other: &str| other.starts_with("ditto_") && present.starts_with(other) && !old.starts_with(other);
            if !directives.iter().any(|(other, _)| overrides(other)) {
                derived.push((target.len(), format!("{present}{rest}")));
            }
        }
    }
    derived.sort_by_key(|(specificity, _)| *specificity);
    derived.into_iter().map(|(_, directive)| directive + ",").chain([filter.to_owned()]).collect()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use tracing::Level;
    use tracing_subscriber::filter::Targets;

    use super::*;

    fn shows(filter: &str, target: &str, level: Level) -> bool {
        with_present_paths(filter).parse::<Targets>().unwrap().would_enable(target, &level)
    }

    #[test]
    fn a_released_path_selects_the_moved_module() {
        assert!(shows("info,ditto_core::p2p=debug", "ditto_p2p::service", Level::DEBUG));
        assert!(!shows("info,ditto_core::p2p=debug", "ditto_chain::rpc", Level::DEBUG));
        assert!(shows("ditto_operator::ingest::due=trace", "ditto_operator::due::logs", Level::TRACE));
        assert!(shows("info,ditto_operator=debug", "ditto_workflow::registry", Level::DEBUG));
    }

    #[test]
    fn a_filter_for_the_plan_stage_selects_the_modules_that_have_left_it() {
        for old in ["ingest", "pipeline", "pipeline::plan"] {
            for present in ["index::events::store", "due::serial", "scheduler"] {
                let filter = format!("info,ditto_operator::{old}=debug");
                assert!(shows(&filter, &format!("ditto_operator::{present}"), Level::DEBUG), "{old}: {present}");
            }
        }
        let events = "info,ditto_operator::pipeline::plan::due::events=debug";
        assert!(shows(events, "ditto_operator::index::events::backfill", Level::DEBUG));
        assert!(!shows(events, "ditto_operator::index::executions", Level::DEBUG));
    }

    #[test]
    fn every_present_path_is_a_module() {
        let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        for (_, present) in MOVED {
            let (name, module) = present.split_once("::").unwrap_or((present, "lib"));
            let sources = match name.strip_prefix("ditto_").unwrap() {
                "operator" => workspace.join("src"),
                name => workspace.join("crates").join(name.replace('_', "-")).join("src"),
            };
            let path = sources.join(module.replace("::", "/"));
            assert!(path.with_extension("rs").is_file() || path.join("mod.rs").is_file(), "{present} is no module");
        }
    }

    #[test]
    fn the_more_specific_directive_applies_in_any_order() {
        for filter in ["ditto_core::p2p=warn,ditto_core=debug", "ditto_core=debug,ditto_core::p2p=warn"] {
            assert!(!shows(filter, "ditto_p2p::gossip", Level::INFO), "{filter}");
            assert!(shows(filter, "ditto_chain::rpc", Level::DEBUG), "{filter}");
        }
        assert!(!shows("ditto_operator=debug,ditto_workflow=warn", "ditto_workflow::reads", Level::INFO));
    }

    #[test]
    fn other_filters_stay_as_they_are() {
        for filter in ["", "info", "info,ditto_p2p=debug,libp2p=warn", "info,[task]=debug"] {
            assert_eq!(with_present_paths(filter), filter);
        }
    }
}
