//! Answers a query on the mirrored state, and records the inputs of its answer.

use std::cell::{Cell, RefCell};

use alloy::eips::{eip2935, eip4788, eip7002, eip7251, eip8282};
use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_evm::{Account, Call, Code, Elsewhere, Outcome, State, StateKey};

use super::super::LIMITS;
use super::super::load::Layer;
use super::super::pinned::Base;

/// [`CALL_GAS`](crate::CALL_GAS) as a number.
pub const FULL_GAS: u64 = crate::CALL_GAS.as_limbs()[0];
/// The gas at which a query that is not a call is counted: about that of the cheapest call.
const READ_GAS: u64 = 23_000;
/// Contracts whose storage changes outside transactions, where traces do not show it.
const SYSTEM_CONTRACTS: [Address; 6] = [
    eip2935::HISTORY_STORAGE_ADDRESS,
    eip4788::BEACON_ROOTS_ADDRESS,
    eip7002::WITHDRAWAL_REQUEST_PREDEPLOY_ADDRESS,
    eip7251::CONSOLIDATION_REQUEST_PREDEPLOY_ADDRESS,
    eip8282::BUILDER_DEPOSIT_CONTRACT_ADDRESS,
    eip8282::BUILDER_EXIT_CONTRACT_ADDRESS,
];

/// A read of a block's state. A balance and a storage slot are answered with 32 bytes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Query {
    Call { from: Address, to: Address, data: Bytes },
    Balance(Address),
    Code(Address),
    Storage(Address, U256),
}

/// The result of running a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ran {
    Answered {
        /// The return or revert data, as with [`FULL_GAS`].
        returned: Result<Bytes, Bytes>,
        gas: u64,
        /// The number of accounts and storage slots that it read.
        entries: usize,
        /// Whether it must run again at every block, for example because it read the time.
        is_volatile: bool,
    },
    /// More gas might give another answer.
    NeedsGas,
    /// Only the node can answer.
    AtNode,
}

/// A part of the state on which an answer depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Input {
    /// An account's existence and code.
    Account(Address),
    /// Separate from its account, because a contract such as WETH has another balance in every block.
    Balance(Address),
    Slot(Address, U256),
}

/// Runs a query. Returns its inputs, and its result or the state that is missing.
pub(super) fn run(query: &Query, gas: u64, state: &Layer, base: &Base) -> (Vec<Input>, Result<Ran, Vec<StateKey>>) {
    let view = Recorder { state, inputs: RefCell::default(), is_volatile: Cell::new(false) };
    let ran = view.answer(query, gas, base);
    let inputs = view.inputs.into_inner();
    let is_untraced = |input: &Input| matches!(input, Input::Slot(address, _) if SYSTEM_CONTRACTS.contains(address));
    if inputs.iter().any(is_untraced) { (Vec::new(), Ok(Ran::AtNode)) } else { (inputs, ran) }
}

struct Recorder<'a> {
    state: &'a Layer,
    inputs: RefCell<Vec<Input>>,
    is_volatile: Cell<bool>,
}

impl Recorder<'_> {
    fn answer(&self, query: &Query, limit: u64, base: &Base) -> Result<Ran, Vec<StateKey>> {
        let account = |address: &Address| self.account(*address).ok_or_else(|| vec![StateKey::Account(*address)]);
        let word = |word: U256| (Ok(word.to_be_bytes::<32>().into()), READ_GAS);
        let (returned, gas) = match query {
            Query::Balance(address) => {
                self.read_balance(*address);
                word(account(address)?.balance)
            }
            Query::Storage(address, slot) => {
                word(self.slot(*address, *slot).ok_or_else(|| vec![StateKey::Slot(*address, *slot)])?)
            }
            Query::Code(address) => {
                let code = self.code(account(address)?.code_hash);
                (Ok(code.map_or_default(|code| Bytes::copy_from_slice(code.bytes()))), READ_GAS)
            }
            Query::Call { from, to, data } => {
                let call = Call { from: *from, to: Some(*to), data: data.clone(), gas: Some(limit), ..Call::default() };
                let (outcome, profile) =
                    ditto_evm::call_with_gas_profile(&call, &base.block, base.rules, self, &LIMITS);
                let is_loadable = |key: &StateKey| matches!(key, StateKey::Account(_) | StateKey::Slot(..));
                let returned = match outcome {
                    Outcome::Lacks { places, .. } if places.iter().all(is_loadable) => return Err(places),
                    Outcome::Elsewhere(Elsewhere::OutOfGas) if limit < FULL_GAS => return Ok(Ran::NeedsGas),
                    Outcome::Lacks { .. } | Outcome::Elsewhere(_) => return Ok(Ran::AtNode),
                    _ if limit < FULL_GAS && profile.depends_on_gas() => return Ok(Ran::NeedsGas),
                    Outcome::Returned(data) => Ok(data),
                    Outcome::Reverted(data) => Err(data),
                };
                (returned, profile.spent())
            }
        };
        Ok(Ran::Answered { returned, gas, entries: self.inputs.borrow().len(), is_volatile: self.is_volatile.get() })
    }
}

impl State for Recorder<'_> {
    fn account(&self, address: Address) -> Option<Account> {
        self.inputs.borrow_mut().push(Input::Account(address));
        self.state.accounts.get(&address).copied()
    }

    fn code(&self, hash: B256) -> Option<Code> {
        self.state.codes.get(&hash).cloned()
    }

    fn slot(&self, address: Address, slot: U256) -> Option<U256> {
        self.inputs.borrow_mut().push(Input::Slot(address, slot));
        self.state.slots.get(&(address, slot)).copied()
    }

    fn block_hash(&self, _number: u64) -> Option<B256> {
        None
    }

    fn read_balance(&self, address: Address) {
        self.inputs.borrow_mut().push(Input::Balance(address));
    }

    fn read_volatile(&self) {
        self.is_volatile.set(true);
    }
}
