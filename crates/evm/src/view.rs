//! The state as one call sees it: with its overrides, and with guesses where something is missing.

use alloy_core::primitives::{Address, B256, KECCAK256_EMPTY, U256};
use revm::bytecode::Bytecode;
use revm::database_interface::Database;
use revm::state::AccountInfo;

use crate::{Account, Block, Call, Elsewhere, Override, Rules, State, StateKey, Storage};

/// Stands for a nonce that is not known. No account gets that far.
pub(crate) const UNKNOWN_NONCE: u64 = 1 << 62;
/// Most missing entries that one run lists. A call that misses more has been misled by guessed values.
const MAX_MISSING: usize = 4_096;

pub(crate) struct View<'call> {
    pub call: &'call Call,
    pub block: &'call Block,
    pub rules: Rules,
    pub state: &'call dyn State,
    /// The loaded accounts whose code revm will ask for separately, each with the code's hash.
    pub code_owners: Vec<(B256, Address)>,
    /// The entries that the call has read and the state lacks.
    pub missing: Vec<StateKey>,
    /// The running contract has read its gas for another purpose than to pass it on.
    pub read_gas: bool,
}

impl View<'_> {
    /// Records a missing entry, and returns the guessed value.
    fn record_missing<T: Default>(&mut self, key: StateKey) -> Result<T, Elsewhere> {
        if self.missing.len() == MAX_MISSING {
            return Err(Elsewhere::TooLarge);
        }
        self.missing.push(key);
        Ok(T::default())
    }

    fn account_override(&self, address: Address) -> Option<&Override> {
        // Most calls have no overrides.
        if self.call.overrides.is_empty() { None } else { self.call.overrides.get(&address) }
    }
}

impl Database for View<'_> {
    type Error = Elsewhere;

    fn basic(&mut self, address: Address) -> Result<Option<AccountInfo>, Elsewhere> {
        if self.rules.is_native(&address) {
            return Err(Elsewhere::Native);
        }
        let account: Account = match self.state.account(address) {
            Some(account) => account,
            None => self.record_missing(StateKey::Account(address))?,
        };
        let mut info = AccountInfo {
            nonce: account.nonce.unwrap_or(UNKNOWN_NONCE),
            balance: account.balance,
            code_hash: account.code_hash,
            code: (account.code_hash == KECCAK256_EMPTY).then(Bytecode::default),
            ..AccountInfo::default()
        };
        if let Some(account_override) = self.account_override(address) {
            info.nonce = account_override.nonce.unwrap_or(info.nonce);
            info.balance = account_override.balance.unwrap_or(info.balance);
            if let Some(code) = &account_override.code {
                info.code_hash = code.hash();
                info.code = Some(code.0.clone());
            }
        }
        if info.code.is_none() {
            self.code_owners.push((info.code_hash, address));
        }
        Ok(Some(info))
    }

    fn code_by_hash(&mut self, hash: B256) -> Result<Bytecode, Elsewhere> {
        if let Some(code) = self.state.code(hash) {
            return Ok(code.0);
        }
        let is_this_code = |key: &StateKey| matches!(key, StateKey::Code(_, missing) if *missing == hash);
        match self.code_owners.iter().find(|(code_hash, _)| *code_hash == hash).map(|(_, address)| *address) {
            // Many accounts have the same code.
            Some(address) if !self.missing.iter().any(is_this_code) => {
                self.record_missing(StateKey::Code(address, hash))
            }
            _ => Ok(Bytecode::default()),
        }
    }

    fn storage(&mut self, address: Address, slot: U256) -> Result<U256, Elsewhere> {
        match self.account_override(address).map(|account_override| &account_override.storage) {
            Some(Storage::Replaced(slots)) => return Ok(slots.get(&slot).copied().unwrap_or_default()),
            Some(Storage::Changed(slots)) if slots.contains_key(&slot) => {
                return Ok(slots.get(&slot).copied().unwrap_or_default());
            }
            _ => {}
        }
        match self.state.slot(address, slot) {
            Some(word) => Ok(word),
            None => self.record_missing(StateKey::Slot(address, slot)),
        }
    }

    fn block_hash(&mut self, number: u64) -> Result<B256, Elsewhere> {
        if number.checked_add(1) == Some(self.block.number) {
            return Ok(self.block.parent);
        }
        match self.state.block_hash(number) {
            Some(hash) => Ok(hash),
            None => self.record_missing(StateKey::BlockHash(number)),
        }
    }
}
