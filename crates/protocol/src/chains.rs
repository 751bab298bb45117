//! What Ditto assumes about each chain that it knows. docs/spec/chains.md names the sources, read in December 2026.
//!
//! When a chain changes its block time, values counted in blocks change their meaning; `doctor` checks for that. The
//! depths of reorganisations are observed ones; they only decide when an outcome counts as final, and delay no execution.

use alloy_core::primitives::{Address, address};

/// One chain. `Preset` in `ditto-config` describes the fields that it shares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Chain {
    pub name: &'static str,
    pub id: u64,
    /// The chain whose code a test network runs; otherwise `id`.
    pub mainnet: u64,
    pub block_ms: u64,
    pub final_seconds: u64,
    /// The age at which its blocks are usually finalized. Triggers of workflows on other chains wait that long by default.
    pub trigger_wait_seconds: u64,
    /// Whether full nodes keep the state of a block that long, so that conditions can wait too.
    pub keeps_finalized_state: bool,
    pub slot_seconds: u64,
    pub pin_lag_seconds: u64,
    /// The slot length and pin lag with which new networks are founded. They rely on the contract's check of the pin.
    /// Nodes' presets keep the two values above, which existing configurations depend on.
    pub founding: (u64, u64),
    /// Block builders that accept bundles.
    pub builders: &'static [&'static str],
    pub poll_ms: u64,
    pub set_settles_blocks: u64,
    pub confirmations: u64,
    pub submission: &'static [(&'static str, u64)],
    /// The default `preVerificationGas` of operations.
    pub pre_verification_gas: u64,
    /// The default tip of operations.
    pub priority_fee_wei: u64,
    pub data_price: Option<DataPrice>,
    /// How many block hashes its history contract (EIP-2935) keeps.
    pub history_window: u64,
    /// Whether a block's bloom covers all its logs.
    pub has_full_blooms: bool,
    /// The first second of Osaka's rules, if calls can run in the operator's process.
    pub osaka_from: Option<u64>,
    /// Pyth's Core contract, whose verifier lists the current signers.
    pub pyth: Option<Address>,
    /// The gas of a batch besides its operations and the set's members, with the service fee's transfers.
    pub certificate_gas: u64,
    /// The largest transaction that its sequencer accepts, if that is less than geth's limit.
    pub transaction_bytes: Option<usize>,
    /// The compressed size above which its sequencer accepts a transaction and never includes it. This is no consensus rule.
    pub compressed_bytes: Option<usize>,
    /// Operations are valid for at least this many seconds.
    pub least_validity_seconds: u64,
}

/// The contract that reports a rollup's data fee.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataPrice {
    /// `GasPriceOracle` of the OP stack, since Fjord.
    OpStack,
    /// `ArbGasInfo`.
    Arbitrum,
}

/// The id of Base.
pub const BASE_ID: u64 = 8_453;

/// For chains with short slots. A list's operation takes up to twelve seconds if its block is 2 s late and its endpoint
/// 500 ms away.
const REMOTE_VALIDITY_SECONDS: u64 = 14;

// Its block time is configurable. Unknown chains get its terms, with which five operations pay for a certificate of up
// to 128 operators.
const ANVIL: Chain = Chain {
    name: "anvil",
    id: 31_337,
    mainnet: 31_337,
    block_ms: 1_000,
    final_seconds: 0,
    // It calls a block finalized after 64 others.
    trigger_wait_seconds: 64,
    keeps_finalized_state: true,
    slot_seconds: 2,
    pin_lag_seconds: 2,
    founding: (2, 0),
    builders: &[],
    poll_ms: 250,
    set_settles_blocks: 4,
    confirmations: 0,
    submission: &[],
    pre_verification_gas: 80_000,
    priority_fee_wei: 1_000_000,
    data_price: None,
    history_window: 8_191,
    has_full_blooms: true,
    osaka_from: None,
    pyth: None,
    certificate_gas: 275_000,
    transaction_bytes: None,
    compressed_bytes: None,
    least_validity_seconds: 0,
};

// Final after two epochs, 64 to 96 blocks. Single late blocks are replaced several times a day, two in a row once in
// months (ethresear.ch, 16333).
const ETHEREUM: Chain = Chain {
    name: "ethereum",
    id: 1,
    mainnet: 1,
    block_ms: 12_000,
    final_seconds: 1_152,
    trigger_wait_seconds: 1_152,
    slot_seconds: 12,
    pin_lag_seconds: 16,
    // Slots begin a second after blocks, so a slot's last second is the time of the block that executes it.
    founding: (12, 1),
    builders: &["https://rpc.buildernet.org", "https://rpc.titanbuilder.xyz", "https://rpc.quasar.win"],
    poll_ms: 1_000,
    set_settles_blocks: 128,
    confirmations: 2,
    priority_fee_wei: 10_000_000,
    // EIP-7607.
    osaka_from: Some(1_764_798_551),
    pyth: Some(address!("4305FB66699C3B2702D4d05CF36551390A4c69C6")),
    ..ANVIL
};

// Final when the Ethereum block with the batch is. After a failover of the sequencer, the last few seconds may be lost.
const BASE: Chain = Chain {
    name: "base",
    id: BASE_ID,
    mainnet: BASE_ID,
    block_ms: 200,
    final_seconds: 1_200,
    trigger_wait_seconds: 1_200,
    keeps_finalized_state: false,
    pin_lag_seconds: 3,
    founding: (1, 1),
    least_validity_seconds: REMOTE_VALIDITY_SECONDS,
    set_settles_blocks: 9_000,
    confirmations: 20,
    data_price: Some(DataPrice::OpStack),
    // The default of its batcher, which lowers it further while it throttles.
    compressed_bytes: Some(20_000),
    // Azul. Beryl, Cobalt and Denim changed contracts and precompiles of the chain, no rules.
    osaka_from: Some(1_779_991_200),
    pyth: Some(address!("8250f4aF4B972684F7b336503E2D6dFeDeB1487a")),
    ..ANVIL
};

// Finality as on Base.
const ARBITRUM: Chain = Chain {
    name: "arbitrum",
    id: 42_161,
    mainnet: 42_161,
    block_ms: 250,
    final_seconds: 1_200,
    trigger_wait_seconds: 1_200,
    founding: (1, 1),
    least_validity_seconds: REMOTE_VALIDITY_SECONDS,
    set_settles_blocks: 7_200,
    confirmations: 8,
    data_price: Some(DataPrice::Arbitrum),
    // Nitro's `max-tx-data-size`.
    transaction_bytes: Some(95_000),
    // Since ArbOS 40.
    history_window: 393_168,
    has_full_blooms: false,
    ..ANVIL
};

// Finality as on Base. Its rules since Karst have not been compared with the local EVM's, so its node runs all calls.
const OPTIMISM: Chain = Chain {
    name: "optimism",
    id: 10,
    mainnet: 10,
    block_ms: 2_000,
    final_seconds: 1_200,
    trigger_wait_seconds: 1_200,
    keeps_finalized_state: false,
    pin_lag_seconds: 3,
    // As on Ethereum, slots begin a second after blocks.
    founding: (2, 1),
    least_validity_seconds: REMOTE_VALIDITY_SECONDS,
    set_settles_blocks: 900,
    confirmations: 2,
    data_price: Some(DataPrice::OpStack),
    ..ANVIL
};

// Final by milestones within seconds, or else by checkpoints of about 512 blocks (PIP-11).
const POLYGON: Chain = Chain {
    name: "polygon",
    id: 137,
    mainnet: 137,
    block_ms: 1_500,
    final_seconds: 768,
    trigger_wait_seconds: 30,
    pin_lag_seconds: 4,
    // Blocks come at irregular seconds, so most pins need a successor.
    founding: (2, 4),
    least_validity_seconds: REMOTE_VALIDITY_SECONDS,
    set_settles_blocks: 600,
    confirmations: 4,
    // Nodes refuse tips below 25 gwei (PIP-35). The base fee was 30 to 280 gwei in 2026, and POL is cheap.
    submission: &[("max_fee_wei", 5_000_000_000_000), ("min_priority_fee_wei", 30_000_000_000)],
    priority_fee_wei: 30_000_000_000,
    // A pairing costs nearly three times as much (PIP-88).
    pre_verification_gas: 140_000,
    certificate_gas: 540_000,
    pyth: Some(address!("ff1a0f4744e8582DF1aE09D5611b887B6a12925C")),
    // Its blooms omit system logs.
    has_full_blooms: false,
    ..ANVIL
};

/// All known chains.
pub const CHAINS: [Chain; 13] = [
    ETHEREUM,
    BASE,
    ARBITRUM,
    POLYGON,
    // Ethereum's developers abandoned it in September 2025, so it lacks later forks.
    Chain { name: "holesky", id: 17_000, builders: &[], osaka_from: None, pyth: None, ..ETHEREUM },
    Chain {
        pyth: Some(address!("Dd24F84d36BF92C65F92307595335bdFab5Bbd21")),
        // Its builders win too few blocks.
        builders: &[],
        ..ETHEREUM.like("sepolia", 11_155_111)
    },
    Chain {
        builders: &[],
        pyth: None,
        // Networks on it may have operators that do not know it, so its operations keep an unknown chain's terms.
        priority_fee_wei: ANVIL.priority_fee_wei,
        ..ETHEREUM.like("hoodi", 560_048)
    },
    Chain { pyth: Some(address!("A2aa501b19aff244D90cc15a4Cf739D2725B5729")), ..BASE.like("base-sepolia", 84_532) },
    ARBITRUM.like("arbitrum-sepolia", 421_614),
    ARBITRUM.like("arbitrum-nova", 42_170),
    OPTIMISM,
    OPTIMISM.like("optimism-sepolia", 11_155_420),
    ANVIL,
];

impl Chain {
    /// Whether every block has a later timestamp than its parent.
    #[must_use]
    pub const fn has_unique_times(&self) -> bool {
        self.block_ms >= 1_000
    }

    /// Another chain with the same properties, such as a test network.
    const fn like(self, name: &'static str, id: u64) -> Self {
        Self { name, id, ..self }
    }

    /// The known chain with this EIP-155 id.
    #[must_use]
    pub fn by_id(id: u64) -> Option<&'static Self> {
        CHAINS.iter().find(|chain| chain.id == id)
    }

    /// The chain whose terms a target chain's operations have.
    #[must_use]
    pub fn for_terms(id: u64) -> &'static Self {
        Self::by_id(id).unwrap_or(&ANVIL)
    }

    /// Whether it is a local development chain, whose block time is configurable.
    #[must_use]
    pub fn is_local(&self) -> bool {
        self.id == ANVIL.id
    }

    /// Whether the chain with this id has a sequencer. A local chain counts too, because it stands in for any.
    #[must_use]
    pub fn has_sequencer(id: u64) -> bool {
        Self::by_id(id).is_some_and(|chain| chain.data_price.is_some() || chain.is_local())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_network_has_its_mainnets_terms() {
        assert_eq!(Chain::for_terms(84_532).data_price, Some(DataPrice::OpStack));
        assert_eq!(Chain::for_terms(11_155_111).priority_fee_wei, ETHEREUM.priority_fee_wei);
    }

    #[test]
    fn hoodi_keeps_the_terms_of_an_unknown_chain() {
        let terms = |id| {
            let chain = Chain::for_terms(id);
            let limits = (chain.transaction_bytes, chain.least_validity_seconds);
            (chain.pre_verification_gas, chain.priority_fee_wei, chain.certificate_gas, chain.data_price, limits)
        };
        assert_eq!(terms(560_048), terms(u64::MAX));
    }
}
