//! Shows a follower the calls of a run now, and who receives what. Its manifest has neither.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::Address;
use serde_json::{Value, json};

use crate::chain::network::Network;
use crate::chain::recipients::Received;
use crate::chain::rehearsal;
use crate::chain::run_report::{self, CallReport};
use crate::dry_run::expected::Effects;
use crate::model::tokens::Unit;

/// Most calls, recipients, and addresses of one call that the text names. JSON has all.
const SHOWN: usize = 20;

pub(crate) struct Preview {
    account: Address,
    effects: Effects,
    units: BTreeMap<Address, Unit>,
}

impl Preview {
    pub(crate) async fn read(network: &Network, account: Address, effects: Effects) -> Self {
        let tokens = BTreeSet::from_iter(effects.received.iter().filter_map(|received| received.token));
        let units = rehearsal::units(&network.rpc, network.block.hash, &Vec::from_iter(tokens)).await;
        Self { account, effects, units }
    }

    /// The lines to show, each with its name.
    pub(crate) fn lines(&self) -> Vec<(&'static str, String)> {
        let Effects { calls, received, is_partial } = &self.effects;
        if calls.is_empty() {
            return vec![("calls", "a run now shows none, so it is unknown who will receive what".to_owned())];
        }
        let mut lines = Vec::from_iter(shortened(calls, call).map(|text| ("calls", text)));
        let mut gains = Vec::from_iter(shortened(received, |received| self.gain(received)));
        if received.is_empty() {
            gains.push(
                "the dry run shows no transfer. It would show none either if the calls fail now, or if the endpoint lacks \
                 eth_simulateV1"
                    .to_owned(),
            );
        } else if received.iter().all(|received| received.recipient != self.account) {
            gains.push("this account receives NO token or ether".to_owned());
        }
        if *is_partial {
            gains.push("that is only the run's first operation".to_owned());
        }
        lines.extend(gains.into_iter().map(|text| ("receives", text)));
        lines
    }

    fn gain(&self, received: &Received) -> String {
        let amount = received.amount_in_words(&self.units);
        if received.recipient == self.account {
            format!("this account: {amount}")
        } else {
            format!("{}, which is not this account: {amount}", received.recipient)
        }
    }

    /// Adds the same information to a plan's JSON.
    pub(crate) fn add_to(&self, run: &mut Value) {
        run["calls"] = json!(self.effects.calls);
        run["received"] = json!(self.effects.received);
    }
}

fn shortened<T>(all: &[T], in_words: impl Fn(&T) -> String) -> impl Iterator<Item = String> {
    let more = (all.len() > SHOWN).then(|| format!("and {} more; --json shows all", all.len() - SHOWN));
    all.iter().take(SHOWN).map(in_words).chain(more)
}

/// Describes a call, with the addresses that its text leaves out: declared steps are published without signatures.
fn call(call: &CallReport) -> String {
    let text = run_report::in_words(call);
    // An amount has more leading zeros, and a hash has none.
    let is_address = |word: &&[u8; 32]| word[..12] == [0; 12] && word[12..16] != [0; 4];
    let words = call.data.get(4..).unwrap_or_default().as_chunks::<32>().0;
    let addresses = words.iter().filter(is_address).map(|word| Address::from_word(word.into()).to_string());
    let hidden = BTreeSet::from_iter(addresses.filter(|address| !text.contains(address)));
    if hidden.is_empty() {
        return text;
    }
    format!("{text}; its data names {}", Vec::from_iter(shortened(&Vec::from_iter(hidden), String::clone)).join(", "))
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;
    use alloy::sol_types::SolValue;

    use super::*;

    const ACCOUNT: Address = Address::repeat_byte(0xaa);
    const OTHER: Address = Address::repeat_byte(0xbb);

    fn text(recipients: &[Address]) -> String {
        let data = [&[1, 2, 3, 4][..], &(U256::from(10_u128.pow(30)), OTHER).abi_encode()[..]].concat();
        let unknown = CallReport { to: Address::repeat_byte(1), value: U256::ZERO, data: data.into(), decoded: None };
        let gain = |recipient: &Address| Received { recipient: *recipient, token: None, amount: U256::from(5) };
        let effects =
            Effects { calls: vec![unknown], received: recipients.iter().map(gain).collect(), is_partial: false };
        let lines = Preview { account: ACCOUNT, effects, units: BTreeMap::new() }.lines();
        lines.into_iter().map(|(name, text)| format!("{name} {text}\n")).collect()
    }

    #[test]
    fn another_recipient_is_named_even_without_a_signature_or_a_simulation() {
        let untried = text(&[]);
        assert!(untried.contains(&format!("its data names {OTHER}\n")) && !untried.contains("NO token"), "{untried}");
        let paid = text(&[OTHER]);
        assert!(
            paid.contains(&format!("{OTHER}, which is not this account: 5 wei")) && paid.contains("NO token"),
            "{paid}"
        );
        let own = text(&[ACCOUNT, OTHER]);
        assert!(own.contains("receives this account: 5 wei") && !own.contains("NO token"), "{own}");
    }
}
