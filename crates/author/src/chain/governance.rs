//! Reports governance's pending changes to an account's owner.

use alloy::primitives::Address;
use ditto_announcement::{
    Announcement, ContractsError, Noticed, check_contracts, foreign_power_source, noticed, noticed_on_l1,
};
use ditto_chain::Rpc;
use ditto_host::counted;
use ditto_workflow::governance::{Pending, PendingSet};
use serde::{Deserialize, Serialize};

use crate::chain::network::Network;
use crate::chain::support::Unsupported;
use crate::model::trouble::{Kind, Message};
use crate::model::units::date;
use crate::system::PROGRAM;

/// What the last check saw, so that each change is reported once.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Reported {
    pub pending: Vec<String>,
    power_source: Option<Address>,
}

/// The changes that are not in force yet.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    pending: Pending,
    noticed: Vec<Noticed>,
}

/// Reads the pending changes. Those on L1 are included if the network's file has an endpoint for it.
pub(crate) async fn read(network: &Network) -> anyhow::Result<Changes> {
    let Network { rpc, contracts, block, chains, .. } = network;
    // Such contracts lack these functions, and each workflow's report names them.
    if Unsupported::find(rpc, contracts, block).await? == Some(Unsupported::Contracts) {
        return Ok(Changes::default());
    }
    let announcement = Announcement::at(rpc, contracts.attestation_center, block.hash).await?;
    let (mut noticed, pending) = futures::try_join!(
        noticed(rpc, &announcement, block.hash),
        Pending::read(rpc, contracts, block.hash, block.timestamp)
    )?;
    let addresses = announcement.addresses();
    if let Some((chain, governance)) = addresses.l1_chain.zip(addresses.avs_governance)
        && let Some(endpoints) = chains.get(&chain).filter(|endpoints| !endpoints.rpc.is_empty())
    {
        let on_l1 = noticed_on_l1(&Rpc::new(chain, endpoints)?, announcement.deployer(), governance).await?;
        // A slasher concerns operators only.
        noticed.extend(on_l1.into_iter().filter(|change| change.kind != "slasher"));
    }
    Ok(Changes { pending, noticed })
}

/// Reports contracts that are too old for this release, or else a foreign power source.
pub(crate) async fn faults(network: &Network) -> anyhow::Result<Option<String>> {
    let Network { rpc, contracts, block, .. } = network;
    match check_contracts(rpc, contracts.validator_module, contracts.attestation_center, block.hash).await {
        Ok(()) => Ok(foreign_power_source(rpc, contracts.attestation_center, block.hash).await?),
        Err(too_old @ ContractsError::TooOld) => Ok(Some(too_old.to_string())),
        Err(ContractsError::Rpc(error)) => Err(error.into()),
    }
}

/// One sentence for each pending change.
pub(crate) fn describe(Changes { pending, noticed }: &Changes) -> Vec<String> {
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
    let announced =
        |change: &Noticed| format!("governance announced that from {}, {}", date(change.from), change.detail);
    [hook, set, quorum, notice].into_iter().flatten().chain(noticed.iter().map(announced)).collect()
}

impl Reported {
    /// Records the current state, and returns the new notifications.
    pub(crate) fn update(&mut self, current: &Changes) -> Vec<Message> {
        let before = std::mem::replace(&mut self.pending, describe(current));
        let source = current.pending.power_source;
        let replaced = self.power_source.replace(source).filter(|old| *old != source);
        let replaced = replaced.map(|old| {
            format!("governance replaced the power source {old} with {source}, which chooses the next operator sets")
        });
        let changes = self.pending.iter().filter(|change| !before.contains(change)).chain(&replaced);
        let text = |change| format!("{change}. To leave before then: `{PROGRAM} revoke`");
        changes
            .map(|change| Message { workflow: None, vault: None, trouble: Some(Kind::Governance), text: text(change) })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn each_change_is_reported_once() {
        let mut reported = Reported::default();
        let mut changes = Changes::default();
        assert_eq!(reported.update(&changes), []);
        changes.pending.set = Some(PendingSet { id: 2, from: 9_000, members: 3 });
        assert_eq!(reported.update(&changes).len(), 1);
        (changes.pending.hook, changes.pending.power_source) =
            (Some((Address::repeat_byte(1), 9_000)), Address::repeat_byte(2));
        let messages = reported.update(&changes);
        assert_matches!(&messages[..], [hook, source] if hook.text.contains("hook") && source.text.contains("power source"));
        (changes.pending.quorum, changes.pending.notice) = (Some(9_000), Some((60, 9_000)));
        assert_eq!(reported.update(&changes).len(), 2);
        changes.noticed.push(Noticed { kind: "fees", detail: "operations pay more".into(), from: 9_000 });
        assert_eq!(reported.update(&changes).len(), 1);
        assert_eq!(reported.update(&changes), []);
    }
}
