//! Finds the chains that the network reads and this operator's configuration lacks.

use std::fmt;

use ditto_protocol::clock::Slot;
use ditto_protocol::network::{NetworkConfig, announced_chains};
use ditto_service::doctor::chain::Chains;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct MissingChain {
    pub chain: u64,
    /// The slot from which the network reads it, if that is still ahead.
    pub read_from: Option<Slot>,
}

/// `network` must have adopted the announcement.
pub(crate) fn find(network: &NetworkConfig, configured: &Chains, now: Slot) -> Vec<MissingChain> {
    let missing = announced_chains(network).into_iter().filter(|(chain, _)| !configured.contains_key(chain));
    missing.map(|(chain, from)| MissingChain { chain, read_from: (now < from).then_some(from) }).collect()
}

impl MissingChain {
    pub(crate) fn is_read(&self) -> bool {
        self.read_from.is_none()
    }

    pub(crate) fn problem(&self) -> String {
        let effect = match self.read_from {
            Some(slot) => format!("votes are lost from slot {slot} on"),
            None => "votes on the workflows that read it are lost".to_owned(),
        };
        format!("the network has announced chain {}, which is not configured here, so {effect}", self.chain)
    }

    pub(crate) fn remedy(&self) -> String {
        format!("Set `chains.{}.rpc`, and restart.", self.chain)
    }
}

impl fmt::Display for MissingChain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}. {}", self.problem(), self.remedy())
    }
}

#[cfg(test)]
mod tests {
    use ditto_chain::ChainConfig;
    use ditto_protocol::network::{ChainChange, Change, adopt_founding_chains};

    use super::*;

    #[test]
    fn a_missing_chain_costs_votes_from_its_slot_on() {
        let network = ditto_fixtures::network();
        adopt_founding_chains(&network, [77].into());
        let addition = Change { chains: [(88, ChainChange { pin_lag_seconds: 3 })].into(), ..Change::default() };
        network.adopt_changes([(100, addition)].into());
        let missing = |configured: &[u64], now| {
            let configured = configured.iter().map(|chain| (*chain, ChainConfig::new(Vec::new()))).collect();
            find(&network, &configured, now)
        };
        assert_eq!(missing(&[77], 99), [MissingChain { chain: 88, read_from: Some(100) }]);
        assert_eq!(missing(&[77], 100), [MissingChain { chain: 88, read_from: None }]);
        assert_eq!(missing(&[88], 0), [MissingChain { chain: 77, read_from: None }]);
        assert_eq!(missing(&[77, 88], 100), []);
    }
}
