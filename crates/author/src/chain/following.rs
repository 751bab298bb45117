//! The version that a follower runs now, the upcoming versions, and the owner's deadline for opting out.

use alloy::primitives::{Address, B256, Bytes, keccak256};
use anyhow::{Context, bail};
use ditto_chain::bindings::curators::Curators::Version;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{ContractsConfig, Rpc, RpcError};
use ditto_host::counted;
use ditto_workflow::curated::{Follow, InForce};
use ditto_workflow::policy;
use serde::Serialize;

use crate::chain::block::Block;
use crate::chain::curators::{signing, text, versions};
use crate::chain::nodes::{self, At};
use crate::model::bundle::libraries;
use crate::model::manifest::FollowedPolicy;
use crate::model::outcome::Attempt;
use crate::model::project::Project;
use crate::model::units::{date, in_largest_unit};
use crate::system::PROGRAM;

/// Seconds of a day.
const DAY: u64 = 86_400;
/// A notice period of a hundred years disables updates.
pub(crate) const NEVER: u64 = 36_525 * DAY;

/// A curator's name as an account follows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Following {
    /// The address that announces versions.
    pub curator: Address,
    /// The name under which the versions are announced.
    pub name: String,
    /// Seconds between an announcement and the time from which this account runs the version.
    pub notice_seconds: u64,
    /// The version that the account runs now; 0 if there is none.
    pub version: u64,
    /// When the curator withdrew that version, in Unix seconds, if it did. The account keeps it until a later one
    /// applies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn_at: Option<u64>,
    /// Whether the curator alone decides which calls are made, because the owner signed no list of calls.
    pub any_calls: bool,
    /// The later versions, the next one first.
    pub announced: Vec<Announced>,
}

/// A version that is not in force yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Announced {
    pub version: u64,
    /// From when the account runs it, in Unix seconds. Until then its owner can leave.
    pub from: u64,
    pub code_hash: B256,
    pub policy_hash: B256,
    /// The result of a dry run of this version; `None` without one.
    #[serde(rename = "run", skip_serializing_if = "Option::is_none")]
    pub attempt: Option<Attempt>,
    /// The reason why a dry run was not possible.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_tried: Option<String>,
}

impl Following {
    /// Reads the state at a block.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn read(
        rpc: &Rpc,
        registry: Address,
        follow: &Follow,
        block: &Block,
    ) -> Result<(Option<InForce>, Self), RpcError> {
        let versions = versions(rpc, registry, follow.curator, follow.name, block).await?;
        Ok(Self::at(follow, &versions, block.timestamp))
    }

    fn at(follow: &Follow, versions: &[Version], time: u64) -> (Option<InForce>, Self) {
        let now = follow.in_force(versions, time);
        let version = now.map_or(0, |version| version.number);
        let numbered = || (1_u64..).zip(versions);
        let takes_updates = follow.notice < NEVER;
        let later = numbered().filter(|(number, later)| takes_updates && *number > version && later.withdrawnAt == 0);
        let announced = later.map(|(number, later)| Announced {
            version: number,
            from: follow.applies_from(later),
            code_hash: later.codeHash,
            policy_hash: later.policyHash,
            attempt: None,
            not_tried: None,
        });
        let withdrawn = numbered().find(|(number, one)| *number == version && one.withdrawnAt != 0);
        let following = Self {
            curator: follow.curator,
            name: text(follow.name),
            notice_seconds: follow.notice,
            version,
            withdrawn_at: withdrawn.map(|(_, version)| version.withdrawnAt),
            any_calls: !follow.within.allows_calls(),
            announced: announced.collect(),
        };
        (now, following)
    }

    /// Describes the curator that the account follows.
    #[must_use]
    pub(crate) fn in_words(&self) -> String {
        let Self { curator, name, version, .. } = self;
        let updates = match self.notice_seconds {
            NEVER.. => "updates never apply".to_owned(),
            notice => {
                let (count, unit) = in_largest_unit(notice);
                let period = counted(usize::try_from(count).unwrap_or(usize::MAX), unit);
                format!("an update applies {period} after its announcement")
            }
        };
        format!("version {version} of {curator}/{name}; {updates}")
    }

    /// A warning that the curator has withdrawn the running version, with the owner's options.
    #[must_use]
    pub(crate) fn withdrawal(&self) -> Option<String> {
        let at = date(self.withdrawn_at?);
        Some(format!(
            "the curator withdrew version {} at {at}, maybe because of a mistake. The account goes on with it until a later one \
             applies. To run another version at once, set `version` in [follow], and publish",
            self.version
        ))
    }

    /// The upcoming changes, and the owner's deadline for preventing them. `leave` is the command for that.
    #[must_use]
    pub(crate) fn changes(&self, leave: &str) -> Vec<String> {
        let Self { curator, name, .. } = self;
        let change = |next: &Announced| {
            let Announced { version, from, .. } = next;
            format!(
                "version {version} applies from {}. `{PROGRAM} curated {curator}/{name} --version {version}` shows what \
                 it does; until then you can leave: {leave}. After that, `{PROGRAM} revoke` stops it at once",
                date(*from)
            )
        };
        self.announced.iter().map(change).collect()
    }

    /// Warnings for an owner who is about to follow the curator.
    #[must_use]
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::from_iter(self.withdrawal());
        if self.notice_seconds < DAY {
            warnings.push(format!(
                "`follow.notice`: an update applies {} after its announcement. That is all the time that you have to read it, and to leave",
                counted(self.notice_seconds as usize, "second")
            ));
        }
        if self.any_calls && self.notice_seconds < NEVER {
            let any_calls = "the permitted calls are those of the present version, and a later one may make any others. \
                             [[policy.allow]] limits all versions";
            warnings.push(any_calls.to_owned());
        }
        warnings
    }
}

/// Fills a follower's project with the code and policy in force, so that it can be run like any other. Returns the
/// terms that its owner signs, and the upcoming versions.
///
/// # Errors
/// When the curator has announced nothing, or the endpoint does not respond.
pub(crate) async fn fill(
    project: &mut Project,
    rpc: &Rpc,
    contracts: &ContractsConfig,
    block: &Block,
) -> anyhow::Result<Option<(Follow, Following)>> {
    let Some(terms) = signing::terms(&project.manifest)? else { return Ok(None) };
    let registry = contracts.registry;
    let versions = versions(rpc, registry, terms.curator, terms.name, block).await?;
    if versions.is_empty() {
        let curator = terms.curator;
        let name = text(terms.name);
        bail!("`follow`: {curator} has announced nothing under the name {name:?} on this network");
    }
    let wanted = project.manifest.follow.as_ref().and_then(|follow| follow.version);
    let before = signing::before(&project.manifest, rpc, contracts, block).await?;
    let follow = signing::begin(terms, wanted, before, &versions, block.timestamp)?;
    let (now, following) = Following::at(&follow, &versions, block.timestamp);
    let version = now.context("`follow`: none of the curator's versions is in force")?;
    let code = content(rpc, registry, block, version.code).await?;
    (project.code, project.declared) = crate::model::restored::text_or_calls(&code)?;
    project.code_path = "curated.ts".into();
    project.pieces = libraries::pieces(&project.code, &project.code_path);
    let followed = policies(rpc, registry, &follow, version, block).await?;
    if project.manifest.policy.allow.is_empty() {
        project.manifest.policy.allow = crate::model::restored::policy(&followed.in_force()).allow;
        project.manifest.policy.is_curators = true;
    }
    project.manifest.followed_policy = Some(followed);
    Ok(Some((follow, following)))
}

/// As [`fill`], for a command that has not connected yet. Returns which version the project now has.
///
/// # Errors
/// As [`fill`], or when the manifest names no registry.
pub(crate) async fn fetch(project: &mut Project) -> anyhow::Result<Option<Following>> {
    if project.manifest.follow.is_none() {
        return Ok(None);
    }
    let target = project.manifest.target_chain;
    let contracts = project.manifest.contracts();
    let contracts =
        contracts.with_context(|| format!("`follow` needs the registry, in [chains.{target}.contracts]"))?;
    let mut target_only = project.manifest.clone();
    target_only.chains.retain(|id, _| *id == target);
    let nodes = nodes::connect(&target_only).await?;
    let block = nodes::blocks(&nodes, target, At::Latest, &[]).await?[&target];
    let followed = fill(project, &nodes[&target], &contracts, &block).await?;
    Ok(followed.map(|(_, following)| following))
}

/// The policy of a curator's version, and what the owner signed.
///
/// # Errors
/// When the endpoint does not return it.
pub(crate) async fn policies(
    rpc: &Rpc,
    registry: Address,
    follow: &Follow,
    version: InForce,
    block: &Block,
) -> anyhow::Result<FollowedPolicy> {
    let content = content(rpc, registry, block, version.policy).await?;
    Ok(FollowedPolicy { curator: policy::read(&content)?, follower: follow.within.clone() })
}

/// Published content, checked by its hash.
///
/// # Errors
/// When the endpoint does not return it.
pub(crate) async fn content(rpc: &Rpc, registry: Address, block: &Block, hash: B256) -> anyhow::Result<Bytes> {
    let found = rpc.call(registry, &WorkflowRegistry::codeOfCall { codeHash: hash }, block.hash).await;
    let found = found.with_context(|| format!("the registry does not return the content {hash}"))?;
    if keccak256(&found) != hash {
        bail!("the endpoint returns other content than the published one");
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::U256;
    use ditto_workflow::policy::{Policy, Rule};

    use super::*;

    fn follow(notice: u64) -> Follow {
        let rule = Rule { target: Address::ZERO, selector: Default::default(), maxValue: U256::ZERO };
        let within = Policy { rules: vec![rule], maxValuePerOp: U256::ZERO, maxCallGas: 0, maxFeePerGas: 0 };
        let name = B256::right_padding_from(b"vault");
        Follow { curator: Address::ZERO, name, notice, version: 2, since: 150, within }
    }

    #[test]
    fn upcoming_versions_are_shown_with_their_dates() {
        let version = |announced_at, withdrawn_at| Version {
            codeHash: B256::repeat_byte(1),
            policyHash: B256::repeat_byte(2),
            announcedAt: announced_at,
            withdrawnAt: withdrawn_at,
        };
        let versions = [version(0, 0), version(100, 400), version(200, 250), version(300, 0)];
        let (_, following) = Following::at(&follow(DAY), &versions, 500);
        assert_eq!(following.announced.len(), 1, "neither what is in force nor what was withdrawn: {following:?}");
        assert_eq!((following.announced[0].version, following.announced[0].from), (4, DAY + 300));
        assert!(following.in_words().contains("version 2 of"), "{}", following.in_words());
        assert!(following.in_words().contains("/vault; an update applies 1 day after"), "{}", following.in_words());
        let text = following.changes("`cancel`");
        assert!(text[0].contains("version 4 applies from 1970-01-02 00:05:00 UTC"), "{text:?}");
        assert!(following.withdrawal().unwrap().contains("withdrew version 2 at 1970-01-01 00:06:40"));
        let following = Following { withdrawn_at: None, ..following };
        assert!(following.warnings().is_empty(), "a day, and calls of the owner's own");
        assert_eq!(Following { any_calls: true, notice_seconds: 1, ..following }.warnings().len(), 2);
    }

    #[test]
    fn a_short_notice_is_described_in_its_largest_unit_and_warned_of_in_seconds() {
        let (_, following) = Following::at(&follow(7_200), &[], 0);
        assert!(following.in_words().contains("applies 2 hours after"), "{}", following.in_words());
        assert!(following.warnings()[0].contains("applies 7200 seconds after"), "{:?}", following.warnings());
    }

    #[test]
    fn an_owner_who_disabled_updates_is_shown_none() {
        let version = Version { codeHash: B256::ZERO, policyHash: B256::ZERO, announcedAt: 100, withdrawnAt: 0 };
        let (now, following) = Following::at(&follow(u64::MAX), &[version.clone(), version.clone(), version], 9_000);
        assert_eq!((now.unwrap().number, following.announced.len()), (2, 0));
        assert!(following.in_words().contains("updates never apply"));
    }
}
