//! The stand-alone aggregator: a process around the pipeline of [`ditto_settlement`], which collects votes, aggregates
//! them into certificates, and submits the certificates to the chain.
//!
//! [`node`] is the whole program: it starts the p2p service, the pipeline and the telemetry. [`config`] is its file,
//! [`status`] the response of `/status`, and [`doctor`] checks what it needs.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

// Only the binary uses these.
use anyhow as _;
use clap as _;
use clap_complete as _;
use clap_mangen as _;

pub mod config;
pub mod doctor;
mod head_check;
mod identity;
pub mod node;
pub mod status;
