//! Finds out with few requests whether the state that a command has read is the same at a later block.

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::call_meter::CallMeter::Execution;
use ditto_chain::bindings::registry::WorkflowRegistry::{codeOfCall, countCall, workflowOfCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule::spentWordsCall;
use ditto_chain::{ContractsConfig, RpcError, StateReads};
use ditto_protocol::Chain;
use ditto_workflow::Trial;

use crate::chain::block::Block;
use crate::chain::network::Network;
use crate::chain::{registry_scan, simulator};

/// The questions about some accounts, and their answers at the network's block.
pub(crate) struct Snapshot {
    questions: Questions,
    answers: Answers,
    accounts: Vec<Address>,
    /// The number of workflows in the registry.
    count: u64,
}

struct Questions {
    reads: StateReads,
    steps: Vec<Execution>,
}

#[derive(PartialEq, Eq)]
struct Answers {
    reads: Vec<Result<Bytes, Bytes>>,
    steps: Vec<Trial>,
}

impl Snapshot {
    /// Covers what the network's client has read, the results of these `steps`, and the accounts' publications. It does not cover
    /// fees. `None` if the reads are not all known.
    pub(crate) async fn take(
        network: &Network,
        accounts: Vec<Address>,
        steps: Vec<Execution>,
    ) -> Result<Option<Self>, RpcError> {
        let block = &network.block;
        let Some(reads) = network.rpc.state_reads(block.hash, |contract, data| is_left_out(network, contract, data))
        else {
            return Ok(None);
        };
        let questions = Questions { reads, steps };
        let (answers, count) = futures::try_join!(questions.ask(network, block), count_at(network, block.hash))?;
        Ok(Some(Self { questions, answers, accounts, count }))
    }

    /// Whether all answers are the same at this block, and the accounts have published nothing.
    pub(crate) async fn holds_at(&self, network: &Network, block: &Block) -> Result<bool, RpcError> {
        let (answers, count) = futures::try_join!(self.questions.ask(network, block), count_at(network, block.hash))?;
        if answers != self.answers || count < self.count {
            return Ok(false);
        }
        let Network { rpc, contracts, .. } = network;
        for account in &self.accounts {
            let new_ids = self.count + 1..count + 1;
            if !registry_scan::among(rpc, contracts.registry, block.hash, *account, new_ids).await?.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl Questions {
    async fn ask(&self, network: &Network, block: &Block) -> Result<Answers, RpcError> {
        let Network { rpc, contracts, .. } = network;
        let (reads, steps) = futures::try_join!(
            self.reads.repeat(rpc, block.hash),
            simulator::meter_all(rpc, block, contracts.entry_point, &self.steps)
        )?;
        Ok(Answers { reads, steps })
    }
}

async fn count_at(network: &Network, block: B256) -> Result<u64, RpcError> {
    network.rpc.call(network.contracts.registry, &countCall {}, block).await
}

/// The calls that are not repeated.
fn is_left_out(network: &Network, contract: Address, data: &[u8]) -> bool {
    let ContractsConfig { registry, validator_module, .. } = network.contracts;
    let is = |target: Address, selector: [u8; 4]| contract == target && data.starts_with(&selector);
    let data_price = Chain::for_terms(network.rpc.chain()).data_price;
    let is_fee = data_price.is_some_and(|price| price.question().0 == contract);
    let is_constant = is(registry, workflowOfCall::SELECTOR) || is(registry, codeOfCall::SELECTOR);
    // Other accounts' publications change it too.
    let is_count = is(registry, countCall::SELECTOR);
    // A long history takes millions of gas, and each operation also changes its payer's funds.
    let is_history = is(validator_module, spentWordsCall::SELECTOR);
    is_fee || is_constant || is_count || is_history
}
