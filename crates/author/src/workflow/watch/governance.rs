//! Reports governance's pending changes to an account's owner.

use alloy::primitives::Address;
use ditto_chain::RpcError;
use ditto_workflow::governance::{Pending, PendingSet};
use serde::{Deserialize, Serialize};

use super::network::Network;
use super::trouble::{Kind, Message};
use crate::workflow::units::{counted, date};

/// What the last check saw, so that each change is reported once.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Reported {
    pub pending: Vec<String>,
    power_source: Option<Address>,
}

pub(crate) async fn read(network: &Network) -> Result<Pending, RpcError> {
    Pending::read(&network.rpc, &network.contracts, network.block.hash, network.block.timestamp).await
}

/// One sentence for each pending change.
pub(crate) fn describe(pending: &Pending) -> Vec<String> {
    let hook = pending.hook.map(|(hook, from)| {
        format!("governance proposed the hook {hook}, which can approve operations from {}", date(from))
    });
    let set = pending.set.map(|PendingSet { id, from, members }| {
        format!("operator set {id}, with {}, approves operations from {}", counted(members, "member"), date(from))
    });
    let quorum = pending.quorum.map(|from| {
        format!(
            "governance proposed a quorum rule that can apply from {} (`ditto-network pending` shows it)",
            date(from)
        )
    });
    let notice = pending.notice.map(|(seconds, from)| {
        format!("new operator sets and quorum rules need only {seconds} seconds of notice from {}", date(from))
    });
    [hook, set, quorum, notice].into_iter().flatten().collect()
}

impl Reported {
    /// Records the current state, and returns the new notifications.
    pub(crate) fn update(&mut self, current: &Pending) -> Vec<Message> {
        let before = std::mem::replace(&mut self.pending, describe(current));
        let source = current.power_source;
        let replaced = self.power_source.replace(source).filter(|old| *old != source);
        let replaced = replaced.map(|old| {
            format!("governance replaced the power source {old} with {source}, which chooses the next operator sets")
        });
        let changes = self.pending.iter().filter(|change| !before.contains(change)).chain(&replaced);
        let text = |change| format!("{change}. To leave before then: `ditto-operator workflow revoke`");
        changes
            .map(|change| Message { workflow: None, vault: None, trouble: Some(Kind::Governance), text: text(change) })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_is_reported_once() {
        let (mut reported, mut pending) = (Reported::default(), Pending::default());
        assert_eq!(reported.update(&pending), []);
        pending.set = Some(PendingSet { id: 2, from: 9_000, members: 3 });
        assert_eq!(reported.update(&pending).len(), 1);
        (pending.hook, pending.power_source) = (Some((Address::repeat_byte(1), 9_000)), Address::repeat_byte(2));
        let messages = reported.update(&pending);
        assert!(
            matches!(&messages[..], [hook, source] if hook.text.contains("hook") && source.text.contains("power source"))
        );
        (pending.quorum, pending.notice) = (Some(9_000), Some((60, 9_000)));
        assert_eq!(reported.update(&pending).len(), 2);
        assert_eq!(reported.update(&pending), []);
    }
}
