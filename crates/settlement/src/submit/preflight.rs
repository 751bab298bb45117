//! Reads everything that a submission depends on, in one round trip.

use std::sync::Arc;

use alloy::primitives::{Bytes, U256};
use ditto_tx::internal::{NextBlock, Private, decode};

use super::backlog::ChainView;
use super::trial::Trial;
use super::{Submit, SubmitError, pricing};
use crate::batch::Certified;
use crate::block_times::BlockTimes;

pub(super) struct Preflight {
    pub view: Arc<ChainView>,
    pub trial: Trial,
    /// The tip that the endpoint suggests, in wei per gas.
    pub tip: u64,
    /// The submitter's balance, in wei.
    pub balance: U256,
    /// `None` without builders.
    pub next_block: Option<NextBlock>,
}

impl Submit {
    pub(super) async fn preflight(&self, certified: &Certified, data: &Bytes) -> Result<Preflight, SubmitError> {
        let has_builders = self.broadcast.has_builders();
        let mut requests = vec![pricing::tip_request(), self.balance_request()];
        if has_builders {
            requests.extend(NextBlock::requests(&self.account));
        }
        let (view, attempt) = tokio::join!(self.view(), self.attempt(certified, data, requests));
        let view = view?;
        let (trial, answers) = attempt?;
        let mut answers = answers.into_iter();
        let tip = pricing::suggested_tip(decode(&self.rpc, answers.next()));
        let balance = decode(&self.rpc, answers.next())?;
        let mut next_block = has_builders.then(|| NextBlock::decode(&self.rpc, answers)).transpose()?;
        if let Some(next) = &mut next_block {
            let now = self.clock.now_ms() / 1000;
            next.is_last_chance = BlockTimes::of(&self.heads).remaining(certified.batch.valid_until(), now) <= 1;
        }
        Ok(Preflight { view, trial, tip, balance, next_block })
    }
}
