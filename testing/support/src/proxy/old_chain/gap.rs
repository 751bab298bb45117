//! The blocks that anvil has skipped.
//!
//! Their parent hashes link the real blocks on both sides. Hashing millions of headers would take minutes, so a skipped
//! block's hash only encodes its number.

use std::ops::Range;

use alloy::eips::eip2935::{HISTORY_SERVE_WINDOW, HISTORY_STORAGE_ADDRESS};
use alloy::primitives::{B256, U256};
use alloy::rpc::types::Header;
use serde_json::{Value, json};

use super::traffic::Traffic;
use crate::proxy::blocks::{self, quantity};

/// A skipped block's hash is this, followed by its number.
const HASH_PREFIX: &[u8; 24] = b"a block that was skipped";
/// The positions of `eth_call`'s overrides.
const STATE_OVERRIDES: usize = 2;
const BLOCK_OVERRIDES: usize = 3;

#[derive(Clone)]
pub(super) struct Gap {
    /// The last real block before the gap.
    pub before: Header,
    /// The first one after it, which is empty and so has the same state.
    pub after: Header,
    pub traffic: Traffic,
}

pub(super) fn hash_of(number: u64) -> B256 {
    B256::from_slice(&[HASH_PREFIX.as_slice(), &number.to_be_bytes()].concat())
}

/// Reads a block's number, or a skipped block's hash.
pub(super) fn number_of(name: &str) -> Option<u64> {
    blocks::parse_number(name).or_else(|| {
        let hash: B256 = name.parse().ok()?;
        Some(u64::from_be_bytes(hash.strip_prefix(HASH_PREFIX)?.try_into().ok()?))
    })
}

impl Gap {
    pub fn blocks(&self) -> Range<u64> {
        self.before.number + 1..self.after.number
    }

    pub fn time_of(&self, number: u64) -> u64 {
        let seconds = u128::from(self.after.timestamp - self.before.timestamp);
        let passed =
            seconds * u128::from(number - self.before.number) / u128::from(self.after.number - self.before.number);
        self.before.timestamp + passed as u64
    }

    /// The parent's hash of `before`, or of a block in the gap.
    fn parent_of(&self, number: u64) -> B256 {
        match number - self.before.number {
            0 => self.before.parent_hash,
            1 => self.before.hash,
            _ => hash_of(number - 1),
        }
    }

    pub fn block(&self, number: u64) -> Value {
        let mut header = self.after.clone();
        header.hash = hash_of(number);
        header.parent_hash = self.parent_of(number);
        header.number = number;
        header.timestamp = self.time_of(number);
        header.logs_bloom = self.traffic.bloom;
        // Half-full blocks keep the base fee constant.
        header.gas_used = header.gas_limit / 2;
        let mut block = json!(header);
        for list in ["transactions", "uncles", "withdrawals"] {
            block[list] = json!([]);
        }
        block
    }

    /// Lets a request for state in the gap read that of `after`. Anvil has not kept the state of `before` either.
    pub fn redirect_state(&self, request: &mut Value) {
        let Some(position) = blocks::state_parameter(request) else { return };
        let name = blocks::name(&request["params"][position]);
        let is_before = name.parse().is_ok_and(|hash: B256| hash == self.before.hash);
        let number = if is_before { Some(self.before.number) } else { number_of(name) };
        let Some(number) = number.filter(|number| (self.before.number..self.after.number).contains(number)) else {
            return;
        };
        let is_call = blocks::method(request) == "eth_call";
        let Some(parameters) = request["params"].as_array_mut() else { return };
        parameters[position] = quantity(self.after.number);
        if is_call {
            parameters.resize(BLOCK_OVERRIDES + 1, Value::Null);
            let mut overrides = parameters[BLOCK_OVERRIDES].as_object().cloned().unwrap_or_default();
            overrides.entry("number").or_insert(quantity(number));
            overrides.entry("time").or_insert(quantity(self.time_of(number)));
            parameters[BLOCK_OVERRIDES] = overrides.into();
            // The history contract has missed the gap.
            let entry = B256::from(U256::from((number - 1) % HISTORY_SERVE_WINDOW as u64));
            let history = &mut parameters[STATE_OVERRIDES][alloy::hex::encode_prefixed(HISTORY_STORAGE_ADDRESS)];
            history["stateDiff"][entry.to_string()] = json!(self.parent_of(number));
        }
    }
}
