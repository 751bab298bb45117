//! Public values of the networks that Ditto's documentation names: `preset = "base"` in the file, `DITTO_PRESET`,
//! or `--preset base`. Every other source overrides a preset.
//!
//! A preset omits the values that only a network's announcement has: name, genesis, aggregator and the addresses of
//! Ditto's contracts stay required. `slot_seconds`, `set_settles_blocks` and the pin's lag are also rules of the
//! network; if the announcement has other values, set them in the file.
//!
//! Without a preset, the values that are no rules of the network apply to each configured chain.

use ditto_protocol::{CHAINS, Chain};
use serde_json::{Value, json};

use super::{ConfigError, Layers, Origin};

/// EntryPoint v0.7 is at the same address on every chain (ERC-4337's deployments).
const ENTRY_POINT: &str = "0x0000000071727De22E5E9d8BAf0edAc6f37da032";

/// Public values of a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Preset {
    /// Its name in a configuration.
    pub name: &'static str,
    /// The chain's EIP-155 id.
    pub chain: u64,
    /// Milliseconds between two blocks.
    pub block_ms: u64,
    /// Most seconds until a block is final, in normal operation.
    pub final_seconds: u64,
    /// Length of a slot in seconds: at least the time between two blocks.
    pub slot_seconds: u64,
    /// Seconds between a slot's pin and its start. A pin is known once a later block is, so this is the block time
    /// plus propagation. At most two slots: beyond that, workflows could exceed their limits.
    pub pin_lag_seconds: u64,
    /// Milliseconds between two polls of the head.
    pub poll_ms: u64,
    /// Blocks after which a new operator set takes over: more than the chain needs to finalize.
    pub set_settles_blocks: u64,
    /// Confirmations before a transaction's outcome counts: as deep as reorganisations normally are.
    pub confirmations: u64,
    /// Further keys of the submission table, where the defaults do not fit the chain.
    pub submission: &'static [(&'static str, u64)],
}

const fn preset(chain: &Chain) -> Preset {
    Preset {
        name: chain.name,
        chain: chain.id,
        block_ms: chain.block_ms,
        final_seconds: chain.final_seconds,
        slot_seconds: chain.slot_seconds,
        pin_lag_seconds: chain.pin_lag_seconds,
        poll_ms: chain.poll_ms,
        set_settles_blocks: chain.set_settles_blocks,
        confirmations: chain.confirmations,
        submission: chain.submission,
    }
}

impl Preset {
    /// The preset of Ethereum.
    pub const ETHEREUM: Self = preset(&CHAINS[0]);

    /// The presets of all known chains.
    pub fn all() -> impl Iterator<Item = Self> {
        CHAINS.iter().map(preset)
    }

    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::all().find(|preset| preset.name == name)
    }

    /// The preset of a public chain.
    #[must_use]
    pub fn of(chain: u64) -> Option<Self> {
        Chain::by_id(chain).filter(|chain| !chain.is_local()).map(preset)
    }

    /// This preset's value of a rule that all nodes share.
    pub fn rule(&self, key: &str) -> Option<u64> {
        match key.rsplit('.').next()? {
            "set_settles_blocks" => Some(self.set_settles_blocks),
            "pin_lag_seconds" => Some(self.pin_lag_seconds),
            _ => None,
        }
    }

    /// The values that each node may choose for itself, by dotted key. For the target chain, `submission_table` names
    /// the program's table for sending certificates.
    fn own_values(&self, submission_table: Option<&str>) -> Vec<(String, Value)> {
        let mut values = vec![(format!("chains.{}.poll_ms", self.chain), json!(self.poll_ms))];
        if let Some(submission) = submission_table {
            let all = self.submission.iter().copied().chain([("confirmations", self.confirmations)]);
            values.extend(all.map(|(key, value)| (format!("{submission}.{key}"), json!(value))));
        }
        values
    }

    /// All values. A chain without a `submission_table` is not the target, and is only read.
    fn values(&self, submission_table: Option<&str>) -> Vec<(String, Value)> {
        let chain = |key: &str| format!("chains.{}.{key}", self.chain);
        let mut values = self.own_values(submission_table);
        values.push((chain("pin_lag_seconds"), json!(self.pin_lag_seconds)));
        if submission_table.is_some() {
            values.extend([
                ("network.target_chain".to_owned(), json!(self.chain)),
                ("network.slot_seconds".to_owned(), json!(self.slot_seconds)),
                ("network.set_settles_blocks".to_owned(), json!(self.set_settles_blocks)),
                (chain("contracts.entry_point"), json!(ENTRY_POINT)),
            ]);
        }
        values
    }
}

impl Layers {
    /// Removes the key `preset` from the layers (a name or a list of names, the target chain's first), and adds
    /// these presets' values as the lowest layer. `submission` names this program's table for sending certificates.
    ///
    /// # Errors
    /// When there is no such preset.
    pub fn presets(&mut self, submission: &str) -> Result<&mut Self, ConfigError> {
        if let Some(chosen) = self.tree.remove("preset") {
            self.named_presets(chosen, submission)?;
        }
        // Variables and flags may give a number as text.
        let target = self.get("network.target_chain");
        let target = target.and_then(|id| id.as_u64().or_else(|| id.as_str()?.parse().ok()));
        for preset in self.names_in("chains").into_iter().filter_map(|id| Preset::of(id.parse().ok()?)) {
            for (key, value) in preset.own_values((target == Some(preset.chain)).then_some(submission)) {
                self.set_if_absent(&key, value, &Origin::Preset(preset.name))?;
            }
        }
        Ok(self)
    }

    fn named_presets(&mut self, chosen: Value, submission: &str) -> Result<(), ConfigError> {
        let origin = self.origins.remove("preset").unwrap_or(Origin::Default);
        self.ambiguous.remove("preset");
        let names = match chosen {
            Value::Array(names) => names,
            name => vec![name],
        };
        for (index, name) in names.iter().enumerate() {
            let wrong = |cause: String| ConfigError::Wrong {
                key: "preset".to_owned(),
                origin: origin.clone(),
                cause: cause.into(),
            };
            let all = || CHAINS.map(|chain| chain.name).join(", ");
            let name = name.as_str().ok_or_else(|| wrong(format!("write a name, or a list of names: {}", all())))?;
            let preset = Preset::named(name).ok_or_else(|| {
                let near = super::distance::nearest(name, CHAINS.map(|chain| chain.name));
                let near = near.map_or_default(|near| format!("; did you mean `{near}`?"));
                wrong(format!("there is no preset {:?}{near}; there are: {}", super::redacted(name), all()))
            })?;
            for (key, value) in preset.values((index == 0).then_some(submission)) {
                self.set_if_absent(&key, value, &Origin::Preset(preset.name))?;
            }
        }
        Ok(())
    }
}

/// Additional advice for a missing key.
pub(super) fn hint(key: &str) -> Option<&'static str> {
    let last = key.rsplit('.').next().unwrap_or(key);
    match last {
        "attestation_center" => Some(
            "no preset has it: the addresses of Ditto's contracts are not public, your network's announcement has them",
        ),
        "obls" | "hook" | "validator_module" | "registry" => Some(
            "copy it from your network's announcement. In a node's file, `attestation_center` without the other addresses is enough",
        ),
        "network" => Some("set the target chain's `contracts.attestation_center`, and the node reads it from there"),
        "genesis_seconds" | "aggregator" | "name" if key.starts_with("network.") => {
            Some("your network's announcement has it, equal for every node")
        }
        "slot_seconds" | "target_chain" if key.starts_with("network.") => {
            Some("your network's announcement has it, equal for every node; or choose a `preset`")
        }
        "rpc" => Some("list the JSON-RPC endpoints of your nodes, such as [\"http://127.0.0.1:8545\"]"),
        _ => None,
    }
}
