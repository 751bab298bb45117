//! Deploys, governs and verifies a Ditto network.
//!
//! A [`Spec`] describes the intended network. Every command runs its transactions on a local fork through a
//! [`Planner`], which yields a [`Plan`]. A [`Wallet`] sends the plan's steps, or [`safe_files`] writes them for a Safe.
//!
//! There is no state besides the chain: all addresses follow from the founder and the network's name ([`Layout`]).

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

// Only the binary uses these.
use clap_complete as _;
use clap_mangen as _;

mod add_target;
mod announcement;
mod bindings;
pub mod check;
mod contracts;
mod decode;
mod deployment;
mod earlier_code;
mod economics;
mod editions;
mod endpoints;
mod error;
mod expiry;
mod fork;
mod founding;
mod gas_terms;
pub mod govern;
mod income;
mod layout;
mod logs;
pub mod operators;
mod origin;
pub mod pending;
mod plan;
mod planner;
mod prefetch;
mod quorum;
mod revisions;
pub mod safe_files;
mod send;
pub mod setup;
pub mod sources;
pub mod spec;
pub mod spec_file;
mod successor;
mod targets;
mod timing;
pub mod units;

pub use add_target::{NewTarget, add_target};
pub use contracts::Kind;
pub use deployment::Deployment;
pub use economics::who_pays_whom;
pub use endpoints::Endpoints;
pub use error::{Error, Result};
pub use founding::FirstNodes;
pub use income::{Income, Load};
pub use layout::{ENTRY_POINT, Layout};
pub use plan::{Loss, Plan, Step};
pub use planner::Planner;
pub use send::Wallet;
pub use spec::Spec;
pub use successor::{init_successor, preset_of};
