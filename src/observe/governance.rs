//! Exports governance's pending changes as a metric.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use alloy::rpc::types::Header;
use ditto_chain::{ContractsConfig, Request, Rpc};
use ditto_core::internal::{NOTICE_SECONDS, NOTICED_KINDS, Noticed, noticed, noticed_on_l1};
use ditto_core::onchain_config::Announcement;
use ditto_workflow::governance::Pending;
use metrics::{describe_gauge, gauge};
use tokio_util::sync::CancellationToken;

const METRIC: &str = "ditto_operator_governance_pending";
/// Notice periods last a day or more.
const INTERVAL: Duration = Duration::from_secs(300);

pub(crate) fn describe() {
    describe_gauge!(
        METRIC,
        "1 while governance's change of this kind has not taken effect, or for a week after the power source changed."
    );
}

/// Updates the metric until `stop`. `l1` has the AvsGovernance, if the operator follows stake.
pub(crate) fn follow(
    rpc: Arc<Rpc>,
    contracts: ContractsConfig,
    l1: Option<(Arc<Rpc>, Address)>,
    stop: CancellationToken,
) {
    tokio::spawn(stop.run_until_cancelled_owned(async move {
        let (mut ticks, mut exporter) = (tokio::time::interval(INTERVAL), Exporter::default());
        loop {
            ticks.tick().await;
            // The task that follows the chain reports an outage.
            if let Ok((pending, mut changes, now)) = read(&rpc, &contracts).await {
                if let Some((l1, governance)) = &l1 {
                    changes.extend(noticed_on_l1(l1, *governance).await.unwrap_or_default());
                }
                exporter.export(&pending, changes, now);
            }
        }
    }));
}

async fn read(rpc: &Rpc, contracts: &ContractsConfig) -> anyhow::Result<(Pending, Vec<Noticed>, u64)> {
    let head: Header = rpc.ask_for(Request::latest_block()).await?;
    let announcement = Announcement::at(rpc, contracts.attestation_center, head.hash).await?;
    let changes = noticed(rpc, &announcement, head.hash).await?;
    Ok((Pending::read(rpc, contracts, head.hash, head.timestamp).await?, changes, head.timestamp))
}

#[derive(Default)]
struct Exporter {
    power_source: Option<Address>,
    /// Earlier contracts do not store when the power source changed.
    reported_until: u64,
    logged: Vec<String>,
}

impl Exporter {
    fn export(&mut self, pending: &Pending, changes: Vec<Noticed>, now: u64) {
        if self.power_source.replace(pending.power_source).is_some_and(|old| old != pending.power_source) {
            self.reported_until = now + NOTICE_SECONDS;
        }
        let has = |kind| changes.iter().any(|change| change.kind == kind);
        let others =
            NOTICED_KINDS.map(|kind| (kind, has(kind) || (kind == "power_source" && now < self.reported_until)));
        let own = [
            ("hook", pending.hook.is_some()),
            ("set", pending.set.is_some()),
            ("quorum", pending.quorum.is_some()),
            ("notice", pending.notice.is_some()),
        ];
        for (change, is_pending) in own.into_iter().chain(others) {
            gauge!(METRIC, "change" => change).set(f64::from(is_pending));
        }
        for Noticed { kind, detail, from } in changes.iter().filter(|change| !self.logged.contains(&change.detail)) {
            tracing::warn!(kind, from, "governance has announced a change: {detail}");
        }
        self.logged = changes.into_iter().map(|change| change.detail).collect();
    }
}

#[cfg(test)]
mod tests {
    use ditto_core::telemetry::measured;

    use super::*;

    #[test]
    fn changes_are_exported_until_they_are_over() {
        let exported = || {
            ["hook", "power_source"]
                .map(|change| measured("ditto_operator_governance_pending", &[("change", change)]) > 0.0)
        };
        assert_eq!(exported(), [false, false]);
        let (mut exporter, other) = (Exporter::default(), Address::repeat_byte(1));
        exporter.export(&Pending { hook: Some((other, 9)), ..Pending::default() }, Vec::new(), 1);
        assert_eq!(exported(), [true, false]);
        let changed = Pending { power_source: other, ..Pending::default() };
        exporter.export(&changed, Vec::new(), 2);
        assert_eq!(exported(), [false, true]);
        exporter.export(&changed, Vec::new(), 2 + NOTICE_SECONDS);
        assert_eq!(exported(), [false, false]);
        exporter.export(
            &changed,
            vec![Noticed { kind: "fees", detail: String::new(), from: u64::MAX }],
            3 + NOTICE_SECONDS,
        );
        assert!(measured("ditto_operator_governance_pending", &[("change", "fees")]) > 0.0);
    }
}
