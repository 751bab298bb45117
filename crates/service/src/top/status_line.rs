//! Logs the header of `top` as one line at regular intervals, so that the log shows whether the node is well.

use std::collections::BTreeMap;
use std::time::Duration;

use ditto_telemetry::status::{ChainStatus, CheckStatus, Status, WorkflowsStatus};
use ditto_telemetry::{Readiness, STARTING, StatusFn};
use serde::Deserialize;
use tokio::time::{Instant, sleep};

use super::draw::{ether, format_action, format_duration};

/// One slot of Ethereum. Chains with shorter slots get no more lines.
const INTERVAL: Duration = Duration::from_secs(12);
/// A node that becomes ready says so within this time.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Logs the status for as long as it is polled. The line only names the checks that fail or warn, because each has logged
/// its reason.
pub async fn log_status(status: StatusFn, readiness: Readiness) {
    let mut logged_at = Instant::now();
    let mut was_ready = false;
    loop {
        sleep(POLL_INTERVAL).await;
        let is_ready = readiness.is_ready();
        let became_ready = is_ready && !was_ready;
        if logged_at.elapsed() < INTERVAL && !became_ready {
            continue;
        }
        logged_at = Instant::now();
        was_ready = is_ready;
        match serde_json::from_value(status()) {
            Ok(status) => log(&status),
            Err(error) => tracing::error!(%error, "cannot read this node's own status; this is a bug"),
        }
    }
}

fn log(status: &Status) {
    let set = status.operator_set.as_ref();
    let workflows = status.more.get("workflows").and_then(|value| WorkflowsStatus::deserialize(value).ok());
    // An executor that runs alone has neither slots nor peers.
    let has_peers = status.slot_seconds > 0;
    let is_operator = has_peers && status.binary == "ditto-operator";
    let has_aggregator = status.peers.iter().any(|peer| peer.starts_with("aggregator"));
    let heads: Vec<String> = status.chains.iter().map(head).collect();
    tracing::info!(
        failing = names(&status.checks, |check| !check.ready && check.reason.as_deref() != Some(STARTING)),
        starting = names(&status.checks, |check| check.reason.as_deref() == Some(STARTING)),
        warnings = names(&status.checks, |check| check.ready && check.reason.is_some()),
        not_standing_by = names(&status.standby, |check| !check.ready),
        slot = status.slot,
        role = status.role.as_ref().map(|role| role.name.as_str()),
        power = set.and_then(|set| Some(format!("{} of {}", set.own_power.as_ref()?, set.power))),
        members = set.map(|set| set.members),
        peers = has_peers.then_some(status.peers.len()),
        aggregator = is_operator.then_some(has_aggregator),
        heads = heads.join("; "),
        last_vote = status.last_vote.as_ref().map(format_action),
        last_certificate = status.last_certificate.as_ref().map(format_action),
        last_submission = status.last_submission.as_ref().map(format_action),
        workflows = workflows.map(|workflows| workflows.awake + workflows.asleep + workflows.queued),
        on_duty = status.executor.as_ref().map(|executor| executor.on_duty),
        ether = status.balance.as_ref().map(|balance| ether(&balance.wei)),
        "status: {}",
        if status.ready { "ready" } else { "not ready" }
    );
}

/// The names of the selected checks, if there are any.
fn names(checks: &BTreeMap<String, CheckStatus>, is_selected: fn(&CheckStatus) -> bool) -> Option<String> {
    let selected = checks.iter().filter(|(_, check)| is_selected(check));
    let names: Vec<&str> = selected.map(|(name, _)| name.as_str()).collect();
    (!names.is_empty()).then(|| names.join(", "))
}

fn head(chain: &ChainStatus) -> String {
    match chain.head.zip(chain.head_age_seconds) {
        Some((number, age)) => format!("chain {}: block {number}, {} old", chain.id, format_duration(age)),
        None => format!("chain {}: no block yet", chain.id),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::json;

    use super::*;

    #[tokio::test(start_paused = true)]
    #[test_fork::fork]
    async fn a_start_and_every_interval_get_one_line() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let format = tracing_subscriber::fmt().without_time().with_target(false).with_ansi(false);
        format.with_writer(file.reopen().unwrap()).init();
        let readiness = Readiness::new();
        let chain = readiness.check("chain");
        let peers = readiness.check("peers");
        let checks = readiness.clone();
        let status = move || {
            let report = checks.report();
            json!({
                "binary": "ditto-operator", "ready": report.ready, "checks": report.checks, "slot": 7, "slot_seconds": 2,
                "peers": ["aggregator 0x01", "operator 0x02"],
                "chains": [{ "id": 1, "head": 90, "head_age_seconds": 3 }],
                "last_vote": { "slot": 6, "outcome": "direct", "age_seconds": 2 },
            })
        };
        tokio::spawn(log_status(Arc::new(status), readiness));

        chain.ready();
        peers.ready();
        sleep(INTERVAL / 2).await;
        chain.not_ready("no endpoint answers");
        sleep(INTERVAL).await;

        let facts =
            r#"slot=7 peers=2 aggregator=true heads="chain 1: block 90, 3 s old" last_vote="slot 6, direct, 2 s ago""#;
        let expected = [
            format!(" INFO status: ready {facts}"),
            r#" WARN not ready check="chain" reason="no endpoint answers""#.to_owned(),
            format!(r#" INFO status: not ready failing="chain" {facts}"#),
        ];
        assert_eq!(std::fs::read_to_string(file.path()).unwrap().lines().collect::<Vec<_>>(), expected);
    }
}
