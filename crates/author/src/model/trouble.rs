//! Problems of watched workflows, and the ones that were already reported. Each problem is reported once, however
//! long it lasts, and once more when it is over.

use std::collections::BTreeMap;
use std::fmt::Display;

use alloy::primitives::{Address, U256};
use ditto_protocol::task::WorkflowId;
use serde::{Deserialize, Serialize};

/// The kind of a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    /// Its last execution reverted.
    Failed,
    /// It was due and would have acted, and did not.
    Missed,
    /// An advance warning that its funds run low. In messages, and in the state of earlier releases, also the next two.
    Low,
    /// It lacks the funds for its next payment.
    Unfunded,
    /// It cannot pay for the gas of its next run.
    NoGas,
    /// The chain could not be read for a while.
    Blind,
    /// Its curator has announced an update or withdrawn its version, or it needs a new publication.
    Update,
    /// Governance is changing who can approve operations.
    Governance,
}

impl Kind {
    /// Whether the funds are missing already. Messages call that [`Self::Low`] too.
    fn is_shortage(self) -> bool {
        matches!(self, Self::Unfunded | Self::NoGas)
    }
}

/// A notification.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Message {
    /// The workflow; `None` if the message concerns all workflows, or a vault's.
    pub workflow: Option<WorkflowId>,
    /// The vault, if it is about a vault's workflow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vault: Option<Address>,
    /// The problem; `None` on recovery.
    pub trouble: Option<Kind>,
    /// The message text.
    pub text: String,
}

/// The key of the watcher's own problems. A workflow's key is its id.
pub(crate) const WATCHER_KEY: &str = "";

pub(crate) fn vault_key(vault: Address, id: U256) -> String {
    format!("{vault}/{id}")
}

/// Open problems that were already reported.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Open(BTreeMap<String, Vec<Kind>>);

impl Open {
    /// Records a workflow's current problems, and returns the new notifications. `name` is its display name, and
    /// `recovery` the text for a recovery.
    pub(crate) fn update(
        &mut self,
        workflow: Option<WorkflowId>,
        (name, recovery): (&str, &str),
        current: Vec<(Kind, String)>,
    ) -> Vec<Message> {
        let key = workflow.map_or_else(String::new, |id| id.to_string());
        let messages = self.changes(key, name, recovery, current).into_iter();
        messages.map(|(trouble, text)| Message { workflow, vault: None, trouble, text }).collect()
    }

    /// Whether this problem of a workflow is open.
    pub(crate) fn has(&self, workflow: WorkflowId, kind: Kind) -> bool {
        self.0.get(&workflow.to_string()).is_some_and(|kinds| kinds.contains(&kind))
    }

    /// Records whether a check under this key was complete, and returns whether `limit` in a row were not.
    pub(crate) fn record_check(&mut self, key: impl Display, is_complete: bool, limit: usize) -> bool {
        let key = format!("{key} unknown");
        let before = self.0.remove(&key).unwrap_or_default().len();
        if !is_complete {
            self.0.insert(key, vec![Kind::Blind; limit.min(before + 1)]);
        }
        !is_complete && before + 1 >= limit
    }

    /// Adds a workflow's open problems to those of an incomplete check, which cannot show that any is over.
    pub(crate) fn carry_over(&self, key: impl Display, current: &mut Vec<(Kind, String)>) {
        for kind in self.0.get(&key.to_string()).into_iter().flatten() {
            if current.iter().all(|(found, _)| found != kind) {
                current.push((*kind, String::new()));
            }
        }
    }

    /// Whether an earlier check found the schedule of a vault's workflow, and this one did not. An account's is found by
    /// tracing a call, where a failed request looks like a chain without tracing.
    pub(crate) fn has_lost_schedule(&mut self, key: &str, has_schedule: bool) -> bool {
        let key = format!("{key} scheduled");
        let is_lost = !has_schedule && self.0.contains_key(&key);
        if has_schedule {
            self.0.insert(key, Vec::new());
        }
        is_lost
    }

    /// As [`Self::update`], for a workflow of a vault.
    pub(crate) fn update_vault(&mut self, vault: Address, id: U256, current: Vec<(Kind, String)>) -> Vec<Message> {
        let name = format!("workflow {id} of vault {vault}");
        let messages = self.changes(vault_key(vault, id), &name, "is well again", current).into_iter();
        messages.map(|(trouble, text)| Message { workflow: None, vault: Some(vault), trouble, text }).collect()
    }

    /// Records the problems under this key, and returns the changes.
    fn changes(
        &mut self,
        key: String,
        name: &str,
        recovery: &str,
        mut current: Vec<(Kind, String)>,
    ) -> Vec<(Option<Kind>, String)> {
        // A shortage replaces the warning of one.
        if current.iter().any(|(kind, _)| kind.is_shortage()) {
            current.retain(|(kind, _)| *kind != Kind::Low);
        }
        let sent_as = |kind: Kind| if kind.is_shortage() { Kind::Low } else { kind };
        let before = self.0.remove(&key).unwrap_or_default();
        let new = current.iter().filter(|(kind, _)| !before.contains(kind));
        let mut messages: Vec<_> = new.map(|(kind, text)| (Some(sent_as(*kind)), format!("{name} {text}"))).collect();
        if !current.is_empty() {
            self.0.insert(key, current.into_iter().map(|(kind, _)| kind).collect());
        } else if !before.is_empty() {
            messages.push((None, format!("{name} {recovery}")));
        }
        messages
    }

    /// Reports a curator's action, such as `version 3`, once. Each has its own message, because a harmless update may
    /// precede another.
    pub(crate) fn curated(&mut self, workflow: WorkflowId, what: &str, text: String) -> Option<Message> {
        self.once(workflow, what, Kind::Update, text)
    }

    /// Reports a one-time event, which has no recovery, unless it was reported before. `what` identifies it.
    pub(crate) fn once(&mut self, workflow: WorkflowId, what: &str, kind: Kind, text: String) -> Option<Message> {
        let before = self.0.insert(format!("{workflow} {what}"), vec![kind]);
        let trouble = Some(kind);
        before.is_none().then_some(Message { workflow: Some(workflow), vault: None, trouble, text })
    }

    /// Reports a change of a vault's terms once.
    pub(crate) fn once_for_vault(&mut self, vault: Address, change: &str) -> Option<Message> {
        let before = self.0.insert(format!("{vault} {change}"), vec![Kind::Governance]);
        let text = format!("vault {vault}: {change}");
        before.is_none().then_some(Message {
            workflow: None,
            vault: Some(vault),
            trouble: Some(Kind::Governance),
            text,
        })
    }

    /// Forgets workflows that are no longer watched. The entries of vaults and of the watcher itself are kept.
    pub(crate) fn keep(&mut self, watched: &[WorkflowId]) {
        self.0.retain(|key, _| {
            let subject = key.split(' ').next().unwrap_or_default();
            subject == WATCHER_KEY || key.starts_with("0x") || watched.iter().any(|id| subject == id.to_string())
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_problem_and_its_recovery_are_reported_once() {
        let mut open = Open::default();
        let mut result_of = |current: &[Kind]| -> Vec<Option<Kind>> {
            let current = current.iter().map(|kind| (*kind, "is in trouble".to_owned())).collect();
            open.update(Some(5), ("workflow 5", "is well again"), current)
                .into_iter()
                .map(|message| message.trouble)
                .collect()
        };
        assert_eq!(result_of(&[]), []);
        assert_eq!(result_of(&[Kind::Low]), [Some(Kind::Low)]);
        assert_eq!(result_of(&[Kind::Low]), [], "not in every check");
        assert_eq!(result_of(&[Kind::Failed, Kind::Low]), [Some(Kind::Failed)]);
        assert_eq!(result_of(&[Kind::Low]), [], "something is still wrong");
        assert_eq!(result_of(&[]), [None]);
        assert_eq!(result_of(&[]), []);
        assert_eq!(result_of(&[Kind::Low]), [Some(Kind::Low)], "and again when it comes back");
    }

    #[test]
    fn an_incomplete_check_clears_no_problem_and_counts_across_restarts() {
        let names = ("workflow 5", "is well again");
        let mut open = Open::default();
        assert_eq!(open.update(Some(5), names, vec![(Kind::Missed, "is late".into())]).len(), 1);
        for is_blind in [false, false, true, true] {
            let mut found = Vec::new();
            open.carry_over(5, &mut found);
            assert_eq!(open.update(Some(5), names, found), []);
            assert_eq!(open.record_check(5, false, 3), is_blind);
            open.keep(&[5]);
            open = serde_json::from_value(serde_json::json!(open)).unwrap_or_default();
        }
        assert!(!open.record_check(5, true, 3) && !open.record_check(5, false, 3));
        assert_eq!(open.update(Some(5), names, Vec::new())[0].text, "workflow 5 is well again");
    }

    #[test]
    fn a_vault_s_workflow_has_a_number_of_its_own() {
        let mut open = Open::default();
        let vault = Address::repeat_byte(7);
        let low = || vec![(Kind::Low, "runs out of money".to_owned())];
        let text = open.update_vault(vault, U256::from(5), low());
        assert_eq!((text[0].vault, text[0].workflow, text[0].trouble), (Some(vault), None, Some(Kind::Low)));
        assert!(text[0].text.starts_with(&format!("workflow 5 of vault {vault} runs out")), "{}", text[0].text);
        assert_eq!(open.update(Some(5), ("", ""), low()).len(), 1, "another workflow 5");
        open.keep(&[5]);
        assert_eq!(open.update_vault(vault, U256::from(5), low()), []);
        assert!(open.update_vault(vault, U256::from(5), Vec::new())[0].text.ends_with("is well again"));
    }

    #[test]
    fn every_announced_version_is_reported_once() {
        let mut open = Open::default();
        let mut result_of = |version| open.curated(5, version, String::new()).is_some();
        assert_eq!(
            [result_of("version 2"), result_of("version 2"), result_of("version 3"), result_of("version 2")],
            [true, false, true, false]
        );
        open.keep(&[5]);
        assert!(open.curated(5, "version 3", String::new()).is_none());
        open.keep(&[55]);
        assert!(open.curated(5, "version 3", String::new()).is_some());
    }

    #[test]
    fn unwatched_workflows_are_forgotten() {
        let mut open = Open::default();
        let low = || vec![(Kind::Low, String::new())];
        open.update(Some(5), ("", ""), low());
        open.update(None, ("", ""), low());
        open.keep(&[6]);
        assert_eq!(open.update(Some(5), ("", ""), low()).len(), 1);
        assert_eq!(open.update(None, ("", ""), low()).len(), 0);
    }

    #[test]
    fn each_shortage_is_sent_as_low_although_a_warning_is_open() {
        // As earlier releases wrote it.
        let mut open: Open = serde_json::from_str(r#"{"5":["low"]}"#).unwrap_or_default();
        let mut result_of = |current: &[Kind]| {
            let current = current.iter().map(|kind| (*kind, format!("{kind:?}"))).collect();
            let messages = open.update(Some(5), ("5", "is well again"), current);
            assert!(messages.iter().all(|message| message.trouble == Some(Kind::Low)), "{messages:?}");
            Vec::from_iter(messages.into_iter().map(|message| message.text)).join(", ")
        };
        assert_eq!(result_of(&[Kind::Low]), "");
        assert_eq!(result_of(&[Kind::NoGas, Kind::Low]), "5 NoGas");
        assert_eq!(result_of(&[Kind::Unfunded, Kind::NoGas, Kind::Low]), "5 Unfunded");
        assert_eq!(result_of(&[Kind::Unfunded, Kind::Low]), "");
        assert_eq!(result_of(&[Kind::Low]), "5 Low", "the warning still applies");
    }
}
