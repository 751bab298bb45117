//! Computes the cost of an operation for the account, by the rules with which operators build one.

use alloy::primitives::{Address, B256, Bytes, U256, address};
use ditto_chain::bindings::EntryPoint;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{ChainConfig, Request, Rpc, RpcError, StoragePrice, at};
use ditto_core::config;
use ditto_core::onchain_config::Announcement;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::internal::Chain;
use ditto_protocol::network::{Edition, NetworkConfig};
use ditto_protocol::paymaster::Paymaster;
use ditto_protocol::terms::Terms;
use ditto_protocol::userop::UserOperation;
use ditto_workflow::dry_run::with_margin;
use ditto_workflow::operation::{Draft, Prices};
use serde_json::{Value, json};

use super::nodes::Block;

/// Gas that an operation uses besides its calls and `preVerificationGas`, measured with DittoAccount: 34,000 for
/// validation, nonce and payment, and the rest for a new word of spent occurrences. Older modules need one for every daily
/// run, today's for every tenth. The gas limit for this is several times higher, because session limits may need it.
const AROUND: u64 = 52_000;
/// Data of a script's calls, if it is not known, in bytes: several calls with a few arguments.
const USUAL_DATA: usize = 1_024;

/// Gas of the smallest useful call: a plain transfer.
pub(crate) const LEAST_CALL_GAS: u64 = 30_000;

/// EntryPoint v0.7 has the same address on every chain (ERC-4337's deployments).
pub(crate) const ENTRY_POINT: Address = address!("0000000071727De22E5E9d8BAf0edAc6f37da032");

/// The account's deposit at the EntryPoint, and its own balance, in wei.
///
/// # Errors
/// When the endpoint does not respond, or there is no EntryPoint.
pub(crate) async fn funds(
    rpc: &Rpc,
    entry_point: Address,
    block: B256,
    account: Address,
) -> Result<(U256, U256), RpcError> {
    let request = EntryPoint::balanceOfCall { account };
    let balance = Request::new("eth_getBalance", &json!([account, at(block)]));
    tokio::try_join!(rpc.call(entry_point, &request, block), rpc.ask_for(balance))
}

/// The rules of a network that determine what an operation costs, and how long it takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// The edition of the protocol at the block.
    pub edition: Edition,
    /// The terms of operations in that edition.
    pub terms: Terms,
    /// Slots between two attempts: after that, an operation cannot execute any more.
    pub attempt_every: u64,
    /// Seconds between the target chain's pin and its slot.
    pub pin_lag: u64,
    /// The gas of a new storage slot at the block.
    pub storage: StoragePrice,
    /// The announced editions, each with its start in Unix seconds: zero if that is unknown, or the first slot.
    starts: [Option<(Edition, u64)>; 3],
}

impl Default for Rules {
    fn default() -> Self {
        Self::usual(1)
    }
}

impl Rules {
    /// The rules for a chain whose network is not known: the newest edition's, whose operations cost more.
    #[must_use]
    pub fn usual(chain: u64) -> Self {
        let network = config::rules(
            chain,
            "#: network.edition_2_from = 0\n#: network.edition_3_from = 0\n#: network.edition_4_from = 0",
        );
        network.map_or(
            Self {
                edition: Edition::NEWEST,
                starts: [Some((Edition::NEWEST, 0)), None, None],
                terms: Terms::default(),
                attempt_every: 5,
                pin_lag: 1,
                storage: StoragePrice::CHEAP,
            },
            |network| Self::at(&network, None, 1),
        )
    }

    /// The rules of a network in a slot. If slot times are unknown, an announced edition is assumed to be in force.
    #[must_use]
    pub fn at(network: &NetworkConfig, slot: Option<Slot>, pin_lag: u64) -> Self {
        let (edition, later) = (network.edition(slot.unwrap_or(Slot::MAX)), network.later());
        let start = |from| if slot.is_none() || from == 0 { 0 } else { network.schedule().start_seconds(from) };
        let announced = [
            (Edition::Two, later.edition_2_from),
            (Edition::Three, later.edition_3_from),
            (Edition::Four, later.edition_4_from),
        ];
        Self {
            edition,
            starts: announced.map(|(edition, from)| Some((edition, start(from?)))),
            terms: network.at(slot.unwrap_or(Slot::MAX)).terms(edition),
            attempt_every: network.at(slot.unwrap_or(Slot::MAX)).attempt_every(),
            pin_lag: network.pin_times(network.target_chain, pin_lag).announced_lag(slot.unwrap_or(Slot::MAX)),
            storage: StoragePrice::CHEAP,
        }
    }

    /// The network's rules at this block. A file's `[network]` table takes precedence over the announced rules.
    pub async fn of(rpc: &Rpc, chain: &ChainConfig, table: &Value, block: &Block) -> Self {
        let Some(contracts) = chain.contracts else {
            return Self::usual(rpc.chain()).with_prices(rpc, block.hash).await;
        };
        let announcement = Announcement::at(rpc, contracts.attestation_center, block.hash).await;
        let slots = if table.is_null() { slots(rpc, contracts.attestation_center, block.hash).await } else { None };
        let table = slots.as_ref().unwrap_or(table);
        let rules = Self::from_announcement(
            rpc.chain(),
            announcement.as_ref().map_or("", Announcement::text),
            table,
            chain.pin_lag_seconds,
            block.timestamp,
            |network| announcement.iter().for_each(|announcement| announcement.adopt(network)),
        );
        rules.with_prices(rpc, block.hash).await
    }

    /// `adopt` adds the announced changes of rules.
    fn from_announcement(
        chain: u64,
        text: &str,
        table: &Value,
        pin_lag: u64,
        now: u64,
        adopt: impl Fn(&NetworkConfig),
    ) -> Self {
        let Some(announced) = config::rules(chain, text).or_else(|| config::rules(chain, "")) else {
            return Self::usual(chain);
        };
        let number = |key: &str| table.get(key).and_then(Value::as_u64);
        let schedule = number("genesis_seconds").zip(number("slot_seconds"));
        let schedule = schedule.map(|(genesis_seconds, slot_seconds)| SlotSchedule { genesis_seconds, slot_seconds });
        let both = || {
            let mut both = serde_json::to_value(&announced).ok()?;
            both.as_object_mut()?.extend(table.as_object()?.clone());
            serde_json::from_value::<NetworkConfig>(both).ok()
        };
        let network = both().unwrap_or(announced);
        adopt(&network);
        let slot = schedule.map(|schedule| schedule.slot_at_ms(now.saturating_mul(1_000)).unwrap_or_default());
        // All nodes have the announced lag, and a file may leave it out.
        let announced_lag = || {
            let text: toml::Table = text.parse().ok()?;
            let lag = text.get("chains")?.get(chain.to_string())?.get("pin_lag_seconds")?.as_integer()?;
            u64::try_from(lag).ok()
        };
        Self::at(&network, slot, announced_lag().unwrap_or(pin_lag))
    }

    /// Adds the gas of storage and the data fee at this block. Costs are shown without a price that cannot be read.
    async fn with_prices(mut self, rpc: &Rpc, block: B256) -> Self {
        self.storage = rpc.storage_price(block).await.unwrap_or(StoragePrice::CHEAP);
        self.with_data_fee(rpc, block).await
    }

    /// The edition that was in force at an earlier time, in Unix seconds.
    #[must_use]
    pub fn edition_at(&self, time: u64) -> Edition {
        let begun = self.starts.into_iter().flatten().filter(|(_, start)| *start <= time);
        begun.map(|(edition, _)| edition).max().unwrap_or(Edition::One).min(self.edition)
    }

    /// Adds a rollup's data fee at this block, if it can be read.
    pub async fn with_data_fee(mut self, rpc: &Rpc, block: B256) -> Self {
        if let Some(price) = Chain::for_terms(rpc.chain(), self.edition).data_price {
            let (to, data) = price.question();
            let answer: Result<Bytes, RpcError> = rpc.ask_for(Request::call(to, &data, block)).await;
            self.terms.data_wei = answer.ok().and_then(|answer| price.read(&answer)).unwrap_or_default();
        }
        self
    }
}

/// The network's slots from its contract, as a `[network]` table.
async fn slots(rpc: &Rpc, center: Address, block: B256) -> Option<Value> {
    let start =
        async |slot| rpc.call(center, &AttestationCenter::slotStartCall { slot }, block).await.ok().map(U256::from);
    let (first, second): (u64, u64) = (start(0).await?.saturating_to(), start(1).await?.saturating_to());
    (second > first).then(|| json!({ "genesis_seconds": first, "slot_seconds": second - first }))
}

/// The minimum fee per unit of gas that an operation must offer.
#[must_use]
pub(crate) fn least_fee(block: &Block) -> u128 {
    block.rules.terms.least_fee(block.base_fee_per_gas.unwrap_or_default())
}

/// The typical cost of one run at the current fee, in wei: the measured gas of its calls plus the operation's overhead.
#[must_use]
pub(crate) fn of_run(block: &Block, call_gas: u64, call_data: &[u8], paymaster: Option<&Paymaster>) -> U256 {
    let built = operation(block, call_gas, call_data, paymaster);
    let unused = built.verification_gas.saturating_sub(AROUND);
    U256::from(built.gas().saturating_sub(unused)).saturating_mul(U256::from(least_fee(block)))
}

/// The maximum that one run can cost under a policy, in wei: all gas limits, at the highest fee that the policy allows.
#[must_use]
pub(crate) fn most_of_run(
    block: &Block,
    (call_gas, fee): (u64, u128),
    call_data: Option<&[u8]>,
    paymaster: Option<&Paymaster>,
) -> U256 {
    let base_fee = fee.saturating_sub(block.rules.terms.priority_fee_wei.into());
    let at_cap = Block { base_fee_per_gas: Some(base_fee), ..*block };
    let built = operation(&at_cap, call_gas, call_data.unwrap_or(&[0; USUAL_DATA]), paymaster);
    U256::from(built.gas()).saturating_mul(U256::from(fee))
}

/// The number of runs that these funds pay for. Each run needs `prefund` at its start, and costs less.
#[must_use]
pub(crate) fn runs(funds: U256, run: U256, prefund: U256) -> U256 {
    match funds.checked_sub(prefund) {
        None => U256::ZERO,
        Some(rest) => rest.checked_div(run).map_or(U256::MAX, |runs| runs.saturating_add(U256::ONE)),
    }
}

/// The funds that an operation needs: its gas limits, at the highest fee that it offers.
#[must_use]
pub(crate) fn prefund(block: &Block, call_gas: u64, call_data: &[u8], paymaster: Option<&Paymaster>) -> U256 {
    let operation = operation(block, with_margin(call_gas), call_data, paymaster);
    U256::from(operation.gas()).saturating_mul(U256::from(operation.max_fee))
}

/// An operation as operators build it, without its account. It is the first one of its lane, which needs the most gas.
#[must_use]
pub(crate) fn operation(
    block: &Block,
    call_gas: u64,
    call_data: &[u8],
    paymaster: Option<&Paymaster>,
) -> UserOperation {
    let Rules { terms, storage, .. } = block.rules;
    let prices = Prices { terms, base_fee: block.base_fee_per_gas.unwrap_or_default(), storage };
    let call_data = Bytes::copy_from_slice(call_data);
    prices.operation(Draft {
        sender: Address::ZERO,
        nonce: U256::ZERO,
        call_data,
        call_gas,
        fee_cap: u128::MAX,
        paymaster,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn block(rules: Rules) -> Block {
        Block { number: 1, hash: B256::ZERO, timestamp: 1, base_fee_per_gas: Some(1_000_000_000), rules }
    }

    #[test]
    fn an_operation_costs_its_calls_plus_overhead() {
        let (block, data) = (block(Rules::default()), [7; 100]);
        assert!(least_fee(&block) > 1_000_000_000);
        let more = of_run(&block, 40_000, &data, None) - of_run(&block, 0, &[], None);
        assert_eq!(more, U256::from(41_600) * U256::from(least_fee(&block)));
        assert!(of_run(&block, 0, &[], None) > more, "the fixed part costs more than a small call");
        assert!(
            prefund(&block, 40_000, &data, None) > of_run(&block, 40_000, &data, None),
            "the prefund has a margin for limits and fees"
        );
    }

    #[test]
    fn typical_cost_matches_receipts_and_maximum_cost_follows_the_policy() {
        // A token transfer to an existing holder: the operation used 140,456 gas, 22,596 of it in the call.
        let (block, transfer) = (block(Rules::default()), [7; 228]);
        let usual = of_run(&block, 22_596, &transfer, None) / U256::from(least_fee(&block));
        assert!((140_456..165_000).contains(&usual.to::<u64>()), "{usual}");
        let most = most_of_run(&block, (500_000, 100), Some(&transfer), None);
        assert_eq!(most, U256::from(100 * (500_000 + 200_000 + 80_000 + 16 * 228)));
        assert!(most_of_run(&block, (500_000, 100), None, None) > most);
    }

    #[test]
    fn the_prefund_covers_expensive_storage() {
        let gas = |storage| operation(&block(Rules { storage, ..Rules::default() }), 40_000, &[], None).gas();
        assert_eq!(gas(StoragePrice(110_020)) - gas(StoragePrice::CHEAP), 264_000);
    }

    #[test]
    fn the_last_run_needs_its_prefund() {
        let runs = |funds: u64| runs(U256::from(funds), U256::from(10), U256::from(35)).to::<u64>();
        assert_eq!([34, 35, 44, 45, 135].map(runs), [0, 1, 1, 2, 11]);
    }

    #[test]
    fn a_rollup_s_data_costs_too() {
        let rules = Rules::usual(8_453);
        let with_data_fee = Rules { terms: Terms { data_wei: 1_000_000_000_000, ..rules.terms }, ..rules };
        assert!(of_run(&block(with_data_fee), 0, &[], None) > of_run(&block(rules), 0, &[], None));
    }

    #[test]
    fn the_terms_are_those_of_the_edition_that_applies() {
        let network = json!({ "genesis_seconds": 1_000, "slot_seconds": 10 });
        let announced = "[network]\nname = \"n\"\npriority_fee_wei = 1000000000\n[chains.1]\npin_lag_seconds = 16\n";
        let first = Rules::from_announcement(1, announced, &network, 1, 2_000, |_| ());
        assert_eq!((first.edition, first.terms.priority_fee_wei, first.pin_lag), (Edition::One, 1_000_000_000, 16));
        let later = format!("#: network.edition_2_from = 100\n{announced}");
        let at = |now| Rules::from_announcement(1, &later, &network, 1, now, |_| ());
        assert_eq!(at(1_999).terms, first.terms, "announced, and not in force yet");
        assert_eq!(at(2_000).edition, Edition::Two);
        assert_eq!([1_999, 2_000].map(|time| at(9_000).edition_at(time)), [Edition::One, Edition::Two]);
        assert!(at(2_000).terms.verification_gas > first.terms.verification_gas);
        assert_eq!(
            Rules::from_announcement(1, &later, &Value::Null, 1, 0, |_| ()).terms,
            at(2_000).terms,
            "it is unknown when slots begin"
        );
        // A node's configuration file takes precedence.
        let own = json!({ "genesis_seconds": 1_000, "slot_seconds": 10, "edition_2_from": 50, "validity_slots": 7 });
        let rules = Rules::from_announcement(1, announced, &own, 1, 1_500, |_| ());
        assert_eq!((rules.edition, rules.attempt_every), (Edition::Two, 9));
    }
}
