//! Telemetry: logs, metrics, health and status of a running binary.
//!
//! A binary starts it in this order:
//!
//! 1. [`log::install`]: `tracing`, readable in a terminal and JSON under systemd;
//! 2. [`Metrics::install`]: the recorder for the `metrics` macros. It must exist before the pipeline is declared, because metrics that
//!    are registered earlier are lost;
//! 3. [`serve`]: one HTTP server with `/metrics`, `/health/live`, `/health/ready` and `/status`;
//! 4. [`supervisor::up`]: tells systemd that the process has started, what it waits for, and that it is alive.
//!
//! The server has no authentication, so it listens on loopback by default. Components report through [`Readiness`]
//! whether they can work, each check with its name and with a reason that helps the operator.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

pub mod catalog;
mod config;
pub mod disk;
mod error;
mod free_space;
mod http;
mod http_server;
pub mod kernel_clock;
pub mod log;
mod lossy;
mod process;
mod recorder;
pub mod reload;
pub mod rust_log;
pub mod spans;
pub mod status;
pub mod supervisor;

pub use ditto_daemon::health::{Check, Readiness, STARTING};
pub use http_server::serve_http;

pub use self::config::{LogConfig, LogFormat, TelemetryConfig};
pub use self::error::TelemetryError;
pub use self::http::{Serving, StatusFn, serve};
pub use self::recorder::{Metrics, describe, measured};
