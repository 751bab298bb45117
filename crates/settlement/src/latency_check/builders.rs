//! Checks that the builders of a submitter's route answer. A preset's builders are no part of a route.

use std::net::IpAddr;
use std::time::Instant;

use alloy::transports::http::reqwest::Url;
use ditto_chain::{Head, Rpc, RpcError, RpcUrl};
use ditto_protocol::network::{NetworkConfig, announced_route};
use ditto_service::doctor::Findings;
use ditto_service::doctor::chain::Chains;
use ditto_tx::probe_builder;
use futures::future::join_all;

use super::SECTION;
use crate::config::SubmissionConfig;
use crate::edition_check::with_announcement;

const FIX: &str = "Check the URL and the firewall. If the network announces this builder, tell its governance.";

pub(super) async fn examine(findings: &mut Findings, rpc: &Rpc, submission: Option<&SubmissionConfig>, head: &Head) {
    let Some(submission) = submission else { return };
    let Some(route) = submission.route(None) else {
        return findings.skip(SECTION, "builders", "cannot read the announcement");
    };
    if route.builders.is_empty() {
        return;
    }
    // An endpoint that does not name its client, for whatever reason, counts as a development node.
    let client = rpc.client_version().await.ok();
    let urls = route.builders.into_iter().map(RpcUrl::from);
    let (probed, skipped): (Vec<_>, Vec<_>) = urls.partition(|url| may_contact(client.as_deref(), url.expose()));
    for url in skipped {
        let detail = "not contacted, because the endpoint is a development node or does not name its client";
        findings.skip(SECTION, format!("builder {url}"), detail);
    }
    let probes = probed.iter().map(|url| async move {
        let began = Instant::now();
        probe_builder(rpc.chain(), url, head.number.saturating_add(1)).await.map(|()| began.elapsed())
    });
    for (url, result) in probed.iter().zip(join_all(probes).await) {
        let what = format!("builder {url}");
        match result {
            Ok(took) => findings.ok(SECTION, what, format!("connects and answers in {} ms", took.as_millis())),
            Err(RpcError::Transport { cause, .. }) => findings.warn(SECTION, what, cause, FIX),
            Err(error) => findings.warn(SECTION, what, error.to_string(), FIX),
        }
    }
}

/// The settings, with the announced builders if they have no route of their own.
pub async fn with_announced_builders(
    submission: &SubmissionConfig,
    network: &NetworkConfig,
    chains: &Chains,
) -> SubmissionConfig {
    let mut submission = submission.clone();
    if submission.route(None).is_none()
        && let Some(network) = with_announcement(network, chains).await
        && let Some(route) = announced_route(&network.adopted)
    {
        submission.builders = Some(route.builders.into_iter().map(RpcUrl::from).collect());
    }
    submission
}

/// A rehearsal may have a public chain's id and announcement, and must not reach that chain's builders.
fn may_contact(client: Option<&str>, builder: &str) -> bool {
    let is_for_development =
        |client: &str| ["anvil", "hardhat"].iter().any(|name| client.to_lowercase().starts_with(name));
    let is_loopback = |host: &str| {
        host == "localhost" || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    };
    !client.is_none_or(is_for_development)
        || Url::parse(builder).is_ok_and(|url| url.host_str().is_some_and(is_loopback))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rehearsal_contacts_only_builders_on_this_machine() {
        for client in [Some("anvil/v1.5.0"), Some("HardhatNetwork/2.22"), None] {
            assert!(!may_contact(client, "https://builder.example"), "{client:?}");
            assert!(may_contact(client, "http://127.0.0.1:8000"), "{client:?}");
        }
        assert!(may_contact(Some("Geth/v1.17.0"), "https://builder.example"));
    }
}
