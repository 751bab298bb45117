//! Finds the chains that the network reads and this operator's configuration lacks.

use std::fmt;

use ditto_core::doctor::chain::Chains;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::{NetworkConfig, announced_chains};

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct MissingChain {
    pub chain: u64,
    pub effect: Effect,
}

/// The votes that a missing chain costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// No votes are lost before this slot.
    Later(Slot),
    /// The votes on the workflows that read the chain are lost.
    SomeVotes,
    /// All votes are lost, because proposals sign every chain's pin before the fifth edition.
    AllVotes,
}

/// `network` must have adopted the announcement.
pub(crate) fn find(network: &NetworkConfig, configured: &Chains, now: Slot) -> Vec<MissingChain> {
    let effect = |from: Slot| {
        if now < from {
            Effect::Later(from)
        } else if network.edition(now).rules().separate_chains {
            Effect::SomeVotes
        } else {
            Effect::AllVotes
        }
    };
    let missing = announced_chains(network).into_iter().filter(|(chain, _)| !configured.contains_key(chain));
    missing.map(|(chain, from)| MissingChain { chain, effect: effect(from) }).collect()
}

impl MissingChain {
    pub(crate) fn is_read(&self) -> bool {
        !matches!(self.effect, Effect::Later(_))
    }

    pub(crate) fn problem(&self) -> String {
        let effect = match self.effect {
            Effect::Later(slot) => format!("votes are lost from slot {slot} on"),
            Effect::SomeVotes => "votes on the workflows that read it are lost".to_owned(),
            Effect::AllVotes => "all votes are lost".to_owned(),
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
    fn a_missing_chain_costs_all_votes_from_its_slot_until_the_fifth_edition() {
        let mut network = ditto_testing::network();
        network.edition_2_from = Some(0);
        network.edition_3_from = Some(0);
        network.edition_4_from = Some(0);
        network.edition_5_from = Some(200);
        adopt_founding_chains(&network, [77].into());
        let addition = Change { chains: [(88, ChainChange { pin_lag_seconds: 3 })].into(), ..Change::default() };
        network.adopt_changes([(100, addition)].into());
        let missing = |configured: &[u64], now| {
            let configured = configured.iter().map(|chain| (*chain, ChainConfig::new(Vec::new()))).collect();
            find(&network, &configured, now)
        };
        assert_eq!(missing(&[77], 99), [MissingChain { chain: 88, effect: Effect::Later(100) }]);
        assert_eq!(missing(&[77], 100), [MissingChain { chain: 88, effect: Effect::AllVotes }]);
        assert_eq!(missing(&[77], 200), [MissingChain { chain: 88, effect: Effect::SomeVotes }]);
        assert_eq!(missing(&[88], 0), [MissingChain { chain: 77, effect: Effect::AllVotes }]);
        assert_eq!(missing(&[77, 88], 100), []);
    }
}
