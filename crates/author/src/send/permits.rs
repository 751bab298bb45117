//! Summarizes the permissions that the owner signs: the permitted calls, the session's end, and the cost and payer of
//! the runs.

use alloy::primitives::{Address, U256};
use ditto_host::counted;
use serde_json::{Value, json};

use crate::chain::block::Block;
use crate::chain::cost;
use crate::chain::headroom::Headroom;
use crate::chain::rehearsal::Change;
use crate::dry_run::expected::Expected;
use crate::model::amount::{Amount, ether};
use crate::model::decoder::{self, Decoder};
use crate::model::grant::MANAGER;
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::{AllowTable, Manifest};
use crate::model::tokens::Units;
use crate::model::units::{date, grouped};
use crate::model::{due, limits, sentence};
use crate::send::onchain::OnChain;
use crate::send::preview::Preview;
use crate::send::retries::Retries;

/// The inputs of a summary.
#[derive(Clone, Copy)]
pub(crate) struct PermitInputs<'a> {
    pub manifest: &'a Manifest,
    pub account: Address,
    /// The session's end, or zero.
    pub until: u64,
    pub found: &'a OnChain,
    /// The result of a dry run.
    pub expected: &'a Expected,
    /// The block at whose fees runs are priced.
    pub block: &'a Block,
    pub enforced: &'a Enforced,
    pub decoder: &'a Decoder,
}

/// The permissions and costs of a session.
pub(crate) struct Permits {
    account: Address,
    /// The allowed calls, as text.
    calls: Vec<String>,
    /// The maximum ether that one run may send.
    value: Amount,
    /// The account's balance changes from a run now.
    changes: Vec<Change>,
    /// The limits that the chain enforces, as text; `None` if it enforces none.
    limits: Option<Vec<String>>,
    /// When the session ends; `None` if it does not end by itself.
    until: Option<u64>,
    /// The cost of a run at the present fee.
    run_wei: U256,
    /// The same in a full batch.
    busy_wei: U256,
    /// The maximum cost of a run under the policy.
    most_wei: U256,
    retries: Retries,
    tip: Option<Amount>,
    /// What the tip adds to a run.
    tip_wei: U256,
    /// The prefund of a run, if its calls get all of `max_call_gas`.
    full_prefund: Option<U256>,
    spare_call_gas: Option<u64>,
    /// How far the base fee can rise, if the funds are known.
    pub headroom: Option<Headroom>,
    /// What a run now does, for a follower.
    pub(super) preview: Option<Preview>,
    /// Maximum number of runs in a day; `None` if that is unknown.
    in_a_day: Option<u64>,
    /// The daily limit on gas fees that the chain enforces.
    fees_in_a_day: Option<Amount>,
    deposit: U256,
    balance: U256,
    /// The paymaster, if the account does not pay for runs, and its deposit, if that is known.
    paymaster: Option<(Address, Option<U256>)>,
    /// The number of runs that can be paid for.
    runs: U256,
}

impl Permits {
    #[must_use]
    pub(crate) fn new(inputs: PermitInputs<'_>) -> Self {
        let PermitInputs { manifest, account, until, found, expected, block, enforced, decoder } = inputs;
        let session_limits = limits::explicit(manifest).ok().flatten().map(|limits| limits.in_units(&expected.units));
        let in_words = session_limits.as_ref().map(|limits| limits.in_words());
        let on_chain = enforced.limits().map(|limits| {
            let fee = limits.rules.iter().find(|rule| rule.target.is_zero() && rule.budget == 0);
            let fee = fee.map(|rule| format!("gas: {} an operation", Amount(rule.maxValue).rounded()));
            let rest = in_words.unwrap_or_else(|| {
                vec!["nothing else. `where` and `budget` limit recipients, token amounts and a day's total".into()]
            });
            let steps = limits::steps::are_fixed(limits, manifest).then(|| "only the steps' arguments".to_owned());
            ["only these targets, functions and amounts of ether".to_owned()]
                .into_iter()
                .chain(steps)
                .chain(fee)
                .chain(rest)
                .chain(limits::steps::open_recipients(limits))
                .chain(limits::steps::open_repeats(limits))
                .collect()
        });
        let paymaster = manifest.paymaster.as_ref();
        let tipped = cost::tipped(block, manifest);
        let least = cost::offered(&tipped, cost::LEAST_CALL_GAS, &[], paymaster, manifest.policy.max_fee_per_gas.0);
        let full_prefund = expected.gas.and_then(|gas| gas.full_prefund);
        let tip = manifest.tip.unwrap_or_default().min(manifest.policy.max_fee_per_gas);
        let sponsored = expected.sponsor.map(|sponsor| sponsor.deposit_wei);
        let funds = match paymaster {
            Some(_) => sponsored.unwrap_or_default(),
            None => found.deposit.saturating_add(found.balance),
        };
        let grant = manifest.granted();
        let mut units = Units::on(manifest.target_chain);
        units
            .asked
            .extend(expected.units.iter().map(|(token, unit)| ((manifest.target_chain, *token), Some(unit.clone()))));
        let permitted = |allow: &AllowTable| match &grant {
            Some(grant) if allow.target == MANAGER => {
                format!("taking {}, into the account", sentence::grant(grant, &units))
            }
            _ => allowed(allow, decoder),
        };
        Self {
            account,
            calls: manifest.allowed().iter().map(permitted).collect(),
            value: manifest.policy.max_value,
            changes: expected.changes.clone(),
            limits: on_chain,
            until: (until != 0).then_some(until),
            run_wei: expected.run_wei,
            busy_wei: cost::in_full_batch(&tipped, expected.run_wei),
            most_wei: expected.most_wei,
            retries: Retries::new(manifest, session_limits.as_ref(), found.charges_reverts, expected.most_wei),
            tip: manifest.tip,
            tip_wei: tip.0.saturating_mul(U256::from(expected.charged_gas(&tipped))),
            full_prefund,
            spare_call_gas: manifest.spare_call_gas,
            headroom: None,
            preview: None,
            in_a_day: due::in_a_day(manifest, block.timestamp).filter(|runs| *runs > 0),
            fees_in_a_day: manifest.policy.daily_fees(),
            deposit: found.deposit,
            balance: found.balance,
            paymaster: paymaster.map(|paymaster| (paymaster.address, sponsored)),
            runs: cost::runs(funds, expected.run_wei, full_prefund.unwrap_or(least)),
        }
    }

    /// The lines to show, each with its name.
    #[must_use]
    pub(crate) fn lines(&self) -> Vec<(&'static str, String)> {
        let mut lines: Vec<(&str, String)> = self.calls.iter().map(|call| ("permits", call.clone())).collect();
        lines.push(("", format!("one run may send {} in all", ether(self.value))));
        lines.extend(self.preview.iter().flat_map(Preview::lines));
        lines.extend(self.changes.iter().map(|change| ("account", format!("{} by a run now", change.in_words()))));
        match &self.limits {
            Some(limits) => lines.extend(limits.iter().map(|limit| ("limits", format!("by the chain: {limit}")))),
            None => lines.push(("limits", "NONE on the chain: only operators check what is permitted".into())),
        }
        let until = self.until.map_or_else(
            || "no end: until `workflow cancel` or `workflow revoke` closes the session".to_owned(),
            |until| format!("{}, when the session ends by itself", date(until)),
        );
        lines.push(("until", until));
        let usual = Amount(self.run_wei).rounded();
        let most = Amount(self.most_wei).rounded();
        lines.push((
            "a run",
            format!("costs {usual} of gas at the present fee, and {most} at most, by the policy's limits and with honest operators"),
        ));
        if self.busy_wei < self.run_wei {
            let busy = Amount(self.busy_wei).rounded();
            lines.push((
                "",
                format!("that is on an empty network. On a busy one, runs share a certificate and cost {busy}"),
            ));
        }
        if let Some(tip) = self.tip {
            let cost = Amount(self.tip_wei).rounded();
            lines.push(("", format!("it pays a tip of {tip} per gas, or about {cost}, in every run")));
        }
        if let Some(prefund) = self.full_prefund {
            let prefund = Amount(prefund).rounded();
            lines.push((
                "",
                format!("its calls depend on the gas that is left, so they get all of `max_call_gas`. A run needs {prefund} in advance, which counts against `max_fees_per_day`"),
            ));
        }
        if let Some(spare) = self.spare_call_gas.map(grouped) {
            lines.push(("", format!("its calls get {spare} spare gas; it pays for a tenth of what they do not use")));
        }
        lines.push(("", self.retries.in_words()));
        lines.extend(self.retries.budgets.iter().map(|line| ("budget", line.clone())));
        lines.extend(self.day().map(|day| ("a day", day)));
        let runs = match u64::try_from(self.runs) {
            Ok(runs) if runs < 1_000_000 => grouped(runs),
            _ => "more than a million".into(),
        };
        let deposit = ether(Amount(self.deposit).rounded());
        let balance = ether(Amount(self.balance).rounded());
        let has = format!("its deposit of {deposit} at the EntryPoint, and then from its own {balance}");
        lines.push((
            "paid by",
            match self.paymaster {
                None => format!("the account, from {has}: enough for {runs} runs before any new deposit"),
                Some((address, Some(deposit))) => {
                    let deposit = ether(Amount(deposit).rounded());
                    format!("paymaster {address}, from its deposit of {deposit}: enough for {runs} runs")
                }
                Some((address, None)) => format!("paymaster {address}"),
            },
        ));
        lines.extend(self.headroom.map(|headroom| ("", headroom.in_words())));
        if self.paymaster.is_some() {
            lines.push(("account", format!("it pays for its own operations, such as this one, from {has}")));
        }
        lines
    }

    /// The cost of a day's runs.
    fn day(&self) -> Option<String> {
        let runs = self.in_a_day?;
        let cost = |run: U256| Amount(run.saturating_mul(U256::from(runs))).rounded();
        let often = counted(runs as usize, "run");
        let usual = cost(self.run_wei);
        let most = cost(self.most_wei);
        Some(match self.fees_in_a_day {
            Some(limit) => format!("{often} at most, for {usual} of gas at the present fee; the chain allows {limit}"),
            None => format!(
                "{often} at most, for {usual} of gas at the present fee, and {most} by the policy's limits, if none reverts. \
                 `max_fees_per_day` in [policy] sets a limit that the chain enforces"
            ),
        })
    }

    /// Adds the same information to a JSON report.
    pub(crate) fn add_to(&self, report: &mut Value) {
        report["permits"] = json!({
            "calls": self.calls, "max_value_wei": self.value, "limited_by_chain": self.limits.is_some(), "until": self.until,
        });
        report["run"] = json!({
            "paid_by": self.paymaster.map_or(self.account, |(address, _)| address), "usual_wei": self.run_wei.to_string(), "most_wei": self.most_wei.to_string(),
            "busy_wei": self.busy_wei.to_string(), "attempts": self.retries.attempts, "most_with_attempts_wei": self.retries.most_wei.to_string(),
            "attempts_in_budget": self.retries.in_budget, "tip_per_gas_wei": self.tip, "spare_call_gas": self.spare_call_gas,
        });
        report["day"] = json!(self.in_a_day.map(|runs| {
            let runs = U256::from(runs);
            json!({
                "runs": runs.to_string(), "usual_wei": self.run_wei.saturating_mul(runs).to_string(),
                "most_wei": self.most_wei.saturating_mul(runs).to_string(), "limit_wei": self.fees_in_a_day,
            })
        }));
        report["deposit_wei"] = json!(self.deposit.to_string());
        report["balance_wei"] = json!(self.balance.to_string());
        report["run"]["changes"] = json!(self.changes);
        if let Some(preview) = &self.preview {
            preview.add_to(&mut report["run"]);
        }
        report["funded_base_fee_wei"] = json!(self.headroom.map(|headroom| headroom.funded_base_fee().to_string()));
        report["runs_left"] = json!(self.runs.to_string());
    }
}

/// Describes an entry of the policy.
#[must_use]
pub(crate) fn allowed(allow: &AllowTable, decoder: &Decoder) -> String {
    let value = ether(allow.max_value);
    let target = decoder::rule_target(allow.target);
    let Some(call) = &allow.call else {
        return format!("transfers of ether to {target}, {value} each at most");
    };
    let by_selector = || decoder.signature(crate::model::manifest::selector(allow).ok()?.0);
    let name = crate::model::manifest::function(call).map(|function| function.signature()).or_else(by_selector);
    let name = name.unwrap_or_else(|| call.clone());
    let with = if allow.max_value.0.is_zero() { String::new() } else { format!(", with {value} each at most") };
    format!("{name} of {target}{with}")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{B256, I256, address};
    use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
    use ditto_workflow::registry::options::Successes;

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::tokens::Unit;

    const TOKEN: Address = address!("0000000000000000000000000000000000000002");

    fn permits(text: &str, until: u64) -> Permits {
        permits_on_module(text, until, false)
    }

    fn permits_on_module(text: &str, until: u64, charges_reverts: bool) -> Permits {
        let manifest = load(text).unwrap();
        let found = OnChain {
            now: 1_000,
            has_code: true,
            has_policy: true,
            session: None,
            limits: Limits { rules: Vec::new(), budgets: Vec::new() },
            charges_reverts,
            deposit: U256::from(10_u64.pow(17)),
            balance: U256::ZERO,
            earlier: Vec::new(),
            others: Vec::new(),
            cancelled: None,
            earlier_successes: Successes::default(),
            suspended: Vec::new(),
        };
        let expected = Expected {
            watching: Vec::new(),
            run_wei: U256::from(10_u64.pow(14)),
            most_wei: U256::from(8 * 10_u64.pow(16)),
            gas: None,
            sponsor: None,
            changes: vec![Change {
                token: Some(TOKEN),
                symbol: Some("DEMO".into()),
                decimals: 18,
                change: I256::unchecked_from(-50_000_000),
            }],
            units: [(TOKEN, Unit::new(18, "DEMO"))].into(),
            warnings: Vec::new(),
            effects: Default::default(),
        };
        let rules = crate::chain::block::Rules::default();
        let block = Block { number: 1, hash: B256::ZERO, timestamp: 1_700_000_000, base_fee_per_gas: Some(5), rules };
        let account = Address::repeat_byte(0xaa);
        let enforced = Enforced::decide(&manifest, &found.limits).unwrap();
        Permits::new(PermitInputs {
            manifest: &manifest,
            account,
            until,
            found: &found,
            expected: &expected,
            block: &block,
            enforced: &enforced,
            decoder: &Decoder::standard(),
        })
    }

    fn summary_of(permits: &Permits) -> String {
        permits.lines().into_iter().map(|(name, text)| format!("{name} {text}\n")).collect()
    }

    #[test]
    fn only_a_session_without_limits_gets_a_warning() {
        let none = Limits { rules: Vec::new(), budgets: Vec::new() };
        let warning = |text: &str| Enforced::decide(&load(text).unwrap(), &none).unwrap().warning();
        assert_eq!(warning(GOOD), None);
        let unlimited = warning(&GOOD.replace("[policy]", "[policy]\nenforce_on_chain = false"));
        assert!(unlimited.unwrap().contains("no limits on the chain"));
    }

    #[test]
    fn the_summary_shows_the_signed_permissions() {
        let permits = permits(&GOOD.replace("[policy]", "[policy]\nenforce_on_chain = false"), 0);
        let text = summary_of(&permits);
        for part in [
            "transfer(address,uint256) of 0x0000000000000000000000000000000000000002\n",
            "transfers of ether to 0x0000000000000000000000000000000000000001, 0.1 ether each at most",
            "account -0.00000000005 DEMO (0x0000000000000000000000000000000000000002) by a run now",
            "NONE on the chain",
            "until no end",
            "costs 0.0001 ether of gas at the present fee, and 0.08 ether at most",
            "On a busy one, runs share a certificate and cost 0.00009727 ether",
            "5 times at most, for 0.4 ether at most",
            "a day 24 runs at most, for 0.0024 ether of gas at the present fee, and 1.92 ether by the policy's limits",
            "paid by the account, from its deposit of 0.1 ether",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }

    fn with_daily_budget(day: &str) -> String {
        let budget = format!("budget = {{ amount = 'amount', per_run = '10 ether', per_day = '{day}' }}\n[network]");
        GOOD.replace("[network]", &budget)
    }

    #[test]
    fn the_summary_states_what_a_quorum_could_take_and_that_retries_need_no_room() {
        let tight = summary_of(&permits(&with_daily_budget("10 ether"), 0));
        assert!(
            tight.contains("1 run a day, each spending up to 10 DEMO. A dishonest quorum could take 10 DEMO"),
            "{tight}"
        );
        assert!(tight.contains("a revert does not spend the budget") && !tight.contains("attempt"), "{tight}");

        let stored = summary_of(&permits(&format!("attempts = 3\n{}", with_daily_budget("30 ether")), 0));
        assert!(stored.contains("could take 30 DEMO") && stored.contains("then remove `attempts`"), "{stored}");
    }

    #[test]
    fn the_summary_states_the_attempts_on_a_module_that_charges_reverts() {
        let summary = |day| summary_of(&permits_on_module(&with_daily_budget(day), 0, true));
        let roomy = summary("35 ether");
        assert!(
            roomy.contains("3 attempts a day, each spending up to 10 DEMO. A dishonest quorum could take 35 DEMO"),
            "{roomy}"
        );
        assert!(summary("10 ether").contains("ONE revert") && !roomy.contains("ONE revert"));
    }

    #[test]
    fn the_summary_shows_the_options_for_urgency() {
        let limited = GOOD.replace("[policy]", "[policy]\nmax_fees_per_day = '2 ether'");
        let urgent = format!("tip = '3 gwei'\nspare_call_gas = 150000\nafter_reverts = 'pause'\n{limited}");
        let text = summary_of(&permits(&urgent, 0));
        for part in [
            "a tip of 3 gwei",
            "in every run",
            "150,000 spare gas",
            "the workflow pauses",
            "2 ether a day",
            "after 128",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }

    #[test]
    fn limits_and_an_end_are_shown() {
        let permits = permits(&GOOD.replace("[network]", "where.amount = { max = 5 }\n[network]"), 1_900_000_000);
        let text = summary_of(&permits);
        assert!(text.contains("limits by the chain: transfer") && text.contains("until 2030-03-17"), "{text}");
        let limited = self::permits(&GOOD.replace("[policy]", "[policy]\nmax_fees_per_day = \"0.5 ether\""), 0);
        assert!(self::summary_of(&limited).contains("the chain allows 0.5 ether"));
        let mut report = json!({ "cost_wei": "1" });
        permits.add_to(&mut report);
        assert_eq!(
            (&report["permits"]["limited_by_chain"], &report["permits"]["until"]),
            (&json!(true), &json!(1_900_000_000))
        );
        assert_eq!((&report["run"]["most_wei"], &report["cost_wei"]), (&json!("80000000000000000"), &json!("1")));
        let budget = "budget = { amount = \"amount\", per_day = \"50 ether\" }\n[network]";
        assert!(
            self::summary_of(&self::permits(&GOOD.replace("[network]", budget), 0))
                .contains("in all 50 DEMO of `amount` a day")
        );
    }
}
