//! The published workflows, and the outcomes of their scripts.
//!
//! Every script reads one balance, which differs in every block, and calls one target with it. So an operator that
//! reads at another block, or gets a false balance, computes another operation. Some scripts have nothing to do,
//! some throw, and some calls revert when they execute. The scripts of [jobs](crate::jobs) pay with the token instead.

use alloy::primitives::aliases::U48;
use alloy::primitives::{Address, B256, Bytes, FixedBytes, U256, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::registry::WorkflowRegistry::{Trigger, Workflow, saveStateCall};
use ditto_evaluator::{Item, Key, List};
use ditto_model::{Filter, Payments, Schedule, Urgency, Version};
use ditto_protocol::paymaster::{Paymaster, validatePaymasterUserOpCall};
use ditto_sandbox::{Call, Outcome};
use ditto_workflow::feeds::Source;
use ditto_workflow::policy::{Policy, Rule};
use ditto_workflow::registry::crossing::CrossingOption;
use ditto_workflow::registry::declared;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{
    Comparison, Condition, EventFilter, KIND_CONDITION, KIND_CRON, KIND_EVENT, KIND_INTERVAL, KIND_LIMIT, Reading,
};
use serde::Deserialize;

use crate::chain::exchange::{EXCHANGE, sellCall, settleCall, swapCall};
use crate::chain::token::{TOKEN, transferCall};
use crate::chain::{BELL, GAUGE, REGISTRY, REVERTS, SOURCE, SPONSORS, TARGET, rings};
use crate::random::mix;
use crate::sessions::{self, MAX_CALL_GAS, MAX_FEE};

/// The contract that all workflows call.
pub const PAYEE: Address = Address::repeat_byte(0x7a);
/// The usual session key, and one whose policy allows only five times the initial base fee.
pub const SESSION: Address = Address::repeat_byte(0x5e);
pub const FRUGAL_SESSION: Address = Address::repeat_byte(0x5f);
const SELECTOR: [u8; 4] = [1, 2, 3, 4];
/// The gauge's least value at which a condition holds: it does half of the time.
pub const LEAST: u64 = 2;
/// Time zones without seasonal changes, with their minutes ahead of UTC.
pub const ZONES: [(&str, u64); 3] = [("UTC", 0), ("Asia/Kolkata", 330), ("Asia/Kathmandu", 345)];
/// The same for a zone whose rules the author declares.
pub const DECLARED_ZONE: (&str, u64) = ("Asia/Kathmandu=NPT-6:15", 375);

/// The triggers of some of a network's steady workflows, besides intervals. No author touches these workflows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Triggers {
    /// Some wait for events.
    pub events: bool,
    /// Some have a condition.
    pub conditions: bool,
    /// Some read a second chain.
    pub source: bool,
    /// Slots of the run after which governance adds that chain; `None` if the network was founded with it.
    pub source_after: Option<u64>,
}

/// One version of a workflow.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Spec {
    /// Its triggers and options, as the model knows them.
    pub version: Version,
    /// It follows from the name.
    #[serde(skip)]
    pub account: Address,
    pub session: Address,
    /// One of [`SPONSORS`]. The account has no funds then.
    pub paymaster: Option<Address>,
    pub script: Script,
    /// The chain that its script reads.
    pub chain: u64,
    /// The option of that name, which an edit sets.
    pub unexpired_since: Option<u64>,
}

/// What a script does besides [`outcome_of`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Script {
    Usual,
    /// Always returns calls that succeed.
    Pays,
    /// Has nothing to do unless the gauge is at [`LEAST`] or above.
    ReadsGauge,
    /// Discards its events in some slots.
    Discards,
    /// Has nothing to do before this Unix second, and then pays.
    IdleUntil(u64),
    /// There is no script: the workflow declares [`steps`].
    Steps,
    /// Returns a payment for each event.
    EachEvent,
    /// Returns the same payments as items.
    EventItems,
    /// Returns an item for each payee that the token lists for its account.
    List,
    /// Returns one transfer of the token, to its version's payee.
    Transfers,
    /// Competes with others for the exchange.
    Sells,
    /// Reverts in every block, unless it has spare gas.
    Swaps,
    /// Does its work only while much gas is left.
    Loops,
    /// Makes a call whose data does not compress.
    Large,
}

impl Script {
    /// Whether its calls depend on the balance that it reads.
    #[must_use]
    pub fn uses_balance(self) -> bool {
        self.payments() == Payments::Once
            && !matches!(self, Self::Transfers | Self::Sells | Self::Swaps | Self::Loops | Self::Large)
    }

    #[must_use]
    pub fn payments(self) -> Payments {
        match self {
            Self::EachEvent | Self::EventItems => Payments::PerEvent,
            Self::List => Payments::PerItem,
            _ => Payments::Once,
        }
    }
}

impl Triggers {
    /// The steady workflow with this id.
    #[must_use]
    pub fn spec(&self, id: u64) -> Spec {
        let chain = if self.source && id % 3 != 1 { SOURCE } else { TARGET };
        let mut spec = Spec { chain, ..Spec::new(id) };
        if self.events && id % 4 == 2 {
            spec.version.filters.push(Filter { chain, topics: Vec::new() });
        } else {
            spec.version.schedule = Some(Schedule::Every { slots: every(id), phase: id % every(id) });
        }
        if self.conditions && id % 4 == 3 {
            spec.version.condition = Some(ditto_model::Condition { chain, at_least: LEAST, once_per_crossing: false });
        }
        if self.conditions && id.is_multiple_of(4) {
            spec.script = Script::ReadsGauge;
        }
        spec
    }
}

impl Default for Spec {
    fn default() -> Self {
        Self::new(0)
    }
}

impl Spec {
    /// A workflow without triggers, on an account of its own.
    #[must_use]
    pub fn new(name: u64) -> Self {
        let version = Version { late_hours: Options::default().late_hours, ..Version::default() };
        Self {
            version,
            account: account(name),
            session: SESSION,
            paymaster: None,
            script: Script::Usual,
            chain: TARGET,
            unexpired_since: None,
        }
    }

    /// Whether its script or one of its triggers reads a chain.
    #[must_use]
    pub fn reads(&self, chain: u64) -> bool {
        self.chain == chain
            || self.version.filters.iter().any(|filter| filter.chain == chain)
            || self.version.condition.is_some_and(|condition| condition.chain == chain)
    }

    /// The publication, with the options that refer to earlier versions.
    ///
    /// # Errors
    /// When the product refuses its triggers.
    pub fn workflow(&self, inherited: Options, feed: (String, Source)) -> Result<Workflow, String> {
        let version = &self.version;
        let triggers = self.triggers()?;
        let condition = (0..).zip(&triggers).find(|(_, trigger)| trigger.kind == KIND_CONDITION);
        let crossing = condition.filter(|_| version.condition.is_some_and(|of| of.once_per_crossing));
        let paymaster = |address| Paymaster { address, verification_gas: 60_000, post_op_gas: 0, data: Bytes::new() };
        let age = u16::try_from(version.finality).ok().filter(|_| !version.has_default_wait);
        let Urgency { tip, spare_gas, pauses, drains } = version.urgency;
        let options = Options {
            overlap: version.overlap,
            any_event: version.any_event,
            late_hours: version.late_hours,
            finality_seconds: age.filter(|_| version.finality >= crate::chain::FINALITY),
            confirmation_seconds: age.filter(|_| version.finality < crate::chain::FINALITY),
            state: version.keeps_state,
            paymaster: self.paymaster.map(paymaster),
            crossing: crossing.map(|(trigger, _)| Box::new(CrossingOption { trigger, rearm_at: None })),
            armed_from: std::num::NonZero::new(version.armed_from).filter(|_| crossing.is_some()),
            feed_triggers: version.follows_feed.then(|| feed.0.clone()).into_iter().collect(),
            feeds: version.follows_feed.then_some(feed).into_iter().collect(),
            skip_failures: version.skips_failures,
            unexpired_since: self.unexpired_since,
            tip_wei: (tip != 0).then_some(tip),
            spare_call_gas: (spare_gas != 0).then_some(spare_gas),
            pause_after_reverts: pauses,
            drain_events: drains,
            ..inherited
        };
        let args = options.write("{}");
        Ok(Workflow {
            account: self.account,
            codeHash: keccak256(if version.notice.is_some() { policy(self.session) } else { code(self.script) }),
            sessionKey: self.session,
            triggers,
            args: args.ok_or("the options cannot be written")?.into_bytes().into(),
            validAfter: U48::from(version.valid_after),
            validUntil: U48::from(version.valid_until),
        })
    }

    fn triggers(&self) -> Result<Vec<Trigger>, String> {
        let version = &self.version;
        let mut triggers = Vec::new();
        match version.schedule {
            Some(Schedule::Every { slots, phase }) => triggers.push((KIND_INTERVAL, (slots, phase).abi_encode())),
            Some(Schedule::Daily { minute, offset }) => {
                let (zone, _) = ZONES
                    .iter()
                    .chain([&DECLARED_ZONE])
                    .find(|(_, of)| *of == offset)
                    .ok_or("no zone has this offset")?;
                triggers.push((KIND_CRON, format!("{} {} * * *@{zone}", minute % 60, minute / 60).into_bytes()));
            }
            None => {}
        }
        for Filter { chain, topics } in &version.filters {
            let values: Vec<B256> = topics.iter().map(|topic| U256::from(*topic).into()).collect();
            let topics = if values.is_empty() { Vec::new() } else { vec![values] };
            let filter = EventFilter { chain_id: *chain, emitter: BELL, signature: rings(), topics };
            triggers.push((KIND_EVENT, filter.published()?));
        }
        if let Some(ditto_model::Condition { chain, at_least, .. }) = version.condition {
            let condition = Condition {
                chain_id: chain,
                target: GAUGE,
                data: Bytes::from_static(&SELECTOR),
                position: 0,
                reading: Reading::Unsigned,
                comparison: Comparison::GreaterThanOrEqual,
                operands: vec![U256::from(at_least).to_be_bytes::<32>().into()],
            };
            triggers.push((KIND_CONDITION, condition.published()?));
        }
        if (version.count, version.interval) != (0, 0) {
            triggers.push((KIND_LIMIT, (version.count, version.interval).abi_encode()));
        }
        Ok(triggers.into_iter().map(|(kind, data)| Trigger { kind, data: data.into() }).collect())
    }
}

/// The account of a workflow's name.
#[must_use]
pub fn account(name: u64) -> Address {
    Address::from_word(keccak256(name.to_be_bytes()))
}

/// The highest fee that a session's policy allows, in wei per gas.
#[must_use]
pub fn max_fee(session: Address) -> u128 {
    if session == FRUGAL_SESSION { 5_000_000_000 } else { MAX_FEE }
}

/// The policy of a session. Other tests cover its rules.
#[must_use]
pub fn policy(session: Address) -> Bytes {
    if let Some(signed) = sessions::signed(session) {
        return signed;
    }
    let sponsors = SPONSORS.map(|sponsor| (sponsor, validatePaymasterUserOpCall::SELECTOR));
    let rules = [(PAYEE, SELECTOR), (REGISTRY, saveStateCall::SELECTOR), (TOKEN, transferCall::SELECTOR)]
        .into_iter()
        .chain([(EXCHANGE, sellCall::SELECTOR), (EXCHANGE, swapCall::SELECTOR), (EXCHANGE, settleCall::SELECTOR)])
        .chain(sponsors);
    let rules = rules.map(|(target, selector)| Rule { target, selector: FixedBytes(selector), maxValue: U256::ZERO });
    Policy {
        rules: rules.collect(),
        maxValuePerOp: U256::ZERO,
        maxCallGas: MAX_CALL_GAS.into(),
        maxFeePerGas: max_fee(session),
    }
    .abi_encode()
    .into()
}

/// The published code. All scripts share theirs.
#[must_use]
pub fn code(script: Script) -> Bytes {
    if script == Script::Steps {
        declared::encode(&steps()).into()
    } else {
        Bytes::from_static(b"export default () => [];")
    }
}

/// The calls of [`Script::Steps`].
#[must_use]
pub fn steps() -> [Call; 1] {
    [Call { to: PAYEE.into_array(), value: [0; 32], data: SELECTOR.to_vec() }]
}

/// The call of [`Script::Large`], with 8 KiB of data.
#[must_use]
pub fn large_call() -> Call {
    let noise = (0..=u8::MAX).flat_map(|index| keccak256([index]).0);
    Call { to: PAYEE.into_array(), value: [0; 32], data: SELECTOR.into_iter().chain(noise).chain([0]).collect() }
}

/// The calls that the SDK returns for a list of payees, of which earlier operations have handled these keys.
/// `opening` precedes the items.
#[must_use]
pub fn items(
    payees: &[u64],
    handled: &[String],
    opening: Option<Call>,
    payment: impl Fn(u64) -> Vec<Call>,
) -> Vec<Call> {
    let open = payees.iter().filter(|payee| !handled.contains(&payee.to_string()));
    let mut items: Vec<Item> =
        open.map(|payee| Item { key: Key::new(&payee.to_string()), calls: payment(*payee) }).collect();
    let has_handled = items.len() < payees.len();
    if let Some(call) = opening.filter(|_| !handled.iter().any(String::is_empty)) {
        items.insert(0, Item { key: Key::default(), calls: vec![call] });
    }
    List { has_handled, items, further: 0 }.calls()
}

/// The interval in slots at which a steady workflow is due.
#[must_use]
pub fn every(id: u64) -> u64 {
    1 + id % 3
}

/// The outcome of a workflow's script at a time in milliseconds, given the balance and the events' numbers.
#[must_use]
pub fn outcome_of((id, script): (u64, Script), occurrence: U256, time: u64, balance: &str, events: &[u64]) -> Outcome {
    let reverts = match (script, id % 5, mix(mix(id) ^ time) % 16) {
        (Script::IdleUntil(second), ..) if time < second * 1_000 => return Outcome::NothingToDo,
        (Script::Discards, _, 0..6) => return Outcome::Calls(Vec::new()),
        (Script::Pays | Script::Discards | Script::IdleUntil(_), ..) => false,
        (_, 3, 0..4) => return Outcome::NothingToDo,
        (_, 4, 0..2) => return Outcome::Threw { message: "on purpose".to_owned(), line: Some(1) },
        (_, 4, 2..4) => true,
        _ => false,
    };
    let mut data = SELECTOR.to_vec();
    data.extend_from_slice(&occurrence.to_be_bytes::<32>());
    let mut read = balance.as_bytes().to_vec();
    for event in events {
        read.extend_from_slice(&event.to_be_bytes());
    }
    data.extend_from_slice(&keccak256(read)[..7]);
    data.push(if reverts { REVERTS } else { 0 });
    Outcome::Calls(vec![Call { to: PAYEE.into_array(), value: [0; 32], data }])
}
