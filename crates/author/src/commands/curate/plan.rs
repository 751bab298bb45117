//! The transactions that announce or withdraw a version, and what a curator should know before sending them.

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use anyhow::bail;
use ditto_chain::at;
use ditto_chain::bindings::curators::{self, Curators};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_evaluator::{Code, rendered};
use ditto_host::terminal::with_causes;
use ditto_tx::sender::Intent;
use ditto_workflow::policy::Policy;
use serde_json::json;

use super::followers;
use super::warnings::{NOT_FOR_VAULTS, NOT_PUBLISHED, own_addresses};
use crate::chain::block::{Block, Rules};
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::dry_run::compile::{Built, build};
use crate::dry_run::{ScriptRunner, expected};
use crate::lint::{self, Severity};
use crate::model::manifest::{Form, Manifest};
use crate::model::project::Project;
use crate::model::{curated_steps, publication};
use crate::send::risks;
use crate::status::followers::{Survey, Update};
use crate::system::PROGRAM;

/// The notice period that followers are advised to sign: a week.
pub(super) const NOTICE: u64 = 604_800;

/// A curator's name, with its versions on the chain.
pub(super) struct Curated<'a> {
    pub network: &'a Network,
    /// `None` in a dry run without a key or an address.
    pub curator: Option<Address>,
    pub name: B256,
    pub versions: &'a [Curators::Version],
}

#[derive(Default)]
pub(super) struct Plan {
    pub steps: Vec<Intent>,
    pub notes: Vec<&'static str>,
    pub warnings: Vec<String>,
    /// `None` if there is no update to try.
    pub survey: Option<Survey>,
}

impl Curated<'_> {
    /// Withdraws a version, by default the last one.
    pub(super) fn withdrawal(&self, number: Option<usize>) -> anyhow::Result<Plan> {
        let number = number.unwrap_or(self.versions.len());
        match number.checked_sub(1).and_then(|index| self.versions.get(index)) {
            Some(_) if number == 1 => bail!("version 1 stays: it was in force at once"),
            Some(version) if version.withdrawnAt != 0 => bail!("version {number} is withdrawn already"),
            Some(_) => {}
            None => bail!("there is no version {number} to withdraw"),
        }
        let registry = self.network.contracts.registry;
        let call = Curators::withdrawCall { registry, name: self.name, number: U256::from(number) }.abi_encode();
        let what = format!("withdraw version {number} from accounts that do not run it yet");
        Ok(Plan { steps: vec![step(what, curators::ADDRESS, call)], ..Plan::default() })
    }

    /// Makes the project the name's latest version. A dry run lists the followers even if it already is.
    pub(super) async fn announcement(
        &self,
        project: &Project,
        accepted: &[Code],
        max_trials: usize,
        is_dry_run: bool,
    ) -> anyhow::Result<Plan> {
        let mistake = lint::find(project).into_iter().find(|hazard| hazard.severity == Severity::Error);
        if let Some(mistake) = mistake {
            bail!("{}\n`{PROGRAM} check` shows where", mistake.problem);
        }
        let own = Code::CuratorAddress.warnings(own_addresses(project, self.curator)?);
        let mut warnings = rendered(&own);
        let built = match curated_steps::script(&project.manifest)? {
            None => build(project)?,
            Some(code) => {
                warnings.push(NOT_FOR_VAULTS.to_owned());
                let manifest = Manifest { publish: Form::Source, ..project.manifest.clone() };
                build(&Project { code, declared: None, manifest, ..project.clone() })?
            }
        };
        let policy = publication::curated_policy(&project.manifest)?;
        let steps = self.transactions(&built, &policy).await?;
        if !steps.is_empty() {
            let block = &self.network.block;
            warnings.extend(pending_versions(self.versions, block.timestamp));
            let expected = expected::estimate::<ScriptRunner>(project, block, Default::default(), false).await;
            warnings.extend(rendered(&expected.warnings));
            risks::check(&[own, expected.warnings].concat(), accepted)?;
        }
        let mut survey = None;
        if let Some((curator, first)) = self.curator.zip(self.versions.first())
            && (is_dry_run || !steps.is_empty())
        {
            let update =
                Update { curator, name: self.name, since: first.announcedAt, code: &built.code, policy: &policy };
            let surveyed = self.survey(project, &update, max_trials).await;
            warnings.extend(followers::warnings(&surveyed));
            survey = Some(surveyed);
        }
        Ok(Plan { steps, notes: vec![NOT_PUBLISHED], warnings, survey })
    }

    async fn survey(&self, project: &Project, update: &Update<'_>, max_trials: usize) -> Survey {
        let skipped = |gap: String| Survey { followers: Vec::new(), gaps: vec![gap] };
        if max_trials == 0 {
            return skipped("they were not searched, because of `--max-trials 0`".to_owned());
        }
        let Network { rpc, block, chains, .. } = self.network;
        match Rules::read(rpc, &chains[&rpc.chain()], &json!(project.manifest.network), block).await {
            Ok(rules) => {
                let network = Network { block: Block { rules, ..*block }, ..self.network.clone() };
                Box::pin(Survey::run(&network, update, max_trials)).await
            }
            Err(error) => skipped(with_causes(&error)),
        }
    }

    /// The transactions that announce this version. Empty if the last version has this code and policy.
    async fn transactions(&self, built: &Built, policy: &Policy) -> anyhow::Result<Vec<Intent>> {
        let Network { rpc, contracts, block, .. } = self.network;
        let registry = contracts.registry;
        let policy = Bytes::from(policy.abi_encode());
        let policy_hash = keccak256(&policy);
        let is_last = |last: &Curators::Version| {
            last.codeHash == built.hash && last.policyHash == policy_hash && last.withdrawnAt == 0
        };
        if self.versions.last().is_some_and(is_last) {
            return Ok(Vec::new());
        }
        let mut steps = Vec::new();
        // `codeOf` reverts for an unknown hash.
        let is_stored = async |hash| {
            let answer = rpc.call(registry, &WorkflowRegistry::codeOfCall { codeHash: hash }, block.hash).await;
            optional(answer).map(|content| content.is_some())
        };
        if !is_stored(built.hash).await? {
            let call = WorkflowRegistry::publishCodeCall { code: built.code.clone().into() }.abi_encode();
            steps.push(step("publish the code".into(), registry, call));
        }
        if !is_stored(policy_hash).await? {
            let call = WorkflowRegistry::publishPolicyCall { policy }.abi_encode();
            steps.push(step("publish the policy".into(), registry, call));
        }
        if rpc.code(curators::ADDRESS, at(block.hash)).await?.is_empty() {
            let deploy = [&B256::ZERO[..], &Curators::BYTECODE].concat();
            steps.push(step(
                "deploy the contract for curators, once for this chain".into(),
                curators::DEPLOYER,
                deploy,
            ));
        }
        let call = Curators::announceCall { registry, name: self.name, codeHash: built.hash, policyHash: policy_hash };
        steps.push(step(format!("announce version {}", self.versions.len() + 1), curators::ADDRESS, call.abi_encode()));
        Ok(steps)
    }
}

/// Warns about earlier versions that followers will still run before a new one, because each has its own notice period.
fn pending_versions(versions: &[Curators::Version], now: u64) -> Vec<String> {
    let waits = |version: &Curators::Version| version.withdrawnAt == 0 && version.announcedAt + NOTICE > now;
    let numbered = (1..).zip(versions).skip(1).filter(|(_, version)| waits(version));
    numbered
        .map(|(number, _): (u64, _)| {
            format!(
                "accounts that do not run version {number} yet will run it before this one. If this one corrects it, \
                 take it back with `--withdraw={number}`"
            )
        })
        .collect()
}

fn step(what: String, to: Address, data: Vec<u8>) -> Intent {
    Intent { what, to, value: U256::ZERO, data: data.into() }
}
