//! Plans the transactions by comparing the wanted state with the chain.

mod calls;
mod daily_limits;
mod target;

use alloy::primitives::U256;
use alloy::sol_types::SolCall;
use ditto_chain::Intent;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_evaluator::Diagnostic;
use ditto_sandbox_api::Call;

pub(crate) use self::calls::{is_same, read_options};
pub(crate) use self::target::{Target, wanted};
use crate::chain::index::Publication;
use crate::chain::network::Network;
use crate::dry_run::script_run::RunScript;
use crate::model::decoder::Decoder;
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::Manifest;
use crate::model::units::bytes;
use crate::send::edit::{Changes, Sending};
use crate::send::onchain::OnChain;

/// What happens to the earlier versions and their state.
#[derive(Clone, Copy, Default)]
pub(crate) struct Choices {
    pub reset_state: bool,
    pub keep_state: bool,
    pub keep_earlier: bool,
    /// Whether it is published on a test's own chain, where it needs no daily limits.
    pub is_test: bool,
    /// Whether a moved schedule is to repeat the run that was paid.
    pub pays_again: bool,
    pub sending: Sending,
}

/// When a planned workflow runs first.
#[derive(Debug)]
pub(crate) struct FirstRun {
    /// In Unix seconds, if the clock alone decides it.
    pub at: Option<u64>,
    /// The rest of a sentence that begins with "the first run".
    pub text: String,
}

/// A planned workflow's `count`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Count {
    pub limit: u64,
    /// The successes of all its versions; `None` if the endpoint does not show them.
    pub executed: Option<u64>,
}

/// The inputs of planning.
#[derive(Clone, Copy)]
pub(crate) struct Inputs<'a> {
    pub network: &'a Network,
    pub manifest: &'a Manifest,
    pub choices: Choices,
    pub found: &'a OnChain,
    pub decoder: &'a Decoder,
    /// `None` where scripts cannot run.
    pub script: Option<RunScript>,
}

/// A transaction that stores content in the registry.
#[derive(Debug)]
pub(crate) struct Upload {
    /// The content in words, such as "the code, 2 kB".
    pub content: String,
    pub intent: Intent,
}

/// What a publication changes.
#[derive(Debug)]
pub(crate) struct Plan {
    /// The wanted state on the chain.
    pub wanted: Target,
    /// Descriptions of the items that already exist.
    pub already: Vec<String>,
    /// The transactions that store code and policy. Anybody can send them.
    pub uploads: Vec<Upload>,
    /// The account's own calls, which follow as one batch.
    pub calls: Vec<Call>,
    /// Their purpose, for messages.
    pub what: String,
    /// The workflow's id, if exactly this one is already published.
    pub published: Option<u64>,
    /// Otherwise, the publication, with the ones that it continues.
    pub publishes: Option<WorkflowRegistry::Workflow>,
    /// The earlier versions that it cancels.
    pub replaced: Vec<Publication>,
    /// The version that was cancelled before, and that it continues.
    pub resumed: Option<Publication>,
    /// How its rows differ from the last version's, if both pay a CSV file.
    pub changes: Option<Changes>,
    /// Whether it clears the saved state.
    pub resets_state: bool,
    /// When the session will end, in Unix seconds; zero if it does not end by itself.
    pub session_until: u64,
    /// The manifest, with the daily limits that were derived.
    pub manifest: Manifest,
    /// The session's limits.
    pub enforced: Enforced,
    /// When it runs first, once that is read.
    pub first_run: Option<FirstRun>,
    /// Its `count`, once that is read.
    pub count: Option<Count>,
    /// Consequences that the author may not expect.
    pub warnings: Vec<Diagnostic>,
}

impl Plan {
    /// Compares the wanted state with the chain.
    ///
    /// # Errors
    /// When the manifest cannot be published on this network, the edit could repeat a payment, or a read fails.
    pub(crate) async fn make(inputs: Inputs<'_>, mut wanted: Target) -> anyhow::Result<Self> {
        let Inputs { choices, found, .. } = inputs;
        calls::keep_start(&mut wanted.workflow, inputs);
        // Only a new version ends a suspension.
        let mut running = found.earlier.iter().rev().filter(|earlier| !found.suspended.contains(&earlier.id));
        let published =
            running.find(|earlier| is_same(&earlier.workflow, &wanted.workflow, found.now)).map(|same| same.id);
        let (manifest, unlimited) = daily_limits::complete(inputs, &wanted, published.is_some()).await?;
        let enforced = Enforced::decide(&manifest, &found.limits)?;
        let mut plan = Self {
            // Versions that stay share the session, and have other steps.
            enforced: if choices.keep_earlier { enforced } else { enforced.with_steps(&manifest) },
            manifest,
            warnings: Vec::from_iter(unlimited),
            already: Vec::new(),
            uploads: Vec::new(),
            calls: Vec::new(),
            what: String::new(),
            published,
            publishes: None,
            replaced: Vec::new(),
            resumed: None,
            changes: None,
            resets_state: false,
            session_until: 0,
            first_run: None,
            count: None,
            wanted,
        };
        plan.add_uploads(inputs);
        plan.add_account_calls(inputs).await?;
        Ok(plan)
    }

    /// Whether there is nothing to send.
    pub(crate) fn is_empty(&self) -> bool {
        self.uploads.is_empty() && self.calls.is_empty()
    }

    /// Plans the upload of the code and the policy, unless the registry has them.
    fn add_uploads(&mut self, inputs: Inputs<'_>) {
        let Inputs { network, found, .. } = inputs;
        let code = WorkflowRegistry::publishCodeCall { code: self.wanted.code.clone() }.abi_encode();
        let policy = WorkflowRegistry::publishPolicyCall { policy: self.wanted.policy.clone() }.abi_encode();
        let code_size = bytes(self.wanted.code.len() as u64);
        let policy_size = bytes(self.wanted.policy.len() as u64);
        let contents = match &self.wanted.follows {
            Some(_) => vec![(found.has_code, "the terms for following the curator".to_owned(), code)],
            None => vec![
                (found.has_code, format!("the code, {code_size}"), code),
                (found.has_policy, format!("the policy, {policy_size}"), policy),
            ],
        };
        for (is_stored, what, data) in contents {
            if is_stored {
                self.already.push(what);
                continue;
            }
            let intent = Intent {
                what: format!("publish {what}"),
                to: network.contracts.registry,
                value: U256::ZERO,
                data: data.into(),
            };
            self.uploads.push(Upload { content: what, intent });
        }
    }
}
