//! The terms that an owner signs to follow a curator: the name, the initial version, and limits for all versions.

use anyhow::Context;
use ditto_chain::bindings::curators::Curators::Version;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{ContractsConfig, Rpc, RpcError};
use ditto_workflow::curated::Follow;

use crate::chain::block::Block;
use crate::chain::curators::{name, text};
use crate::model::manifest::Manifest;
use crate::model::publication;
use crate::model::session::{ENDS_SOON, Opening};
use crate::system::PROGRAM;

/// The manifest's terms, starting at version 1; `None` if the workflow has its own code.
///
/// # Errors
/// Names the key that is wrong.
pub(crate) fn terms(manifest: &Manifest) -> anyhow::Result<Option<Follow>> {
    let Some(table) = &manifest.follow else { return Ok(None) };
    let name = name(&table.name).context("`follow.name`: a name has 1 to 32 bytes")?;
    let within = publication::policy(manifest)?;
    Ok(Some(Follow { curator: table.curator, name, notice: table.notice, version: 1, since: 0, within }))
}

/// Adds the initial version: the requested one, the one that the account already runs, or the newest.
///
/// `before` is the terms that the account has signed. They are kept unless others are requested, so publishing is
/// idempotent.
///
/// # Errors
/// When there is no such version.
pub(crate) fn begin(
    terms: Follow,
    wanted: Option<u64>,
    before: Option<Follow>,
    versions: &[Version],
    now: u64,
) -> anyhow::Result<Follow> {
    let before = before.filter(|before| before.curator == terms.curator && before.name == terms.name);
    if let Some(before) = &before {
        let same = Follow { version: before.version, since: before.since, ..terms.clone() };
        if same == *before && wanted.is_none_or(|wanted| wanted == before.version) {
            return Ok(same);
        }
    }
    let offered: Vec<u64> =
        (1..).zip(versions).filter(|(_, version)| version.withdrawnAt == 0).map(|(number, _)| number).collect();
    // An owner who signs again for another reason has not necessarily read the newest version.
    let running = before.and_then(|before| before.in_force(versions, now)).map(|version| version.number);
    let version = match wanted {
        Some(wanted) => offered.contains(&wanted).then_some(wanted),
        None => running.or_else(|| offered.last().copied()),
    };
    let version = version.with_context(|| {
        let curator = terms.curator;
        let name = text(terms.name);
        let wanted = wanted.unwrap_or(1);
        format!(
            "`follow.version`: there is no version {wanted}, or its curator has withdrawn it. `{PROGRAM} curated \
             {curator}/{name}` lists them"
        )
    })?;
    // Use the time of the last change instead of the current time, so that all new followers share one content.
    let changes = versions.iter().map(|version| version.announcedAt.max(version.withdrawnAt));
    let since = changes.max().map_or(0, |last| last.saturating_add(1));
    // An owner who chooses an older version gets the whole notice period for those that are already announced.
    let has_later = wanted.is_some() && offered.last() != Some(&version);
    let since = if has_later { since.max(now.saturating_add(terms.notice)) } else { since };
    Ok(Follow { version, since, ..terms })
}

/// The terms that the account has signed for this workflow, if it follows a curator and has not ended.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn before(
    manifest: &Manifest,
    rpc: &Rpc,
    contracts: &ContractsConfig,
    block: &Block,
) -> anyhow::Result<Option<Follow>> {
    let Some(account) = manifest.account else { return Ok(None) };
    let request = DittoValidatorModule::sessionOfCall { account, sessionKey: manifest.session_key(account) };
    let session = match rpc.call(contracts.validator_module, &request, block.hash).await {
        Ok(session) => session,
        Err(RpcError::Reverted(_)) => return Ok(None),
        Err(error) => {
            return Err(error).context("cannot read the account's signed terms from the validator module");
        }
    };
    if !Opening::of(&session, block.timestamp).outlasts(block.timestamp.saturating_add(ENDS_SOON)) {
        return Ok(None);
    }
    let request = WorkflowRegistry::codeOfCall { codeHash: session.policyHash };
    match rpc.call(contracts.registry, &request, block.hash).await {
        Ok(content) => Ok(Follow::read(&content)),
        Err(RpcError::Reverted(_)) => Ok(None),
        Err(error) => Err(error).context("cannot read the account's signed terms from the registry"),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{Address, B256};

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn follow(notice: u64) -> Follow {
        let text = format!("{GOOD}\n[follow]\ncurator = \"{}\"\nname = \"vault\"\nnotice = {notice}", Address::ZERO);
        terms(&load(&text).unwrap()).unwrap().unwrap()
    }

    fn announced(times: &[(u64, u64)]) -> Vec<Version> {
        let version = |(announced_at, withdrawn_at): &(u64, u64)| Version {
            codeHash: B256::ZERO,
            policyHash: B256::ZERO,
            announcedAt: *announced_at,
            withdrawnAt: *withdrawn_at,
        };
        times.iter().map(version).collect()
    }

    #[test]
    fn an_owner_s_own_rules_are_part_of_the_signature() {
        let signed = follow(600);
        assert_eq!((signed.within.rules.len(), signed.notice), (2, 600));
        assert_eq!(Follow::read(&signed.encode()), Some(signed));
    }

    #[test]
    fn a_new_follower_gets_the_current_version() {
        let versions = announced(&[(1_000, 0), (2_000, 0), (3_000, 4_000)]);
        let first = begin(follow(600), None, None, &versions, 9_000).unwrap();
        assert_eq!((first.version, first.since), (2, 4_001), "the third one is withdrawn");
        assert_eq!(first.in_force(&versions, 9_000).unwrap().number, 2, "also if that was after its notice period");
        let older = begin(follow(600), Some(1), None, &versions, 9_000).unwrap();
        assert_eq!([9_599, 9_600].map(|time| older.in_force(&versions, time).unwrap().number), [1, 2]);
        for wrong in [0, 3, 4] {
            let error = begin(follow(600), Some(wrong), None, &versions, 9_000).unwrap_err().to_string();
            assert!(error.contains("/vault"), "{error}");
        }
    }

    #[test]
    fn signing_again_accepts_no_update() {
        let before = begin(follow(600), None, None, &announced(&[(1_000, 0)]), 1_500).unwrap();
        let versions = announced(&[(1_000, 0), (2_000, 0), (3_000, 0)]);
        let again = |follow, wanted, now| begin(follow, wanted, Some(before.clone()), &versions, now).unwrap();
        assert_eq!(again(follow(600), None, 3_100), before, "nothing has changed");
        // The notice period of version 2 has passed; that of version 3 has not.
        let longer = again(follow(9_000), None, 3_100);
        assert_eq!((longer.version, longer.in_force(&versions, 3_100).unwrap().number), (2, 2));
        assert_eq!(
            again(follow(600), Some(3), 3_100).in_force(&versions, 3_100).unwrap().number,
            3,
            "unless it is wanted"
        );
        let other = Follow { curator: Address::repeat_byte(9), ..before.clone() };
        assert_eq!(begin(follow(600), None, Some(other), &versions, 3_100).unwrap().version, 3, "another curator's");
    }
}
