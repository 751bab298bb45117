//! `doctor`: checks that a machine, its endpoints and its configuration fulfil a Ditto service's needs, and explains
//! how to fix problems. Each binary adds its own checks. The checks change nothing, and can run next to a running
//! service.

pub mod chain;
pub mod clock;
pub mod config;
pub mod disk;
mod finding;
mod holder;
mod limits;
mod listener;
pub mod network;
pub mod pace;
pub mod ports;
mod report;
pub mod resolver;
mod service;
pub mod storage;

pub use finding::{Finding, Findings, Status};
pub use listener::Listener;
pub use report::show;
