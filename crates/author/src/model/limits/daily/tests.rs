#![allow(clippy::unwrap_used)]

use alloy::sol_types::SolCall;
use serde_json::json;

use super::*;
use crate::fixtures::{GOOD, load};
use crate::model::erc20::transferCall;
use crate::model::limits::new_session;
use crate::model::limits::onchain::{refused, refused_fee};

const PAYEE: Address = Address::with_last_byte(1);
const TOKEN: Address = Address::with_last_byte(2);
const FEES: &str = "max_fees_per_day = '1 ether'";
const VALUE: &str = "max_value_per_day = '1 ether'";

/// A daily script, with more keys in `[policy]` and in the entry for the token's transfers.
fn script(policy: &str, entry: &str) -> Manifest {
    let text = GOOD.replace("0 * * * *", "0 9 * * *").replace("[policy]", &format!("[policy]\n{policy}"));
    load(&text.replace("[network]", &format!("{entry}\n[network]"))).unwrap()
}

/// As [`script`], with steps that send 5 wei, and pay 7 and 3 tokens.
fn steps(policy: &str, entry: &str) -> Manifest {
    let pays = |amount: u8| json!({ "target": TOKEN, "abi": TRANSFER, "args": [PAYEE, amount] });
    let mut manifest = script(policy, entry);
    manifest.args.clear();
    manifest.steps = vec![json!({ "target": PAYEE, "abi": "", "args": [], "value": "5" }), pays(7), pays(3)];
    manifest
}

fn derived(mut manifest: Manifest, charges_reverts: bool) -> Manifest {
    derive(&mut manifest, charges_reverts, |_, limit| limit).unwrap();
    require(&manifest).unwrap();
    manifest
}

/// The daily limits on ether and on the token.
fn amounts(manifest: &Manifest) -> [Option<u64>; 2] {
    let tokens = manifest.policy.allow[1].budget.as_ref().and_then(|budget| budget.per_day?.bounded());
    [manifest.policy.daily_value(), tokens].map(|limit| limit.map(|limit| limit.0.to()))
}

#[test]
fn the_chain_allows_a_day_s_steps_and_a_late_run_and_no_more() {
    let limits = new_session::limits(&steps("", ""));
    let data = transferCall { to: PAYEE, amount: U256::from(7) }.abi_encode();
    let pays = |spent: u64| refused(&limits, &[U256::from(spent)], [(TOKEN, U256::ZERO, &data[..])].into_iter());
    assert!(pays(13).is_none() && pays(14).is_some());
    let today = |ether: u64| [0, ether].map(U256::from);
    let sends = |spent| refused(&limits, &today(spent), [(PAYEE, U256::from(5), &[][..])].into_iter());
    assert!(sends(5).is_none() && sends(6).is_some());

    let highest = fee_limit(&script("", ""));
    let after =
        |attempts: u64| refused_fee(&limits, &[U256::ZERO, U256::ZERO, highest * U256::from(attempts)], highest);
    assert!(after(9).is_none() && after(10).is_some(), "two runs of five attempts each");
}

#[test]
fn amounts_have_room_for_retries_only_where_reverts_spend_them() {
    assert_eq!(amounts(&derived(steps("", ""), false)), [Some(10), Some(20)]);
    assert_eq!(amounts(&derived(steps("", ""), true)), [Some(50), Some(100)]);
}

#[test]
fn written_limits_are_kept() {
    let written = steps("max_value_per_day = 6", "budget = { amount = 'amount', per_day = 11 }");
    assert_eq!(amounts(&derived(written, true)), [Some(6), Some(11)]);
    let per_run = steps("", "budget = { amount = 'amount', per_run = 15 }");
    assert_eq!(amounts(&derived(per_run, false)), [Some(10), Some(30)]);
}

#[test]
fn a_payroll_has_fees_for_all_of_its_operations() {
    let operations = |recipients| {
        let mut manifest = script("max_call_gas = 3000000", "");
        let mut table: crate::model::payments::PaymentsTable = toml::from_str("file = 'payroll.csv'").unwrap();
        table.summary = Some(Summary { token: TOKEN, decimals: 6, recipients, total: U256::from(100) });
        manifest.payments = Some(table);
        manifest.count = Some(1);
        let manifest = derived(manifest, false);
        manifest.policy.daily_fees().unwrap().0 / fee_limit(&manifest)
    };
    assert_eq!([10, 11, 735].map(operations), [5, 10, 370].map(U256::from));
}

#[test]
fn an_entry_needs_no_names_and_an_approval_may_be_the_maximum() {
    for call in ["transfer(address,uint256)", "0xa9059cbb"] {
        let mut manifest = steps("", "");
        manifest.policy.allow[1].call = Some(call.into());
        assert_eq!(amounts(&derived(manifest, false))[1], Some(20), "{call}");
    }
    let mut manifest = steps("", "");
    manifest.policy.allow[1].call = Some(APPROVE.into());
    manifest.steps = vec![json!({ "target": TOKEN, "abi": APPROVE, "args": [PAYEE, U256::MAX.to_string()] })];
    assert!(derived(manifest, false).policy.allow[1].limiting_budget().is_none());
}

#[test]
fn a_script_is_told_every_missing_limit() {
    let missing = |policy: &str, entry| require(&script(policy, entry)).err().map_or_default(|error| error.problem);
    let all = missing("", "");
    for key in ["`max_fees_per_day`", "`max_value_per_day`", "`budget = { amount = \"amount\", per_day = … }`"] {
        assert!(all.contains(key), "{all}");
    }
    let both = format!("{FEES}\n{VALUE}");
    let last = missing(&both, "budget = { amount = 'amount', per_run = 5 }");
    assert!(last.contains("`budget.per_day` in the entry for transfer") && !last.contains("max_"), "{last}");
    assert_eq!(missing(&both, "budget = { amount = 'amount', per_day = 5 }"), "");
}

#[test]
fn steps_without_a_schedule_need_written_limits_or_a_bound_on_their_runs() {
    let event = format!("event = {{ signature = 'Due()', contractAddress = '{TOKEN}', chainId = 31337 }}");
    let on_event =
        |policy: &str, entry| Manifest { triggers: vec![toml::from_str(&event).unwrap()], ..steps(policy, entry) };

    let mut unbounded = on_event("", "");
    derive(&mut unbounded, false, |_, limit| limit).unwrap();
    let problem = require(&unbounded).unwrap_err().problem;
    for key in ["`max_fees_per_day`", "`max_value_per_day`", "`budget = ", "`interval = ", "`count = "] {
        assert!(problem.contains(key), "{problem}");
    }
    assert!(
        !require(&script("", "")).unwrap_err().problem.contains("`interval"),
        "a script's limits are never derived"
    );

    for (manifest, expected) in [
        (Manifest { interval: Some(3_600), ..on_event("", "") }, [Some(125), Some(250)]),
        (Manifest { count: Some(3), ..on_event("", "") }, [Some(15), Some(30)]),
        (on_event(&format!("{FEES}\nmax_value_per_day = 6"), "budget.per_day = 'unlimited'"), [Some(6), None]),
    ] {
        assert_eq!(amounts(&derived(manifest, false)), expected);
    }
}

#[test]
fn unlimited_gives_the_limits_of_a_manifest_without_the_keys() {
    let manifest =
        script("max_fees_per_day = 'unlimited'\nmax_value_per_day = 'unlimited'", "budget.per_day = 'unlimited'");
    require(&manifest).unwrap();
    assert_eq!(new_session::limits(&manifest), new_session::limits(&script("", "")));
}

#[test]
fn an_approval_needs_no_budget_if_its_spender_s_calls_have_one() {
    let approving = |spender: u8| {
        let swap = "call = 'swap(uint256 amount)'\nbudget = { amount = 'amount', per_day = 5 }";
        let router = Address::with_last_byte(3);
        let entries =
            format!("where.0 = '{}'\n[[policy.allow]]\ntarget = '{router}'\n{swap}", Address::with_last_byte(spender));
        let mut manifest = script(&format!("{FEES}\n{VALUE}"), &entries);
        manifest.policy.allow[1].call = Some(APPROVE.into());
        require(&manifest).is_ok()
    };
    assert_eq!([3, 4].map(approving), [true, false]);
}

#[test]
fn a_policy_that_the_chain_would_not_enforce_must_say_so() {
    let mut large = steps("", "");
    let entry = large.policy.allow[0].clone();
    large
        .policy
        .allow
        .extend((10..50).map(|last| AllowTable { target: Address::with_last_byte(last), ..entry.clone() }));
    let mut follower = script("", "");
    follower.policy.is_curators = true;
    for mut manifest in [large, follower] {
        derive(&mut manifest, false, |_, limit| limit).unwrap();
        assert!(require(&manifest).unwrap_err().problem.contains("`enforce_on_chain = false`"));
        manifest.policy.enforce_on_chain = Some(false);
        assert!(new_session::limits(&derived(manifest, false)).rules.is_empty());
    }
}
