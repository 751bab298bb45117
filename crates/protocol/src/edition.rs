//! Editions of the protocol, and the rules that each one brings: `docs/spec/editions.md`.
//!
//! Code asks for a rule, and never compares editions. A later edition then keeps every rule that it does not change.

/// A version of the protocol's rules, in force from an announced slot.
///
/// A release also supports the earlier editions, so operators can upgrade one by one while the network runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Edition {
    /// Every occurrence has its own operation with its own EntryPoint nonce.
    One,
    /// A workflow has one operation in flight, unless it asks for several.
    Two,
    /// An edit keeps the runs that are owed, and a script can discard events.
    Three,
    /// Operations record a cursor in their workflow's events, and the contract checks a proposal's pin.
    Four,
    /// A run continues in as many operations as its events or items need.
    Five,
    /// Runs keep executing at high fees, and in competition with each other.
    Six,
    /// Owed work is not dropped: it is attempted in every slot, and waits for a paused contract.
    Seven,
}

/// A module of its own, so that other crates reach the list only through `internal`.
pub(crate) mod list {
    use super::Edition;

    /// Every edition, in order. Use this instead of [`Edition::ALL`], which ends with the fifth.
    pub const EDITIONS: &[Edition] =
        &[Edition::One, Edition::Two, Edition::Three, Edition::Four, Edition::Five, Edition::Six, Edition::Seven];

    const _: () = assert!(EDITIONS.len() == Edition::NEWEST as usize + 1, "add the newest edition to `EDITIONS`");

    /// The number of an edition in keys and messages, from 1.
    #[must_use]
    pub fn edition_number(edition: Edition) -> usize {
        edition as usize + 1
    }
}

/// The rules that differ between editions. On a new network, all of them are true.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rules {
    /// A workflow has one operation in flight, unless it has the option `overlap`.
    pub one_in_flight: bool,
    /// A run that returns nothing ends its occurrence, which is not attempted again.
    pub empty_run_is_final: bool,
    /// A workflow is suspended after consecutive reverts.
    pub suspends_after_reverts: bool,
    /// Sessions and workflows can follow a curator.
    pub curators: bool,
    /// A workflow can name a paymaster.
    pub paymasters: bool,
    /// Gas limits and fees follow the target chain, and include a rollup's data fee.
    pub chain_terms: bool,
    /// Occurrences whose payer has no funds are not simulated.
    pub checks_funds: bool,
    /// Operators work on occurrences in a common order, and may send offers under overload.
    pub quotas: bool,
    /// A read-only chain without new blocks is left out of a slot's pins.
    pub skips_paused_chains: bool,
    /// Runs receive their events and the priority fee, and new workflows use the second SDK.
    pub second_sdk: bool,
    /// New workflows use the third SDK, and can keep state between runs.
    pub third_sdk: bool,
    /// A schedule can name a time zone and the last day of the month.
    pub calendars: bool,
    /// A condition can fire once for each crossing.
    pub crossings: bool,
    /// A new version of a workflow can take over its predecessor's open due time and waiting events.
    pub takeovers: bool,
    /// A scheduled workflow's `interval` counts from the due time that a run served, however late the run was.
    pub interval_from_due_time: bool,
    /// Operators act for Kernel accounts, which have their own layout of the nonce.
    pub kernel_accounts: bool,
    /// A script can discard its events with an operation that makes no call.
    pub discards: bool,
    /// A workflow can use signed values from outside the chain.
    pub feeds: bool,
    /// The common work order takes payers in turn.
    pub fair_order: bool,
    /// A missed due time is retried in every period at first, in a slot that depends on its workflow.
    pub staggered_retries: bool,
    /// A run gets the events after its version's start and after the cursor that the last success recorded.
    pub cursors: bool,
    /// A proposal names the target chain's pin, which the AttestationCenter checks.
    pub checked_pins: bool,
    /// A workflow's triggers can wait for finality.
    pub finality: bool,
    /// A workflow that is published after a cancellation begins without state, and with an armed crossing.
    pub fresh_starts: bool,
    /// A schedule can declare its time zone's rules.
    pub zone_rules: bool,
    /// The operations of a small batch pay for its whole certificate.
    pub surcharges: bool,
    /// Only announced chains are read, and a change of rules can add one.
    pub added_chains: bool,
    /// A run that does not fit one operation continues in further ones, and can skip events and items that fail.
    pub parts: bool,
    /// An operation's verification gas is measured if the terms' amount may not suffice.
    pub measured_validation: bool,
    /// Events do not expire while they wait for their workflow's schedule, interval or conditions.
    pub long_waits: bool,
    /// A due time is attempted in each of its first slots, and its retries count from when it could first act.
    pub prompt_retries: bool,
    /// Triggers that wait for finality also try older blocks, in case finality is slower than their author expects.
    pub slow_finality: bool,
    /// Proposals sign only the target chain's pin, and a slot does not wait for another chain.
    pub separate_chains: bool,
    /// Arbitrum's data fee is its price per byte, and `preVerificationGas` does not count towards `batch_gas`.
    pub exact_data_fees: bool,
    /// A late block or a remote endpoint extends a slot's deadlines, within its operations' validity. That has a minimum
    /// on chains with short slots.
    pub late_plans: bool,
    /// A batch must fit the target chain's own limit on a transaction's size.
    pub chain_size_limits: bool,
    /// The operations of a large batch pay only their share of its certificate.
    pub discounts: bool,
    /// A run's parts shrink as the base fee rises, so that nodes accept their transactions.
    pub parts_within_fee_cap: bool,
    /// A workflow can offer a tip, ask for spare call gas, and pause after reverts instead of being suspended.
    pub urgency: bool,
    /// New publications pay their share of every certificate, and attesters abstain from needlessly split batches.
    pub binding_prices: bool,
    /// A run whose operation no performer proposed is attempted again in the next slot.
    pub retries_unproposed: bool,
    /// With skipping, failing items and events neither stop a run nor suspend its workflow, however many they are.
    pub isolated_failures: bool,
    /// A workflow can let its waiting events begin the next run.
    pub draining: bool,
    /// Operators certify the earnings that the funds of `Rewards` cover, and the rest stays owed.
    pub partial_rewards: bool,
    /// Governance can choose that an executor loses its earnings of an epoch in which it is certified idle.
    pub idle_forfeits: bool,
    /// A run without a result is attempted in every slot.
    pub attempts_every_slot: bool,
    /// A list skips an item only on evidence against that item, and pays nothing while it waits for some.
    pub waiting_lists: bool,
    /// Publications from before the sixth edition pay a surcharge in any small batch, not only in a proposal's only one.
    pub surcharges_in_split_batches: bool,
    /// A new publication's call gets all the gas of its policy, if its work depends on the gas that is left.
    pub full_call_gas: bool,
    /// A new publication offers its tip in every block, not only after a crowded one.
    pub constant_tips: bool,
    /// Attesters accept small batches that a sequencer's limit on bytes requires.
    pub splits_by_bytes: bool,
}

impl Edition {
    /// The edition that new networks and tools without a network assume.
    pub const NEWEST: Self = Self::Seven;
    /// The first five editions, in order.
    ///
    /// The length is part of this constant's released type, so later editions are not added. [`Self::NEWEST`] names the
    /// last one.
    pub const ALL: [Self; 5] = [Self::One, Self::Two, Self::Three, Self::Four, Self::Five];

    /// The rules of this edition.
    #[must_use]
    pub fn rules(self) -> Rules {
        let second = self >= Self::Two;
        let third = self >= Self::Three;
        let fourth = self >= Self::Four;
        let fifth = self >= Self::Five;
        let sixth = self >= Self::Six;
        let seventh = self >= Self::Seven;
        Rules {
            one_in_flight: second,
            empty_run_is_final: second,
            suspends_after_reverts: second,
            curators: second,
            paymasters: second,
            chain_terms: second,
            checks_funds: second,
            quotas: second,
            skips_paused_chains: second,
            second_sdk: second,
            third_sdk: third,
            calendars: third,
            crossings: third,
            takeovers: third,
            interval_from_due_time: third,
            kernel_accounts: third,
            discards: third,
            feeds: third,
            fair_order: third,
            staggered_retries: third,
            cursors: fourth,
            checked_pins: fourth,
            finality: fourth,
            fresh_starts: fourth,
            zone_rules: fourth,
            surcharges: fourth,
            added_chains: fourth,
            parts: fifth,
            measured_validation: fifth,
            long_waits: fifth,
            prompt_retries: fifth,
            slow_finality: fifth,
            separate_chains: fifth,
            exact_data_fees: fifth,
            late_plans: fifth,
            chain_size_limits: fifth,
            discounts: fifth,
            parts_within_fee_cap: sixth,
            urgency: sixth,
            binding_prices: sixth,
            retries_unproposed: sixth,
            isolated_failures: sixth,
            draining: sixth,
            partial_rewards: sixth,
            idle_forfeits: sixth,
            attempts_every_slot: seventh,
            waiting_lists: seventh,
            surcharges_in_split_batches: seventh,
            full_call_gas: seventh,
            constant_tips: seventh,
            splits_by_bytes: seventh,
        }
    }
}

pub use self::list::{EDITIONS, edition_number};
