//! Reads everything that a submission depends on, in one round trip. Submissions at one head share what is not their own.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Bytes;
use ditto_tx::{NextBlock, Private};

use super::backlog::ChainView;
use super::trial::Trial;
use super::{Submit, SubmitError, pin, reverting};
use crate::batch::Certified;
use crate::block_times::BlockTimes;

/// The longest wait of a worker for a pin: enough for a distant endpoint whose blocks are two seconds late.
const MAX_PIN_WAIT: Duration = Duration::from_secs(3);

pub(super) struct Preflight {
    pub view: Arc<ChainView>,
    pub trial: Trial,
    /// The tip that the endpoint suggests, in wei per gas.
    pub tip: u64,
    /// `None` without builders.
    pub next_block: Option<NextBlock>,
}

impl Submit {
    /// Operators may see a block before this node's endpoint does. It is awaited here, because a retry by the confirm
    /// stage would queue behind that stage's requests.
    pub(super) async fn preflight(&self, certified: &Certified, data: &Bytes) -> Result<Preflight, SubmitError> {
        let pin = pin::target_pin(self.rpc.chain(), certified).map(|pin| pin.number);
        let lacks_pin = || self.heads.latest().map(|head| head.number) < pin;
        let was_behind = lacks_pin();
        let first = self.read_all(certified, data).await;
        if !was_behind || !matches!(first, Err(SubmitError::Node(_))) {
            return first;
        }
        let mut heads = self.heads.clone();
        let arrival = async { while lacks_pin() && heads.changed().await {} };
        if tokio::time::timeout(MAX_PIN_WAIT, arrival).await.is_err() || self.is_too_late(certified) {
            return first;
        }
        self.read_all(certified, data).await
    }

    async fn read_all(&self, certified: &Certified, data: &Bytes) -> Result<Preflight, SubmitError> {
        let has_builders = self.broadcast.has_builders();
        let mut requests = vec![reverting::request(certified, self.contracts.entry_point)];
        if has_builders {
            requests.extend(NextBlock::requests(&self.account));
        }
        let (dry_run_result, view, tip) =
            tokio::join!(self.dry_run(certified, data, requests), self.view(), self.suggested_tip());
        let view = view?;
        let (trial, answers) = dry_run_result?;
        let mut answers = answers.into_iter();
        self.backlog.reverting.check(certified, self.clock.schedule(), self.rpc.decode(answers.next()))?;
        let mut next_block = None;
        if has_builders {
            let mut next = NextBlock::decode(&self.rpc, answers)?;
            let now = self.clock.now_ms() / 1000;
            next.is_last_chance =
                BlockTimes::from_heads(&self.heads).remaining(certified.batch.valid_until(), now) <= 1;
            next_block = Some(next);
        }
        Ok(Preflight { view, trial, tip, next_block })
    }
}
