//! Tries a curator's update for the notification that announces it.

use ditto_host::terminal::with_causes;

use crate::chain::following::Announced;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::Registered;
use crate::status::followers;

/// The lines that follow the announcement.
pub(super) async fn prediction(network: &Network, found: &Registered, update: &Announced, nodes: &[RpcFlag]) -> String {
    let version = update.version;
    match Box::pin(followers::preview(network, found, update.from, nodes)).await {
        Ok(tried) => {
            let problems: String =
                tried.problems.iter().chain(&tried.warnings).map(|problem| format!("\n{problem}")).collect();
            format!("\nVersion {version} was tried: {}{problems}", tried.in_words())
        }
        Err(error) => format!("\nVersion {version} could not be tried: {}", with_causes(&error)),
    }
}
