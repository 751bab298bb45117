//! Finds the takeovers that `takeoverAt` does not name.
//!
//! A deactivated executor keeps its turns until the epoch ends. If the second draw for such a turn falls on it again, the
//! contract draws a third time, but only for a caller that names the absent operator. The view knows only active ones.
//! So an executor reads from the logs who has left, and simulates `takeOver` with each of them. The contract accepts at
//! most one executor for a turn, whichever operator it names.
//!
//! The turn can stay empty if the absent operator has deregistered, the drawn executor started later, and its endpoint
//! no longer has the state from before the deregistration.

use std::collections::BTreeMap;

use alloy::eips::BlockNumHash;
use alloy::primitives::Address;
use alloy::sol_types::SolEvent;
use ditto_chain::{EthCall, LogFilter, Request, RpcError};

use crate::batch::Method;
use crate::contracts::DittoEntryPoint::{DittoEntryPointExecuterUnregister as Deactivated, getAssignedOperatorCall};
use crate::node::Node;
use crate::situation::{Role, Situation, Slot};
use crate::trial::accepted_absentee;

/// `Epochs.SEED_DELAY`: an epoch's executors are those that were active this many blocks before its seed block.
const SEED_DELAY: u64 = 4;
/// Maximum number of `eth_getLogs` ranges per search. A search delays the `duty` stage, so a longer one continues in
/// later turns.
const MAX_PAGES: usize = 8;
/// Maximum number of operators to try: twice as many as an epoch can have executors.
const MAX_OPERATORS: usize = 256;

/// The blocks whose logs have been read.
#[derive(Clone, Copy, Debug)]
struct Searched {
    first: u64,
    last: BlockNumHash,
}

/// The operators that have deactivated since the present epoch was arranged.
#[derive(Debug, Default)]
pub(crate) struct Departures {
    /// The block of each operator's last deactivation.
    operators: BTreeMap<Address, u64>,
    searched: Option<Searched>,
    /// The turn and the number of active executors at the last search.
    searched_for: Option<(Slot, u64)>,
    /// The operators that the contract has not refused in this turn.
    candidates: Vec<Address>,
    /// The one that it accepted at the last simulation.
    accepted: Option<Address>,
}

impl Departures {
    /// Makes the situation a takeover if this executor is drawn for a departed operator's turn.
    pub(crate) async fn detect_takeover(&mut self, node: &Node, mut now: Situation) -> Situation {
        if now.role != Role::Waiting || !matches!(now.method, Method::Capped) {
            return now;
        }
        let turn = now.next_slot();
        // Search without delay: finding a deregistered operator needs the earlier state, which the endpoint soon prunes.
        if self.searched_for.replace((turn, now.executors)) != Some((turn, now.executors)) {
            if let Err(error) = self.search(node, &now).await {
                tracing::warn!(%error, "cannot read which executors have left; some of their turns may stay empty");
            }
            self.candidates = self.operators.keys().copied().collect();
            self.accepted = None;
        }
        if now.head.number + 1 < turn.second_half() || self.candidates.is_empty() {
            return now;
        }
        match accepted_absentee(node, &now, &self.candidates).await {
            Ok(accepted) => {
                self.accepted = accepted;
                self.candidates = Vec::from_iter(accepted);
            }
            // The last answer stays, or a takeover in flight would be cancelled.
            Err(error) => tracing::warn!(%error, "cannot simulate the takeover of a departed executor's turn"),
        }
        if let Some(absent) = self.accepted {
            now.method = Method::Takeover(absent);
        }
        now
    }

    /// Reads the new blocks' logs, and then earlier ones back to the epoch's arrangement.
    async fn search(&mut self, node: &Node, now: &Situation) -> Result<(), RpcError> {
        let head = BlockNumHash { number: now.head.number, hash: now.head.hash };
        let arranged = now.epoch.seedBlock.to::<u64>().saturating_sub(SEED_DELAY);
        self.operators.retain(|_, block| *block >= arranged);
        // An earlier search is continued only if its last block belongs to this epoch and was not reorganised away.
        let earlier = self.searched.filter(|earlier| {
            (arranged..=head.number).contains(&earlier.last.number)
                && node.chain.rpc().descends(head, earlier.last) != Some(false)
        });
        let from = earlier.map_or(arranged, |earlier| earlier.last.number + 1);
        let reached = self.read_deactivations(node, head, from, head.number).await?;
        let first = match earlier {
            // The new range joins the earlier one without a gap.
            Some(earlier) if reached == from => earlier.first,
            _ => reached,
        };
        self.searched = Some(Searched { first, last: head });
        if first > arranged {
            let first = self.read_deactivations(node, head, arranged, first - 1).await?;
            self.searched = Some(Searched { first, last: head });
        }
        Ok(())
    }

    /// Records the deactivations in the last blocks of a range. Returns the first block that was searched.
    async fn read_deactivations(
        &mut self,
        node: &Node,
        head: BlockNumHash,
        from: u64,
        to: u64,
    ) -> Result<u64, RpcError> {
        if from > to {
            return Ok(from);
        }
        let rpc = node.chain.rpc();
        let filter =
            LogFilter { address: vec![node.entry_point], topics: vec![vec![Deactivated::SIGNATURE_HASH]], from, to };
        let (first, logs) = rpc.newest_logs(head, &filter, MAX_PAGES).await?;
        let events = logs.iter().filter_map(|log| {
            let event = Deactivated::decode_log_data(log.data()).ok()?;
            Some((event.executor, log.block_number?))
        });
        let signers: BTreeMap<Address, u64> = events.collect();
        let signers: Vec<_> = signers.into_iter().take(MAX_OPERATORS).collect();
        let ask = |signer| node.call(node.entry_point, &getAssignedOperatorCall { delegatedSigner: signer }, head.hash);
        let answers = rpc.ask_all(signers.iter().map(|(signer, _)| ask(*signer)).collect()).await;
        for ((signer, block), answer) in signers.into_iter().zip(answers) {
            let mut operator = rpc.returned::<getAssignedOperatorCall>(node.entry_point, answer)?;
            if operator.is_zero() {
                operator = former_operator(node, signer, block).await?;
            }
            if !operator.is_zero() && self.operators.len() < MAX_OPERATORS {
                let last = self.operators.entry(operator).or_default();
                *last = block.max(*last);
            }
        }
        Ok(first)
    }
}

/// A signer's operator before a block, for one that has since deregistered or changed its signer. It is zero if the
/// endpoint no longer has that state.
async fn former_operator(node: &Node, signer: Address, block: u64) -> Result<Address, RpcError> {
    let call = EthCall::function(node.entry_point, &getAssignedOperatorCall { delegatedSigner: signer });
    match node.chain.rpc().ask(Request::execute(&call, block.saturating_sub(1).into())).await {
        Err(error @ (RpcError::Transport { .. } | RpcError::Late { .. })) => Err(error),
        Err(error) => {
            tracing::info!(%signer, %error, "cannot find a departed executor's operator; some of its turns may stay empty");
            Ok(Address::ZERO)
        }
        answer => node.chain.rpc().returned::<getAssignedOperatorCall>(node.entry_point, answer),
    }
}
