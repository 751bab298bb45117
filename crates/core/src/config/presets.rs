//! Public values of the networks that Ditto's documentation names: `preset = "base"` in the file, `DITTO_PRESET`,
//! or `--preset base`. Every other source overrides a preset.
//!
//! A preset omits the values that only a network's announcement has: name, genesis, aggregator and the addresses of
//! Ditto's contracts stay required. `slot_seconds`, `set_settles_blocks` and the pin's lag are also rules of the
//! network; if the announcement has other values, set them in the file.
//!
//! Block times and finality come from the chains' own documentation, read in December 2026; docs/chains.md
//! names each source. When a chain changes its block time, values counted in blocks change their meaning; `doctor`
//! checks for that. The depths of reorganisations are observed ones; they only decide when an outcome counts as
//! final for us, and delay no execution.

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
    /// Milliseconds between two blocks. Not used in computations: it explains the numbers of blocks below.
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

pub const PRESETS: [Preset; 5] = [
    // Blocks every 12 s; final after two epochs, 64 to 96 blocks. Single late blocks are replaced several times a
    // day, two in a row once in months (ethresear.ch, 16333).
    Preset {
        name: "ethereum",
        chain: 1,
        block_ms: 12_000,
        final_seconds: 1_152,
        slot_seconds: 12,
        pin_lag_seconds: 16,
        poll_ms: 1_000,
        set_settles_blocks: 128,
        confirmations: 2,
        // A single operation pays half of its certificate's cost, which is significant here.
        submission: &[("worth_percent", 60)],
    },
    // Blocks every 0.2 s, with timestamps in whole seconds; final when the Ethereum block with the batch is, after
    // about 20 minutes: half an hour here. One sequencer makes the blocks: after a failover, the last few seconds
    // may be lost.
    Preset {
        name: "base",
        chain: 8_453,
        block_ms: 200,
        final_seconds: 1_200,
        slot_seconds: 2,
        pin_lag_seconds: 3,
        poll_ms: 250,
        set_settles_blocks: 9_000,
        confirmations: 20,
        submission: &[],
    },
    // Blocks every 0.25 s, with timestamps in whole seconds; final as on Base. Also one sequencer: two seconds.
    Preset {
        name: "arbitrum",
        chain: 42_161,
        block_ms: 250,
        final_seconds: 1_200,
        slot_seconds: 2,
        pin_lag_seconds: 2,
        poll_ms: 250,
        set_settles_blocks: 7_200,
        confirmations: 8,
        submission: &[],
    },
    // Blocks every 1.5 s; final by milestones within seconds, or else by checkpoints of about 512 blocks (PIP-11).
    Preset {
        name: "polygon",
        chain: 137,
        block_ms: 1_500,
        final_seconds: 768,
        slot_seconds: 2,
        pin_lag_seconds: 4,
        poll_ms: 250,
        set_settles_blocks: 600,
        confirmations: 4,
        // Nodes refuse tips below 25 gwei (PIP-35). The base fee was 30 to 280 gwei in 2026, and POL is cheap.
        submission: &[("max_fee_wei", 5_000_000_000_000), ("min_priority_fee_wei", 30_000_000_000)],
    },
    // The Ethereum testnet with the public DittoEntryPoint; Ethereum's developers abandoned it in September 2025.
    Preset {
        name: "holesky",
        chain: 17_000,
        block_ms: 12_000,
        final_seconds: 1_152,
        slot_seconds: 12,
        pin_lag_seconds: 16,
        poll_ms: 1_000,
        set_settles_blocks: 128,
        confirmations: 2,
        submission: &[],
    },
];

impl Preset {
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        PRESETS.into_iter().find(|preset| preset.name == name)
    }

    #[must_use]
    pub fn of(chain: u64) -> Option<Self> {
        PRESETS.into_iter().find(|preset| preset.chain == chain)
    }

    /// This preset's value of a rule that all nodes share.
    pub(crate) fn rule(&self, key: &str) -> Option<u64> {
        match key.rsplit('.').next()? {
            "set_settles_blocks" => Some(self.set_settles_blocks),
            "pin_lag_seconds" => Some(self.pin_lag_seconds),
            _ => None,
        }
    }

    /// The preset's values by dotted key. On the target chain they include the submission table named here; other
    /// chains are read-only.
    fn values(&self, target: Option<&str>) -> Vec<(String, Value)> {
        let chain = |key: &str| format!("chains.{}.{key}", self.chain);
        let mut values =
            vec![(chain("pin_lag_seconds"), json!(self.pin_lag_seconds)), (chain("poll_ms"), json!(self.poll_ms))];
        if let Some(submission) = target {
            values.extend(self.submission.iter().map(|(key, value)| (format!("{submission}.{key}"), json!(value))));
            values.extend([
                (format!("{submission}.confirmations"), json!(self.confirmations)),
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
        let Some(chosen) = self.tree.remove("preset") else { return Ok(self) };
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
            let all = || PRESETS.map(|preset| preset.name).join(", ");
            let name = name.as_str().ok_or_else(|| wrong(format!("write a name, or a list of names: {}", all())))?;
            let preset = Preset::named(name).ok_or_else(|| {
                let near = super::distance::nearest(name, PRESETS.map(|preset| preset.name));
                let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
                wrong(format!("there is no preset {:?}{near}; there are: {}", super::redacted(name), all()))
            })?;
            for (key, value) in preset.values((index == 0).then_some(submission)) {
                self.under(&key, value, &Origin::Preset(preset.name))?;
            }
        }
        Ok(self)
    }
}

/// Additional advice for a missing key.
pub(super) fn hint(key: &str) -> Option<&'static str> {
    let last = key.rsplit('.').next().unwrap_or(key);
    match last {
        "attestation_center" | "obls" | "hook" | "validator_module" | "registry" => Some(
            "no preset has it: the addresses of Ditto's contracts are not public, your network's announcement has them",
        ),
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
