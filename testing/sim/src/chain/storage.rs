//! The chain's state as an EVM sees it, so that operators can mirror it. Endpoints run the operators' own loaders on it.
//!
//! The contracts that sleeping workflows watch have bytecode for that one view function. It must answer as
//! [`Chain::call`] does, or the operators' rechecks fail the seed.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use alloy::eips::eip2935::HISTORY_STORAGE_ADDRESS;
use alloy::primitives::{Address, B256, Bytes, U256, address, hex, keccak256};
use ditto_chain::bindings::curators;
use ditto_evm::{Account, Call, Code, Fork, Limits, Outcome, Rules};
use serde_json::{Value, json};

use super::token::TOKEN;
use super::{Block, Chain, GAUGE, Terms};

/// Returns slot 0.
const GAUGE_CODE: &[u8] = &hex!("5f545f5260205ff3");
/// `balanceOf(account)` returns the slot with that number. Longer calls run [`REGISTRY_CODE`].
const ENTRY_POINT_CODE: &[u8] = &hex!("36602414600d57" "600243034000" "5b600435545f5260205ff3");
/// `sessionOf(account, key)` returns the key, the account's slot, zero, and the slot with the key's inverted bits.
const MODULE_CODE: &[u8] = &hex!("6024355f52" "60043554602052" "6024351954606052" "60805ff3");
/// Reads a block's hash, which leaves the call to the endpoint.
const REGISTRY_CODE: &[u8] = &hex!("600243034000");
/// The addresses at which operators place their loader, and their probe of the EVM's rules.
const LOADER: Address = address!("d177000000000000000000000000000000000003");
const READER: Address = address!("d177000000000000000000000000000000000004");
const PROBE: Address = address!("d177000000000000000000000000000000000005");

/// A block's state at an endpoint.
pub(super) struct Storage<'a> {
    pub terms: &'a Terms,
    pub block: &'a Block,
    /// Whether it returns false balances.
    pub lies: bool,
}

impl Storage<'_> {
    fn codes(&self) -> [(Address, &'static [u8]); 7] {
        let contracts = self.terms.contracts;
        [
            (GAUGE, GAUGE_CODE),
            (contracts.entry_point, ENTRY_POINT_CODE),
            (contracts.validator_module, MODULE_CODE),
            (contracts.registry, REGISTRY_CODE),
            (TOKEN, REGISTRY_CODE),
            (curators::ADDRESS, REGISTRY_CODE),
            (HISTORY_STORAGE_ADDRESS, REGISTRY_CODE),
        ]
    }

    pub(super) fn code_at(&self, address: Address) -> Option<&'static [u8]> {
        self.codes().into_iter().find(|(at, _)| *at == address).map(|(_, code)| code)
    }

    pub(super) fn balance(&self, account: Address) -> U256 {
        if self.block.state.drained.contains(&account) {
            return U256::ZERO;
        }
        Chain::balance(self.block, account) + if self.lies { super::LIE } else { U256::ZERO }
    }

    /// Runs an `eth_call` if it is a loader's, a plain read's or a probe's.
    pub(super) fn load(&self, to: Address, params: &Value) -> Option<Bytes> {
        // The probe takes long, and its result depends on nothing but the rules.
        static PROBED: OnceLock<Option<Bytes>> = OnceLock::new();
        let call = [LOADER, READER, PROBE].contains(&to).then(|| Call::read(&params.to_string()))?.ok()?;
        if to == PROBE { PROBED.get_or_init(|| self.run(&call)).clone() } else { self.run(&call) }
    }

    fn run(&self, call: &Call) -> Option<Bytes> {
        let header = ditto_evm::Block::read(self.block.header.strip_prefix("\"result\":")?)?;
        let rules = Rules::anvil(self.terms.network.target_chain, Fork::Osaka);
        match ditto_evm::call(call, &header, rules, self, &Limits::default()) {
            Outcome::Returned(returned) => Some(returned),
            _ => None,
        }
    }

    /// The slots that the block wrote, as `prestateTracer` lists them.
    pub(super) fn trace(&self, parent: &Block) -> Value {
        let (before, after, contracts) = (&parent.state, &self.block.state, self.terms.contracts);
        let mut written: BTreeMap<Address, BTreeMap<B256, U256>> = BTreeMap::new();
        let gauge = (before.gauge != after.gauge).then_some((GAUGE, &Address::ZERO));
        let deposits = before.drained.symmetric_difference(&after.drained).map(|of| (contracts.entry_point, of));
        let sessions = before.paused.symmetric_difference(&after.paused).map(|of| (contracts.validator_module, of));
        for (contract, key) in gauge.into_iter().chain(deposits).chain(sessions) {
            let value = ditto_evm::State::slot(self, contract, key.into_word().into()).unwrap_or_default();
            written.entry(contract).or_default().insert(key.into_word(), value);
        }
        for (slot, next) in &after.lane_slots {
            if before.lane_slots.get(slot) != Some(next) {
                written.entry(contracts.entry_point).or_default().insert((*slot).into(), U256::from(*next));
            }
        }
        let post: BTreeMap<_, _> = written.into_iter().map(|(at, slots)| (at, json!({ "storage": slots }))).collect();
        json!([{ "result": { "pre": {}, "post": post } }])
    }
}

impl ditto_evm::State for Storage<'_> {
    fn account(&self, address: Address) -> Option<Account> {
        // The probe's result depends on which accounts exist.
        if [LOADER, READER, PROBE].contains(&address) || address.starts_with(&[0; 18]) {
            return Some(Account::default());
        }
        let code = self.code_at(address).unwrap_or_default();
        Some(Account { nonce: Some(1), balance: self.balance(address), code_hash: keccak256(code) })
    }

    fn code(&self, hash: B256) -> Option<Code> {
        let code = self.codes().into_iter().map(|(_, code)| code).find(|code| keccak256(code) == hash);
        Some(Code::new(code.unwrap_or_default().into()))
    }

    fn slot(&self, address: Address, slot: U256) -> Option<U256> {
        let (state, contracts) = (&self.block.state, self.terms.contracts);
        let named = |slot: U256| Address::from_word(slot.into());
        Some(match address {
            GAUGE => U256::from(state.gauge),
            // A nonce's slot is a hash, and a deposit's an address.
            _ if address == contracts.entry_point && slot.bit_len() > 160 => {
                U256::from(state.lane_slots.get(&slot).copied().unwrap_or_default())
            }
            _ if address == contracts.entry_point => state.deposit(named(slot)),
            _ if address != contracts.validator_module => U256::ZERO,
            _ if slot.bit(255) => (self.terms.policy)(named(!slot)).into(),
            _ => U256::from(state.opens(named(slot))),
        })
    }

    fn block_hash(&self, _number: u64) -> Option<B256> {
        Some(B256::ZERO)
    }
}
