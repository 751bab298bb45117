//! Readiness: whether the process can do its work, and if not, why.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use metrics::{Unit, describe_gauge, gauge};
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use crate::condition::{Condition, Wait};

const WARNING: &str = "ditto_warning";
/// The reason of a check that has not reported yet.
pub const STARTING: &str = "starting";

/// The named checks of a process. The process is ready when all of them are.
#[derive(Clone, Default)]
pub struct Readiness(Arc<Mutex<BTreeMap<&'static str, State>>>);

/// The check of one component: whether it can work. Clones refer to the same check.
#[derive(Clone)]
pub struct Check {
    name: &'static str,
    all: Readiness,
}

struct State {
    condition: Condition,
    since: Instant,
}

impl Condition {
    fn reason(&self) -> Option<&str> {
        match self {
            Self::Ready => None,
            Self::Starting => Some(STARTING),
            Self::Warns(reason) | Self::Fails(reason) | Self::Waits(_, reason) => Some(reason),
        }
    }

    fn fails(&self) -> bool {
        matches!(self, Self::Starting | Self::Fails(_) | Self::Waits(..))
    }

    fn warns(&self) -> bool {
        matches!(self, Self::Warns(_))
    }
}

/// The response of `/health/ready`, also part of `/status`.
#[derive(Debug, Serialize)]
pub struct Report {
    /// Whether every check is ready.
    pub ready: bool,
    /// The checks, by name.
    pub checks: BTreeMap<String, CheckStatus>,
}

/// A readiness check, as in `/health/ready`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckStatus {
    /// Whether the component can work.
    pub ready: bool,
    /// The reason for a failure or a warning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Time in this state.
    pub since_seconds: u64,
}

/// Decodes another process's check. The JSON has no field for `Starting`, and reserves a reason for it.
impl From<&CheckStatus> for Condition {
    fn from(check: &CheckStatus) -> Self {
        match (check.ready, check.reason.as_deref()) {
            (true, None) => Self::Ready,
            (true, Some(reason)) => Self::Warns(reason.to_owned()),
            (false, Some(STARTING)) => Self::Starting,
            (false, reason) => Self::Fails(reason.unwrap_or_default().to_owned()),
        }
    }
}

/// Registers the help texts of the metrics.
pub fn describe() {
    describe_gauge!("ditto_ready", Unit::Count, "1 if the component can do its work, by check.");
    describe_gauge!(
        WARNING,
        Unit::Count,
        "1 if a working component needs attention, by check; the reason is in `/health/ready`."
    );
}

impl Readiness {
    /// Creates an empty set, which is ready.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a check, which starts as not ready. `name` is a metric label: static and snake_case.
    #[must_use]
    pub fn check(&self, name: &'static str) -> Check {
        describe();
        let check = Check { name, all: self.clone() };
        check.change(Condition::Starting);
        check
    }

    /// Whether all checks are ready.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        !self.lock().values().any(|state| state.condition.fails())
    }

    /// Whether this check fails.
    #[must_use]
    pub fn fails(&self, name: &str) -> bool {
        self.lock().get(name).is_some_and(|state| state.condition.fails())
    }

    /// The failing checks in one line, followed by the warnings. systemd shows it as the service's status.
    #[must_use]
    pub fn line(&self) -> String {
        let all = self.lock();
        let is_starting = |state: &State| matches!(state.condition, Condition::Starting);
        let only_starting = all.values().filter(|state| state.condition.fails()).all(is_starting);
        let summary = |wanted: fn(&Condition) -> bool| {
            // If a check has reported a failure, omit those that are still starting: they would bury its reason.
            let wanted =
                all.iter().filter(|(_, state)| wanted(&state.condition) && (only_starting || !is_starting(state)));
            let texts: Vec<String> = wanted
                .map(|(name, state)| format!("{name}: {}", state.condition.reason().unwrap_or_default()))
                .collect();
            (!texts.is_empty()).then(|| texts.join("; "))
        };
        let ready = summary(Condition::fails).map_or_else(|| "ready".to_owned(), |why| format!("not ready ({why})"));
        summary(Condition::warns).map_or(ready.clone(), |what| format!("{ready}; warning ({what})"))
    }

    /// All checks, with their reasons.
    #[must_use]
    pub fn report(&self) -> Report {
        let checks: BTreeMap<_, _> = self
            .lock()
            .iter()
            .map(|(&name, State { condition, since })| {
                let ready = !condition.fails();
                let reason = condition.reason().map(str::to_owned);
                (name.to_owned(), CheckStatus { ready, reason, since_seconds: since.elapsed().as_secs() })
            })
            .collect();
        Report { ready: checks.values().all(|check| check.ready), checks }
    }

    /// The checks that are not ready only because they wait for something outside this machine.
    #[must_use]
    pub fn waits(&self) -> BTreeMap<&'static str, Wait> {
        let all = self.lock();
        let waits = all.iter().filter_map(|(name, state)| match state.condition {
            Condition::Waits(wait, _) => Some((*name, wait)),
            _ => None,
        });
        waits.collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<&'static str, State>> {
        self.0.lock()
    }
}

impl Check {
    /// Reports that the component can work.
    pub fn ready(&self) {
        self.set(None);
    }

    /// Reports that the component cannot work, with a reason that helps an operator: `0 of 3 RPC endpoints answer`.
    pub fn not_ready(&self, reason: impl Into<String>) {
        self.set(Some(reason.into()));
    }

    /// Reports that the component works, but needs attention or it will fail.
    pub fn warn(&self, reason: impl Into<String>) {
        self.change(Condition::Warns(reason.into()));
    }

    /// Why the component cannot work, if it cannot.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        match &self.all.lock().get(self.name)?.condition {
            Condition::Fails(reason) | Condition::Waits(_, reason) => Some(reason.clone()),
            Condition::Starting => Some(STARTING.to_owned()),
            Condition::Ready | Condition::Warns(_) => None,
        }
    }

    /// Reports a reason for not being ready, or `None`.
    pub fn set(&self, reason: Option<String>) {
        self.change(reason.map_or(Condition::Ready, Condition::Fails));
    }

    /// Reports the component's condition.
    pub fn change(&self, condition: Condition) {
        let as_gauge = |holds| if holds { 1.0 } else { 0.0 };
        gauge!("ditto_ready", "check" => self.name).set(as_gauge(!condition.fails()));
        gauge!(WARNING, "check" => self.name).set(as_gauge(condition.warns()));
        let mut all = self.all.lock();
        let now = Instant::now();
        match all.get_mut(self.name) {
            Some(state) => {
                if state.condition.fails() != condition.fails() || state.condition.warns() != condition.warns() {
                    state.since = now;
                    match &condition {
                        Condition::Starting => {}
                        // The node's status line reports the end of its start.
                        Condition::Ready if state.condition == Condition::Starting => {
                            tracing::debug!(check = self.name, "ready");
                        }
                        Condition::Ready => tracing::info!(check = self.name, "ready"),
                        Condition::Warns(reason) => tracing::warn!(check = self.name, reason, "needs attention"),
                        Condition::Fails(reason) | Condition::Waits(_, reason) => {
                            tracing::warn!(check = self.name, reason, "not ready")
                        }
                    }
                }
                state.condition = condition;
            }
            None => {
                all.insert(self.name, State { condition, since: now });
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn readiness_requires_every_check_and_gives_reasons() {
        let readiness = Readiness::new();
        assert!(readiness.is_ready());
        let (rpc, peers) = (readiness.check("rpc"), readiness.check("peers"));
        assert!(!readiness.is_ready());
        rpc.ready();
        peers.not_ready("0 of 1 peers");
        let report = serde_json::to_value(readiness.report()).unwrap();
        assert_eq!(report["ready"], false);
        assert_eq!(report["checks"]["rpc"]["ready"], true);
        assert_eq!(report["checks"]["peers"]["reason"], "0 of 1 peers");
        let waits = readiness.check("agreement");
        assert_eq!(readiness.line(), "not ready (peers: 0 of 1 peers)");
        waits.ready();
        peers.clone().ready();
        assert_eq!(readiness.line(), "ready");
        assert!(readiness.is_ready());
    }

    #[test_fork::test]
    fn a_warning_is_reported_and_the_component_stays_ready() {
        let warned = || ditto_telemetry::measured("ditto_warning", &[("check", "attended")]);
        assert!(warned() == 0.0);
        let readiness = Readiness::new();
        let check = readiness.check("attended");
        check.warn("the disk gets full");
        let report = serde_json::to_value(readiness.report()).unwrap();
        assert_eq!((&report["ready"], &report["checks"]["attended"]["ready"]), (&true.into(), &true.into()));
        assert_eq!(report["checks"]["attended"]["reason"], "the disk gets full");
        assert_eq!(readiness.line(), "ready; warning (attended: the disk gets full)");
        assert!(warned() == 1.0 && readiness.is_ready());
        assert_eq!(check.failure(), None);
        check.not_ready("the disk is full");
        assert_eq!(check.failure().as_deref(), Some("the disk is full"));
        assert!(warned() == 0.0 && !readiness.is_ready() && readiness.fails("attended") && !readiness.fails("other"));
        check.ready();
        assert_eq!(readiness.line(), "ready");
    }
}
