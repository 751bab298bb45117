//! Configuration of the telemetry server and the log.

use std::net::{Ipv4Addr, SocketAddr};

use serde::{Deserialize, Serialize};

/// The `[telemetry]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TelemetryConfig {
    /// Address of the HTTP server for metrics, health and status. It has no authentication: use loopback, or a
    /// network that only Prometheus reaches. Port 0 selects a free port, which is logged.
    pub listen: SocketAddr,
    /// The log.
    pub log: LogConfig,
}

impl Default for TelemetryConfig {
    fn default() -> Self {
        Self { listen: SocketAddr::from((Ipv4Addr::LOCALHOST, 9400)), log: LogConfig::default() }
    }
}

/// The `[telemetry.log]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LogConfig {
    /// Log filter: a level (`info`), or levels by module (`info,ditto_p2p=debug`).
    pub filter: String,
    /// Format of the log: `human`, `json`, or `auto` (human when standard error is a terminal, JSON otherwise).
    pub format: LogFormat,
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { filter: "info".to_owned(), format: LogFormat::Auto }
    }
}

/// Format of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum LogFormat {
    /// Human on a terminal, otherwise JSON.
    Auto,
    /// One readable line.
    Human,
    /// One JSON object.
    Json,
}
