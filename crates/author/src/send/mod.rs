//! Plans and signs the transactions of an account's owner.

pub(crate) mod before;
pub(crate) mod checks;
pub(crate) mod closing;
pub(crate) mod direct;
#[cfg(unix)]
pub(crate) mod elsewhere;
pub(crate) mod exit;
pub(crate) mod first_run;
#[cfg(unix)]
pub(crate) mod gas;
pub(crate) mod in_flight;
#[cfg(unix)]
pub(crate) mod modules;
pub(crate) mod onchain;
pub(crate) mod opening;
#[cfg(unix)]
pub(crate) mod operation;
#[cfg(unix)]
pub(crate) mod options;
#[cfg(unix)]
pub(crate) mod owner;
#[cfg(unix)]
pub(crate) mod permits;
pub(crate) mod plan;
#[cfg(unix)]
pub(crate) mod preparation;
pub(crate) mod purpose;
#[cfg(unix)]
pub(crate) mod renewal;
pub(crate) mod replaced;
pub(crate) mod room;
#[cfg(unix)]
pub(crate) mod safe;
#[cfg(unix)]
pub(crate) mod sessions;
pub(crate) mod similar;
#[cfg(unix)]
pub(crate) mod steps;
pub(crate) mod stopping;
pub(crate) mod succession;
pub(crate) mod suspended;
pub(crate) mod transfer;
pub(crate) mod twins;
