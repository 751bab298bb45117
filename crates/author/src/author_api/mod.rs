//! An optional service for authors of workflows: why a run was not executed, and a web page.
//!
//! The service only reads, and is off unless `[authors]` turns it on. Its answers depend only on public data (the
//! published code, its arguments and the chain), and are requested by a workflow's id. They contain nothing about
//! other workflows, peers, keys or endpoints. They are limited too: [`ditto_workflow::history::recent`] keeps a fixed number of runs, and
//! [`page`] queries the chain for a few visitors at a time.

pub mod html;
pub mod page;
pub mod server;
