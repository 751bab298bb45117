//! The released way to ask for an overdue run.

use std::collections::BTreeMap;

use ditto_protocol::task::WorkflowId;

use crate::chain::inspect::WorkflowStatus;
use crate::model::decoder::Decoder;
use crate::trial::assessment::{self, Scope, assess};
use crate::trial::attempt;
use crate::trial::overdue::OverdueCheck;

/// The results of earlier checks, by workflow.
#[derive(Debug, Default)]
pub struct Memory(BTreeMap<WorkflowId, assessment::Memory>);

impl Memory {
    /// The missed run, if one is known.
    pub async fn missed(&mut self, check: &OverdueCheck<'_>, status: &WorkflowStatus) -> Option<String> {
        let OverdueCheck { network, nodes, patience, .. } = *check;
        let scope =
            Scope { network, known: &Decoder::standard(), nodes, patience, script: Some(attempt::for_assessment) };
        let assessment = assess(&scope, status, self.0.entry(status.found.id).or_default()).await;
        assessment.overdue.map(|overdue| overdue.after_name().to_string())
    }
}
