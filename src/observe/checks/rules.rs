//! Compares governance's announced rules with this operator's configuration.
//!
//! An operator with another rule than the others looks healthy: it plans, runs and votes, but its votes are lost. So
//! if the file does not set a rule that is newer than the first release, the operator adopts the announced value,
//! also while it runs. If the file sets another value, the operator is not ready.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{Heads, Rpc};
use ditto_core::config::Difference;
use ditto_core::doctor::network::{Compared, consequence, in_words, remedy};
use ditto_core::onchain_config::{Announcement, AnnouncementError};
use ditto_core::telemetry::Check;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::no_peers::RESTART;
use crate::config::OperatorConfig;

/// Pause between two checks. Rules are announced hours before the slot from which they apply.
const PAUSE: Duration = Duration::from_secs(60);
/// Pause after an endpoint did not answer, before the first announcement is read.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The longest time for the first check. Without an answer, the operator uses its file and tries again.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The data for the comparison.
pub struct Rules {
    /// The operator's own.
    pub config: Arc<OperatorConfig>,
    /// The target chain's node.
    pub node: Arc<Rpc>,
    /// Its heads.
    pub heads: Heads,
    /// The AttestationCenter.
    pub contract: Address,
    /// Reports whether the rules agree.
    pub check: Check,
    /// Receives the whole comparison.
    pub compared: watch::Sender<Arc<Compared>>,
}

impl Rules {
    /// Adopts the announced rules before anything is planned, and continues to check.
    pub async fn adopt(self, stop: CancellationToken) {
        let mut last = None;
        let first = async {
            while !self.poll(&mut last).await {
                tokio::time::sleep(RETRY_DELAY).await;
            }
        };
        if tokio::time::timeout(TIMEOUT, first).await.is_err() {
            tracing::warn!("the network's announcement cannot be read; the file's rules apply until then");
        }
        tokio::spawn(async move {
            loop {
                tokio::select! {
                    () = stop.cancelled() => return,
                    () = tokio::time::sleep(PAUSE) => {}
                }
                self.poll(&mut last).await;
            }
        });
    }

    /// Checks for a new announcement. Returns `false` if the endpoint does not answer.
    async fn poll(&self, last: &mut Option<Announcement>) -> bool {
        let Some(head) = self.heads.latest() else { return false };
        match Announcement::at(&self.node, self.contract, head.hash).await {
            Ok(told) if last.as_ref() == Some(&told) => {}
            Ok(told) => {
                self.take(&told);
                *last = Some(told);
            }
            // The address has no such contract. Other reads of it report the problem.
            Err(error @ AnnouncementError::Contract { .. }) => {
                self.check.ready();
                let refused = Arc::new(self.config.shared().refused(&error));
                self.compared.send_if_modified(|known| {
                    let news = *known != refused;
                    *known = refused;
                    news
                });
            }
            Err(_) => return false,
        }
        true
    }

    fn take(&self, told: &Announcement) {
        let later = match told.later() {
            Ok(later) => later,
            Err(error) => return self.check.not_ready(format!("the network's announcement cannot be read: {error}")),
        };
        let compared = self.config.shared().against(told);
        let news = self.config.network.adopted.replace(later);
        for rule in compared.adopted.iter().filter(|_| news) {
            tracing::info!(rule = rule.key, value = %rule.told, "adopted the announced rules of the network");
        }
        let wrong = contradiction(&compared.differing);
        self.compared.send_replace(Arc::new(compared));
        if let Some(wrong) = &wrong {
            // The check was already not ready: nothing new to report.
            tracing::error!(reason = wrong, "this operator has other rules than the network, so its votes are lost");
        }
        self.check.set(wrong);
    }
}

/// The differences between the file and the network, in words. Other checks cover the addresses of endpoints and
/// contracts.
fn contradiction(differing: &[Difference]) -> Option<String> {
    let rules = differing.iter().filter(|one| !one.key.starts_with("chains."));
    let told = |one: &Difference| format!("`{}`: {}; {}. {}", one.key, in_words(one), consequence(one), remedy(one));
    let told: Vec<String> = rules.map(told).collect();
    (!told.is_empty()).then(|| format!("{} {RESTART}", told.join(" ")))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_rule_that_contradicts_the_network_s_is_named_with_both_values() {
        let rule = |key: &str, found: Value| Difference { key: key.to_owned(), found, told: json!(77) };
        assert_eq!(contradiction(&[]), None);
        assert_eq!(contradiction(&[rule("chains.1.contracts.obls", json!(3))]), None, "another check tells");
        let told = contradiction(&[rule("network.edition_2_from", json!(5))]).unwrap_or_default();
        assert!(
            ["`network.edition_2_from`", "5 here", "77 in the network"].iter().all(|part| told.contains(part)),
            "{told}"
        );
    }
}
