//! The workflows of one transaction, and the call that runs them.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolInterface};

use crate::contracts::DittoEntryPoint::{
    CappedWorkflow, DittoEntryPointCalls as Calls, runCappedWorkflowsCall, runMultipleWorkflowsCall, takeOverCall,
};
use crate::contracts::Workflow;
use crate::packing::Success;

/// The function of the entry point that an executor calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Method {
    /// The entry point of release 0.4, at which a vault can name any limit up to 10,000,000.
    Uncapped,
    /// Each vault is bound to the limit that it named in the simulation.
    Capped,
    /// The same in another executor's turn. Holds the argument `absent`.
    Takeover(Address),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Batch {
    /// In the order in which they run.
    pub runs: Vec<Success>,
    pub gas: u64,
    pub method: Method,
}

impl Batch {
    pub(crate) fn call_data(&self) -> Bytes {
        let capped = |run: &Success| CappedWorkflow {
            vaultAddress: run.workflow.vaultAddress,
            workflowId: run.workflow.workflowId,
            gasCap: U256::from(run.gas_limit),
        };
        let runs = self.runs.iter();
        let data = match self.method {
            Method::Uncapped => {
                runMultipleWorkflowsCall { workflows: runs.map(|run| run.workflow.clone()).collect() }.abi_encode()
            }
            Method::Capped => runCappedWorkflowsCall { workflows: runs.map(capped).collect() }.abi_encode(),
            Method::Takeover(absent) => takeOverCall { absent, workflows: runs.map(capped).collect() }.abi_encode(),
        };
        data.into()
    }
}

/// The workflows that call data runs, in their order.
pub(crate) fn workflows_in(data: &[u8]) -> Vec<Workflow> {
    let plain = |one: CappedWorkflow| Workflow { vaultAddress: one.vaultAddress, workflowId: one.workflowId };
    match Calls::abi_decode(data) {
        Ok(Calls::runMultipleWorkflows(call)) => call.workflows,
        Ok(Calls::runCappedWorkflows(call)) => call.workflows.into_iter().map(plain).collect(),
        Ok(Calls::takeOver(call)) => call.workflows.into_iter().map(plain).collect(),
        _ => Vec::new(),
    }
}

pub(crate) fn is_takeover(data: &[u8]) -> bool {
    data.starts_with(&takeOverCall::SELECTOR)
}
