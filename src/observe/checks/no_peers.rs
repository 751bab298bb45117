//! Finds out why this node has no peers: one of its rules differs from the network's. Peers compare only a hash of
//! their rules, so they cannot name the rule. The network's announcement can.

use std::sync::Arc;
use std::time::Duration;

use ditto_p2p::{OthersRules, PeerInfo};
use ditto_service::doctor::network::{Compared, Contract, describe_unconfirmed, in_words, remedy};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::config::OperatorConfig;

/// By then, nodes with equal rules are connected.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

/// This process uses the rules with which it started, even if the file has changed since.
pub(super) const RESTART: &str = "Then restart; if the file has it already, only the restart is missing.";

/// The sources of information about other nodes' rules.
pub struct RuleSources {
    /// The connected peers.
    pub peers: watch::Receiver<Arc<[PeerInfo]>>,
    /// The comparison with the network's contract.
    pub contract: watch::Receiver<Arc<Compared>>,
    /// The rules of the nodes that answered.
    pub nodes: watch::Receiver<OthersRules>,
}

/// Reports the rules that differ while the aggregator is not connected, until `stop`.
pub fn watch(
    config: Arc<OperatorConfig>,
    sources: RuleSources,
    stop: CancellationToken,
) -> watch::Receiver<Option<String>> {
    let (reason_sender, reason) = watch::channel(None);
    tokio::spawn(async move {
        tokio::select! {
            () = stop.cancelled() => {}
            () = poll(config, sources, &reason_sender) => {}
        }
    });
    reason
}

async fn poll(config: Arc<OperatorConfig>, mut sources: RuleSources, reason_sender: &watch::Sender<Option<String>>) {
    loop {
        tokio::time::sleep(GRACE_PERIOD).await;
        let connected = sources.peers.borrow_and_update().iter().any(|peer| peer.role.is_aggregator());
        let contract = sources.contract.borrow_and_update().clone();
        let nodes = sources.nodes.borrow_and_update().clone();
        let why = if connected { None } else { reason(&Compared::clone(&contract).with_nodes(config.shared(), nodes)) };
        reason_sender.send_replace(why);
        let changed = tokio::select! {
            changed = sources.peers.changed() => changed,
            changed = sources.contract.changed() => changed,
            changed = sources.nodes.changed() => changed,
        };
        if changed.is_err() {
            return;
        }
    }
}

/// Describes the differences that prevent a connection. Rules that apply from a slot on prevent none.
fn reason(compared: &Compared) -> Option<String> {
    if let Contract::Stranger(cause) = &compared.contract {
        return Some(cause.clone());
    }
    let blocking = compared.differing.iter().filter(|rule| rule.keeps_apart());
    let blocking: Vec<String> =
        blocking.map(|rule| format!("`{}`: {}. {}", rule.key, in_words(rule), remedy(rule))).collect();
    if !blocking.is_empty() {
        return Some(format!("nodes with other rules cannot connect: {} {RESTART}", blocking.join(" ")));
    }
    if compared.nodes != OthersRules::Unknown {
        return None;
    }
    let doubtful = compared.unconfirmed.iter().filter(|rule| rule.keeps_apart());
    let doubtful: Vec<String> =
        doubtful.map(|rule| format!("`{}`: {}", rule.key, describe_unconfirmed(rule))).collect();
    (!doubtful.is_empty()).then(|| format!("no node answers yet, and nothing confirms {}", doubtful.join("; ")))
}

#[cfg(test)]
mod tests {
    use ditto_config::Difference;
    use serde_json::json;

    use super::*;

    #[test]
    fn the_rule_that_keeps_nodes_apart_is_named_with_both_values() {
        let of = |keys: &[&str]| -> Vec<Difference> {
            keys.iter().map(|key| Difference { key: (*key).into(), found: json!(500), told: json!(750) }).collect()
        };
        let reason_for = |keys: &[&str]| reason(&Compared { differing: of(keys), ..Compared::default() });
        let differs = reason_for(&["network.edition_2_from", "network.fallback_delay_ms"]).unwrap_or_default();
        assert!(differs.contains("`network.fallback_delay_ms`: it is 500 here, and 750 in the network"), "{differs}");
        assert!(!differs.contains("edition"), "{differs}");
        assert_eq!(reason_for(&["network.edition_2_from", "registry_first_block"]), None);

        let doubted =
            |nodes| reason(&Compared { unconfirmed: of(&["network.attempts"]), nodes, ..Compared::default() });
        let suspected = doubted(OthersRules::Unknown).unwrap_or_default();
        assert!(suspected.contains("`network.attempts`: it is 500, and 750 by default"), "{suspected}");
        assert_eq!(doubted(OthersRules::Same), None, "the nodes have the same rules");
    }
}
