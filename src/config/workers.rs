//! The `[workers]` table, which an operator and its simulation workers share.

use std::net::IpAddr;
use std::path::PathBuf;

use async_nats::ServerAddr;
use ditto_keys::keystore::SecretSource;
use serde::{Deserialize, Serialize};

/// The connection between an operator and its simulation workers.
#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkersConfig {
    /// The NATS server: `tls://HOST:PORT`, or `nats://HOST:PORT` without encryption.
    pub broker: String,
    /// The broker's token, of 64 hexadecimal digits. Default: the service's credential `workers-token`, or that file in
    /// `/etc/ditto`.
    #[serde(default = "WorkersConfig::default_token")]
    pub token: SecretSource,
    /// PEM certificates that the broker's is verified against, in place of the system's.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// The part of a slot after which the operator runs unanswered scripts itself, in percent: 10 to 75.
    #[serde(default = "WorkersConfig::default_deadline")]
    pub deadline_percent: u32,
}

impl WorkersConfig {
    fn default_token() -> SecretSource {
        let directory = std::env::var_os("CREDENTIALS_DIRECTORY").unwrap_or_else(|| "/etc/ditto".into());
        SecretSource::file(PathBuf::from(directory).join("workers-token"))
    }

    fn default_deadline() -> u32 {
        50
    }

    /// Returns the invalid key with its fix.
    pub(super) fn check(&self) -> Result<(), (&'static str, String)> {
        if self.broker.contains('@') {
            return Err(("workers.broker", "remove the credentials from the URL, and set `workers.token`".into()));
        }
        if self.address().is_none() {
            return Err(("workers.broker", "expected a host and a port, with the scheme `tls` or `nats`".into()));
        }
        // The performer proposes at 85 % at the latest.
        if !(10..=75).contains(&self.deadline_percent) {
            return Err(("workers.deadline_percent", "expected 10 to 75, which leaves time to propose".into()));
        }
        Ok(())
    }

    fn address(&self) -> Option<ServerAddr> {
        let address: ServerAddr = self.broker.trim().parse().ok()?;
        if address.is_websocket() || address.host().is_empty() {
            return None;
        }
        Some(address)
    }

    /// Whether the token could cross a network without encryption.
    #[must_use]
    pub fn is_exposed(&self) -> bool {
        let is_local = |host: &str| host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
        self.ca_file.is_none()
            && self.address().is_some_and(|address| !address.tls_required() && !is_local(address.host()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(broker: &str) -> WorkersConfig {
        toml::from_str(&format!("broker = {broker:?}")).unwrap()
    }

    #[test]
    fn brokers_are_checked_without_showing_credentials() {
        for (broker, is_exposed) in
            [("tls://b:4222", false), ("10.0.0.1:4222", true), ("nats://[::1]", false), (" localhost ", false)]
        {
            assert_eq!((with(broker).check(), with(broker).is_exposed()), (Ok(()), is_exposed), "{broker}");
        }
        for broker in ["", "https://b", "ws://b", "nats://SECRET@b", "nats://b:port"] {
            let (key, fix) = with(broker).check().unwrap_err();
            assert!(key == "workers.broker" && !fix.contains("SECRET"), "{broker}");
        }
    }
}
