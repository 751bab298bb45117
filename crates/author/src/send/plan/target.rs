//! The state on the chain that a project describes.

use alloy::primitives::{Address, B256, Bytes, Uint, keccak256};
use alloy::sol_types::SolValue;
use anyhow::Context;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_workflow::curated::Follow;

use crate::chain::following::Following;
use crate::chain::wallet::Wallet;
use crate::model::manifest::{Manifest, periods};
use crate::model::publication::{self, Beside};
use crate::send::onchain::Lookup;

/// The wanted state on the chain.
#[derive(Debug)]
pub(crate) struct Target {
    pub account: Address,
    pub code: Bytes,
    /// keccak256 of the code.
    pub code_hash: B256,
    /// abi.encode(Policy).
    pub policy: Bytes,
    /// keccak256 of the policy.
    pub policy_hash: B256,
    /// Identifies the session.
    pub session_key: Address,
    /// The workflow to publish.
    pub workflow: WorkflowRegistry::Workflow,
    /// The curator whose code and policy it follows.
    pub follows: Option<Following>,
    /// The kind of account.
    pub wallet: Wallet,
}

impl Target {
    #[cfg(test)]
    pub(crate) fn for_session(session_key: Address, policy_hash: B256, workflow: WorkflowRegistry::Workflow) -> Self {
        Self {
            account: Address::ZERO,
            code: Bytes::new(),
            code_hash: B256::ZERO,
            policy: Bytes::new(),
            policy_hash,
            session_key,
            workflow,
            follows: None,
            wallet: Wallet::default(),
        }
    }

    /// The items to look up on the chain.
    #[must_use]
    pub(crate) fn lookup(&self) -> Lookup {
        Lookup {
            code: self.code_hash,
            policy: self.policy_hash,
            account: self.account,
            session_key: self.session_key,
            is_new: false,
        }
    }
}

/// The state that a manifest and its code describe. A follower has the curator's code, and its owner signs the terms of
/// following instead.
///
/// # Errors
/// When it cannot be published.
pub(crate) fn wanted(
    manifest: &Manifest,
    code: Vec<u8>,
    followed: Option<(Follow, Following)>,
    wallet: Wallet,
) -> anyhow::Result<Target> {
    let account =
        manifest.account.context("`account` is not set in the manifest: which smart account does it act for?")?;
    let policy = Bytes::from(publication::policy(manifest)?.abi_encode());
    let code = followed.as_ref().map_or(code, |(follow, _)| follow.encode());
    let code_hash = keccak256(&code);
    let policy_hash = if followed.is_some() { code_hash } else { keccak256(&policy) };
    let (after, until) = publication::window(manifest)?;
    let session_key = manifest.session_key(account);
    periods::check_known(manifest)?;
    let triggers = publication::triggers(manifest)?.into_iter();
    let triggers =
        triggers.map(|trigger| WorkflowRegistry::Trigger { kind: trigger.kind, data: trigger.data.into() }).collect();
    let workflow = WorkflowRegistry::Workflow {
        account,
        codeHash: code_hash,
        sessionKey: session_key,
        triggers,
        args: publication::published_args(manifest, Beside::default())?.into_bytes().into(),
        validAfter: Uint::from(after),
        validUntil: Uint::from(until),
    };
    Ok(Target {
        account,
        code_hash,
        code: code.into(),
        policy_hash,
        policy,
        session_key,
        workflow,
        follows: followed.map(|(_, following)| following),
        wallet,
    })
}
