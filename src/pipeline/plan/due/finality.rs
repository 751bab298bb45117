//! The options `confirmation_seconds` and `finality_seconds`: a workflow's triggers see each chain as it was that long
//! before the pin.
//!
//! Endpoints learn of finality at different times, so the age decides what is due. With `finality_seconds`, an operator
//! whose endpoint has not finalized a block behind the run abstains.

use alloy::primitives::U64;
use ditto_chain::Request;
use ditto_protocol::evidence::Observation;
use ditto_protocol::proposal::Pin;
use ditto_sandbox::Event;
use ditto_workflow::internal::finality;
use ditto_workflow::registry::Workflow;

use super::{Occurrences, Stop, Unknown};
use crate::pipeline::messages::SlotContext;

#[derive(serde::Deserialize)]
struct Block {
    number: U64,
}

impl Occurrences {
    /// The last block that a workflow's triggers see of each chain that they read. A younger chain has none.
    pub(super) async fn horizons(&self, workflow: &Workflow, context: &SlotContext) -> Result<Vec<Pin>, Unknown> {
        let (age, mut horizons) = (finality(workflow), Vec::new());
        for pin in context.pins.iter().filter(|pin| workflow.chains().any(|chain| chain == pin.chain_id)) {
            let time = self.pin_times(pin.chain_id).at(context.slot).saturating_sub(age);
            horizons.extend(if age == 0 { Some(*pin) } else { self.blocks.at(*pin, time).await? });
        }
        Ok(horizons)
    }

    /// Fails unless the blocks of these observations and events are finalized, if the workflow asks for that.
    pub(super) async fn require_final(
        &self,
        workflow: &Workflow,
        seen: &[Observation],
        logs: &[Event],
    ) -> Result<(), Stop> {
        let is_required = workflow.options.as_ref().is_ok_and(|options| options.finality_seconds.is_some());
        for (chain, node) in self.reads.chains().iter().filter(|_| is_required) {
            let blocks = seen.iter().map(|seen| (seen.chain_id, seen.block_number));
            let blocks = blocks.chain(logs.iter().map(|log| (log.chain_id, log.block_number)));
            let Some((_, last)) = blocks.filter(|(of, _)| of == chain).max() else { continue };
            let request = Request::new("eth_getBlockByNumber", &serde_json::json!(["finalized", false]));
            if !node.rpc().ask_for::<Block>(request).await.is_ok_and(|block| block.number >= U64::from(last)) {
                self.failures.explain("triggers wait for finality", &format!("chain {chain} is late"));
                return Err(Stop::Condition);
            }
        }
        Ok(())
    }
}
