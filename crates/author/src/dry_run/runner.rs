//! What a dry run needs of a JavaScript engine.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::B256;
use ditto_chain::Rpc;
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::job::Job;
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::outcome::Report;
use ditto_workflow::calls::RunTerms;

use crate::chain::block::Block;
use crate::chain::feeds::FeedReader;
use crate::dry_run::notes::Notes;
use crate::model::manifest::Manifest;
use crate::model::recorder::RecordedRun;

/// Runs scripts: in the operators' sandbox, or in the npm package's test engine.
pub(crate) trait Runner: FeedReader {
    /// Where scripts run, for messages.
    const PLACE: &str;

    /// Names the operators' limits that a run here does not check.
    fn unchecked() -> Option<String>;

    fn engine_id(limits: &Limits) -> B256;

    /// Runs a script up to its first read.
    fn without_chain(job: Job) -> anyhow::Result<Report>;

    /// A runner whose scripts read these chains at the pins. The notes receive the reasons why reads fail.
    fn new(manifest: &Manifest, chains: &BTreeMap<u64, Arc<Rpc>>, pins: &[Pin], notes: &Notes) -> Self;

    async fn run(&self, job: Job, terms: RunTerms) -> anyhow::Result<RecordedRun>;

    /// How operators watch the workflow after this run.
    async fn watching(&self, manifest: &Manifest, run: &RecordedRun, blocks: &BTreeMap<u64, Block>) -> Vec<String>;
}
