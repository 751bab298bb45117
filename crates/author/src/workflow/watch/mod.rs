//! Commands for published workflows: `ditto-operator workflow
//! list|status|watch|pause|resume|cancel|revoke|withdraw`.
//!
//! Everything is read from the chain through one endpoint, without asking an operator: the registry has the
//! workflow, the validator module has the executed occurrences, and the EntryPoint has the result of each. Vaults have
//! their workflows elsewhere ([`vaults`]).

pub mod attempt;
pub mod chosen;
pub mod closing;
mod diagnosis;
pub mod executions;
pub mod follow;
pub(crate) mod governance;
pub(crate) mod index;
pub mod inspect;
pub mod list;
pub mod logs;
pub(crate) mod moved;
pub mod nearby;
pub mod network;
pub mod operator;
pub mod overdue;
mod owner;
pub mod pause;
pub(crate) mod permissions;
pub mod published;
pub mod recent;
pub(crate) mod residence;
mod scheduled;
pub mod session;
pub mod state;
pub mod status;
pub mod stop;
pub mod trouble;
pub(crate) mod vaults;
mod webhook;
pub mod withdraw;

// Released names.
#[doc(hidden)]
pub use {inspect as look, published as standing};
