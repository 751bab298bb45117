//! What this operator knows about paymasters' consent. Anybody can name any address that has a deposit.
//!
//! A workflow therefore uses its paymaster's share of time and memory only after the paymaster has accepted it in a
//! dry run. Until then, it uses its own account's share.

use ditto_daemon::cache::Cache;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;

/// Most workflows that are remembered, in some 10 MB. A forgotten one needs another trial.
const MAX_WORKFLOWS: usize = 262_144;
/// The longest pause between two trials, and so between two unpaid runs: as between the last retries of a due time.
const MAX_PAUSE: Slot = 320;

/// The consent of each sponsored workflow's paymaster.
#[derive(Debug, Default)]
pub struct Sponsors(Cache<WorkflowId, Consent, MAX_WORKFLOWS>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Consent {
    /// It has accepted a run's operation, and refused none since.
    Pays,
    /// It accepted the last trial.
    Accepted,
    /// It refused, and is not asked again before `until`. The script may still run once, in the slot `run_in`,
    /// so that the paymaster is asked about real calls.
    Refused { until: Slot, pause: Slot, run_in: Option<Slot> },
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

    /// Slots overlap, so the unpaid run belongs to one slot. If that slot has expired without the run, this slot takes it.
    pub(crate) fn admit(&self, workflow: WorkflowId, slot: Slot, validity_slots: u64) -> Need {
        let take_over = |consent: &mut Consent| {
            if let Consent::Refused { run_in: Some(owner), .. } = consent
                && slot >= *owner + validity_slots
            {
                *owner = slot;
            }
        };
        match self.0.modify(&workflow, take_over) {
            Some(Consent::Pays) => Need::Nothing,
            Some(Consent::Refused { run_in: Some(owner), .. }) if slot == owner => Need::Nothing,
            Some(Consent::Refused { until, .. }) if slot < until => Need::Funds,
            _ => Need::Trial,
        }
    }

    /// Records that a workflow's script runs.
    pub(crate) fn runs(&self, workflow: WorkflowId) {
        self.0.modify(&workflow, |consent| {
            if let Consent::Refused { run_in, .. } = consent {
                *run_in = None;
            }
        });
    }

    /// Records that the chain shows an operation that the paymaster paid for. Later answers take precedence.
    pub(crate) fn has_paid(&self, workflow: WorkflowId) {
        self.0.update(workflow, |consent| consent.copied().unwrap_or(Consent::Pays));
    }

    /// Records that the paymaster accepted a run's operation, or only a trial.
    pub(crate) fn accepted(&self, workflow: WorkflowId, is_real_run: bool) {
        self.0.insert(workflow, if is_real_run { Consent::Pays } else { Consent::Accepted });
    }

    /// Records a refusal. Each pause is eight times the last.
    pub(crate) fn refused(&self, workflow: WorkflowId, slot: Slot, may_run: bool) {
        self.0.update(workflow, |before| {
            let pause = match before {
                Some(refusal @ Consent::Refused { until, .. }) if slot < *until => return *refusal,
                Some(Consent::Refused { pause, .. }) => MAX_PAUSE.min(8 * pause),
                _ => MAX_PAUSE / 8,
            };
            Consent::Refused { until: slot + pause, pause, run_in: may_run.then_some(slot) }
        });
    }
}

/// Whether a dry run failed because the paymaster refused: ERC-4337's codes AA3x, except AA31 for an empty deposit.
/// `None` without a code, as when the paymaster is no contract.
pub(crate) fn is_refusal(revert: &[u8]) -> Option<bool> {
    let code = revert.windows(4).find(|code| code.starts_with(b"AA") && code[2..].iter().all(u8::is_ascii_digit))?;
    Some(code[2] == b'3' && code[3] != b'1')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trials_back_off_until_an_operation_is_accepted() {
        let sponsors = Sponsors::default();
        let refuse =
            |slot: &Slot| (sponsors.admit(7, *slot, 3) == Need::Trial).then(|| sponsors.refused(7, *slot, false));
        assert_eq!((0..700).filter(|slot| refuse(slot).is_some()).collect::<Vec<_>>(), [0, 40, 360, 680]);
        sponsors.has_paid(7);
        assert!(!sponsors.consents(7));
        sponsors.accepted(7, true);
        sponsors.runs(7);
        assert!(sponsors.consents(7) && sponsors.admit(7, 9_999, 3) == Need::Nothing);
    }

    #[test]
    fn a_selective_paymaster_keeps_its_one_run_until_the_script_runs() {
        let sponsors = Sponsors::default();
        sponsors.refused(7, 0, true);
        sponsors.refused(7, 1, true);
        let may_run = |slot: &Slot| sponsors.admit(7, *slot, 3) == Need::Nothing;
        assert_eq!((0..8).filter(may_run).collect::<Vec<_>>(), [0, 3, 6]);
        sponsors.runs(7);
        sponsors.refused(7, 6, false);
        assert_eq!([39, 40].map(|slot| sponsors.admit(7, slot, 3)), [Need::Funds, Need::Trial]);
        let codes = [&b"AA33 reverted"[..], b"AA31 deposit", b"AA21 prefund", b""];
        assert_eq!(codes.map(is_refusal), [Some(true), Some(false), Some(false), None]);
    }
}
