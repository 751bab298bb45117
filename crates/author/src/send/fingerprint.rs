//! A fingerprint of a published workflow: its addresses, allowed calls and triggers. Equivalence of scripts is
//! undecidable, but versions of one workflow tend to share these.

use std::collections::BTreeSet;

use alloy::primitives::{Address, FixedBytes, U256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;
use ditto_workflow::registry::declared_calls;
use ditto_workflow::registry::options::for_script;
use ditto_workflow::registry::triggers::KIND_LIMIT;

use crate::model::grant::Grant;
use crate::model::payments::script;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Fingerprint {
    /// The contracts and functions that its policy allows.
    pub calls: BTreeSet<(Address, FixedBytes<4>)>,
    /// The other addresses in its code and arguments, for example those that it pays.
    pub parties: BTreeSet<Address>,
    /// Its triggers without its limits, as published.
    pub triggers: Vec<(u8, Vec<u8>)>,
}

impl Fingerprint {
    /// Reads a workflow with this code, and the policy of its session.
    #[must_use]
    pub(crate) fn new(workflow: &WorkflowRegistry::Workflow, code: &[u8], policy: Option<&Policy>) -> Self {
        let rules = policy.into_iter().flat_map(|policy| &policy.rules);
        let calls: BTreeSet<_> = rules.map(|rule| (rule.target, rule.selector)).collect();
        let args = for_script(&String::from_utf8_lossy(&workflow.args));
        let mut parties = addresses_in_text(&args);
        // A redemption has packed values, which look like addresses.
        let is_own = |call: &&Call| Grant::redeemed_by(call).is_none();
        match declared_calls(code) {
            Some(declared) => parties.extend(declared.iter().flatten().filter(is_own).flat_map(|call| {
                let (words, _) = call.data.get(4..).unwrap_or_default().as_chunks::<32>();
                words.iter().filter_map(address_in_word).chain([Address::from(call.to)])
            })),
            None => match script::read(code) {
                Some(list) => parties.extend(list.rows.iter().map(|row| row.recipient)),
                None => parties.extend(addresses_in_text(&String::from_utf8_lossy(code))),
            },
        }
        // The target of a plain transfer is a recipient.
        let is_called = |party: &Address| calls.iter().any(|(target, selector)| target == party && !selector.is_zero());
        parties.retain(|party| *party != workflow.account && !is_called(party));
        let triggers = workflow.triggers.iter().filter(|trigger| trigger.kind != KIND_LIMIT);
        Self { calls, parties, triggers: triggers.map(|trigger| (trigger.kind, trigger.data.to_vec())).collect() }
    }

    /// The features that two workflows share, if they suggest that one is a version of the other.
    #[must_use]
    pub(crate) fn shared(&self, other: &Self) -> Option<Vec<&'static str>> {
        let same_calls = !self.calls.is_empty() && self.calls == other.calls;
        let same_parties = self.parties == other.parties;
        let shares_party = self.parties.intersection(&other.parties).next().is_some();
        let same_triggers = self.triggers == other.triggers;
        // One feature is not enough: payments to different people also use the same token, and many workflows are due
        // at the same hour.
        let is_alike = (same_calls && same_parties) || (shares_party && same_triggers && (same_calls || same_parties));
        if !is_alike {
            return None;
        }
        let features = [
            (same_calls, "allows the same calls"),
            (shares_party, "names the same addresses"),
            (same_triggers, "has the same triggers"),
        ];
        Some(features.into_iter().filter(|(is_shared, _)| *is_shared).map(|(_, words)| words).collect())
    }
}

/// The address in a word of call data. Amounts are smaller than this, and addresses are larger, except for deliberately
/// chosen ones.
fn address_in_word(word: &[u8; 32]) -> Option<Address> {
    let number = U256::from_be_slice(word);
    (number >= U256::ONE << 128 && number < U256::ONE << 160).then(|| Address::from_slice(&word[12..]))
}

/// The addresses that a text contains.
fn addresses_in_text(text: &str) -> BTreeSet<Address> {
    let digits = |rest: &str| rest.bytes().take_while(u8::is_ascii_hexdigit).count();
    let found = text.match_indices("0x").filter(|(at, _)| digits(&text[at + 2..]) == 40);
    found.filter_map(|(at, _)| text[at..at + 42].parse().ok()).filter(|address: &Address| !address.is_zero()).collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{B256, Uint};
    use ditto_workflow::policy::Rule;
    use ditto_workflow::registry::triggers::KIND_CRON;
    use serde_json::json;

    use super::*;
    use crate::model::document::declared_steps;

    const TOKEN: Address = Address::repeat_byte(9);

    fn fingerprint(code: &[u8], to: u8, schedule: &str, target: Address) -> Fingerprint {
        let args = json!({ "to": Address::repeat_byte(to), "$ditto": { "name": Address::repeat_byte(0x77) } });
        let workflow = WorkflowRegistry::Workflow {
            account: Address::repeat_byte(0xaa),
            codeHash: B256::ZERO,
            sessionKey: Address::ZERO,
            triggers: vec![WorkflowRegistry::Trigger { kind: KIND_CRON, data: schedule.as_bytes().to_vec().into() }],
            args: args.to_string().into_bytes().into(),
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
        };
        let rule = Rule { target, selector: FixedBytes::repeat_byte(1), maxValue: U256::ZERO };
        let policy = Policy { rules: vec![rule], maxValuePerOp: U256::ZERO, maxCallGas: 0, maxFeePerGas: 0 };
        Fingerprint::new(&workflow, code, Some(&policy))
    }

    #[test]
    fn a_changed_script_is_recognized_by_its_recipients_and_calls() {
        let first = fingerprint(b"pay(5n)", 1, "0 9 1 * *", TOKEN);
        assert_eq!(first.parties, [Address::repeat_byte(1)].into());
        let all = ["allows the same calls", "names the same addresses", "has the same triggers"];
        assert_eq!(first.shared(&fingerprint(b"pay(6n)", 1, "0 9 1 * *", TOKEN)).unwrap(), all);
        assert_eq!(first.shared(&fingerprint(b"pay(6n)", 1, "0 9 2 * *", TOKEN)).unwrap(), all[..2]);
        assert_eq!(first.shared(&fingerprint(b"pay(6n)", 1, "0 9 1 * *", Address::repeat_byte(8))).unwrap(), all[1..]);
        // One more recipient.
        let more = format!("pay(6n, '{}')", Address::repeat_byte(3));
        assert_eq!(first.shared(&fingerprint(more.as_bytes(), 1, "0 9 1 * *", TOKEN)).unwrap(), all);
        // The same token, at the same time, for another recipient.
        assert_eq!(first.shared(&fingerprint(b"pay(5n)", 2, "0 9 1 * *", TOKEN)), None);
    }

    #[test]
    fn declared_calls_name_their_addresses_too() {
        let steps = json!([{
            "target": TOKEN, "abi": "transfer(address,uint256)", "value": "0", "args": [Address::repeat_byte(4), "5"],
        }]);
        let code = declared_steps(&steps, "steps").unwrap().1;
        let expected = [Address::repeat_byte(1), Address::repeat_byte(4)];
        assert_eq!(fingerprint(&code, 1, "0 9 1 * *", TOKEN).parties, expected.into());
    }
}
