//! Describes the changes that have a running notice, for `pending`, `workflow watch` and the operators' alert.

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{LATEST, Rpc, RpcError, RpcUrl, at, released};

use super::guarded::{Charges, FIRST_NOTICED_EDITION, NOTICE_SECONDS, Rules, charges};
use super::origin::{Deployer, Review};
use super::reads::{call_if_supported, header};
use super::search::Depth;
use super::validation::Announced;
use super::{Announcement, AnnouncementError, past};

alloy::sol! {
    function obls() external view returns (address);
    function pendingRescue() external view returns (bytes32 rescue, uint64 from);
    function challenges() external view returns (address);
    function nextChallenges() external view returns (address next, uint64 from);
    function noticeEnds() external view returns (uint256);
    function nextSlasher() external view returns (address next, uint256 fromBlock);
}

/// The values of [`Noticed::kind`].
pub const NOTICED_KINDS: [&str; 12] = [
    "registry",
    "edition",
    "fees",
    "pin_lag",
    "stake",
    "grace",
    "power_source",
    "rescue",
    "challenges",
    "stake_terms",
    "slasher",
    "announcement",
];
/// OBLS's `_source`, whose low 64 bits are the `maxSetLifetime` that its power source has claimed.
const SOURCE_SLOT: B256 = B256::with_last_byte(4);
/// Ethereum's block time. A new slasher waits there for a number of blocks.
const L1_BLOCK_SECONDS: u64 = 12;

/// A change that is not in force yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Noticed {
    pub kind: &'static str,
    pub detail: String,
    /// The Unix time from which it can apply.
    pub from: u64,
}

/// As [`Announcement::read`], for commands that sign no votes: they search earlier texts only briefly.
///
/// # Errors
/// Names the flag to correct.
pub async fn read_quickly(node: &RpcUrl, contract: Address) -> Result<Announcement, AnnouncementError> {
    Announcement::latest(node, contract, Depth::Report, None).await
}

/// The announcement for a program that never reads the registry, and so need not trust it.
#[must_use]
pub fn with_any_registry(announcement: &Announcement) -> Announcement {
    Announcement { foreign_registry: None, ..announcement.clone() }
}

/// During a notice, the earlier text whose fees and contracts nodes still use.
#[must_use]
pub fn settled_text(announcement: &Announcement) -> Option<&str> {
    announcement.settled().map(|text| text.entry.text.as_str())
}

/// The changes in a network's announcement and in its OBLS, at a block.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn noticed(rpc: &Rpc, announcement: &Announcement, block: B256) -> Result<Vec<Noticed>, RpcError> {
    let now: u64 = header(rpc, block).await?.timestamp;
    let deployer = announcement.deployer();
    let mut all = announcement.noticed(now);
    if let Some(change) = all.iter_mut().find(|change| change.kind == "registry")
        && let Some(registry) = announcement.texts().last().map(|newest| newest.content.announced.registry)
    {
        change.detail += origin_warning(announcement.is_trusted_registry(rpc, registry, block).await);
    }
    let obls = announcement.obls;
    let (grace, source, from) = futures::try_join!(
        rpc.call(obls, &OBLS::nextGraceSecondsCall {}, block),
        rpc.call(obls, &OBLS::powerSourceCall {}, block),
        rpc.call(obls, &OBLS::powerSourceNoticeEndsCall {}, block),
    )?;
    let detail = format!("a replaced operator set stays accepted for {} seconds", grace.next);
    all.push(Noticed { kind: "grace", detail, from: grace.from });
    if from > now {
        let mut detail = format!("{source} chooses the operator sets");
        for review in review_source(rpc, deployer, announcement.contract, obls, source, block).await? {
            detail = format!("{detail}; {}", review.detail);
        }
        all.push(Noticed { kind: "power_source", detail, from });
    }
    if let Some(next) = call_handler(rpc, source, nextChallengesCall {}, block).await?.filter(|next| next.from > now) {
        let Review { detail, .. } = deployer.manager(rpc, announcement.contract, source, next.next, block).await?;
        all.push(Noticed { kind: "challenges", detail, from: next.from });
    }
    all.retain(|change| change.from > now);
    // Anybody can apply a rescue for another week.
    let rescue = call_handler(rpc, source, pendingRescueCall {}, block).await?;
    if let Some(rescue) = rescue.filter(|rescue| rescue.from != 0 && rescue.from.saturating_add(NOTICE_SECONDS) > now) {
        let detail = "L1's governance replaces the operator set, unless operators certify a new one".to_owned();
        all.push(Noticed { kind: "rescue", detail, from: rescue.from });
    }
    Ok(all)
}

/// The warning about a new registry's origin; empty if it is trusted. A predecessor's hook can be any contract, so a
/// failed check must not make the report fail.
fn origin_warning(is_trusted: Result<bool, RpcError>) -> &'static str {
    match is_trusted {
        Ok(true) => "",
        Ok(false) | Err(RpcError::Reverted(_)) => {
            ", which the network's deployer has NOT created from a release's code"
        }
        Err(error) => {
            // The report can be public, so the endpoint's text goes only to the log.
            tracing::warn!(%error, "cannot check the origin of the announced registry");
            ", whose origin is NOT verified, because a request to the endpoint failed"
        }
    }
}

/// Calls the power source, but only if it is a release's handler. Any other contract could make the call fail, and with
/// it the whole report.
async fn call_handler<C: SolCall>(
    rpc: &Rpc,
    source: Address,
    call: C,
    block: B256,
) -> Result<Option<C::Return>, RpcError> {
    match released(rpc, "InternalTaskHandler", source, block).await? {
        Some(_) => call_if_supported(rpc, source, call, block).await,
        None => Ok(None),
    }
}

/// Reviews a power source that claims to follow stake, and its ChallengeManager. Either could choose any set.
async fn review_source(
    rpc: &Rpc,
    deployer: Deployer,
    center: Address,
    obls: Address,
    source: Address,
    block: B256,
) -> Result<Vec<Review>, RpcError> {
    // The source could give OBLS another answer than it gives others.
    if rpc.storage(obls, SOURCE_SLOT.into(), at(block)).await?.wrapping_to::<u64>() == 0 {
        return Ok(Vec::new());
    }
    let mut reviews = vec![deployer.handler(rpc, obls, source, block).await?];
    if let Some(manager) = call_handler(rpc, source, challengesCall {}, block).await? {
        reviews.push(deployer.manager(rpc, center, source, manager, block).await?);
    }
    Ok(reviews)
}

/// The changes in an AvsGovernance, at L1's latest block.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn noticed_on_l1(l1: &Rpc, deployer: Deployer, governance: Address) -> Result<Vec<Noticed>, RpcError> {
    let head = l1.header(LATEST).await?;
    let mut all = Vec::new();
    let from = call_if_supported(l1, governance, noticeEndsCall {}, head.hash)
        .await?
        .unwrap_or_default()
        .saturating_to::<u64>();
    // An announced call can be made for another week.
    if from != 0 && from.saturating_add(NOTICE_SECONDS) > head.timestamp {
        let detail =
            "other terms, weights or members decide voting power (`ditto-network pending` shows them)".to_owned();
        all.push(Noticed { kind: "stake_terms", detail, from });
    }
    // These calls need no notice once L1's sets do not wait.
    if let Some(obls) = call_if_supported(l1, governance, oblsCall {}, head.hash).await?
        && let Some(settle) = call_if_supported(l1, obls, OBLS::nextSettleSecondsCall {}, head.hash).await?
        && settle.next == 0
        && settle.from > head.timestamp
    {
        all.push(Noticed {
            kind: "stake_terms",
            detail: "the terms of stake change without notice".to_owned(),
            from: settle.from,
        });
    }
    let next = call_if_supported(l1, governance, nextSlasherCall {}, head.hash).await?;
    if let Some(next) = next.filter(|next| next.fromBlock > head.number) {
        let blocks = next.fromBlock.saturating_to::<u64>() - head.number;
        let detail = deployer.slasher(l1, governance, next.next, head.hash).await?.detail;
        all.push(Noticed {
            kind: "slasher",
            detail,
            from: head.timestamp.saturating_add(blocks.saturating_mul(L1_BLOCK_SECONDS)),
        });
    }
    Ok(all)
}

/// Describes a power source that claims to follow stake, but is not the network's own handler.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn foreign_power_source(rpc: &Rpc, center: Address, block: B256) -> Result<Option<String>, RpcError> {
    let obls = rpc.call(center, &oblsCall {}, block).await?;
    let (deployer, source) =
        futures::try_join!(Deployer::read(rpc, center, block), rpc.call(obls, &OBLS::powerSourceCall {}, block))?;
    let reviews = review_source(rpc, deployer, center, obls, source, block).await?;
    Ok(reviews.into_iter().find(|review| !review.is_verified).map(|review| review.detail))
}

impl Announcement {
    /// The changes in the announcement itself.
    pub(super) fn noticed(&self, now: u64) -> Vec<Noticed> {
        let mut all: Vec<Noticed> = self.irregularity(now).into_iter().collect();
        let Some(current) = self.texts().last().map(|newest| &newest.content.announced) else { return all };
        if let Some((settled, notice)) = self.settled().filter(|text| text.content.is_complete).zip(self.notice) {
            let old = &settled.content.announced;
            let mut add = |kind, detail| all.push(Noticed { kind, detail, from: notice.ends });
            if current.registry != old.registry {
                add("registry", format!("workflows come from the registry {}", current.registry));
            }
            for (chain, lag) in current.pin_lags.iter().filter(|(chain, _)| !old.pin_lags.contains_key(chain)) {
                add("pin_lag", format!("workflows read chain {chain} as it was {lag} seconds earlier"));
            }
            let has_other_keys = current.addresses.l1_obls != old.addresses.l1_obls;
            let stake = |announced: &Announced| announced.addresses.l1_chain.zip(announced.addresses.avs_governance);
            if let Some((chain, governance)) = stake(current)
                && (stake(current) != stake(old) || has_other_keys)
            {
                add("stake", format!("voting power follows {governance} on chain {chain}"));
            }
        }
        let (table, changes) = self.rules_for(&current.network);
        let Rules { network, changes } = Rules::new(&current.network, &table, changes);
        let editions = past::editions(&self.texts());
        for (edition, _) in editions.iter().filter(|(edition, _)| *edition >= FIRST_NOTICED_EDITION) {
            let from = editions.first_slot(edition).map(|slot| self.schedule.start_seconds(slot));
            if let Some(from) = from.filter(|from| *from > now) {
                let detail = format!("edition {edition} of the protocol sets the rules and prices of all workflows");
                all.push(Noticed { kind: "edition", detail, from });
            }
        }
        let present = self.slot_at(now);
        let Charges { gas: old_gas, tip: old_tip } = charges(&network, present);
        for (slot, change) in changes.range(present + 1..) {
            let mut add = |kind, detail| all.push(Noticed { kind, detail, from: self.schedule.start_seconds(*slot) });
            let others = change.chains.iter().filter(|(chain, _)| **chain != self.chain && self.gives_notice());
            for (chain, lag) in others.map(|(chain, change)| (chain, change.pin_lag_seconds)) {
                add("pin_lag", format!("workflows read chain {chain} as it was {lag} seconds earlier"));
            }
            let Charges { gas, tip } = charges(&network, *slot);
            if gas > old_gas || tip > old_tip {
                add(
                    "fees",
                    format!(
                        "operations pay {gas} extra gas and a tip of {tip} wei, instead of {old_gas} and {old_tip}"
                    ),
                );
            }
        }
        all
    }

    /// A recent text that a node without the earlier ones would follow differently after seven days.
    fn irregularity(&self, now: u64) -> Option<Noticed> {
        let newest = self.entries.last().filter(|entry| entry.needs_notice && !entry.is_founding)?;
        let mut from = self.announced_at.unwrap_or(newest.time) + NOTICE_SECONDS;
        let detail = if self.lacks_history() {
            "the announcement was replaced, and the earlier one was not found, so the registry, the fees and past rules may change"
        } else if self.broken.is_some() {
            "the announcement is broken or incomplete; nodes that know an earlier one follow that"
        } else {
            let texts = self.texts();
            let mut recent = texts.windows(2).rev().take_while(|pair| pair[1].entry.time + NOTICE_SECONDS > now);
            from = recent.find(|pair| past::rewrites(pair[0], pair[1]))?[1].entry.time + NOTICE_SECONDS;
            "the announcement changes rules of past slots; nodes apply those rules only to later slots"
        };
        (from > now).then(|| Noticed { kind: "announcement", detail: detail.to_owned(), from })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_read_is_no_verdict_on_a_registry() {
        assert_eq!(origin_warning(Ok(true)), "");
        assert!(origin_warning(Ok(false)).contains("has NOT created"));
        assert!(origin_warning(Err(RpcError::Reverted(Default::default()))).contains("has NOT created"));
        let warning = origin_warning(Err(RpcError::Late { chain: 1 }));
        assert!(warning.contains("a request to the endpoint failed") && !warning.contains("created"), "{warning}");
    }
}
