//! `eth_call` on the node's state, executed by a newer release of ethrex's EVM.
//!
//! The node's own method has no state overrides, refuses contracts as senders, and follows a draft of Glamsterdam.

use std::collections::HashMap;
use std::sync::Arc;

use ethrex_blockchain::vm::StoreVmDatabase;
use ethrex_common::{Address, H256, U256};
use ethrex_rpc::RpcErr;
use ethrex_rpc::types::block_identifier::BlockIdentifierOrHash;
use ethrex_storage::Store;
use ethrex_vm::VmDatabase as _;
use newer_common::types::{AccountState, BlockHeader, ChainConfig, Code, CodeMetadata, GenericTransaction};
use newer_crypto::NativeCrypto;
use newer_vm::backends::ExecutionGasCap;
use newer_vm::{Evm, EvmError, ExecutionResult, VmDatabase};
use serde::Deserialize;
use serde_json::{Value, from_value, json, to_value};

/// EIP-7825.
const TRANSACTION_GAS: u64 = 1 << 24;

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
struct State {
    stored: StoreVmDatabase,
    overrides: HashMap<Address, Override>,
    config: ChainConfig,
}

fn unreadable(error: ethrex_vm::EvmError) -> EvmError {
    EvmError::DB(error.to_string())
}

impl VmDatabase for State {
    fn get_account_state(&self, address: Address) -> Result<Option<AccountState>, EvmError> {
        let stored = self.stored.get_account_state(address).map_err(unreadable)?.map(|account| AccountState {
            nonce: account.nonce,
            balance: account.balance,
            storage_root: account.storage_root,
            code_hash: account.code_hash,
        });
        let Some(changes) = self.overrides.get(&address) else { return Ok(stored) };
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
        match self.overrides.get(&address).and_then(|changes| changes.state_diff.get(&key)) {
            Some(value) => Ok(Some(U256::from_big_endian(value.as_bytes()))),
            None => self.stored.get_storage_slot(address, key).map_err(unreadable),
        }
    }

    fn get_account_code(&self, hash: H256) -> Result<Code, EvmError> {
        if let Some(code) = self.overrides.values().filter_map(Override::code).find(|code| code.hash == hash) {
            return Ok(code);
        }
        let stored = self.stored.get_account_code(hash).map_err(unreadable)?;
        Ok(Code::from_bytecode_unchecked(stored.code().to_vec().into(), hash))
    }

    fn get_code_metadata(&self, hash: H256) -> Result<CodeMetadata, EvmError> {
        Ok(CodeMetadata { length: self.get_account_code(hash)?.len() as u64 })
    }

    fn get_block_hash(&self, number: u64) -> Result<H256, EvmError> {
        self.stored.get_block_hash(number).map_err(unreadable)
    }

    fn get_chain_config(&self) -> Result<ChainConfig, EvmError> {
        Ok(self.config)
    }
}

/// A call, and the state on which it runs.
pub struct Call {
    transaction: GenericTransaction,
    header: BlockHeader,
    state: State,
}

impl Call {
    /// Returns `None` for an unknown block.
    pub async fn parse(store: &Store, parameters: &[Value]) -> Result<Option<Self>, RpcErr> {
        let parameter = |index: usize, default: Value| parameters.get(index).cloned().unwrap_or(default);
        let block = BlockIdentifierOrHash::parse(parameter(1, json!("latest")), 1)?;
        let Some(header) = block.resolve_block_header(store).await? else { return Ok(None) };
        let state = State {
            stored: StoreVmDatabase::new(store.clone(), header.clone())?,
            overrides: from_value(parameter(2, json!({})))?,
            config: from_value(to_value(store.get_chain_config())?)?,
        };
        Ok(Some(Self {
            transaction: from_value(parameter(0, Value::Null))?,
            header: from_value(to_value(header)?)?,
            state,
        }))
    }

    pub fn is_from_contract(&self) -> bool {
        let sender = self.state.get_account_state(self.transaction.from).ok().flatten();
        sender.is_some_and(|sender| sender.code_hash != AccountState::default().code_hash)
    }

    pub fn output(&self) -> Result<Value, RpcErr> {
        let mut evm = Evm::new_for_l1(self.state.clone(), Arc::new(NativeCrypto));
        // As in a transaction, gas beyond the cap pays only for storage after Glamsterdam.
        let result = evm.simulate_tx_from_generic(&self.transaction, &self.header, ExecutionGasCap::Enforced);
        match result.map_err(|error| RpcErr::Vm(error.to_string()))? {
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
