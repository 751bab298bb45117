//! Replaces a broken announcement by the last good one. That comes from the contract's events, so running nodes,
//! new nodes and commands all use the same text.

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::Announced;
use ditto_chain::{LogFilter, Rpc, RpcError};

use super::Announcement;
use super::notice::Block;
use super::validation::{Parsed, parse};

/// Requests of the search behind a broken text: four years of Ethereum at an endpoint that allows 2,000 blocks each.
const LONG_SEARCH: usize = 5_000;
/// Requests behind an incomplete text. That is normal in a network whose nodes all have files, so it must be cheap.
const SHORT_SEARCH: usize = 8;

impl Announcement {
    pub(super) async fn or_last_good(mut self, rpc: &Rpc, hash: B256) -> Result<Self, RpcError> {
        let parse = |text: &str| parse(self.contract, text, self.chain, self.schedule);
        let (error, loads) = match parse(self.text()) {
            Ok(Parsed { missing: None, .. }) => return Ok(self),
            Ok(Parsed { missing: Some(error), .. }) => (error, true),
            Err(error) => (error, false),
        };
        let anchor = BlockNumHash { number: Block::of(rpc, hash).await?.number.to(), hash };
        let topics = vec![vec![Announced::SIGNATURE_HASH]];
        let filter = LogFilter { address: vec![self.contract], topics, from: 0, to: anchor.number };
        let mut incomplete = None;
        let complete = |log: &Log| {
            let text = Announced::decode_log_data(log.data()).ok()?.text;
            if parse(&text).ok()?.missing.is_none() {
                return Some(text);
            }
            incomplete.get_or_insert(text);
            None
        };
        let requests = if loads { SHORT_SEARCH } else { LONG_SEARCH };
        let found = match rpc.find_last_log(anchor, &filter, requests, complete).await {
            Ok(found) => found,
            // The endpoint does not have logs that old.
            Err(RpcError::Node { .. }) => None,
            Err(_) if loads => None,
            Err(error) => return Err(error),
        };
        if loads && found.is_none() {
            return Ok(self);
        }
        self.text = found.or(incomplete);
        let meanwhile =
            if self.text.is_some() { "The last good one applies" } else { "The endpoint's logs have no good one" };
        self.broken =
            Some(format!("the network's announcement is broken: {error}. {meanwhile}; ask governance to correct it"));
        Ok(self)
    }
}
