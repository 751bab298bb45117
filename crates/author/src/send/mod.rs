//! Plans and signs the transactions of an account's owner.

pub(crate) mod checks;
pub(crate) mod closing;
pub(crate) mod direct;
pub(crate) mod earlier_deployment;
pub(crate) mod edit;
pub(crate) mod exit;
pub(crate) mod fingerprint;
pub(crate) mod first_run;
pub(crate) mod gas;
pub(crate) mod gas_limit;
pub(crate) mod in_flight;
pub(crate) mod modules;
pub(crate) mod network_override;
#[cfg(test)]
mod old_module_tests;
pub(crate) mod onchain;
pub(crate) mod opening;
pub(crate) mod operation;
pub(crate) mod options;
pub(crate) mod owner;
pub(crate) mod permits;
pub(crate) mod plan;
pub(crate) mod preparation;
mod preview;
pub(crate) mod replaced;
mod retries;
pub(crate) mod room;
pub(crate) mod safe;
pub(crate) mod sessions;
pub(crate) mod similar;
pub(crate) mod steps;
pub(crate) mod stopping;
pub(crate) mod succession;
pub(crate) mod suspended;
pub(crate) mod transfer;
pub(crate) mod twins;
