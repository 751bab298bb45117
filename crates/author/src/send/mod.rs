//! Plans and signs the transactions of an account's owner.

pub(crate) mod before;
pub(crate) mod closing;
pub(crate) mod elsewhere;
pub(crate) mod gas;
pub(crate) mod in_flight;
pub(crate) mod modules;
pub(crate) mod onchain;
pub(crate) mod opening;
pub(crate) mod operation;
pub(crate) mod options;
pub(crate) mod owner;
pub(crate) mod permits;
pub(crate) mod plan;
pub(crate) mod preparation;
pub(crate) mod purpose;
pub(crate) mod renewal;
pub(crate) mod replaced;
pub(crate) mod room;
pub(crate) mod safe;
pub(crate) mod sessions;
pub(crate) mod similar;
pub(crate) mod succession;
pub(crate) mod suspended;
pub(crate) mod twins;
