//! An optional service for authors of workflows: why a run was not executed, and a web page.
//!
//! These routes are read-only, and disabled unless `[authors]` enables it. Responses are requested by workflow id and
//! depend only on public data (the published code, its arguments and the chain). They reveal nothing about other
//! workflows, peers, keys or endpoints. Resource use is bounded: [`ditto_workflow::history::recent`] keeps a fixed
//! number of runs, and [`page`] queries the chain for a few visitors at a time.

mod actions;
mod allowed;
mod balances;
mod detail;
mod directory;
mod findings;
mod html;
mod layout;
mod overview;
pub mod page;
pub mod server;
