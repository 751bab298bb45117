//! The state that calls run on, as far as their caller has it.

use alloy_core::primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U256};
use revm::bytecode::Bytecode;

/// Identifies an entry of a block's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum StateKey {
    /// An account.
    Account(Address),
    /// The code with this hash, which this account has.
    Code(Address, B256),
    /// A word of a contract's storage.
    Slot(Address, U256),
    /// The hash of an earlier block, by number.
    BlockHash(u64),
}

/// One block's state. Calls of that block may share it between threads. `None` always means: not known here.
pub trait State {
    /// The account; [`Account::default`] if the chain has none at this address.
    fn account(&self, address: Address) -> Option<Account>;
    /// The code with this hash.
    fn code(&self, hash: B256) -> Option<Code>;
    /// The word in this slot.
    fn slot(&self, address: Address, slot: U256) -> Option<U256>;
    /// The hash of an earlier block of the same chain.
    fn block_hash(&self, number: u64) -> Option<B256>;
    /// A contract has hashed two words, as it does to find the entry of a mapping.
    fn hashed(&self, _parts: [U256; 2], _hash: U256) {}
    /// A contract has read this account's balance. Calling an account does not read it.
    fn read_balance(&self, _address: Address) {}
    /// The call has read a field of the block, or moved ether. Its result may change although the state that it read
    /// does not.
    fn read_volatile(&self) {}
}

/// An account without its code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Account {
    /// `None`: non-zero, but unknown. Only calls in which the account creates a contract need it, and they are left to
    /// the node.
    pub nonce: Option<u64>,
    pub balance: U256,
    /// Keccak-256 of its code, which may be empty.
    pub code_hash: B256,
}

impl Default for Account {
    fn default() -> Self {
        Self { nonce: Some(0), balance: U256::ZERO, code_hash: KECCAK256_EMPTY }
    }
}

/// A contract's code, analysed once. Clones share it, so keep one per hash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Code(pub(crate) Bytecode);

impl Code {
    /// Analyses code, which takes a pass over its bytes.
    #[must_use]
    pub fn new(bytes: Bytes) -> Self {
        // Code that begins like a delegation (EIP-7702) but is none was deployed before London, and runs as it is.
        Self(Bytecode::new_raw_checked(bytes.clone()).unwrap_or_else(|_| Bytecode::new_legacy(bytes)))
    }

    /// Its Keccak-256, computed at the first request.
    #[must_use]
    pub fn hash(&self) -> B256 {
        self.0.hash_slow()
    }

    /// The code as it is on the chain.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        self.0.original_byte_slice()
    }
}
