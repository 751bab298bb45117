//! Identifies a session of the validator module.

use alloy::primitives::Address;
use ditto_chain::bindings::registry::WorkflowRegistry::Workflow;

#[derive(Clone, Copy, Debug)]
pub(crate) struct SessionId {
    pub account: Address,
    pub session_key: Address,
}

impl From<&Workflow> for SessionId {
    fn from(workflow: &Workflow) -> Self {
        Self { account: workflow.account, session_key: workflow.sessionKey }
    }
}
