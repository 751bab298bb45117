//! Describes the changes that have a running notice, for `pending`, `workflow watch` and the operators' alert.

use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter::announcedAtCall;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::validator_module::DittoValidatorModule::revisionOfCall;
use ditto_chain::internal::released;
use ditto_chain::{Request, Rpc, RpcError, RpcUrl};

use super::guarded::{NOTICE_SECONDS, charges};
use super::notice::{Block, QUICK_SEARCH, optional};
use super::validation::parse;
use super::{Announcement, AnnouncementError};

alloy::sol! {
    function obls() external view returns (address);
    function pendingRescue() external view returns (bytes32 rescue, uint64 from);
    function challenges() external view returns (address);
    function nextChallenges() external view returns (address next, uint64 from);
    function noticeEnds() external view returns (uint256);
    function nextSlasher() external view returns (address next, uint256 fromBlock);
}

/// The values of [`Noticed::kind`].
pub const NOTICED_KINDS: [&str; 11] = [
    "registry",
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
const FOREIGN_MANAGER: &str = ", which is NOT this network's ChallengeManager, and may choose the set";
/// Ethereum's, on which a slasher waits for a number of blocks.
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
    Announcement::latest(node, contract, QUICK_SEARCH).await
}

/// The announcement for a program that never reads the registry, and so need not trust it.
#[must_use]
pub fn with_any_registry(announcement: &Announcement) -> Announcement {
    Announcement { foreign_registry: None, ..announcement.clone() }
}

/// During a notice, the earlier text whose fees and contracts nodes still use.
#[must_use]
pub fn settled_text(announcement: &Announcement) -> Option<&str> {
    announcement.settled()
}

/// The changes in a network's announcement and in its OBLS, at a block.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn noticed(rpc: &Rpc, announcement: &Announcement, block: B256) -> Result<Vec<Noticed>, RpcError> {
    let now: u64 = Block::of(rpc, block).await?.timestamp.to();
    let mut all = announcement.noticed(now);
    if let Some(grace) = optional(rpc, announcement.obls, OBLS::nextGraceSecondsCall {}, block).await? {
        let detail = format!("a replaced operator set stays accepted for {} seconds", grace.next);
        all.push(Noticed { kind: "grace", detail, from: grace.from });
    }
    let contracts = (announcement.contract, announcement.obls);
    let source = optional(rpc, announcement.obls, OBLS::powerSourceCall {}, block).await?.unwrap_or_default();
    if let Some(from) = optional(rpc, announcement.obls, OBLS::powerSourceNoticeEndsCall {}, block).await? {
        let doubt = doubt(rpc, contracts, source, block).await?.map(|doubt| format!("; {doubt}")).unwrap_or_default();
        all.push(Noticed { kind: "power_source", detail: format!("{source} chooses the operator sets{doubt}"), from });
    }
    if let Some(next) = of_source(rpc, source, nextChallengesCall {}, block).await?.filter(|next| next.from > now) {
        let doubt = if is_manager(rpc, contracts, (source, next.next), block).await? { "" } else { FOREIGN_MANAGER };
        all.push(Noticed {
            kind: "challenges",
            detail: format!("{} jails operators{doubt}", next.next),
            from: next.from,
        });
    }
    all.retain(|change| change.from > now);
    // Anybody can apply a rescue for another week.
    let rescue = of_source(rpc, source, pendingRescueCall {}, block).await?;
    if let Some(rescue) = rescue.filter(|it| it.from != 0 && it.from.saturating_add(NOTICE_SECONDS) > now) {
        let detail = "L1's governance replaces the operator set, unless operators certify a new one".to_owned();
        all.push(Noticed { kind: "rescue", detail, from: rescue.from });
    }
    Ok(all)
}

/// Calls only a release's handler. Any other contract could make the call fail, and with it the whole report.
async fn of_source<C: SolCall>(
    rpc: &Rpc,
    source: Address,
    call: C,
    block: B256,
) -> Result<Option<C::Return>, RpcError> {
    match released(rpc, "InternalTaskHandler", source, block).await? {
        Some(_) => optional(rpc, source, call, block).await,
        None => Ok(None),
    }
}

/// Why a power source that claims to follow stake could choose any set.
async fn doubt(
    rpc: &Rpc,
    contracts: (Address, Address),
    source: Address,
    block: B256,
) -> Result<Option<String>, RpcError> {
    // The source could give OBLS another answer than it gives others.
    let slot = Request::new("eth_getStorageAt", &serde_json::json!([contracts.1, SOURCE_SLOT, ditto_chain::at(block)]));
    if rpc.ask_for::<U256>(slot).await?.wrapping_to::<u64>() == 0 {
        return Ok(None);
    }
    if released(rpc, "InternalTaskHandler", source, block).await?.is_none() {
        return Ok(Some("the power source is NOT a release's handler, and its sets do not wait seven days".to_owned()));
    }
    let manager = of_source(rpc, source, challengesCall {}, block).await?.unwrap_or_default();
    let is_known = is_manager(rpc, contracts, (source, manager), block).await?;
    Ok((!is_known).then(|| format!("{manager} jails operators{FOREIGN_MANAGER}")))
}

/// Whether it is none, or a release's ChallengeManager that asks only this network's contracts.
async fn is_manager(
    rpc: &Rpc,
    (center, obls): (Address, Address),
    (handler, manager): (Address, Address),
    block: B256,
) -> Result<bool, RpcError> {
    // Its other immutables are periods and amounts.
    let is_own =
        |word: &B256| word[..20] == [0; 20] || [center, obls, handler].map(|own| own.into_word()).contains(word);
    let immutables = released(rpc, "ChallengeManager", manager, block).await?;
    Ok(manager.is_zero() || immutables.is_some_and(|words| words.iter().all(is_own)))
}

/// The changes in an AvsGovernance, at L1's latest block.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn noticed_on_l1(l1: &Rpc, governance: Address) -> Result<Vec<Noticed>, RpcError> {
    let head: alloy::rpc::types::Header = l1.ask_for(Request::latest_block()).await?;
    let mut all = Vec::new();
    let from = optional(l1, governance, noticeEndsCall {}, head.hash).await?.unwrap_or_default().saturating_to::<u64>();
    // An announced call can be made for another week.
    if from != 0 && from + NOTICE_SECONDS > head.timestamp {
        let detail =
            "other terms, weights or members decide voting power (`ditto-network pending` shows them)".to_owned();
        all.push(Noticed { kind: "stake_terms", detail, from });
    }
    // These calls need no notice once L1's sets do not wait.
    if let Some(obls) = optional(l1, governance, oblsCall {}, head.hash).await?
        && let Some(settle) = optional(l1, obls, OBLS::nextSettleSecondsCall {}, head.hash).await?
        && settle.next == 0
        && settle.from > head.timestamp
    {
        all.push(Noticed {
            kind: "stake_terms",
            detail: "the terms of stake change without notice".to_owned(),
            from: settle.from,
        });
    }
    let next = optional(l1, governance, nextSlasherCall {}, head.hash).await?;
    if let Some(next) = next.filter(|next| next.fromBlock > head.number) {
        let blocks = next.fromBlock.saturating_to::<u64>() - head.number;
        let detail = describe_slasher(l1, next.next, head.hash).await?;
        all.push(Noticed {
            kind: "slasher",
            detail,
            from: head.timestamp.saturating_add(blocks.saturating_mul(L1_BLOCK_SECONDS)),
        });
    }
    Ok(all)
}

/// Says whether a slasher needs proofs.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn describe_slasher(l1: &Rpc, slasher: Address, block: B256) -> Result<String, RpcError> {
    Ok(match released(l1, "Slasher", slasher, block).await? {
        _ if slasher.is_zero() => "nobody slashes".to_owned(),
        Some(_) => format!("{slasher} slashes, which has the code of a release's Slasher"),
        None => format!("{slasher} slashes, which is NOT a release's Slasher, and may take all stake without a proof"),
    })
}

/// The faults that the contracts of an earlier release have, or a foreign power source.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn remaining_faults(
    rpc: &Rpc,
    module: Address,
    center: Address,
    block: B256,
) -> Result<Option<String>, RpcError> {
    let probe = revisionOfCall { account: Address::ZERO, sessionKey: Address::ZERO };
    let mut faults = Vec::new();
    if optional(rpc, module, probe, block).await?.is_none() {
        faults.push("revoking a session removes its limits, and a file of an earlier release can reopen it");
    }
    if optional(rpc, center, announcedAtCall {}, block).await?.is_none() {
        faults
            .push("a batch can execute after a reorganisation, and a new quorum needs less than seven days of notice");
    }
    let text = format!("the contracts are an earlier release's: {} (docs/upgrading.md)", faults.join("; "));
    if !faults.is_empty() {
        return Ok(Some(text));
    }
    let obls = rpc.call(center, &oblsCall {}, block).await?;
    doubt(rpc, (center, obls), rpc.call(obls, &OBLS::powerSourceCall {}, block).await?, block).await
}

impl Announcement {
    fn noticed(&self, now: u64) -> Vec<Noticed> {
        let parse = |text: &str| parse(self.contract, text, self.chain, self.schedule).ok();
        let Some(current) = parse(self.text()).map(|parsed| parsed.announced) else { return Vec::new() };
        let mut all = Vec::new();
        if let Some(from) = self.unexplained_until {
            let detail = "the announcement was replaced, and the earlier one was not found, so the registry and the fees may change";
            all.push(Noticed { kind: "announcement", detail: detail.to_owned(), from });
        } else if let Some((_, time)) = self.corrected {
            let detail = "the announcement changes rules of past slots; nodes apply those rules only to later slots";
            all.push(Noticed { kind: "announcement", detail: detail.to_owned(), from: time + NOTICE_SECONDS });
        }
        let settled = self.settled().and_then(parse).filter(|parsed| parsed.missing.is_none());
        if let Some((old, notice)) = settled.as_ref().map(|parsed| &parsed.announced).zip(self.notice.as_ref()) {
            let mut add = |kind, detail| all.push(Noticed { kind, detail, from: notice.ends });
            if current.registry != old.registry {
                add("registry", format!("workflows come from the registry {}", current.registry));
            }
            let stake = |of: &super::Announced| of.addresses.l1_chain.zip(of.addresses.avs_governance);
            if let Some((chain, governance)) = stake(&current).filter(|new| Some(*new) != stake(old)) {
                add("stake", format!("voting power follows {governance} on chain {chain}"));
            }
            let last_lag = |of: &super::Announced, chain| {
                let changed = of.changes.values().rev().find_map(|change| change.chains.get(&chain));
                changed.map(|change| change.pin_lag_seconds).or(of.pin_lags.get(&chain).copied())
            };
            let changed = current.changes.values().flat_map(|change| change.chains.keys());
            let chains: std::collections::BTreeSet<u64> = old.pin_lags.keys().chain(changed).copied().collect();
            for chain in chains.into_iter().filter(|chain| *chain != self.chain) {
                if let Some(lag) = last_lag(&current, chain).filter(|lag| Some(*lag) != last_lag(old, chain)) {
                    add("pin_lag", format!("workflows read chain {chain} as it was {lag} seconds earlier"));
                }
            }
        }
        // A node that starts after the notice also has the new founding values.
        let before = settled.map_or_else(|| current.network.clone(), |parsed| parsed.announced.network);
        let adopted = ditto_protocol::network::NetworkConfig { adopted: Default::default(), ..before };
        let (later, changes) = self.rules_for(&adopted).unwrap_or_default();
        adopted.adopted.replace(later);
        adopted.adopt_changes(changes.clone());
        let (slot, end) = (self.slot_at(now), self.notice.as_ref().map_or(0, |notice| self.slot_at(notice.ends) + 1));
        let today = charges(&adopted, slot);
        let rise = changes.keys().copied().chain([end]).filter(|later| *later > slot).filter_map(|later| {
            let (gas, tip) = charges(if later < end { &adopted } else { &current.network }, later);
            (gas > today.0 || tip > today.1).then_some((later, gas, tip))
        });
        let rises: std::collections::BTreeMap<_, _> = rise.map(|(slot, gas, tip)| (slot, (gas, tip))).collect();
        all.extend(rises.into_iter().map(|(slot, (gas, tip))| Noticed {
            kind: "fees",
            detail: format!(
                "operations pay {gas} extra gas and a tip of {tip} wei, instead of {} and {}",
                today.0, today.1
            ),
            from: self.schedule.start_seconds(slot),
        }));
        all
    }
}
