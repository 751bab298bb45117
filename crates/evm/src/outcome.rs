//! The outcome and resource limits of a call.

use alloy_core::primitives::Bytes;
use revm::database_interface::DBErrorMarker;

use crate::StateKey;

/// The result of trying to answer a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The call returned this.
    Returned(Bytes),
    /// It reverted with this data, or halted for another reason than lack of gas, without data.
    Reverted(Bytes),
    /// State is missing.
    Lacks {
        /// The missing entries, without duplicates. Once they are loaded, the call may need more.
        places: Vec<StateKey>,
        /// The return or revert data if all these entries are empty, which is common: an operation writes many slots
        /// for the first time.
        if_empty: Option<Result<Bytes, Bytes>>,
    },
    /// The node has to answer.
    Elsewhere(Elsewhere),
}

/// Why the engine does not answer a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Elsewhere {
    /// The rules of this chain are not known here.
    #[error("a chain whose rules are not known here")]
    Chain,
    /// The block follows rules that this version does not have.
    #[error("a block of a fork that is not known here")]
    Fork,
    /// The request has parameters that this version does not know, or that nodes treat differently.
    #[error("a request with parameters that are not known here")]
    Request,
    /// The call uses a part of the chain that only its nodes have.
    #[error("a call of something that only the chain's nodes have")]
    Native,
    /// It needs more memory, or returns more, than [`Limits`] allow.
    #[error("a call beyond the limits for this process")]
    TooLarge,
    /// Its gas was not enough. That is no answer, because nodes may give a call less gas.
    #[error("a call that runs out of gas")]
    OutOfGas,
    /// Nodes answer such a call with an error of their own.
    #[error("a call that nodes refuse")]
    Refused,
}

impl Elsewhere {
    /// All reasons, for metrics that begin at zero.
    pub const ALL: [Self; 7] =
        [Self::Chain, Self::Fork, Self::Request, Self::Native, Self::TooLarge, Self::OutOfGas, Self::Refused];

    /// The reason as a label of metrics.
    #[must_use]
    pub fn label(self) -> &'static str {
        self.into()
    }
}

// Lets `View` and the call handler abort revm with this error.
impl DBErrorMarker for Elsewhere {}

/// Resource limits of one call. A call that needs more goes to the node, so no limit changes an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Most gas.
    pub gas: u64,
    /// Most bytes of memory that its contracts use at the same time.
    pub memory: u64,
    /// Most bytes that it returns.
    pub returned: usize,
}

impl Default for Limits {
    fn default() -> Self {
        // geth and reth give a call at most 50 million gas. Those pay for 5 MB of memory in one contract, but for 160 MB
        // in a thousand contracts that call each other.
        Self { gas: 50_000_000, memory: 32 << 20, returned: 4 << 20 }
    }
}
