//! Runs the chains and submissions that `contracts/test/Forks.t.sol` writes, under the rules of any fork.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use revm::context::TxEnv;
use revm::context::result::{ExecutionResult, ResultGas};
use revm::context::tx::TxEnvBuilder;
use revm::database::{CacheDB, EmptyDB};
pub use revm::primitives::hardfork::SpecId;
use revm::primitives::{Address, B256, Bytes, TxKind, U256, address, keccak256};
use revm::state::{AccountInfo, Bytecode};
use revm::{Context, ExecuteEvm, MainBuilder, MainContext};
use serde::Deserialize;

/// The submitter in the contracts' tests.
const AGGREGATOR: Address = address!("000000000000000000000000000000000000a99e");

/// The gas price of replayed transactions, in wei.
pub const GAS_PRICE: u64 = 1_000_000_000;

/// The written chains and submissions.
pub struct Recorded {
    timestamp: U256,
    pub chain: u64,
    center: Address,
    states: BTreeMap<String, CacheDB<EmptyDB>>,
    /// The submissions, in order.
    pub submissions: Vec<Submission>,
}

/// One call of `submit`.
pub struct Submission {
    /// Its chain.
    pub state: String,
    /// The number of its operations.
    pub operations: u64,
    /// The number of operations that burn all their gas.
    pub burners: u64,
    /// Each one's `verificationGasLimit`.
    pub verification_gas: u64,
    /// The gas that the AttestationCenter requires for them.
    pub required: u64,
    /// Its calldata.
    pub data: Bytes,
}

/// A transaction that `writeCall` wrote, with its chain.
#[derive(Clone)]
pub struct Transaction {
    pub from: Address,
    pub to: Address,
    pub data: Bytes,
    pub value: U256,
    /// Number and time.
    block: (U256, U256),
    state: CacheDB<EmptyDB>,
}

impl Transaction {
    #[must_use]
    pub fn read(name: &str) -> Self {
        let line = text(&format!("{name}.call"));
        let [number, time, from, to, data] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("five words") };
        Self {
            from: from.parse().unwrap(),
            to: to.parse().unwrap(),
            data: data.parse().unwrap(),
            value: U256::ZERO,
            block: (number.parse().unwrap(), time.parse().unwrap()),
            state: database(&text(&format!("{name}.json"))),
        }
    }
}

/// The result of a submission.
#[derive(Debug)]
pub struct Outcome {
    /// Whether `submit` succeeded.
    pub ok: bool,
    /// The number of operations whose calls succeeded.
    pub executed: u64,
    /// Gas of the transaction.
    pub gas: ResultGas,
}

/// An account in the format of genesis files, with hexadecimal values.
#[derive(Deserialize)]
struct Account {
    nonce: String,
    balance: String,
    code: String,
    storage: BTreeMap<String, String>,
}

impl Recorded {
    /// Reads forge's output.
    #[must_use]
    pub fn read() -> Self {
        let facts = text("chain.txt");
        let facts: Vec<U256> = facts.split(' ').map(|number| number.parse().unwrap()).collect();
        let [timestamp, chain, center] = facts[..] else { panic!("three numbers") };
        let submissions: Vec<_> = text("submissions.txt").lines().map(Submission::read).collect();
        let names = submissions.iter().map(|submission| submission.state.clone());
        let states = names.map(|name| (name.clone(), database(&text(&format!("{name}.json"))))).collect();
        let center = Address::from_word(B256::from(center));
        Self { timestamp, chain: chain.to(), center, states, submissions }
    }

    /// Tries a submission with this gas under a fork's rules. The chain's state does not change.
    #[must_use]
    pub fn submit(&self, submission: &Submission, gas: u64, fork: SpecId) -> Outcome {
        let state = self.states[&submission.state].clone();
        let result = self.call(state, self.center, submission.data.clone(), gas, fork);
        let event = keccak256("UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)");
        // Words of its data: nonce, success, cost, gas.
        let worked = |data: &[u8]| data.get(63) == Some(&1);
        let executed = match &result {
            ExecutionResult::Success { logs, .. } => {
                logs.iter().filter(|log| log.topics().first() == Some(&event) && worked(&log.data.data)).count()
            }
            _ => 0,
        };
        Outcome { ok: result.is_success(), executed: executed as u64, gas: *result.gas() }
    }
}

impl Recorded {
    /// Runs code in a call with this gas under a fork's rules, and returns its result.
    #[must_use]
    pub fn run(&self, code: &[u8], gas: u64, fork: SpecId) -> U256 {
        let at = Address::with_last_byte(0xaa);
        let mut state = CacheDB::new(EmptyDB::new());
        state.insert_account_info(at, AccountInfo::from_bytecode(Bytecode::new_raw(code.to_vec().into())));
        let result = self.call(state, at, Bytes::new(), gas, fork);
        U256::from_be_slice(result.output().unwrap())
    }

    fn call(&self, state: CacheDB<EmptyDB>, to: Address, data: Bytes, gas: u64, fork: SpecId) -> ExecutionResult {
        let transaction = TxEnv::builder().caller(AGGREGATOR).kind(TxKind::Call(to)).data(data).gas_limit(gas);
        self.transact(state, (U256::from(1_000), self.timestamp), 0, transaction, fork)
    }

    /// Runs a transaction with this gas under a fork's rules. The chain's state does not change.
    #[must_use]
    pub fn replay(&self, transaction: &Transaction, gas: u64, fork: SpecId) -> ExecutionResult {
        self.replay_at(0, transaction, gas, fork)
    }

    /// The same in a block with this base fee, which is at most [`GAS_PRICE`].
    #[must_use]
    pub fn replay_at(&self, base_fee: u64, transaction: &Transaction, gas: u64, fork: SpecId) -> ExecutionResult {
        let Transaction { from, to, data, value, block, mut state } = transaction.clone();
        state.insert_account_info(from, AccountInfo { balance: U256::from(u64::MAX), ..AccountInfo::default() });
        let call = TxEnv::builder().caller(from).kind(TxKind::Call(to)).data(data).value(value);
        self.transact(state, block, base_fee, call.gas_price(GAS_PRICE.into()).gas_limit(gas), fork)
    }

    fn transact(
        &self,
        state: CacheDB<EmptyDB>,
        (number, timestamp): (U256, U256),
        base_fee: u64,
        transaction: TxEnvBuilder,
        fork: SpecId,
    ) -> ExecutionResult {
        let context = Context::mainnet()
            .with_db(state)
            .modify_cfg_chained(|rules| {
                rules.set_spec_and_mainnet_gas_params(fork);
                rules.chain_id = self.chain;
                rules.disable_nonce_check = true;
            })
            .modify_block_chained(|block| {
                block.timestamp = timestamp;
                block.number = number;
                block.basefee = base_fee;
                block.gas_limit = 60_000_000;
            });
        let transaction = transaction.chain_id(Some(self.chain));
        context.build_mainnet().transact(transaction.build().unwrap()).unwrap().result
    }
}

impl Submission {
    fn read(line: &str) -> Self {
        let mut words = line.split(' ');
        let mut next = || words.next().unwrap();
        Self {
            state: next().to_owned(),
            operations: next().parse().unwrap(),
            burners: next().parse().unwrap(),
            verification_gas: next().parse().unwrap(),
            required: next().parse().unwrap(),
            data: next().parse().unwrap(),
        }
    }
}

fn text(name: &str) -> String {
    // Tests run in their package's directory, two levels below the root.
    let path = Path::new("../../contracts/cache/forks").join(name);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}; run `make forks`", path.display()))
}

fn database(alloc: &str) -> CacheDB<EmptyDB> {
    let accounts: BTreeMap<String, Account> = serde_json::from_str(alloc).unwrap();
    let mut database = CacheDB::new(EmptyDB::new());
    let number = |text: &str| -> U256 { text.parse().unwrap() };
    for (address, account) in accounts {
        let address: Address = address.parse().unwrap();
        let code = Bytecode::new_raw(account.code.parse().unwrap());
        let info = AccountInfo {
            nonce: number(&account.nonce).to(),
            balance: number(&account.balance),
            ..AccountInfo::from_bytecode(code)
        };
        database.insert_account_info(address, info);
        for (slot, value) in account.storage {
            database.insert_account_storage(address, number(&slot), number(&value)).unwrap();
        }
    }
    database
}
