//! Voting power that follows stake, without a bridge.
//!
//! Operators put up stake on L1. On a target chain, the contract `InternalTaskHandler` gives them the power that a
//! quorum of them certified. In each round, every operator takes these steps, and so computes the same messages:
//!
//! 1. [`finalized_at`] finds the block of L1 that belongs to the round, and makes sure that it is final;
//! 2. [`read_registered`] and [`ChainState::read`] read both chains, each at one block;
//! 3. [`Backing`] takes out the stake that is not at risk, and [`plan()`] computes the messages to certify. That is a pure
//!    function: equal states give equal bytes;
//! 4. a [`Round`] signs the [`Message`]s with the operator's consensus key, counts other operators' [`Vote`]s, and
//!    returns the transactions that a quorum certified. Any account may send them.
//!
//! Payments to stakers ([`stakers`]) reach L1 in the same way: the same members sign, and their power on L1 decides.
//! Proofs of double signing need no signatures ([`convictions`]).
//!
//! Signing two different sets for one number is not a fault: each is true at its own L1 block, and the contract accepts
//! only one. Reasons: `docs/spec/decisions/0017-operators-certify-the-next-operator-set.md`.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

mod backing;
mod ballot;
pub mod bindings;
pub mod convictions;
mod eigenlayer;
mod finalized;
mod l1;
mod late_jailing;
mod message;
mod plan;
pub mod proofs;
mod reads;
pub mod rewards;
mod round;
pub mod stakers;
mod target;
mod vote;

pub use backing::Backing;
pub use ballot::{Ballot, Certificate};
pub use eigenlayer::{BEACON_ETHER, NOT_AN_OPERATOR, explain_error, explain_revert, unlisted_strategies};
pub use finalized::{L1Block, finalized_at};
pub use l1::{L1State, Stake, add_barred, read_registered};
pub use late_jailing::LateJailings;
pub use message::{Domain, Message};
pub use plan::{follows, plan, power_for_seat};
pub use round::{Certified, RemoteMessages, Round};
pub use target::{ChainState, Registration, Rescue, Seat, jailable_keys, read_registrations};
pub use vote::{Vote, VoteError};

use ditto_chain::{RpcError, SetError};

/// Why a round has no result for this operator. The other operators continue without it.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ReadError {
    /// L1 has not finalized the round's block yet.
    #[error("L1 has finalized blocks up to time {finalized} only, and the round needs {needed}")]
    NotFinal {
        /// Time of L1's last finalized block.
        finalized: u64,
        /// The round's time.
        needed: u64,
    },
    /// Our endpoints disagree about the block.
    #[error("most endpoints have another block {number} of L1 than the one that was read")]
    Outvoted { number: u64 },
    /// The event with the last certified earnings is missing, or has other earnings.
    #[error("the earnings that were certified for epoch {epoch} cannot be found on the chain")]
    Earnings { epoch: u64 },
    /// The set in force cannot be read.
    #[error(transparent)]
    Set(#[from] SetError),
    #[error(transparent)]
    Rpc(#[from] RpcError),
}
