//! What this operator knows about paymasters' consent. Anybody can name any address that has a deposit.

use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;

use crate::cache::Cache;

/// Most workflows that are remembered, in some 10 MB. A forgotten one needs another trial.
const MAX_WORKFLOWS: usize = 262_144;
/// The longest pause between two trials, and so between two unpaid runs: as between the last retries of a due time.
const MAX_PAUSE: Slot = 320;

/// The consent of each sponsored workflow's paymaster.
#[derive(Debug, Default)]
pub struct Sponsors(Cache<WorkflowId, Consent, MAX_WORKFLOWS>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Consent {
    /// It accepted the last run's operation.
    Pays,
    /// It has accepted an operation, but not that of the last run.
    Accepted,
    /// It refused, and is not asked again before `until`.
    Refused { until: Slot, pause: Slot },
}

/// What a sponsored workflow needs before its script runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    Nothing,
    Trial,
    /// Funds of its own, until the next trial.
    Funds,
}

impl Sponsors {
    /// Whether a workflow counts as its paymaster's, and not as its account's.
    pub(crate) fn consents(&self, workflow: WorkflowId) -> bool {
        matches!(self.0.get(&workflow), Some(Consent::Pays | Consent::Accepted))
    }

    /// Begins a run. Only its operation can spare the next one a trial.
    pub(crate) fn begin(&self, workflow: WorkflowId, slot: Slot) -> Need {
        match self.0.get(&workflow) {
            Some(Consent::Pays) => {
                self.accepted(workflow, false);
                Need::Nothing
            }
            Some(Consent::Refused { until, .. }) if slot < until => Need::Funds,
            _ => Need::Trial,
        }
    }

    /// Records that the paymaster accepted a run's operation, or only a trial.
    pub(crate) fn accepted(&self, workflow: WorkflowId, is_of_run: bool) {
        self.0.insert(workflow, if is_of_run { Consent::Pays } else { Consent::Accepted });
    }

    /// Records a refused trial. Each pause is eight times the last.
    pub(crate) fn refused(&self, workflow: WorkflowId, slot: Slot) {
        self.0.update(workflow, |before| {
            let pause = if let Some(Consent::Refused { pause, .. }) = before { 8 * pause } else { MAX_PAUSE / 8 };
            Consent::Refused { until: slot + pause.min(MAX_PAUSE), pause: pause.min(MAX_PAUSE) }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trials_back_off_until_an_operation_is_accepted() {
        let sponsors = Sponsors::default();
        let refuse =
            |slot: &Slot| (sponsors.begin(7, *slot) == Need::Trial).then(|| sponsors.refused(7, *slot)).is_some();
        assert_eq!((0..700).filter(refuse).collect::<Vec<_>>(), [0, 40, 360, 680]);
        assert!(!sponsors.consents(7));
        sponsors.accepted(7, true);
        assert_eq!([700, 701].map(|slot| sponsors.begin(7, slot)), [Need::Nothing, Need::Trial]);
        assert!(sponsors.consents(7));
    }
}
