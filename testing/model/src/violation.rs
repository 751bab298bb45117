//! The differences that the model finds.

use crate::history::Effect;

/// A difference between the chain and the model. Each has the slot in which it shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Violation {
    NotOwed {
        slot: u64,
        reason: Reason,
    },
    /// The run had reverted, and was attempted again before its back-off had ended.
    RetriedEarly {
        slot: u64,
    },
    /// The operation belongs to a version that had been replaced.
    OtherVersion {
        slot: u64,
    },
    EventTwice {
        slot: u64,
        event: u64,
    },
    /// The event precedes the start or the cursor, has expired, or does not match.
    EventNotOwed {
        slot: u64,
        event: u64,
    },
    /// The run left this event, and handled a later one or none.
    EventSkipped {
        slot: u64,
        event: u64,
    },
    /// The event's block was not final when the operation was decided.
    NotFinal {
        slot: u64,
        event: u64,
    },
    /// The item was paid or skipped before, for the same due time or the same events.
    ItemTwice {
        slot: u64,
        item: u64,
    },
    /// The item is not in the list.
    ItemNotOwed {
        slot: u64,
        item: u64,
    },
    /// The author did not ask for skipping, or the failure was not the payment's own.
    SkippedWithoutFault {
        slot: u64,
        payee: u64,
    },
    /// The list had to wait, but the operation made the call before its items, or skipped although no item works.
    PaidForWaiting {
        slot: u64,
    },
    /// The token refused this payment at the pin already.
    FailingPayment {
        slot: u64,
        payee: u64,
    },
    /// The run's operations together made more payments than `per_run` allows, or the day's more than `per_day`.
    OverBudget {
        slot: u64,
        spent: u64,
    },
    /// The run's operations together sent more wei than `max_value` allows.
    OverMaxValue {
        slot: u64,
        sent: u64,
    },
    /// The run took the grant's amount more than once.
    OverGrant {
        slot: u64,
    },
    /// The run paid without taking its funds from the grant, and no earlier run had left enough.
    GrantNotRedeemed {
        slot: u64,
    },
    /// The payments come from a release of the curator that was not in force.
    OtherRelease {
        slot: u64,
        release: u64,
    },
    /// After reverts, the operation was not smaller, or did not skip the payment that reverts.
    RevertIgnored {
        slot: u64,
    },
    /// The account paid for a revert that the network's other operations caused.
    ForeseeableRevert {
        slot: u64,
    },
    /// An operation without calls was not needed, or one with calls took the place of re-arming.
    WrongEffect {
        slot: u64,
        effect: Effect,
    },
    StaleState {
        slot: u64,
        read: u64,
        saved: u64,
    },
    /// The operation was computed on a block that a reorganisation replaced.
    ReplacedPin {
        slot: u64,
    },
    /// The run that is owed since `due` did not execute.
    Lost {
        slot: u64,
        due: u64,
        /// The number of its open events and items.
        events: usize,
    },
    /// The run was owed in every slot until its due time closed, or the next one replaced it.
    Missed {
        slot: u64,
        due: u64,
    },
}

/// What is wrong with the terms on which a batch executed. `id` is that of an operation's version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BatchViolation {
    WrongTip {
        id: u64,
        paid: u128,
        owed: u128,
    },
    /// The operation offers more than its policy allows, or too little for its tip.
    WrongMaxFee {
        id: u64,
    },
    WrongCallGas {
        id: u64,
        given: u64,
        owed: u64,
    },
    /// The operation paid too much or too little gas for the certificate.
    WrongPrice {
        id: u64,
        paid: u64,
    },
    /// The operation has several payments, and is too large for nodes at its pin's fee.
    OverFeeCap {
        id: u64,
    },
    MixedTips,
    NeedlessSplit,
    /// The operations did not repay the transaction's base fee. Both amounts are in wei.
    NotRepaid {
        earned: u128,
        cost: u128,
    },
}

/// Why no run is owed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// No version is published, or the last one is cancelled.
    Cancelled,
    NotValid,
    Paused,
    Unfunded,
    CountUsed,
    Suspended,
    PausedByReverts,
    /// It has no due time since its start and within `late_hours`.
    NoDueTime,
    /// A success has served its last due time, or its feed's value.
    Served,
    NoValue,
    Interval,
    /// A trigger names a chain that the network does not read yet.
    ChainNotRead,
    NoEvents,
    ConditionFalse,
    /// Its crossing has fired, and the value has not returned.
    Disarmed,
    /// Its next payment has to wait for the token, or for the budget of the next run or day.
    Blocked,
}
