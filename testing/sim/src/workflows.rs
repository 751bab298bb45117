//! The published workflows: when they are due, and the outcomes of their scripts.
//!
//! Every script reads one balance, which differs in every block, and calls one target with it. So an operator that
//! reads at another block, or gets a false balance, computes another operation. Some scripts have nothing to do,
//! some throw, and some calls revert when they execute.

use alloy::primitives::{Address, Bytes, FixedBytes, U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::registry::WorkflowRegistry::{Trigger, Workflow};
use ditto_sandbox::{Call, Outcome};
use ditto_workflow::policy::{Policy, Rule};
use ditto_workflow::registry::triggers::{
    Comparison, Condition, EventFilter, KIND_CONDITION, KIND_EVENT, KIND_INTERVAL, Reading,
};

use crate::chain::{BELL, GAUGE, REVERTS, SOURCE, TARGET, rings};
use crate::random::mix;

/// The contract that all workflows call.
pub const PAYEE: Address = Address::repeat_byte(0x7a);
/// The usual session key, and one whose policy allows only five times the initial base fee.
pub const SESSION: Address = Address::repeat_byte(0x5e);
pub const FRUGAL_SESSION: Address = Address::repeat_byte(0x5f);
const SELECTOR: [u8; 4] = [1, 2, 3, 4];
/// The gauge's least value at which a condition holds: it does half of the time.
const LEAST: u64 = 2;

/// The triggers of some workflows in a network, besides intervals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Triggers {
    /// Some wait for events.
    pub events: bool,
    /// Some have a condition.
    pub conditions: bool,
    /// Some read a second chain.
    pub source: bool,
}

impl Triggers {
    /// Whether a workflow runs for events. It has no schedule then.
    #[must_use]
    pub fn wants_events(&self, id: u64) -> bool {
        self.events && id % 4 == 2
    }

    /// Whether a workflow has a condition.
    #[must_use]
    pub fn has_condition(&self, id: u64) -> bool {
        self.conditions && id % 4 == 3
    }

    /// Whether a workflow's script checks that condition itself, and otherwise returns nothing.
    #[must_use]
    pub fn reads_gauge(&self, id: u64) -> bool {
        self.conditions && id.is_multiple_of(4)
    }

    /// The chain that a workflow reads.
    #[must_use]
    pub fn chain(&self, id: u64) -> u64 {
        if self.source && id % 3 != 1 { SOURCE } else { TARGET }
    }

    /// A workflow.
    ///
    /// # Errors
    /// When the product refuses its triggers.
    pub fn workflow(&self, id: u64) -> Result<Workflow, String> {
        let chain_id = self.chain(id);
        let mut triggers = Vec::new();
        if self.wants_events(id) {
            let filter = EventFilter { chain_id, emitter: BELL, signature: rings(), topics: Vec::new() };
            triggers.push(Trigger { kind: KIND_EVENT, data: filter.published()?.into() });
        } else {
            triggers.push(Trigger { kind: KIND_INTERVAL, data: rhythm(id).abi_encode().into() });
        }
        if self.has_condition(id) {
            let condition = Condition {
                chain_id,
                target: GAUGE,
                data: Bytes::from_static(&SELECTOR),
                position: 0,
                reading: Reading::Unsigned,
                comparison: Comparison::GreaterThanOrEqual,
                operands: vec![U256::from(LEAST).to_be_bytes::<32>().into()],
            };
            triggers.push(Trigger { kind: KIND_CONDITION, data: condition.published()?.into() });
        }
        Ok(Workflow {
            account: account(id),
            codeHash: keccak256(code()),
            sessionKey: SESSION,
            triggers,
            args: Bytes::from_static(b"{}"),
            validAfter: Default::default(),
            validUntil: Default::default(),
        })
    }
}

/// A workflow's account.
#[must_use]
pub fn account(id: u64) -> Address {
    Address::from_word(keccak256(id.to_be_bytes()))
}

/// Whether a condition holds for this value of the gauge.
#[must_use]
pub fn holds(gauge: u64) -> bool {
    gauge >= LEAST
}

/// The policy of a session. Other tests cover its rules.
#[must_use]
pub fn policy(session: Address) -> Bytes {
    let max_fee = if session == FRUGAL_SESSION { 5_000_000_000 } else { 1_000_000_000_000 };
    let rule = Rule { target: PAYEE, selector: FixedBytes(SELECTOR), maxValue: U256::ZERO };
    Policy { rules: vec![rule], maxValuePerOp: U256::ZERO, maxCallGas: 1_000_000, maxFeePerGas: max_fee }
        .abi_encode()
        .into()
}

/// The code of all workflows.
#[must_use]
pub fn code() -> Bytes {
    Bytes::from_static(b"export default () => [];")
}

/// The interval in slots at which a workflow is due, and its phase.
fn rhythm(id: u64) -> (u64, u64) {
    let every = 1 + id % 3;
    (every, id % every)
}

/// The interval in slots at which a workflow is due.
#[must_use]
pub fn every(id: u64) -> u64 {
    rhythm(id).0
}

/// The last slot up to `slot` in which a workflow was due.
#[must_use]
pub fn due_slot(id: u64, slot: u64) -> u64 {
    let (every, phase) = rhythm(id);
    slot - (slot + every - phase) % every
}

/// The outcome of a workflow's script in a slot, given the balance and the events' numbers.
#[must_use]
pub fn outcome_of(workflow: u64, occurrence: U256, slot: u64, balance: &str, events: &[U256]) -> Outcome {
    let chance = mix(mix(workflow) ^ slot) % 16;
    let reverts = match (workflow % 5, chance) {
        (3, 0..4) => return Outcome::NothingToDo,
        (4, 0..2) => return Outcome::Threw { message: "on purpose".to_owned(), line: Some(1) },
        (4, 2..4) => true,
        _ => false,
    };
    let mut data = SELECTOR.to_vec();
    data.extend_from_slice(&occurrence.to_be_bytes::<32>());
    // 44 bytes, so that the last byte is also the last one of the account's call.
    let mut read = balance.as_bytes().to_vec();
    events.iter().for_each(|event| read.extend_from_slice(&event.to_be_bytes::<32>()));
    data.extend_from_slice(&keccak256(read)[..7]);
    data.push(if reverts { REVERTS } else { 0 });
    Outcome::Calls(vec![Call { to: PAYEE.into_array(), value: [0; 32], data }])
}
