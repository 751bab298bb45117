//! Computes and certifies the operators' earnings.
//!
//! Each epoch, every operator reads the certificates that the AttestationCenter accepted, and computes each account's
//! cumulative earnings. The result is a list of [`Earned`] and the root of a Merkle [`Tree`] over it. When a quorum has
//! signed the root ([`crate::Message::Rewards`]), the contract `Rewards` pays out against a proof of an entry.
//!
//! - [`Epoch`] is the computation: equal certificates give equal sums, in any order of reading.
//! - [`RewardsReader`] reads the chain, in ranges of blocks, and returns the next [`Certifiable`] root.
//! - `roots` chooses how much of them the available funds can pay, and `forfeits` leaves out idle executors.
//!
//! All inputs to an epoch's earnings are fixed when the epoch is over, so it does not matter when an operator
//! computes them. Sums never fall, and each root contains all earlier earnings: an uncertified epoch is part of
//! the next root. Reasons: `docs/spec/decisions/0019-operators-certify-their-rewards.md`.

mod books;
mod certified;
mod earned;
mod epoch;
mod forfeits;
mod reading;
mod roots;
mod tree;

pub use books::{Certifiable, Epochs, RewardsReader, RewardsState};
pub use certified::Certified;
pub use earned::{Earned, Sums};
pub use epoch::{Epoch, Rates};
pub use forfeits::{FORFEITS_DEFINITION, FORFEITS_RATE};
pub use roots::Roots;
pub use tree::Tree;
