//! Follows a submission to its receipt, and decides whether it is stuck or has lost its nonce.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;
#[cfg(not(target_family = "wasm"))]
use std::time::Instant;

use alloy::primitives::{Address, B256, U64};
use ditto_chain::{LATEST, Receipt, Request, Rpc, RpcError};
#[cfg(target_family = "wasm")]
use ditto_host::Instant;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::lookup::{self, Search};
use crate::submission::Submission;

/// Polls that show a nonce as used without a receipt, before each search for its block. Most receipts arrive by then.
const POLLS_PER_SEARCH: u32 = 4;
/// Longest wait for a receipt after the nonce is used. An endpoint without a transaction index never returns one.
const RECEIPT_TIMEOUT: Duration = Duration::from_secs(120);

/// The head and the time at which a transaction was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SentAt {
    pub block: u64,
    /// Milliseconds since the Unix epoch.
    pub ms: u64,
}

impl SentAt {
    /// Whether a block has left the transaction out, if it is still unmined at this head. Only then is it stuck.
    ///
    /// The next block may have been built before the transaction was sent, which its timestamp shows. The block after
    /// that always counts, so a wrong clock delays a replacement by one block at most.
    #[must_use]
    pub fn is_left_out(self, number: u64, timestamp: u64) -> bool {
        let new_blocks = number.saturating_sub(self.block);
        let head_predates_send = timestamp.saturating_mul(1000) < self.ms;
        if head_predates_send { new_blocks > 1 } else { new_blocks > 0 }
    }
}

/// One endpoint's answer about an account's transactions. `R` is the part of a receipt that the caller reads.
#[derive(Debug)]
pub struct Poll<R = Receipt> {
    address: Address,
    receipts: BTreeMap<B256, R>,
    /// Transactions for which the endpoint returned an error.
    unknown: HashSet<B256>,
    /// Number of the account's mined transactions.
    pub mined: u64,
}

impl<R: DeserializeOwned> Poll<R> {
    /// Requests the receipts of these transactions, and the account's nonce.
    ///
    /// # Errors
    /// When no endpoint answers.
    pub async fn ask(rpc: &Rpc, address: Address, hashes: Vec<B256>) -> Result<Self, RpcError> {
        // The nonce comes last, so it is read at the same state as the receipts or a later one. A transaction that is
        // mined between the two then lacks its receipt in one poll only.
        let requests = hashes.iter().copied().map(Request::receipt).chain([Request::nonce(address, LATEST)]).collect();
        let mut answers = rpc.ask_all(requests).await;
        let mined = rpc.decode::<U64>(answers.pop())?.to();
        let mut receipts = BTreeMap::new();
        let mut unknown = HashSet::new();
        for (hash, answer) in hashes.into_iter().zip(answers) {
            // Geth returns an error for transactions that it does not find while it indexes its blocks.
            if matches!(answer, Err(RpcError::Node { .. })) {
                unknown.insert(hash);
            } else if let Some(receipt) = rpc.decode(Some(answer))? {
                receipts.insert(hash, receipt);
            }
        }
        Ok(Self { address, receipts, unknown, mined })
    }
}

impl<R> Poll<R> {
    /// The receipt of the submission's mined transaction.
    #[must_use]
    pub fn receipt(&self, submission: &Submission) -> Option<&R> {
        submission.signed.iter().find_map(|signed| self.receipts.get(&signed.hash))
    }

    /// Whether the endpoint answered for every transaction.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.unknown.is_empty()
    }
}

/// The receipts of these transactions, in the same order.
///
/// # Errors
/// When the endpoint does not answer for one of them.
pub async fn receipts(rpc: &Rpc, hashes: &[B256]) -> Result<Vec<Option<Receipt>>, RpcError> {
    rpc.ask_for_all(hashes.iter().copied().map(Request::receipt).collect()).await
}

/// The transaction that used a submission's nonce.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NonceUser {
    /// One of the submission's own.
    Own,
    /// Another one.
    Other,
    /// The endpoint does not show which.
    Unknown,
}

impl NonceUser {
    /// Explains [`NodeReply::NonceTaken`](crate::NodeReply::NonceTaken) for a submission that was just sent. One
    /// endpoint may have accepted the transaction without answering; the next one then reports the nonce as used.
    ///
    /// # Errors
    /// When no endpoint answers.
    pub async fn of(rpc: &Rpc, address: Address, submission: &Submission) -> Result<Self, RpcError> {
        let poll = Poll::<IgnoredAny>::ask(rpc, address, submission.hashes()).await?;
        if poll.receipt(submission).is_some() {
            return Ok(Self::Own);
        }
        // An old block cannot have a transaction that was just sent.
        Ok(Self::in_recent_block(rpc, address, submission).await.unwrap_or(Self::Other))
    }

    /// `None` if the nonce was used before the recent blocks.
    async fn in_recent_block(rpc: &Rpc, address: Address, submission: &Submission) -> Option<Self> {
        match lookup::block_using::<B256>(rpc, address, submission.nonce, false).await {
            Search::Found(mined) if submission.signed.iter().any(|own| mined.contains(&own.hash)) => Some(Self::Own),
            Search::Found(_) => Some(Self::Other),
            Search::Unknown => Some(Self::Unknown),
            Search::Older => None,
        }
    }
}

/// The status of a submission at one poll.
#[derive(Debug, PartialEq, Eq)]
pub enum Status<'a, R = Receipt> {
    /// The nonce is unused.
    Pending,
    /// One of its transactions has this receipt.
    Mined(&'a R),
    /// The nonce is used, and the receipt may still arrive. Nothing may be sent for it.
    AwaitingReceipt,
    /// The block that used the nonce has none of its transactions.
    Lost,
    /// The nonce is used, and no receipt is expected any more. The transaction may have been mined.
    NoReceipt,
}

/// Turns consecutive polls into the status of one submission.
#[derive(Clone, Debug, Default)]
pub struct Tracker(Option<Used>);

/// A nonce that is used, without a receipt.
#[derive(Clone, Debug)]
struct Used {
    since: Instant,
    polls: u32,
    user: NonceUser,
}

impl Tracker {
    /// Whether the next poll may change the status without a new block.
    #[must_use]
    pub fn awaits_receipt(&self) -> bool {
        self.0.is_some()
    }

    /// The status at this poll. Sends requests only while a used nonce has no receipt.
    pub async fn status<'a, R>(&mut self, rpc: &Rpc, poll: &'a Poll<R>, submission: &Submission) -> Status<'a, R> {
        let receipt = poll.receipt(submission);
        if receipt.is_some() || poll.mined <= submission.nonce {
            self.0 = None;
            return receipt.map_or(Status::Pending, Status::Mined);
        }
        // The endpoint reports that it cannot answer yet.
        if submission.signed.iter().any(|signed| poll.unknown.contains(&signed.hash)) {
            return Status::AwaitingReceipt;
        }
        let used = self.0.get_or_insert_with(|| Used { since: Instant::now(), polls: 0, user: NonceUser::Unknown });
        used.polls = used.polls.wrapping_add(1);
        if used.user == NonceUser::Unknown && used.polls.is_multiple_of(POLLS_PER_SEARCH) {
            match NonceUser::in_recent_block(rpc, poll.address, submission).await {
                Some(user) => used.user = user,
                None => return Status::NoReceipt,
            }
        }
        match used.user {
            NonceUser::Other => Status::Lost,
            _ if used.since.elapsed() >= RECEIPT_TIMEOUT => Status::NoReceipt,
            NonceUser::Own | NonceUser::Unknown => Status::AwaitingReceipt,
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::testing::{Node, key};

    #[test]
    fn a_transaction_is_stuck_only_after_a_block_that_could_have_included_it() {
        let sent = SentAt { block: 10, ms: 121_000 };
        assert!(!sent.is_left_out(10, 108), "no block has come");
        assert!(!sent.is_left_out(9, 500), "the endpoint is behind");
        assert!(!sent.is_left_out(11, 120), "this block was built before the transaction was sent");
        assert!(sent.is_left_out(11, 132));
        assert!(sent.is_left_out(12, 0), "the second block counts whatever the clocks show");
    }

    /// The statuses of the next polls.
    async fn statuses(node: &Node, tracker: &mut Tracker, submission: &Submission) -> Vec<&'static str> {
        let mut seen = Vec::new();
        for _ in 0..2 * POLLS_PER_SEARCH {
            let poll = Poll::<IgnoredAny>::ask(&node.rpc, key().address(), submission.hashes()).await.unwrap();
            seen.push(match tracker.status(&node.rpc, &poll, submission).await {
                Status::Pending => "pending",
                Status::Mined(_) => "mined",
                Status::AwaitingReceipt => "awaiting",
                Status::Lost => "lost",
                Status::NoReceipt => "no receipt",
            });
        }
        seen.dedup();
        seen
    }

    #[tokio::test]
    async fn only_a_block_without_the_transaction_makes_it_lost() {
        let node = Node::start().await;
        node.mine(3).await;
        let (own, mut tracker) = (node.transfer(0, 1, 10).await, Tracker::default());
        assert_eq!(statuses(&node, &mut tracker, &own).await, ["pending"]);
        node.faults().hides_receipts = true;
        node.mine(12).await;
        assert_eq!(statuses(&node, &mut tracker, &own).await, ["awaiting"]);
        assert_eq!(NonceUser::of(&node.rpc, key().address(), &own).await, Ok(NonceUser::Own));
        node.faults().hides_receipts = false;
        assert_eq!(statuses(&node, &mut tracker, &own).await, ["mined"]);

        let outbid = node.transfer(1, 1, 10).await;
        node.transfer(1, 2, 20).await;
        node.mine(6).await;
        node.faults().refuses = Some("eth_getBlockByNumber");
        assert_eq!(statuses(&node, &mut tracker, &outbid).await, ["awaiting"], "nothing proves it yet");
        node.faults().refuses = None;
        assert_eq!(statuses(&node, &mut tracker, &outbid).await, ["awaiting", "lost"]);

        node.faults().hides_receipts = true;
        node.mine(64).await;
        let old = statuses(&node, &mut Tracker::default(), &own).await;
        assert!(old.contains(&"no receipt") && !old.contains(&"lost"), "{old:?}");
    }
}
