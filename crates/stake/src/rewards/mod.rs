//! What operators earn, and how they certify it.
//!
//! Each epoch, every operator reads the certificates that the AttestationCenter accepted, and computes what everybody
//! has earned since the beginning. The result is a list of [`Earned`] and the root of a Merkle [`Tree`] over it. When a
//! quorum has signed the root ([`crate::Message::Rewards`]), the contract `Rewards` pays whoever proves an entry.
//!
//! - [`Epoch`] is the computation: equal certificates give equal sums, in any order of reading.
//! - [`Books`] reads the chain, in ranges of blocks, and returns the next [`Certifiable`] root.
//! - [`attention`] makes sure that signing without running does not pay.
//!
//! Whatever decides on an epoch's earnings is fixed when the epoch is over, so it does not matter when an operator
//! computes them. Sums never fall, and each root contains everything before it: an epoch that nobody certified is part of
//! the next root. Reasons: `docs/decisions/0019-operators-are-paid.md`.

pub mod attention;
mod books;
mod certified;
mod earned;
mod epoch;
mod reading;
mod tree;

pub use books::{Books, Certifiable, Epochs, Standing};
pub use certified::{Certified, Exposure, Place, Submission};
pub use earned::{Earned, Sums};
pub use epoch::{Epoch, Rates};
pub use tree::Tree;
