//! Lists the followers of a curator's name, and tries an update for each of them.
//!
//! One follower's trouble never ends the survey, and whatever could not be read or tried is reported as unknown.

mod accounts;
mod vaults;

use alloy::primitives::{Address, B256};
use ditto_chain::RpcError;
use ditto_host::Untrusted;
use ditto_host::terminal::with_causes;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::policy::Policy;
use futures::future::join_all;
use serde::Serialize;

pub(crate) use self::accounts::preview;
use crate::chain::block::Block;
use crate::chain::curators::scan;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::system::IS_NATIVE;

/// Followers that are tried at once. Each has a sandbox of its own, and WebAssembly has one thread for scripts.
const CONCURRENCY: usize = if IS_NATIVE { 4 } else { 1 };
/// After this many followers in a row for which the endpoint failed, the others are not tried. Each may wait for a minute.
const MAX_OUTAGES: usize = 8;

/// A version that is not announced yet.
pub(crate) struct Update<'a> {
    pub curator: Address,
    pub name: B256,
    /// When the name's first version was announced, in Unix seconds.
    pub since: u64,
    pub code: &'a [u8],
    pub policy: &'a Policy,
}

/// What an update means for one follower, the most harmless first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    /// It takes no updates.
    Pinned,
    Works,
    /// The update has nothing to do for it now, so no call was tried.
    Idle,
    /// The update fails for it, but so does the version that it runs.
    Failing,
    Unknown,
    /// The update fails where the version that it runs does not.
    Stops,
}

#[derive(Debug, Serialize)]
pub(crate) struct Follower {
    /// `None` for a vault at the DittoEntryPoint.
    pub workflow: Option<WorkflowId>,
    /// `None` if its workflow was not read.
    pub account: Option<Address>,
    /// The version that it runs, if that is known.
    pub version: Option<u64>,
    pub notice_seconds: Option<u64>,
    pub outcome: Outcome,
    pub problems: Vec<String>,
}

#[derive(Debug, Default)]
pub(crate) struct Survey {
    pub followers: Vec<Follower>,
    /// Why there may be further followers.
    pub gaps: Vec<String>,
}

#[derive(Clone, Copy)]
enum Candidate {
    Workflow(WorkflowId),
    Vault { address: Address, curated_calls: Address },
}

impl Candidate {
    /// A follower about which nothing has been read yet.
    fn unknown(self) -> Follower {
        let (workflow, account) = match self {
            Self::Workflow(id) => (Some(id), None),
            Self::Vault { address, .. } => (None, Some(address)),
        };
        Follower {
            workflow,
            account,
            version: None,
            notice_seconds: None,
            outcome: Outcome::Unknown,
            problems: Vec::new(),
        }
    }

    /// Fills in the follower as far as it gets. `Ok(false)` if it no longer follows.
    async fn try_update(self, network: &Network, update: &Update<'_>, follower: &mut Follower) -> anyhow::Result<bool> {
        match self {
            Self::Workflow(id) => Box::pin(accounts::try_update(network, update, id, follower)).await,
            Self::Vault { address, curated_calls } => {
                Box::pin(vaults::try_update(network, update, curated_calls, address, follower)).await
            }
        }
    }
}

impl Survey {
    /// Finds the followers, and tries the update for the first `max_trials` of them.
    pub(crate) async fn run(network: &Network, update: &Update<'_>, max_trials: usize) -> Self {
        let scanned = scan::followers(network, update.curator, update.name).await;
        let mut survey = Self { followers: Vec::new(), gaps: Vec::from_iter(scanned.gap) };
        let mut candidates = Vec::from_iter(scanned.ids.into_iter().map(Candidate::Workflow));
        match Box::pin(vaults::candidates(&at_head(network).await, update, &mut survey.gaps)).await {
            Ok(vaults) => candidates.extend(vaults),
            Err(error) => {
                survey.gaps.push(format!("vaults at the DittoEntryPoint were not searched: {}", with_causes(&error)));
            }
        }
        let mut outages = 0;
        let mut rest = candidates.as_slice();
        while !rest.is_empty() && survey.followers.len() < max_trials && outages < MAX_OUTAGES {
            let (group, later) = rest.split_at(CONCURRENCY.min(rest.len()).min(max_trials - survey.followers.len()));
            rest = later;
            let failed = survey.try_group(&at_head(network).await, update, group).await;
            outages = if failed == group.len() { outages + failed } else { 0 };
        }
        let problem = if outages < MAX_OUTAGES {
            "not tried: it is beyond `--max-trials`"
        } else {
            "not tried: the endpoint keeps failing"
        };
        let untried = |candidate: &Candidate| Follower { problems: vec![problem.to_owned()], ..candidate.unknown() };
        survey.followers.extend(rest.iter().map(untried));
        survey
    }

    /// Returns the number of candidates for which the endpoint failed.
    async fn try_group(&mut self, network: &Network, update: &Update<'_>, group: &[Candidate]) -> usize {
        let mut followers = Vec::from_iter(group.iter().map(|candidate| candidate.unknown()));
        let trials = group.iter().zip(&mut followers).map(|(one, follower)| one.try_update(network, update, follower));
        let results = join_all(trials).await;
        let mut failed = 0;
        for (result, mut follower) in results.into_iter().zip(followers) {
            match result {
                Ok(false) => continue,
                Ok(true) => {}
                Err(error) => {
                    failed += usize::from(error.chain().any(|cause| cause.is::<RpcError>()));
                    follower.problems.push(format!("not tried: {}", Untrusted(&with_causes(&error)).multiline()));
                }
            }
            self.followers.push(follower);
        }
        failed
    }

    pub(crate) fn count(&self, outcome: Outcome) -> usize {
        self.followers.iter().filter(|follower| follower.outcome == outcome).count()
    }

    /// Whether the update is known to stop no follower.
    pub(crate) fn is_clear(&self) -> bool {
        self.gaps.is_empty() && self.followers.iter().all(|follower| follower.outcome < Outcome::Unknown)
    }
}

/// The network at its head, or at its own block if the head cannot be read. Hundreds of trials take longer than a full node keeps a block's state.
async fn at_head(network: &Network) -> Network {
    let block = nodes::block(&network.rpc, At::Latest).await.unwrap_or(network.block);
    Network { block: Block { rules: network.block.rules, ..block }, ..network.clone() }
}
