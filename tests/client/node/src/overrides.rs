//! What geth's `eth_call` offers and ethrex's lacks: state overrides, and contracts as senders. ethrex's EVM executes the calls.

use std::collections::HashMap;
use std::sync::Arc;

use ethrex_blockchain::vm::StoreVmDatabase;
use ethrex_common::types::{AccountState, BlockHeader, ChainConfig, Code, CodeMetadata, GenericTransaction};
use ethrex_common::{Address, H256, U256};
use ethrex_crypto::NativeCrypto;
use ethrex_rpc::RpcErr;
use ethrex_rpc::types::block_identifier::BlockIdentifierOrHash;
use ethrex_storage::Store;
use ethrex_vm::{Evm, EvmError, ExecutionResult, VmDatabase};
use serde::Deserialize;
use serde_json::Value;

/// EIP-7702's prefix of a delegation.
const DELEGATION: [u8; 3] = [0xef, 0x01, 0x00];
/// Holds the code of a contract that sends a call.
const SENDER_CODE: Address = Address::repeat_byte(0xc0);
/// EIP-7825.
const TRANSACTION_GAS: u64 = 1 << 24;

#[derive(Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Override {
    balance: Option<U256>,
    code: Option<alloy_primitives::Bytes>,
    #[serde(default)]
    state_diff: HashMap<H256, H256>,
}

impl Override {
    fn code(&self) -> Option<Code> {
        self.code.as_ref().map(|code| Code::from_bytecode(code.0.clone(), &NativeCrypto))
    }
}

#[derive(Clone)]
struct Overridden {
    state: StoreVmDatabase,
    accounts: HashMap<Address, Override>,
}

impl Overridden {
    fn code(&self, hash: H256) -> Option<Code> {
        self.accounts.values().filter_map(Override::code).find(|code| code.hash == hash)
    }
}

impl VmDatabase for Overridden {
    fn get_account_state(&self, address: Address) -> Result<Option<AccountState>, EvmError> {
        let stored = self.state.get_account_state(address)?;
        let Some(changes) = self.accounts.get(&address) else { return Ok(stored) };
        let mut account = stored.unwrap_or_default();
        account.balance = changes.balance.unwrap_or(account.balance);
        account.code_hash = changes.code().map_or(account.code_hash, |code| code.hash);
        if !changes.state_diff.is_empty() {
            // The EVM reads no slot of an account whose root is that of the empty trie.
            account.storage_root = H256::repeat_byte(1);
        }
        Ok(Some(account))
    }

    fn get_storage_slot(&self, address: Address, key: H256) -> Result<Option<U256>, EvmError> {
        match self.accounts.get(&address).and_then(|changes| changes.state_diff.get(&key)) {
            Some(value) => Ok(Some(U256::from_big_endian(value.as_bytes()))),
            None => self.state.get_storage_slot(address, key),
        }
    }

    fn get_account_code(&self, hash: H256) -> Result<Code, EvmError> {
        self.code(hash).map_or_else(|| self.state.get_account_code(hash), Ok)
    }

    fn get_code_metadata(&self, hash: H256) -> Result<CodeMetadata, EvmError> {
        let metadata = self.code(hash).map(|code| CodeMetadata { length: code.len() as u64 });
        metadata.map_or_else(|| self.state.get_code_metadata(hash), Ok)
    }

    fn get_block_hash(&self, number: u64) -> Result<H256, EvmError> {
        self.state.get_block_hash(number)
    }

    fn get_chain_config(&self) -> Result<ChainConfig, EvmError> {
        self.state.get_chain_config()
    }
}

/// A call, and the state on which it runs.
pub struct Call {
    transaction: GenericTransaction,
    header: BlockHeader,
    state: Overridden,
}

impl Call {
    /// Returns `None` if ethrex can answer these parameters itself.
    pub async fn parse(store: &Store, parameters: &[Value]) -> Result<Option<Self>, RpcErr> {
        let parameter = |index: usize, default: Value| parameters.get(index).cloned().unwrap_or(default);
        let block = BlockIdentifierOrHash::parse(parameter(1, "latest".into()), 1)?;
        let Some(header) = block.resolve_block_header(store).await? else { return Ok(None) };
        let transaction: GenericTransaction = serde_json::from_value(parameter(0, Value::Null))?;
        let accounts = serde_json::from_value(parameter(2, serde_json::json!({})))?;
        let mut state = Overridden { state: StoreVmDatabase::new(store.clone(), header.clone())?, accounts };

        // ethrex refuses a sender with code (EIP-3607), unless that code is a delegation.
        let sender = state.get_account_state(transaction.from)?.unwrap_or_default();
        let code = state.get_account_code(sender.code_hash)?.code().to_vec();
        if !code.is_empty() && !code.starts_with(&DELEGATION) {
            state.accounts.entry(SENDER_CODE).or_default().code = Some(code.into());
            let delegation = [&DELEGATION, SENDER_CODE.as_bytes()].concat();
            state.accounts.entry(transaction.from).or_default().code = Some(delegation.into());
        }
        Ok((parameters.len() > 2 || !state.accounts.is_empty()).then_some(Self { transaction, header, state }))
    }

    pub fn output(&self) -> Result<Value, RpcErr> {
        let mut evm = Evm::new_for_l1(self.state.clone(), Arc::new(NativeCrypto));
        match evm.simulate_tx_from_generic(&self.transaction, &self.header)? {
            ExecutionResult::Revert { output, .. } => Err(RpcErr::Revert { data: format!("0x{output:#x}") }),
            ExecutionResult::Halt { reason, gas_used } => Err(RpcErr::Halt { reason, gas_used }),
            success => Ok(format!("0x{:#x}", success.output()).into()),
        }
    }

    /// The least gas with which it succeeds.
    pub fn estimate(mut self) -> Result<Value, RpcErr> {
        let (mut fails, mut succeeds) = (0, self.transaction.gas.unwrap_or(TRANSACTION_GAS));
        self.transaction.gas = Some(succeeds);
        self.output()?;
        while fails + 1 < succeeds {
            let middle = fails.midpoint(succeeds);
            self.transaction.gas = Some(middle);
            *if self.output().is_ok() { &mut succeeds } else { &mut fails } = middle;
        }
        Ok(format!("{succeeds:#x}").into())
    }
}
