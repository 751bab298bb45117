//! Compares governance's announced rules with this operator's configuration.
//!
//! An operator with another rule than the others looks healthy: it plans, runs and votes, but its votes are lost. So
//! if the file does not set a rule that governance can change, the operator adopts the announced value, also while it
//! runs. If the file sets another value, the operator is not ready.

use std::sync::Arc;

use alloy::primitives::Address;
use ditto_announcement::{Announcement, AnnouncementError, Follower};
use ditto_chain::{Heads, Rpc};
use ditto_config::Difference;
use ditto_protocol::network::{announced_chains, reads_chain};
use ditto_service::doctor::network::{Compared, consequence, in_words, remedy};
use ditto_telemetry::Check;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::no_peers::RESTART;
use crate::config::OperatorConfig;

/// Inputs and outputs of the comparison.
pub struct Rules {
    /// The operator's configuration.
    pub config: Arc<OperatorConfig>,
    /// The target chain's node.
    pub node: Arc<Rpc>,
    /// Its heads.
    pub heads: Heads,
    /// The AttestationCenter.
    pub contract: Address,
    /// Reports whether the rules agree.
    pub check: Check,
    /// Warns of a broken announcement.
    pub announcement: Check,
    /// Receives the whole comparison.
    pub compared: watch::Sender<Arc<Compared>>,
}

impl Rules {
    /// Adopts the announced rules before anything is planned, and continues to check.
    pub async fn adopt(self, stop: CancellationToken) {
        let follower = Follower {
            network: self.config.network.clone(),
            rpc: self.node.clone(),
            heads: self.heads.clone(),
            contract: self.contract,
            check: self.announcement.clone(),
        };
        let state_dir = self.config.state_dir.clone();
        ditto_announcement::follow_for_signing(follower, &state_dir, move |read| self.compare(read), stop).await;
    }

    fn compare(&self, announcement: Result<&Announcement, &AnnouncementError>) {
        let own = self.config.shared();
        // If the address has no such contract, other reads of it report the problem.
        let compared = announcement.map_or_else(|error| own.refused(error), |announcement| own.against(announcement));
        let wrong = contradiction(&compared.differing);
        self.compared.send_if_modified(|current| std::mem::replace(current, Arc::new(compared)) != *current);
        if let Some(wrong) = &wrong {
            tracing::error!(reason = wrong, "this operator has other rules than the network, so its votes are lost");
        }
        self.check.set(wrong);
        if let Some(warning) = self.chain_mismatch() {
            self.announcement.warn(warning);
        }
    }

    /// The warning about a chain that is announced but not configured, or configured but not announced.
    fn chain_mismatch(&self) -> Option<String> {
        let network = &self.config.network;
        let configured = &self.config.chains;
        if let Some((chain, slot)) = announced_chains(network).into_iter().find(|(id, _)| !configured.contains_key(id))
        {
            return Some(format!(
                "the network reads chain {chain} from slot {slot} on, and votes that need it are lost; set \
                 `chains.{chain}.rpc` and restart"
            ));
        }
        let l1 = self.config.stake.as_ref().map(|stake| stake.chain);
        let chain = configured.keys().find(|id| Some(**id) != l1 && !reads_chain(network, **id, u64::MAX))?;
        Some(format!("chain {chain} is not announced, so workflows cannot read it"))
    }
}

/// The differences between the file and the network, in words. Other checks cover the addresses of endpoints and
/// contracts.
fn contradiction(differing: &[Difference]) -> Option<String> {
    let rules = differing.iter().filter(|rule| !rule.key.starts_with("chains."));
    let describe =
        |rule: &Difference| format!("`{}`: {}; {}. {}", rule.key, in_words(rule), consequence(rule), remedy(rule));
    let descriptions: Vec<String> = rules.map(describe).collect();
    (!descriptions.is_empty()).then(|| format!("{} {RESTART}", descriptions.join(" ")))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_rule_that_contradicts_the_network_s_is_named_with_both_values() {
        let rule = |key: &str, found: Value| Difference { key: key.to_owned(), found, told: json!(77) };
        assert_eq!(contradiction(&[]), None);
        assert_eq!(contradiction(&[rule("chains.1.contracts.obls", json!(3))]), None, "another check reports this");
        let message = contradiction(&[rule("network.edition_2_from", json!(5))]).unwrap_or_default();
        assert!(
            ["`network.edition_2_from`", "5 here", "77 in the network"].iter().all(|part| message.contains(part)),
            "{message}"
        );
    }
}
