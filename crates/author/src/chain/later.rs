//! Reads a chain's present state at a later time, by overriding the block's time in each call.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{Bytes, U256, bytes};
use ditto_chain::{EthCall, LATEST, Request, Rpc, RpcError, StateOverrides, at};
use ditto_evaluator::{Code, Diagnostic};

use crate::chain::block::Block;
use crate::chain::block_override::BlockOverride;
use crate::chain::nodes::At;
use crate::model::due;
use crate::model::units::date;

/// Creation code that returns `block.timestamp`.
const TIME_PROBE: Bytes = bytes!("4260005260206000f3");

/// If `target` is a future time, moves the chains there, and says what a run then sees.
pub(crate) async fn advance(
    chains: &mut BTreeMap<u64, Arc<Rpc>>,
    blocks: &mut BTreeMap<u64, Block>,
    target: At,
) -> anyhow::Result<Vec<Diagnostic>> {
    let time = match target {
        At::Time(time) if time > due::now() => time,
        _ => return Ok(Vec::new()),
    };
    let mut remarks = Vec::new();
    for (&chain, block) in blocks.iter_mut().filter(|(_, block)| block.timestamp < time) {
        let rpc = chains[&chain].clone();
        if rpc.header(LATEST).await?.timestamp > time {
            // A development chain can be ahead of the clock.
            continue;
        }
        let later = BlockOverride::Time { block: block.hash, time };
        let probe = Request::execute_in(
            &EthCall::creation(TIME_PROBE),
            at(block.hash),
            &StateOverrides::default(),
            later.fields(),
        );
        if shows_time(&rpc, probe, time).await? {
            chains.insert(chain, later.apply_to(rpc)?);
            block.timestamp = time;
            let message = format!("the slot is in the future: chain {chain} has today's state, at {}", date(time));
            remarks.push(Code::NotTried.note(message));
        } else {
            remarks.push(Code::NotTried.warning(format!(
                "this is not the slot's result: it is in the future, and the endpoint of chain {chain} cannot override \
                 a call's time, so contracts saw {}",
                date(block.timestamp)
            )));
        }
    }
    Ok(remarks)
}

/// Whether calls see the overridden time. Some endpoints refuse the override, and others ignore it.
async fn shows_time(rpc: &Rpc, probe: Request, time: u64) -> Result<bool, RpcError> {
    match rpc.ask_for::<Bytes>(probe).await {
        Ok(seen) => Ok(U256::try_from_be_slice(&seen) == Some(U256::from(time))),
        Err(RpcError::Node { .. }) => Ok(false),
        Err(error) => Err(error),
    }
}
