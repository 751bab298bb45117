//! Gives workflows pasts that would take minutes or months to happen. The network's nodes must have ended, because the
//! chain's time runs ahead of theirs.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, Bytes, U64, U256, keccak256};
use alloy::providers::Provider;
use alloy::rpc::client::BatchRequest;
use alloy::rpc::types::TransactionReceipt;
use alloy::sol_types::{SolCall, SolEvent, SolStruct, SolValue};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::hook::DittoHook::handoverCall;
use ditto_chain::bindings::registry::WorkflowRegistry::{
    Workflow, WorkflowPublished, cancelCall, codeOfCall, publishCall, publishCodeCall, workflowOfCall,
};
use ditto_devnet::anvil::CHAIN_ID;
use ditto_evaluator::{Key, Part, Trailer};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::task::{Occurrence, Share, Task, WorkflowId};
use ditto_protocol::userop::{ConsentTerms, UserOperation, lane_key};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account::execute;
use ditto_workflow::registry::options::{MAX_REPLACES, Options};
use futures::future::try_join_all;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::harness::Devnet;

/// The storage slots of the validator module's `SpentOccurrences.Set`, and that library's constants.
const BITMAP: u64 = 5;
const HEADS: u64 = 6;
const PAGES: u64 = 7;
const BITS: usize = 23;
const PAGE: usize = 10;
const GAP: usize = 64;

const TRANSACTION_GAS: u64 = 8_000_000;
const GWEI: u128 = 1_000_000_000;
/// Requests in one batch.
const BATCH: usize = 1_000;

alloy::sol! {
    function transfer(address to, uint256 amount);
}

/// A workflow that pays one unit of the demo token in every slot.
pub struct Payer {
    id: WorkflowId,
    published: Workflow,
    payee: Address,
    /// Whether its script returns the payment as a list's item.
    has_list: bool,
    /// The operations that it has executed.
    sequence: u64,
}

/// A chain that mines a block for each transaction, one second after the previous one.
pub struct Pasts<'a>(&'a Devnet);

impl<'a> Pasts<'a> {
    pub fn new(devnet: &'a Devnet) -> Self {
        let pasts = Self(devnet);
        devnet.wait(devnet.network.chain.stop_mining()).unwrap();
        pasts.tell("anvil_setBlockTimestampInterval", json!([1]));
        pasts.tell("evm_setAutomine", json!([true]));
        let contracts = devnet.network.contracts;
        for sender in [contracts.attestation_center, contracts.entry_point] {
            pasts.tell("anvil_setBalance", json!([sender, U256::from(u128::MAX)]));
            pasts.tell("anvil_impersonateAccount", json!([sender]));
        }
        pasts
    }

    /// Replaces a version by a copy whose code has a further comment, and returns the copy.
    pub fn edit(&self, id: WorkflowId) -> WorkflowId {
        let contracts = self.0.network.contracts;
        let old = self.read_registry(&workflowOfCall { id });
        let code = Bytes::from([&self.read_registry(&codeOfCall { codeHash: old.codeHash })[..], b"\n//"].concat());
        let args = str::from_utf8(&old.args).unwrap();
        let mut options = Options::read(args).unwrap();
        options.replaces.insert(0, id);
        options.replaces.truncate(MAX_REPLACES);
        let args = options.write(args).unwrap().into_bytes().into();
        let (account, workflow) = (old.account, Workflow { codeHash: keccak256(&code), args, ..old });
        let calls = [
            publishCodeCall { code }.abi_encode(),
            cancelCall { id }.abi_encode(),
            publishCall { workflow }.abi_encode(),
        ];
        let data = execute(&calls.map(|data| call(contracts.registry, data)));
        events::<WorkflowPublished>(&self.send(contracts.entry_point, account, &data)).next().unwrap().id
    }

    pub fn payer(&self, id: WorkflowId, payee: Address, has_list: bool) -> Payer {
        Payer { id, published: self.read_registry(&workflowOfCall { id }), payee, has_list, sequence: 0 }
    }

    /// Executes the workflows in each of the next slots. As in `workflow test`, the hook gets no certificate.
    pub fn run(&self, payers: &mut [Payer], slots: u64) {
        let network = &self.0.network;
        let (attestation_center, entry_point) = (network.contracts.attestation_center, network.contracts.entry_point);
        let domain = SigningDomain { chain_id: CHAIN_ID, attestation_center, entry_point };
        let first = self.next_slot();
        for slot in first..first + slots {
            // The slot's pin, which its operations must follow.
            self.tell("evm_mine", json!([network.config.schedule().start_seconds(slot)]));
            let tasks = Vec::from_iter(payers.iter_mut().map(|payer| self.task(payer, slot)));
            let operations = Vec::from_iter(tasks.iter().map(Task::packed));
            let consents = Vec::from_iter(tasks.iter().map(|task| domain.consent(task).eip712_hash_struct()));
            let arguments = (operations, consents, network.submitter.address()).abi_encode_params();
            let handover = [&handoverCall::SELECTOR[..], &arguments].concat();
            let receipt = self.send(attestation_center, network.contracts.hook, &handover.into());
            let successes = events::<UserOperationEvent>(&receipt).filter(|event| event.success).count();
            assert_eq!(successes, tasks.len(), "{receipt:#?}");
        }
    }

    /// Skips slots, and marks the workflows as executed in each of them. These runs have no logs.
    pub fn skip(&self, payers: &[Payer], slots: u64) {
        let (network, first) = (&self.0.network, self.next_slot());
        let module = network.contracts.validator_module;
        let writes = Vec::from_iter(payers.iter().flat_map(|payer| {
            spent_words(payer.id, first..first + slots).into_iter().map(|((mapping, key), word)| {
                let place = keccak256((payer.published.account, keccak256((key, mapping).abi_encode())).abi_encode());
                (module, place, B256::from(word))
            })
        }));
        for writes in writes.chunks(BATCH) {
            let mut batch = BatchRequest::new(self.0.provider().client());
            let answers = writes.iter().map(|write| batch.add_call::<_, bool>("anvil_setStorageAt", write).unwrap());
            let answers = Vec::from_iter(answers);
            self.0.wait(async { batch.send().await }).unwrap();
            self.0.wait(try_join_all(answers)).unwrap();
        }
        self.tell("evm_mine", json!([network.config.schedule().start_seconds(first + slots) - 1]));
    }

    fn task(&self, payer: &mut Payer, slot: Slot) -> Task {
        let network = &self.0.network;
        let occurrence = Occurrence { workflow: payer.id, slot };
        let payment = call(network.demo.token, transferCall { to: payer.payee, amount: U256::ONE }.abi_encode());
        let executed = vec![Key::new(&payer.payee.to_string())];
        let part = Part { due: slot, first: slot, is_counted: true, executed, ..Part::default() };
        let trailer = Trailer { part: payer.has_list.then_some(part), ..Trailer::default() };
        let lane = lane_key(network.contracts.validator_module, occurrence.workflow_lane());
        let op = UserOperation {
            sender: payer.published.account,
            nonce: (lane << 64) | U256::from(payer.sequence),
            call_data: [execute(&[payment]), trailer.encode()].concat().into(),
            verification_gas: occurrence.marked_gas(300_000),
            call_gas: 150_000,
            pre_verification_gas: 50_000,
            max_fee: 3 * GWEI,
            max_priority_fee: GWEI,
            paymaster: None,
        };
        payer.sequence += 1;
        let terms = ConsentTerms {
            session_key: payer.published.sessionKey,
            valid_after: network.config.schedule().start_seconds(slot),
            valid_until: network.config.valid_until(slot),
            share: Share::Whole,
        };
        Task { occurrence, op, terms, evidence: Vec::new(), inputs: Vec::new(), run: B256::ZERO }
    }

    /// The first slot that begins after the latest block.
    fn next_slot(&self) -> Slot {
        let head = self.0.wait(async { self.0.provider().get_block(BlockId::latest()).await }).unwrap().unwrap();
        self.0.network.config.schedule().slot_at_ms(head.header.timestamp * 1_000).unwrap() + 1
    }

    fn read_registry<C: SolCall>(&self, call: &C) -> C::Return {
        let request = json!({ "to": self.0.network.contracts.registry, "data": Bytes::from(call.abi_encode()) });
        C::abi_decode_returns(&self.ask::<Bytes>("eth_call", json!([request, "latest"]))).unwrap()
    }

    fn send(&self, from: Address, to: Address, data: &Bytes) -> TransactionReceipt {
        let transaction = json!({ "from": from, "to": to, "data": data, "gas": U64::from(TRANSACTION_GAS) });
        let receipt: TransactionReceipt = self.ask("eth_sendTransactionSync", json!([transaction]));
        assert!(receipt.status(), "{receipt:#?}");
        receipt
    }

    fn tell(&self, method: &'static str, params: Value) {
        self.ask::<Value>(method, params);
    }

    /// Unlike [`super::chain::ask`], this starts no process.
    fn ask<T: DeserializeOwned>(&self, method: &'static str, params: Value) -> T {
        serde_json::from_value(self.0.wait(self.0.provider().raw_request(method.into(), params)).unwrap()).unwrap()
    }
}

fn call(to: Address, data: Vec<u8>) -> Call {
    Call { to: to.into(), value: [0; 32], data }
}

fn events<E: SolEvent>(receipt: &TransactionReceipt) -> impl Iterator<Item = E> {
    receipt.logs().iter().filter_map(|log| E::decode_log_data(log.data()).ok())
}

/// The module's words for a workflow that has run in these slots, by mapping and key.
fn spent_words(workflow: WorkflowId, slots: Range<Slot>) -> BTreeMap<(u64, U256), U256> {
    assert!(slots.end <= 1 << BITS, "the slots must be in the first span");
    let base = Occurrence { workflow, slot: 0 }.number();
    let mut bitmap = vec![U256::ZERO; usize::try_from(slots.end / 256 + 1).unwrap()];
    let mut words = BTreeMap::new();
    let mut head = U256::ZERO;
    for (index, slot) in slots.enumerate() {
        if !index.is_multiple_of(GAP) {
            let slot = usize::try_from(slot).unwrap();
            bitmap[slot / 256].set_bit(slot % 256, true);
            continue;
        }
        let length = index / GAP + 1;
        let entries = ((head << BITS) | U256::from(slot)) & ((U256::ONE << (PAGE * BITS)) - U256::ONE);
        head = (U256::from(length) << (PAGE * BITS)) | entries;
        if length.is_multiple_of(PAGE) {
            words.insert((PAGES, base + U256::from(length / PAGE - 1)), head);
        }
    }
    words.insert((HEADS, base >> BITS), head);
    words.extend(bitmap.into_iter().enumerate().map(|(index, bits)| ((BITMAP, (base >> 8) + U256::from(index)), bits)));
    words
}
