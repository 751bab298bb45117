//! Who receives what from a run's calls, by the transfers that its dry run logs.

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256};
use serde::Serialize;

use crate::chain::rehearsal::TRANSFER;
use crate::chain::run_report::EventReport;
use crate::model::amount::Amount;
use crate::model::tokens::{LOGGED_ETHER, TRACED_ETHER, Unit, is_ether};
use crate::model::units::digits;

/// What an address has gained of one asset when the calls end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Received {
    pub recipient: Address,
    /// `None` for ether.
    pub token: Option<Address>,
    /// In the smallest unit, or the number of non-fungible tokens.
    #[serde(serialize_with = "digits")]
    pub amount: U256,
}

#[derive(Default)]
struct Flow {
    incoming: U256,
    outgoing: U256,
}

/// What each address gains on balance. That leaves out a router that only passes tokens on, and the zero address of a burn.
#[must_use]
pub(crate) fn net_gains(events: &[EventReport]) -> Vec<Received> {
    // A client may report ether both ways.
    let is_logged = events.iter().any(|event| event.address == LOGGED_ETHER);
    let mut flows: BTreeMap<(Address, Option<Address>), Flow> = BTreeMap::new();
    for event in events.iter().filter(|event| !(is_logged && event.address == TRACED_ETHER)) {
        let amount = match event.topics.as_slice() {
            [TRANSFER, _, _] => U256::try_from_be_slice(&event.data).unwrap_or_default(),
            // ERC-721 also indexes the token's id.
            [TRANSFER, _, _, _] => U256::ONE,
            _ => continue,
        };
        let token = Some(event.address).filter(|emitter| !is_ether(*emitter));
        let sender = flows.entry((Address::from_word(event.topics[1]), token)).or_default();
        sender.outgoing = sender.outgoing.saturating_add(amount);
        let recipient = flows.entry((Address::from_word(event.topics[2]), token)).or_default();
        recipient.incoming = recipient.incoming.saturating_add(amount);
    }
    let gains = flows.into_iter().map(|((recipient, token), flow)| Received {
        recipient,
        token,
        amount: flow.incoming.saturating_sub(flow.outgoing),
    });
    let is_burn = |gain: &Received| gain.recipient.is_zero() && gain.token.is_some();
    gains.filter(|gain| !gain.amount.is_zero() && !is_burn(gain)).collect()
}

impl Received {
    /// The amount and its asset, such as `1.5 WETH (0x…)`.
    #[must_use]
    pub(crate) fn amount_in_words(&self, units: &BTreeMap<Address, Unit>) -> String {
        let Some(token) = self.token else { return Amount(self.amount).to_string() };
        match units.get(&token) {
            Some(unit) if unit.symbol.is_some() => format!("{} ({token})", unit.in_words(self.amount)),
            Some(unit) => format!("{} of {token}", unit.in_words(self.amount)),
            None => format!("{} of {token}", self.amount),
        }
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;

    fn transfer(token: Address, from: u8, to: u8, amount: u64) -> EventReport {
        let topics = vec![TRANSFER, B256::with_last_byte(from), B256::with_last_byte(to)];
        EventReport { address: token, topics, data: U256::from(amount).to_be_bytes_vec().into(), decoded: None }
    }

    #[test]
    fn only_net_gains_count() {
        let asset = Address::repeat_byte(7);
        let shares = Address::repeat_byte(8);
        let events = [
            transfer(asset, 1, 2, 100),
            transfer(asset, 2, 3, 100),
            transfer(shares, 0, 4, 90),
            transfer(shares, 1, 0, 500),
            transfer(TRACED_ETHER, 1, 5, 6),
            transfer(LOGGED_ETHER, 1, 5, 6),
        ];
        let gain = |to, token, amount: u64| Received {
            recipient: Address::with_last_byte(to),
            token,
            amount: U256::from(amount),
        };
        assert_eq!(net_gains(&events), [gain(3, Some(asset), 100), gain(4, Some(shares), 90), gain(5, None, 6)]);
    }
}
