//! Reads networks, accounts and published workflows from nodes and operators. Nothing here runs a script or sends a transaction.

pub(crate) mod account;
mod announced;
pub(crate) mod assets;
pub(crate) mod block;
mod block_search;
#[cfg(unix)]
pub(crate) mod chosen;
pub(crate) mod cost;
pub(crate) mod curators;
pub(crate) mod executions;
pub(crate) mod factory;
pub(crate) mod feeds;
pub(crate) mod following;
#[cfg(unix)]
pub(crate) mod governance;
pub(crate) mod grant;
pub(crate) mod history;
pub(crate) mod holding;
pub(crate) mod index;
pub(crate) mod inspect;
pub(crate) mod items;
pub(crate) mod locate;
pub(crate) mod logs;
pub(crate) mod moved;
pub(crate) mod nearby;
pub(crate) mod network;
pub(crate) mod nodes;
pub(crate) mod numbering;
pub(crate) mod open_grants;
#[cfg(unix)]
pub(crate) mod operator;
pub(crate) mod outdated;
pub(crate) mod owed;
pub(crate) mod owners;
pub(crate) mod permissions;
pub(crate) mod published;
pub(crate) mod recent;
mod registry_scan;
pub(crate) mod rehearsal;
pub(crate) mod repeated;
pub(crate) mod residence;
pub(crate) mod revision;
pub(crate) mod saved_state;
pub(crate) mod sdk;
pub(crate) mod simulator;
pub(crate) mod sponsor;
pub(crate) mod versions;
pub(crate) mod wallet;
#[cfg(unix)]
pub(crate) mod webhook;
