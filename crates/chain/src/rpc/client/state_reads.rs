//! Repeats what a [sharing](Rpc::sharing) client has read from one block's state, at any block and in few requests.
//!
//! It covers calls of contracts, balances, code and storage. It leaves out calls with overrides, simulations and creation code.

use alloy::primitives::{Address, B256, Bytes, U256};
use serde::Deserialize;
use serde_json::{Value, json};

use super::call_each;
use crate::wire::reading::{ContractCall, plain_call};
use crate::wire::state_calls::{READ_ACCOUNTS, READER, accounts_request, slots_request};
use crate::{Anchor, Request, Rpc, RpcError, at};

/// Most calls in one request. Each may then use about 25,000 gas.
const MAX_CALLS: usize = 1_000;

#[derive(Debug, Default)]
pub struct StateReads {
    calls: Vec<ContractCall>,
    /// Calls that name a sender, a value or their gas. Each takes its own request.
    single_calls: Vec<Value>,
    balances: Vec<Address>,
    codes: Vec<Address>,
    slots: Vec<(Address, U256)>,
}

enum Read {
    Call(ContractCall),
    SingleCall(Value),
    Balance(Address),
    Code(Address),
    Slot(Address, B256),
}

impl Read {
    /// `None` unless the request is a repeatable read of this block's state.
    fn of(request: &Request, block: B256) -> Option<Self> {
        if let Some((call, anchor)) = plain_call(request) {
            return (anchor == block).then_some(Self::Call(call));
        }
        let params: Vec<Value> = serde_json::from_str(&request.params).ok()?;
        let (last, subject) = params.split_last()?;
        if *last != json!(at(block)) {
            return None;
        }
        let address = |value: &Value| Address::deserialize(value).ok();
        Some(match (request.method, subject) {
            ("eth_call", [call]) if call.get("to").is_some() => Self::SingleCall(call.clone()),
            ("eth_getBalance", [account]) => Self::Balance(address(account)?),
            ("eth_getCode", [account]) => Self::Code(address(account)?),
            ("eth_getStorageAt", [account, slot]) => Self::Slot(address(account)?, B256::deserialize(slot).ok()?),
            _ => return None,
        })
    }
}

impl Rpc {
    /// What this client has read from the block's state, without the calls that `skips` selects by contract and data. `None` if
    /// one of the reads has failed, or the client does not know them all.
    pub fn state_reads(&self, block: B256, skips: impl Fn(Address, &[u8]) -> bool) -> Option<StateReads> {
        if !self.combines_calls() {
            return None;
        }
        let mut reads = StateReads::default();
        for (request, has_failed) in self.sharing.as_ref()?.requests()? {
            match Read::of(&request, block) {
                None => {}
                Some(_) if has_failed => return None,
                Some(Read::Call((contract, data))) if skips(contract, &data[..]) => {}
                Some(Read::Call(call)) => reads.calls.push(call),
                Some(Read::SingleCall(call)) => reads.single_calls.push(call),
                Some(Read::Balance(account)) => reads.balances.push(account),
                Some(Read::Code(account)) => reads.codes.push(account),
                Some(Read::Slot(account, slot)) => reads.slots.push((account, U256::from_be_bytes(slot.0))),
            }
        }
        // Adjacent slots of a contract share a call.
        reads.slots.sort_unstable();
        Some(reads)
    }
}

impl StateReads {
    /// The outputs and reverts at this block. They serve only for a comparison with those at another block.
    ///
    /// # Errors
    /// When the endpoint does not answer, lacks state overrides, or gives the calls too little gas.
    pub async fn repeat(&self, rpc: &Rpc, block: B256) -> Result<Vec<Result<Bytes, Bytes>>, RpcError> {
        let accounts = [&self.balances[..], &self.codes[..]].concat();
        let mut requests = Vec::new();
        if !accounts.is_empty() {
            requests.push(accounts_request(READER, READ_ACCOUNTS, &accounts, block));
        }
        if !self.slots.is_empty() {
            requests.push(slots_request(READER, &self.slots, block));
        }
        requests.extend(self.calls.chunks(MAX_CALLS).map(|calls| call_each::request(calls, block)));
        let combined = requests.len();
        let single = |call: &Value| Request::new("eth_call", &json!([call, at(block)])).anchored(Anchor::Hash(block));
        requests.extend(self.single_calls.iter().map(single));

        let mut results = Vec::new();
        for (index, answer) in rpc.send_all(&requests).await.into_iter().enumerate() {
            let is_combined = index < combined;
            results.push(match rpc.decode::<Bytes>(Some(answer)) {
                Ok(output) if is_combined && output.is_empty() => return Err(rpc.shape("it ignores state overrides")),
                Ok(output) if index == 0 && !accounts.is_empty() => Ok(self.wanted_words(&output)),
                Ok(output) => Ok(output),
                Err(RpcError::Reverted(data)) if !is_combined => Err(data),
                Err(error) => return Err(error),
            });
        }
        Ok(results)
    }

    /// Selects each account's balance or its code hash from the output of [`READ_ACCOUNTS`]. Anybody can change the balance of a
    /// contract whose code was read.
    fn wanted_words(&self, output: &[u8]) -> Bytes {
        let mut wanted = Vec::new();
        for (index, account) in output.as_chunks::<64>().0.iter().enumerate() {
            let (balance, code_hash) = account.split_at(32);
            wanted.extend_from_slice(if index < self.balances.len() { balance } else { code_hash });
        }
        wanted.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{EthCall, LATEST, StateOverrides};

    const BLOCK: B256 = B256::repeat_byte(1);
    const ACCOUNT: Address = Address::repeat_byte(2);

    #[test]
    fn only_reads_of_the_blocks_own_state_are_repeated() {
        let read = |request: Request| Read::of(&request, BLOCK);
        let sent = EthCall::new(ACCOUNT, vec![1_u8]).sent_by(ACCOUNT);
        assert!(matches!(read(Request::call(ACCOUNT, &[1], BLOCK)), Some(Read::Call(_))));
        assert!(matches!(read(Request::execute(&sent, at(BLOCK))), Some(Read::SingleCall(_))));
        assert!(matches!(read(Request::balance(ACCOUNT, at(BLOCK))), Some(Read::Balance(_))));
        assert!(matches!(read(Request::code(ACCOUNT, at(BLOCK))), Some(Read::Code(_))));
        assert!(matches!(read(Request::storage(ACCOUNT, U256::ONE, at(BLOCK))), Some(Read::Slot(..))));
        for other in [
            Request::call(ACCOUNT, &[1], B256::ZERO),
            Request::balance(ACCOUNT, LATEST),
            Request::execute_with(&sent, at(BLOCK), &StateOverrides::default()),
            Request::execute(&EthCall::creation(vec![1_u8]), at(BLOCK)),
        ] {
            assert!(read(other).is_none());
        }
    }

    #[test]
    fn the_balance_of_a_contract_whose_code_was_read_does_not_count() {
        let reads = StateReads { balances: vec![ACCOUNT], codes: vec![Address::ZERO], ..StateReads::default() };
        let output = [[1_u8; 32], [2; 32], [3; 32], [4; 32]].concat();
        assert_eq!(reads.wanted_words(&output), Bytes::from([[1_u8; 32], [4; 32]].concat()));
    }
}
