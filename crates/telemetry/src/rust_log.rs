//! Takes the log's filter from `RUST_LOG`.

use ditto_config::{ConfigError, Layers, Origin};
use ditto_host::journald::print_warning;

use super::log::filter;

/// The variable in which Rust programs commonly take their log filter.
const RUST_LOG: &str = "RUST_LOG";
const FILTER_KEY: &str = "telemetry.log.filter";

/// Lets `RUST_LOG` replace the file's filter. Call this after adding the variables and flags, which take precedence.
///
/// # Errors
/// When there is a value in the place of a table.
pub fn apply_rust_log(layers: &mut Layers) -> Result<(), ConfigError> {
    let text = std::env::var_os(RUST_LOG).unwrap_or_default();
    let text = text.to_string_lossy();
    let is_overridden = matches!(layers.origins.get(FILTER_KEY), Some(Origin::Flag | Origin::Environment(_)));
    if text.trim().is_empty() || is_overridden {
        return Ok(());
    }
    // The variable may be meant for another program, so it must not prevent a start.
    if filter(&text).is_err() {
        print_warning("RUST_LOG is ignored, because it is not a log filter; write for example `info,ditto_p2p=debug`");
        return Ok(());
    }
    layers.set(FILTER_KEY, text.into(), &Origin::Environment(RUST_LOG.to_owned()))
}
