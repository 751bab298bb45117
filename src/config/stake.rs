//! The `[stake]` table.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256};
use ditto_chain::{ChainConfig, Rpc, RpcError, RpcUrl};
use ditto_protocol::clock::SlotSchedule;
use serde::{Deserialize, Serialize};

/// How operators follow the stake on L1. Without this table, an operator takes no part in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StakeConfig {
    /// The contract `AvsGovernance` on L1.
    #[schemars(with = "String")]
    pub governance: Address,
    /// L1's EIP-155 id.
    #[serde(default = "StakeConfig::ethereum")]
    pub chain: u64,
    /// L1's endpoints, in order of preference; by default those of the chain's own table. They are not in `[chains]`,
    /// because every chain there is part of each slot's pins, on which operators vote.
    #[serde(default, deserialize_with = "ditto_chain::urls")]
    #[schemars(extend("type" = ["array", "string"]))]
    pub rpc: Vec<RpcUrl>,
    /// Length of a round. Equal on every node, or their messages differ.
    #[serde(default = "StakeConfig::default_round")]
    pub round_seconds: u64,
    /// Seconds between a round's block of L1 and its start: more than L1 needs to finalize a block, and less than full
    /// nodes keep states. Equal on every node.
    #[serde(default = "StakeConfig::default_lag")]
    pub lag_seconds: u64,
    /// Delay between consecutive senders. Longer than a transaction takes, because a duplicate wastes gas.
    #[serde(default = "StakeConfig::default_step")]
    pub step_seconds: u64,
    /// The key `challenge` in files of release 1.0.0-rc.3 and earlier. Loading moves `true` to `challenges.automatic`.
    #[serde(default, rename = "challenge", skip_serializing)]
    #[schemars(skip)]
    pub stored_challenge: bool,
    /// Whether `governance` comes from the announcement. Then it must have a release's code.
    #[serde(skip)]
    pub is_announced: bool,
}

impl StakeConfig {
    /// Refuses an announced AvsGovernance that has no release's code.
    pub(crate) async fn check_announced(l1: &Rpc, governance: Address, block: B256) -> Result<(), RpcError> {
        let cause = format!(
            "the announced AvsGovernance {governance} has no release's code; to trust it, set `stake.governance`"
        );
        match ditto_chain::released(l1, "AvsGovernance", governance, block).await? {
            Some(_) => Ok(()),
            None => Err(RpcError::Shape { chain: l1.chain(), cause }),
        }
    }

    fn ethereum() -> u64 {
        1
    }

    fn default_round() -> u64 {
        300
    }

    /// Ethereum finalizes a block at most three epochs (19 minutes) after it, and full nodes keep 128 states
    /// (25 minutes).
    fn default_lag() -> u64 {
        1_200
    }

    pub(crate) fn default_step() -> u64 {
        30
    }

    /// The rounds, as slots that are counted from the Unix epoch.
    #[must_use]
    pub fn schedule(&self) -> SlotSchedule {
        SlotSchedule { genesis_seconds: 0, slot_seconds: self.round_seconds }
    }

    /// The configuration of L1's client; `None` when neither this table nor the chain's own has endpoints.
    #[must_use]
    pub fn l1(&self, chains: &BTreeMap<u64, ChainConfig>) -> Option<ChainConfig> {
        if self.rpc.is_empty() { chains.get(&self.chain).cloned() } else { Some(ChainConfig::new(self.rpc.clone())) }
    }

    /// Checks that involve several fields.
    ///
    /// # Errors
    /// Returns the key and its problem.
    pub fn check(&self, chains: &BTreeMap<u64, ChainConfig>) -> Result<(), (&'static str, String)> {
        if self.governance.is_zero() {
            return Err(("governance", "zero; your network's announcement has the address of `AvsGovernance`".into()));
        }
        if self.l1(chains).is_none() {
            let chain = self.chain;
            return Err(("rpc", format!("missing: give endpoints of chain {chain}, on which `AvsGovernance` is")));
        }
        if self.step_seconds == 0 || self.step_seconds > self.round_seconds {
            let cause = format!("1 to {} (`round_seconds`): the next round has another order", self.round_seconds);
            return Err(("step_seconds", cause));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    fn config(text: &str) -> StakeConfig {
        let text = format!("governance = \"0x0000000000000000000000000000000000000a06\"\n{text}");
        let table: toml::Table = text.parse().unwrap();
        serde_json::from_value(serde_json::to_value(table).unwrap()).unwrap()
    }

    #[test]
    fn invalid_values_are_named() {
        let known = BTreeMap::from([(5, ChainConfig::new(vec!["http://127.0.0.1:1".into()]))]);
        let wrong = |text: &str| config(text).check(&known).err().map(|(key, _)| key);
        assert_eq!(wrong("rpc = [\"http://127.0.0.1:2\"]"), None);
        assert_eq!(wrong("chain = 5"), None, "the chain's own table has endpoints");
        assert_eq!(wrong(""), Some("rpc"));
        assert_eq!(wrong("chain = 5\nround_seconds = 29"), Some("step_seconds"));
        assert_eq!(wrong("chain = 5\nstep_seconds = 0"), Some("step_seconds"));
        let nobody = StakeConfig { governance: Address::ZERO, ..config("chain = 5") };
        assert_eq!(nobody.check(&known).unwrap_err().0, "governance");
    }
}
