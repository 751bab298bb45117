//! `eth_call` with geth's third parameter, executed by ethrex's EVM.

use std::collections::HashMap;
use std::sync::Arc;

use ethrex_blockchain::vm::StoreVmDatabase;
use ethrex_common::types::{AccountState, ChainConfig, Code, CodeMetadata};
use ethrex_common::{Address, H256, U256};
use ethrex_crypto::NativeCrypto;
use ethrex_rpc::RpcErr;
use ethrex_rpc::types::block_identifier::BlockIdentifierOrHash;
use ethrex_storage::Store;
use ethrex_vm::{Evm, EvmError, ExecutionResult, VmDatabase};
use serde::Deserialize;
use serde_json::Value;

#[derive(Clone, Deserialize)]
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

pub async fn call(store: &Store, call: &Value, block: &Value, accounts: &Value) -> Result<Value, RpcErr> {
    let block = BlockIdentifierOrHash::parse(block.clone(), 1)?;
    // As ethrex answers for an unknown block.
    let Some(header) = block.resolve_block_header(store).await? else { return Ok(Value::Null) };
    let state = StoreVmDatabase::new(store.clone(), header.clone())?;
    let state = Overridden { state, accounts: serde_json::from_value(accounts.clone())? };
    let mut evm = Evm::new_for_l1(state, Arc::new(NativeCrypto));
    match evm.simulate_tx_from_generic(&serde_json::from_value(call.clone())?, &header)? {
        ExecutionResult::Revert { output, .. } => Err(RpcErr::Revert { data: format!("0x{output:#x}") }),
        ExecutionResult::Halt { reason, gas_used } => Err(RpcErr::Halt { reason, gas_used }),
        success => Ok(format!("0x{:#x}", success.output()).into()),
    }
}
