//! Why an operator signs nothing in a round.

use alloy::primitives::Address;
use ditto_chain::{RpcError, SetError};
use ditto_protocol::edition::OutsideEdition;
use ditto_stake::ReadError;

/// Why this operator signs nothing in a round. The other operators continue without it.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Abstention {
    /// The round's earnings and verdicts may follow other rules than this release has.
    #[error(transparent)]
    OutsideEdition(#[from] OutsideEdition),
    /// L1's node does not answer, has another chain, or has not finalized the block.
    #[error("L1: {0}")]
    L1(#[from] ReadError),
    /// The target chain makes no blocks, or its node does not report them.
    #[error("the target chain has no block for this round yet")]
    NoPin,
    #[error("the target chain: {0}")]
    Target(#[from] SetError),
    /// Governance's key, or a contract of another kind.
    #[error("the power source of OBLS is {0}, which is no InternalTaskHandler: stake gives no power in this network")]
    PowerSource(Address),
    #[error("this operator has no power in operator set {0}, which certifies the next one")]
    NoPower(u32),
}

impl Abstention {
    /// Every label that [`Self::label`] returns.
    pub const LABELS: [&'static str; 8] =
        ["outside_edition", "l1", "l1_not_final", "l1_outvoted", "no_pin", "target_chain", "power_source", "no_power"];

    /// The reason as a metric's label.
    #[must_use]
    pub fn label(&self) -> &'static str {
        match self {
            Self::OutsideEdition(_) => "outside_edition",
            Self::L1(ReadError::NotFinal { .. }) => "l1_not_final",
            Self::L1(ReadError::Outvoted { .. }) => "l1_outvoted",
            Self::L1(ReadError::Set(_) | ReadError::Rpc(_) | ReadError::Earnings { .. }) => "l1",
            Self::NoPin => "no_pin",
            Self::Target(_) => "target_chain",
            Self::PowerSource(_) => "power_source",
            Self::NoPower(_) => "no_power",
        }
    }

    /// Whether another attempt in the same round may succeed.
    #[must_use]
    pub fn may_pass(&self) -> bool {
        !matches!(self, Self::OutsideEdition(_) | Self::PowerSource(_) | Self::NoPower(_))
    }
}

impl From<RpcError> for Abstention {
    /// Errors of L1's endpoints are [`ReadError`]s.
    fn from(error: RpcError) -> Self {
        Self::Target(error.into())
    }
}
