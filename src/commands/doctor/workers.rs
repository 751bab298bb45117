//! Checks the broker, and lists the simulation workers that answer there.

use std::collections::BTreeSet;
use std::future::ready;
use std::time::Duration;

use ditto_service::doctor::Findings;
use futures::StreamExt;

use crate::config::OperatorConfig;
use crate::workers::broker::Dialer;
use crate::workers::wire::{DISCOVERY, Hello, Identity, Refusal};

const SECTION: &str = "workers";
const NO_WORKERS: &str = "none answers, so all scripts run locally";
/// How long workers have to answer.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(2);
/// Most answers that are read.
const MAX_ANSWERS: usize = 1_024;

pub(super) async fn examine(findings: &mut Findings, config: &OperatorConfig) {
    let Some(workers) = &config.workers else { return };
    if workers.is_exposed() {
        let fix = "Give the broker a certificate, and write tls:// in `workers.broker`.";
        findings.warn(SECTION, "encryption", "the token may cross the network in plain text", fix);
    }
    let broker = match async { Dialer::new(workers)?.connect().await }.await {
        Ok(broker) => broker,
        Err(error) => {
            let fix = "Check that nats-server runs, and compare its configuration with [workers]: see workers.md.";
            return findings.fail(SECTION, "broker", error.to_string(), fix);
        }
    };
    findings.ok(SECTION, "broker", "accepts the token");
    let own = Identity::of(config);
    let fix = "Start `ditto-operator worker` with the same [workers] table.";
    let replies = match broker.request(DISCOVERY.into(), &own).await {
        Ok(replies) => replies,
        Err(error) => return findings.warn(SECTION, "workers", format!("{NO_WORKERS}: {error}"), fix),
    };
    let replies = replies.take_until(tokio::time::sleep(DISCOVERY_TIMEOUT)).take(MAX_ANSWERS);
    let mut hellos: Vec<Hello> = replies.filter_map(|message| ready(Hello::decode(&message.payload))).collect().await;
    hellos.sort_by(|one, other| one.name.cmp(&other.name));
    if hellos.is_empty() {
        findings.warn(SECTION, "workers", NO_WORKERS, fix);
    }
    let mut names = BTreeSet::new();
    for Hello { name, identity, is_ready, .. } in hellos {
        let unique = if names.insert(name.clone()) { Ok(()) } else { Err(Refusal::Name) };
        match own.accepts(&identity).and(unique) {
            Ok(()) if is_ready => findings.ok(SECTION, name, "ready, with this operator's engine"),
            Ok(()) => findings.warn(SECTION, name, "does not follow the chain", "Its /health/ready gives the reason."),
            Err(refusal) => {
                findings.warn(SECTION, name, format!("refused: {refusal}"), "Correct that, and restart it.")
            }
        }
    }
}
