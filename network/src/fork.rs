//! A local fork of a chain, on which transactions run before they are sent. Its methods block on the node.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, TxKind, U64, U256};
use ditto_chain::{Answer, Header, LATEST, OtherUsers, Request, Rpc, RpcError, StoragePrice, at};
use ditto_tx::sender::TRANSACTION_GAS;
use revm::bytecode::Bytecode;
use revm::context::result::{EVMError, ExecutionResult};
use revm::context::{Context, TxEnv};
use revm::database::CacheDB;
use revm::handler::MainnetContext;
use revm::primitives::hardfork::SpecId;
use revm::state::{AccountInfo, EvmState};
use revm::{Database, DatabaseCommit, DatabaseRef, ExecuteEvm, MainBuilder};
use serde::de::DeserializeOwned;
use tokio::runtime::Handle;

use crate::error::{Error, Result};

/// Ethereum's block time. Only contracts there count delays in blocks.
pub const BLOCK_SECONDS: u64 = 12;
/// Ethereum's limit before Glamsterdam, which only raises it.
const BLOCK_GAS: u64 = 60_000_000;

/// Arbitrum's precompile for its own block numbers. Nodes report an invalid instruction as its code.
pub const ARB_SYS: Address = Address::with_last_byte(0x64);
/// The code of [`ARB_SYS`] on the fork, whose `NUMBER` is the chain's own: `NUMBER, PUSH0, MSTORE, PUSH1 32, PUSH0,
/// RETURN`.
const BLOCK_NUMBER: [u8; 7] = [0x43, 0x5f, 0x52, 0x60, 32, 0x5f, 0xf3];

/// A contract's settings are in its first slots, so this many are read together.
const FIRST_SLOTS: usize = 16;

/// A chain's state at one block.
#[derive(Clone)]
pub struct Remote {
    pub rpc: Arc<Rpc>,
    pub head: Header,
}

impl Remote {
    pub fn request<T: DeserializeOwned>(&self, request: Request) -> Result<T, RpcError> {
        Handle::current().block_on(self.rpc.ask_for(request))
    }

    pub(crate) fn request_all(&self, requests: Vec<Request>) -> Vec<Answer> {
        Handle::current().block_on(self.rpc.ask_all(requests))
    }

    /// The requests for an account's code, nonce and balance.
    pub(crate) fn account_requests(&self, address: Address) -> [Request; 3] {
        [Request::code, Request::nonce, Request::balance].map(|request| request(address, at(self.head.hash)))
    }

    /// The chain's price of storage, or the usual one if the node cannot measure it.
    pub fn storage_price(&self) -> StoragePrice {
        Handle::current().block_on(self.rpc.storage_price(self.head.hash)).unwrap_or(StoragePrice::CHEAP)
    }

    pub fn balance(&self, account: Address) -> Result<U256, RpcError> {
        self.request(Request::balance(account, at(self.head.hash)))
    }

    pub fn code(&self, account: Address) -> Result<Bytes, RpcError> {
        self.request(Request::code(account, at(self.head.hash)))
    }
}

impl DatabaseRef for Remote {
    type Error = Error;

    fn basic_ref(&self, address: Address) -> Result<Option<AccountInfo>> {
        let mut answers = self.request_all(self.account_requests(address).into()).into_iter();
        let code: Bytes = self.rpc.decode(answers.next())?;
        let nonce: U64 = self.rpc.decode(answers.next())?;
        let balance = self.rpc.decode(answers.next())?;
        let code = if address == ARB_SYS && !code.is_empty() { BLOCK_NUMBER.into() } else { code };
        let code = Bytecode::new_raw_checked(code)
            .map_err(|error| Error::Simulation(format!("the code of {address}: {error}")))?;
        Ok(Some(AccountInfo::new(balance, nonce.to(), code.hash_slow(), code)))
    }

    fn code_by_hash_ref(&self, hash: B256) -> Result<Bytecode> {
        Err(Error::Simulation(format!("code {hash} was not loaded with its account")))
    }

    fn storage_ref(&self, address: Address, slot: U256) -> Result<U256> {
        let read = |slot| Request::storage(address, slot, at(self.head.hash));
        let index: usize = slot.saturating_to();
        if index >= FIRST_SLOTS {
            return Ok(self.request(read(slot))?);
        }
        let answers = self.request_all((0..FIRST_SLOTS).map(|slot| read(U256::from(slot))).collect());
        Ok(self.rpc.decode(answers.into_iter().nth(index))?)
    }

    fn block_hash_ref(&self, number: u64) -> Result<B256> {
        Ok(self.request::<Header>(Request::block(number))?.hash)
    }
}

/// A transaction to simulate.
#[derive(Clone, Default)]
pub struct Message {
    pub from: Address,
    pub to: Address,
    pub value: U256,
    pub data: Bytes,
    /// Seconds after the fork's block at which it runs.
    pub after: u64,
}

/// The uncommitted result of a transaction.
pub struct Outcome {
    pub result: ExecutionResult,
    state: EvmState,
}

impl Outcome {
    pub fn changes_storage(&self) -> bool {
        self.state.values().any(|account| account.changed_storage_slots().next().is_some())
    }
}

#[derive(Clone)]
pub struct Fork {
    db: CacheDB<Remote>,
    modified: bool,
}

impl Fork {
    /// Forks at the latest block.
    pub fn new(rpc: &Rpc) -> Result<Self> {
        let rpc = rpc.sharing(OtherUsers::None);
        let head = Handle::current().block_on(rpc.header(LATEST))?;
        Ok(Self { db: CacheDB::new(Remote { rpc, head }), modified: false })
    }

    pub fn remote(&self) -> &Remote {
        &self.db.db
    }

    pub fn code(&mut self, address: Address) -> Result<Bytes> {
        let code = self.db.basic(address)?.and_then(|account| account.code);
        Ok(code.map_or_default(|code| code.original_bytes()))
    }

    /// Returns a call's output, or `None` if it reverts.
    pub fn view(&mut self, to: Address, data: Bytes, after: u64) -> Result<Option<Bytes>> {
        if self.modified || after > 0 {
            let result = self.run(&Message { to, data, after, ..Message::default() })?.result;
            return Ok(if result.is_success() { result.output().cloned() } else { None });
        }
        // One request, instead of one for each storage slot.
        match self.remote().request(Request::call(to, &data, self.remote().head.hash)) {
            Ok(output) => Ok(Some(output)),
            Err(RpcError::Reverted(_)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Runs a transaction with free gas. The sender may be a contract.
    pub fn run(&mut self, message: &Message) -> Result<Outcome> {
        let chain = self.remote().rpc.chain();
        let head = self.remote().head;
        let balance = self.db.basic(message.from)?.unwrap_or_default().balance;
        if balance < message.value {
            return Err(Error::Funds { sender: message.from, chain, balance, needed: message.value });
        }
        // Under EIP-8037, gas beyond the cap pays for storage and code.
        let (spec, gas_limit) = match head.block_access_list_hash {
            Some(_) => (SpecId::AMSTERDAM, BLOCK_GAS),
            None => (SpecId::OSAKA, TRANSACTION_GAS),
        };
        let mut context: MainnetContext<_> = Context::new(&mut self.db, spec);
        context.cfg.chain_id = chain;
        context.cfg.disable_nonce_check = true;
        context.cfg.disable_eip3607 = true;
        context.block.number = U256::from(head.number + message.after / BLOCK_SECONDS);
        context.block.timestamp = U256::from(head.timestamp.saturating_add(message.after));
        let transaction = TxEnv {
            caller: message.from,
            kind: TxKind::Call(message.to),
            value: message.value,
            data: message.data.clone(),
            gas_limit,
            chain_id: Some(chain),
            ..TxEnv::default()
        };
        match context.build_mainnet().transact(transaction) {
            Ok(done) => Ok(Outcome { result: done.result, state: done.state }),
            Err(EVMError::Database(error)) => Err(error),
            Err(error) => Err(Error::Simulation(error.to_string())),
        }
    }

    pub fn commit(&mut self, outcome: Outcome) {
        self.db.commit(outcome.state);
        self.modified = true;
    }
}
