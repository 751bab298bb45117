//! Exports governance's pending changes as a metric.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_announcement::{NOTICED_KINDS, Noticed, UsedPowers, noticed, noticed_on_l1, report_with_state};
use ditto_chain::{ContractsConfig, LATEST, Rpc};
use ditto_workflow::governance::Pending;
use metrics::{describe_gauge, gauge};
use tokio_util::sync::CancellationToken;

const PENDING: &str = "ditto_operator_governance_pending";
const POWER_USED: &str = "ditto_governance_power_used";
/// Notice periods last a day or more.
const INTERVAL: Duration = Duration::from_secs(300);
/// Or this many slots, if that is longer. A reading takes some dozen requests.
const INTERVAL_SLOTS: u64 = 150;

pub(crate) fn describe() {
    describe_gauge!(
        PENDING,
        "1 while governance's change of this kind has not taken effect, or for a week after the power source changed."
    );
    describe_gauge!(
        POWER_USED,
        "1 for a week after governance used a power that the contracts do not limit, or while another slasher is proposed."
    );
}

/// Updates the metric until `stop`. `l1` has the AvsGovernance, if the operator follows stake.
pub(crate) fn follow(
    rpc: Arc<Rpc>,
    contracts: ContractsConfig,
    l1: Option<(Arc<Rpc>, Address)>,
    state_dir: PathBuf,
    slot_seconds: u64,
    stop: CancellationToken,
) {
    tokio::spawn(stop.run_until_cancelled_owned(async move {
        let slots = Duration::from_secs(INTERVAL_SLOTS.saturating_mul(slot_seconds));
        let mut ticks = tokio::time::interval(INTERVAL.max(slots));
        let mut exporter = Exporter::default();
        loop {
            ticks.tick().await;
            // The task that follows the chain reports an outage.
            if let Err(error) = update(&mut exporter, &rpc, &contracts, l1.as_ref(), &state_dir).await {
                tracing::debug!(%error, "cannot read governance's changes");
            }
        }
    }));
}

async fn update(
    exporter: &mut Exporter,
    rpc: &Rpc,
    contracts: &ContractsConfig,
    l1: Option<&(Arc<Rpc>, Address)>,
    state_dir: &Path,
) -> anyhow::Result<()> {
    let head = rpc.header(LATEST).await?;
    let announcement = report_with_state(rpc, contracts.attestation_center, head.hash, state_dir).await?;
    let mut changes = noticed(rpc, &announcement, head.hash).await?;
    // While L1 does not answer, its last changes stay reported.
    if let Some((l1, governance)) = l1
        && let Ok(on_l1) = noticed_on_l1(l1, announcement.deployer(), *governance).await
    {
        exporter.on_l1 = on_l1;
    }
    changes.extend(exporter.on_l1.clone());
    exporter.export(&Pending::read(rpc, contracts, head.hash, head.timestamp).await?, changes);
    let has_stake = l1.is_some() || announcement.addresses().avs_governance.is_some();
    exporter.export_powers(UsedPowers::read(rpc, contracts, has_stake, head.hash).await?);
    Ok(())
}

#[derive(Default)]
struct Exporter {
    logged: Vec<String>,
    on_l1: Vec<Noticed>,
}

impl Exporter {
    fn export_powers(&self, used: UsedPowers) {
        for (power, is_used) in [
            ("handler_changed", used.handler_changed),
            ("set_withdrawn", used.set_withdrawn),
            ("slasher_changed", self.on_l1.iter().any(|change| change.kind == "slasher")),
            ("successor_announced", used.successor_announced),
        ] {
            gauge!(POWER_USED, "power" => power).set(f64::from(is_used));
        }
    }

    fn export(&mut self, pending: &Pending, changes: Vec<Noticed>) {
        let has = |kind| changes.iter().any(|change| change.kind == kind);
        let others = NOTICED_KINDS.map(|kind| (kind, has(kind)));
        let own = [
            ("hook", pending.hook.is_some()),
            ("set", pending.set.is_some()),
            ("quorum", pending.quorum.is_some()),
            ("notice", pending.notice.is_some()),
        ];
        for (change, is_pending) in own.into_iter().chain(others) {
            gauge!(PENDING, "change" => change).set(f64::from(is_pending));
        }
        for Noticed { kind, detail, from } in changes.iter().filter(|change| !self.logged.contains(&change.detail)) {
            tracing::warn!(kind, from, "governance has announced a change: {detail}");
        }
        self.logged = changes.into_iter().map(|change| change.detail).collect();
    }
}

#[cfg(test)]
mod tests {
    use ditto_telemetry::measured;

    use super::*;

    #[test_fork::test]
    fn each_used_power_has_its_own_series() {
        let exported = || {
            ["handler_changed", "set_withdrawn", "slasher_changed"]
                .map(|power| measured("ditto_governance_power_used", &[("power", power)]) > 0.0)
        };
        assert_eq!(exported(), [false; 3]);
        let on_l1 = vec![Noticed { kind: "slasher", detail: String::new(), from: 9 }];
        Exporter { on_l1, ..Exporter::default() }
            .export_powers(UsedPowers { set_withdrawn: true, ..Default::default() });
        assert_eq!(exported(), [false, true, true]);
        Exporter::default().export_powers(UsedPowers::default());
        assert_eq!(exported(), [false; 3]);
    }

    #[test_fork::test]
    fn changes_are_exported_until_they_are_over() {
        let exported = || {
            ["hook", "power_source"]
                .map(|change| measured("ditto_operator_governance_pending", &[("change", change)]) > 0.0)
        };
        assert_eq!(exported(), [false, false]);
        let (mut exporter, other) = (Exporter::default(), Address::repeat_byte(1));
        exporter.export(&Pending { hook: Some((other, 9)), ..Pending::default() }, Vec::new());
        assert_eq!(exported(), [true, false]);
        let noticed = |kind| vec![Noticed { kind, detail: String::new(), from: u64::MAX }];
        exporter.export(&Pending::default(), noticed("power_source"));
        assert_eq!(exported(), [false, true]);
        exporter.export(&Pending::default(), Vec::new());
        assert_eq!(exported(), [false, false]);
        exporter.export(&Pending::default(), noticed("fees"));
        assert!(measured("ditto_operator_governance_pending", &[("change", "fees")]) > 0.0);
    }
}
