//! The request for each JSON-RPC method. [`Rpc`](crate::Rpc) sends the common ones singly, under the same names.

use alloy::eips::{BlockId, BlockNumberOrTag};
use alloy::primitives::{Address, B256, Bytes, U64, U256};
use serde_json::{Value, json};

use crate::wire::request::Validity;
use crate::{Anchor, BlockOverrides, EthCall, Request, Simulation, StateOverrides};

/// The endpoint's latest block.
pub const LATEST: BlockId = BlockId::latest();

/// A block by its hash. If the hash is not canonical any more, reading its state is an error (EIP-1898).
#[must_use]
pub const fn at(block: B256) -> BlockId {
    BlockId::hash_canonical(block)
}

/// The validity of an answer about the state of this block.
fn state_validity(block: BlockId) -> Validity {
    match block {
        BlockId::Hash(_) => Validity::Always,
        BlockId::Number(_) => Validity::Momentary,
    }
}

impl Request {
    /// Any method, with its parameters as JSON. It is for anvil's own methods, for forwarding, and for tests.
    #[must_use]
    pub fn raw(method: &'static str, params: &Value) -> Self {
        Self::new(method, params)
    }

    #[must_use]
    pub fn chain_id() -> Self {
        Self::new("eth_chainId", &json!([])).valid(Validity::Always)
    }

    #[must_use]
    pub fn client_version() -> Self {
        Self::new("web3_clientVersion", &json!([]))
    }

    #[must_use]
    pub fn block_number() -> Self {
        Self::new("eth_blockNumber", &json!([])).valid(Validity::Head)
    }

    /// The tip that the node suggests.
    #[must_use]
    pub fn suggested_tip() -> Self {
        Self::new("eth_maxPriorityFeePerGas", &json!([]))
    }

    /// A block, with the hashes of its transactions.
    #[must_use]
    pub fn header(block: BlockId) -> Self {
        match block {
            BlockId::Hash(hash) => {
                Self::new("eth_getBlockByHash", &json!([hash.block_hash, false])).valid(Validity::Always)
            }
            BlockId::Number(number) => {
                let is_tag = !matches!(number, BlockNumberOrTag::Number(_));
                let validity = if is_tag { Validity::Head } else { Validity::AtThisHead };
                Self::new("eth_getBlockByNumber", &json!([number, false])).valid(validity)
            }
        }
    }

    /// The [`Self::header`] with this hash, from an endpoint that has it on its chain.
    #[must_use]
    pub fn anchored_header(hash: B256) -> Self {
        Self::header(hash.into()).anchored(Anchor::Hash(hash))
    }

    /// The [`Self::header`] with this number.
    #[must_use]
    pub fn block(number: u64) -> Self {
        Self::header(number.into())
    }

    /// A block with its whole transactions.
    #[must_use]
    pub fn full_block(number: u64) -> Self {
        Self::new("eth_getBlockByNumber", &json!([U64::from(number), true])).valid(Validity::AtThisHead)
    }

    #[must_use]
    pub fn balance(account: Address, block: BlockId) -> Self {
        Self::new("eth_getBalance", &json!([account, block])).valid(state_validity(block))
    }

    #[must_use]
    pub fn code(account: Address, block: BlockId) -> Self {
        Self::new("eth_getCode", &json!([account, block])).valid(state_validity(block))
    }

    #[must_use]
    pub fn nonce(account: Address, block: BlockId) -> Self {
        Self::new("eth_getTransactionCount", &json!([account, block])).valid(state_validity(block))
    }

    #[must_use]
    pub fn storage(account: Address, slot: U256, block: BlockId) -> Self {
        Self::new("eth_getStorageAt", &json!([account, B256::from(slot), block])).valid(state_validity(block))
    }

    /// An `eth_call`, anchored at its block.
    #[must_use]
    pub fn call(to: Address, data: &[u8], block: B256) -> Self {
        Self::execute(&EthCall::new(to, data.to_vec()), at(block)).anchored(Anchor::Hash(block))
    }

    /// An `eth_call`.
    #[must_use]
    pub fn execute(call: &EthCall, block: BlockId) -> Self {
        Self::new("eth_call", &json!([call, block])).valid(state_validity(block))
    }

    /// An `eth_call` on a changed state.
    #[must_use]
    pub fn execute_with(call: &EthCall, block: BlockId, state: &StateOverrides) -> Self {
        Self::new("eth_call", &json!([call, block, state])).valid(state_validity(block))
    }

    /// An `eth_call` on a changed state, in a changed block.
    #[must_use]
    pub fn execute_in(call: &EthCall, block: BlockId, state: &StateOverrides, changed: BlockOverrides) -> Self {
        Self::new("eth_call", &json!([call, block, state, changed])).valid(state_validity(block))
    }

    /// Without a block, the node chooses one. Some nodes take none.
    #[must_use]
    pub fn estimate_gas(call: &EthCall, block: Option<BlockId>) -> Self {
        match block {
            Some(block) => Self::new("eth_estimateGas", &json!([call, block])).valid(state_validity(block)),
            None => Self::new("eth_estimateGas", &json!([call])),
        }
    }

    pub(crate) fn simulate(simulation: &Simulation, after: BlockId) -> Self {
        let Simulation { calls, state, block, is_strict } = simulation;
        let block = json!({ "blockOverrides": block, "stateOverrides": state, "calls": calls });
        let options = json!({ "blockStateCalls": [block], "traceTransfers": !is_strict, "validation": is_strict });
        Self::new("eth_simulateV1", &json!([options, after])).valid(state_validity(after))
    }

    #[must_use]
    pub fn transaction(hash: B256) -> Self {
        Self::new("eth_getTransactionByHash", &json!([hash])).valid(Validity::AtThisHead)
    }

    /// The transaction at this position of a block.
    #[must_use]
    pub fn transaction_at(block: B256, index: u64) -> Self {
        Self::new("eth_getTransactionByBlockHashAndIndex", &json!([block, U64::from(index)])).valid(Validity::Always)
    }

    /// Only some clients have this method, such as reth.
    #[must_use]
    pub fn transaction_with_nonce(sender: Address, nonce: u64) -> Self {
        Self::new("eth_getTransactionBySenderAndNonce", &json!([sender, U64::from(nonce)]))
    }

    /// A sender's transactions in the pool. Only some clients have this method, such as geth.
    #[must_use]
    pub fn pool_content(sender: Address) -> Self {
        Self::new("txpool_contentFrom", &json!([sender]))
    }

    #[must_use]
    pub fn receipt(hash: B256) -> Self {
        Self::new("eth_getTransactionReceipt", &json!([hash])).valid(Validity::AtThisHead)
    }

    #[must_use]
    pub fn send_transaction(signed: &Bytes) -> Self {
        Self::new("eth_sendRawTransaction", &json!([signed]))
    }
}
