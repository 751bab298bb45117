//! Exports governance's pending changes as a metric.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use alloy::rpc::types::Header;
use ditto_chain::{ContractsConfig, Request, Rpc, RpcError};
use ditto_workflow::governance::Pending;
use metrics::{describe_gauge, gauge};
use tokio_util::sync::CancellationToken;

const METRIC: &str = "ditto_operator_governance_pending";
/// Notice periods last a day or more.
const INTERVAL: Duration = Duration::from_secs(300);
/// A new power source has no notice period, so it is reported for a day.
const REPORTED_SECONDS: u64 = 86_400;

pub(crate) fn describe() {
    describe_gauge!(
        METRIC,
        "1 while a new hook, set, quorum rule or notice period is pending, and for a day after the power source changed."
    );
}

/// Updates the metric until `stop`.
pub(crate) fn follow(rpc: Arc<Rpc>, contracts: ContractsConfig, stop: CancellationToken) {
    tokio::spawn(stop.run_until_cancelled_owned(async move {
        let (mut ticks, mut exporter) = (tokio::time::interval(INTERVAL), Exporter::default());
        loop {
            ticks.tick().await;
            // The task that follows the chain reports an outage.
            if let Ok((pending, now)) = read(&rpc, &contracts).await {
                exporter.export(&pending, now);
            }
        }
    }));
}

async fn read(rpc: &Rpc, contracts: &ContractsConfig) -> Result<(Pending, u64), RpcError> {
    let head: Header = rpc.ask_for(Request::latest_block()).await?;
    Ok((Pending::read(rpc, contracts, head.hash, head.timestamp).await?, head.timestamp))
}

#[derive(Default)]
struct Exporter {
    power_source: Option<Address>,
    reported_until: u64,
}

impl Exporter {
    fn export(&mut self, pending: &Pending, now: u64) {
        if self.power_source.replace(pending.power_source).is_some_and(|old| old != pending.power_source) {
            self.reported_until = now + REPORTED_SECONDS;
        }
        for (change, is_pending) in [
            ("hook", pending.hook.is_some()),
            ("set", pending.set.is_some()),
            ("quorum", pending.quorum.is_some()),
            ("notice", pending.notice.is_some()),
            ("power_source", now < self.reported_until),
        ] {
            gauge!(METRIC, "change" => change).set(f64::from(is_pending));
        }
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
        exporter.export(&Pending { hook: Some((other, 9)), ..Pending::default() }, 1);
        assert_eq!(exported(), [true, false]);
        let changed = Pending { power_source: other, ..Pending::default() };
        exporter.export(&changed, 2);
        assert_eq!(exported(), [false, true]);
        exporter.export(&changed, 2 + REPORTED_SECONDS);
        assert_eq!(exported(), [false, false]);
    }
}
