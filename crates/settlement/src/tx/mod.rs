//! The cost and income of the submitter's transactions. `ditto-tx` sends them.

pub mod costs;

pub use costs::Costs;
