//! SIGHUP: reloads the configuration, and applies the values that can change at run time. Refused changes are reported
//! until a later reload, because the next start would fail, or run with other values than this process.

use std::collections::BTreeMap;

use ditto_chain::{ChainConfig, Clients, RpcUrl};
use ditto_config::{changes, redacted};
use ditto_host::exposed;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::Value;

use super::log::Log;
use super::{Check, LogConfig, supervisor};

/// This key and each chain's `rpc` can change in a running process. Peers, stages and the sandbox start with the
/// other values; changing them needs a restart, which drains and takes a second.
const FILTER: &str = "telemetry.log.filter";

type Chains = BTreeMap<u64, ChainConfig>;

/// The changes that the last reload did not apply. A process has one configuration.
static UNAPPLIED: Mutex<Unapplied> = Mutex::new(Unapplied { message: None, check: None });

struct Unapplied {
    message: Option<String>,
    check: Option<Check>,
}

impl Unapplied {
    fn report(&self) {
        match (&self.check, &self.message) {
            (Some(check), Some(message)) => check.warn(message.clone()),
            (Some(check), None) => check.ready(),
            (None, _) => {}
        }
    }
}

/// Reports to `check` whether the configuration in the file is the one in force.
pub fn report_to(check: Check) {
    let mut unapplied = UNAPPLIED.lock();
    unapplied.check = Some(check);
    unapplied.report();
}

/// The configuration in force, for comparison with a new one.
pub struct InForce {
    shown: Value,
    /// Compared as a whole, because the displayed form of a URL omits its credentials.
    endpoints: BTreeMap<u64, Vec<RpcUrl>>,
    clients: Clients,
    log: Log,
}

impl InForce {
    /// The configuration with which the process starts.
    pub fn new(config: &impl Serialize, chains: &Chains, log: Log) -> Self {
        let endpoints = chains.iter().map(|(id, chain)| (*id, chain.rpc.clone())).collect();
        Self { shown: to_json(config), endpoints, clients: Clients::default(), log }
    }

    /// The registry of RPC clients: create clients with it, so that a reload finds them.
    #[must_use]
    pub fn clients(&self) -> Clients {
        self.clients.clone()
    }

    /// Reads the configuration again with `load`, applies the reloadable values, and logs the result for every changed
    /// key. An invalid configuration changes nothing. Waits for new endpoints to answer.
    ///
    /// `missing` lists anything else that the next start would need and not find, such as key
    /// files, which the running process does not read again.
    pub async fn reload<C: Serialize, E: std::fmt::Display>(
        &mut self,
        load: impl FnOnce() -> Result<C, E>,
        select: impl FnOnce(&C) -> (&LogConfig, &Chains),
        missing: impl FnOnce(&C) -> Vec<String>,
    ) {
        supervisor::reloading();
        let (refused, missing) = match load() {
            Err(error) => {
                tracing::error!(%error, "invalid configuration; nothing changed");
                let message =
                    format!("{error}. The one that was read before is in force, and the next start would fail");
                (vec![message], Vec::new())
            }
            Ok(config) => {
                let (log, chains) = select(&config);
                (self.apply(&to_json(&config), chains, &log.filter).await, missing(&config))
            }
        };
        for reason in &missing {
            tracing::error!(reason, "the next start would fail");
        }
        let mut parts = Vec::new();
        if !refused.is_empty() {
            parts.push(format!("refused at the last reload: {}", refused.join("; ")));
        }
        if !missing.is_empty() {
            parts.push(format!("the next start would fail: {}", missing.join("; ")));
        }
        let message = if parts.is_empty() { None } else { Some(parts.join(". ")) };
        let mut unapplied = UNAPPLIED.lock();
        // In one line: messages about a file have several.
        unapplied.message = message.map(|message| {
            exposed::without_keys(&message.split_whitespace().collect::<Vec<_>>().join(" ")).into_owned()
        });
        unapplied.report();
        drop(unapplied);
        supervisor::reloaded();
    }

    /// Applies the reloadable changes. Returns the refused ones, by key, with the reason and the value in force.
    async fn apply(&mut self, new: &Value, chains: &Chains, filter: &str) -> Vec<String> {
        let mut need_restart = changes(&self.shown, new);
        let mut changed = !need_restart.is_empty();
        let mut refused = Vec::new();
        if need_restart.iter().any(|key| key == FILTER) {
            need_restart.retain(|key| key != FILTER);
            match self.log.set_filter(filter) {
                Ok(()) => {
                    self.adopt(FILTER, new);
                    tracing::info!(filter, "log filter updated");
                }
                Err(error) => {
                    tracing::error!(%error, "cannot update the log filter");
                    refused.push(self.describe_refusal(FILTER, &error.to_string()));
                }
            }
        }
        for (id, chain) in chains {
            if self.endpoints.get(id).is_none_or(|old| *old == chain.rpc) {
                continue;
            }
            changed = true;
            let key = format!("chains.{id}.rpc");
            need_restart.retain(|other| *other != key);
            let Some(client) = self.clients.of(*id) else {
                need_restart.push(key);
                continue;
            };
            match client.replace_endpoints(&chain.rpc).await {
                Ok(()) => {
                    self.adopt(&key, new);
                    self.endpoints.insert(*id, chain.rpc.clone());
                    tracing::info!(key, endpoints = ?chain.rpc, "RPC endpoints updated");
                }
                Err(error) => {
                    tracing::error!(%error, "cannot update the RPC endpoints");
                    refused.push(self.describe_refusal(&key, &error.to_string()));
                }
            }
        }
        if !need_restart.is_empty() {
            tracing::warn!(keys = need_restart.join(", "), "these changes of the configuration need a restart");
            refused.extend(need_restart.iter().map(|key| self.describe_refusal(key, "it needs a restart")));
        } else if !changed {
            tracing::info!("the configuration has not changed");
        }
        refused
    }

    fn describe_refusal(&self, key: &str, why: &str) -> String {
        let value = match self.shown.pointer(&pointer(key)) {
            // People sometimes write a key where its file belongs.
            Some(_) if key.starts_with("keys") => "the old value".to_owned(),
            Some(value) if !value.is_null() => value.to_string(),
            Some(_) | None => "none".to_owned(),
        };
        // Some errors begin with the key.
        let why = why.trim_prefix(&format!("`{key}`: "));
        // URLs have lost their credentials already, more precisely than here.
        let value = if value.contains("://") { value } else { redacted(&value) };
        format!("`{key}`: {why}; {value} is in force")
    }

    /// Records that the new value of this key is in force.
    fn adopt(&mut self, key: &str, new: &Value) {
        let pointer = pointer(key);
        if let Some(old) = self.shown.pointer_mut(&pointer)
            && let Some(new) = new.pointer(&pointer)
        {
            *old = new.clone();
        }
    }
}

fn pointer(key: &str) -> String {
    format!("/{}", key.replace('.', "/"))
}

/// Values that cannot be serialised as JSON (we have none) count as null.
fn to_json(config: &impl Serialize) -> Value {
    serde_json::to_value(config).unwrap_or_default()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::super::Readiness;
    use super::*;

    #[derive(Serialize)]
    struct Config {
        slots: u64,
        chains: Chains,
        #[serde(skip)]
        log: LogConfig,
    }

    fn config(slots: u64, rpc: &str) -> Config {
        let mut chain = ChainConfig::new(vec![rpc.into()]);
        chain.timeout_ms = 100;
        Config { slots, chains: Chains::from([(1, chain)]), log: LogConfig::default() }
    }

    #[tokio::test]
    async fn a_refused_change_is_reported_with_the_value_in_force_until_it_is_fixed() {
        let readiness = Readiness::new();
        report_to(readiness.check("configuration"));
        let message = || readiness.report().checks["configuration"].reason.clone();
        assert_eq!((readiness.is_ready(), message()), (true, None));

        // Nothing answers at either port.
        let before = config(2, "http://127.0.0.1:1/");
        let mut in_force = InForce::new(&before, &before.chains, Log::none());
        in_force.clients().start(1, &before.chains[&1]).unwrap();

        in_force
            .reload(
                || Err::<Config, _>("`slots`\nis no number"),
                |config| (&config.log, &config.chains),
                |_| Vec::new(),
            )
            .await;
        let text = message().unwrap();
        assert!(text.contains("`slots` is no number") && text.contains("in force") && readiness.is_ready(), "{text}");

        let after = || Ok::<_, String>(config(3, "http://127.0.0.1:2/"));
        in_force.reload(after, |config| (&config.log, &config.chains), |_| Vec::new()).await;
        let text = message().unwrap();
        for part in ["`slots`: it needs a restart; 2 is in force", "`chains.1.rpc`: ", "127.0.0.1:1"] {
            assert!(text.contains(part), "no {part:?} in {text}");
        }
        let same = || Ok::<_, String>(config(2, "http://127.0.0.1:1/"));
        let gone = |_: &Config| vec!["`keys.consensus`: there is no file".to_owned()];
        in_force.reload(same, |config| (&config.log, &config.chains), gone).await;
        assert_eq!(message().unwrap(), "the next start would fail: `keys.consensus`: there is no file");
        in_force.reload(|| Ok::<_, String>(before), |config| (&config.log, &config.chains), |_| Vec::new()).await;
        assert_eq!(message(), None);
    }
}
