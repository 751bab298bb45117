//! Plans and signs the transactions of an account's owner.

pub(crate) mod before;
pub mod checks;
pub mod closing;
pub mod direct;
pub mod edit;
pub mod exit;
pub(crate) mod first_run;
pub mod gas_limit;
pub(crate) mod in_flight;
pub mod onchain;
pub(crate) mod opening;
pub mod plan;
pub(crate) mod purpose;
pub(crate) mod replaced;
pub(crate) mod room;
pub(crate) mod similar;
pub mod stopping;
pub(crate) mod succession;
pub(crate) mod suspended;
pub mod transfer;
pub(crate) mod twins;
