#![allow(clippy::unwrap_used)]

use alloy::primitives::{B256, Bytes, b256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::validator_module::DittoValidatorModule::ArgumentRule;
use ditto_sandbox_api::Call;

use super::*;
use crate::fixtures::{GOOD, load};
use crate::model::publication;

/// Adds keys to the last `[[policy.allow]]`, which allows `transfer(address to, uint256 amount)`.
fn with(keys: &str) -> Manifest {
    load(&GOOD.replace("[network]", &format!("{keys}\n[network]"))).unwrap()
}

/// As [`with`], for another function.
fn calling(function: &str, keys: &str) -> Result<SessionLimits, ManifestError> {
    let text = GOOD.replace("transfer(address to, uint256 amount)", function);
    assert_ne!(text, GOOD);
    explicit(&load(&text.replace("[network]", &format!("{keys}\n[network]"))).unwrap()).map(Option::unwrap)
}

const PAYMENTS: &str = r#"
    where.to = ["0x0000000000000000000000000000000000000011", "0x0000000000000000000000000000000000000012"]
    where.amount = { max = "100000000" }
    budget = { amount = "amount", per_run = 100_000_000, per_day = 250_000_000 }
"#;

fn transfer(to: u8, amount: u64) -> Call {
    let arguments = (Address::with_last_byte(to), U256::from(amount)).abi_encode_params();
    let data = [[0xa9, 0x05, 0x9c, 0xbb].as_slice(), &arguments].concat();
    Call { to: Address::with_last_byte(2).into(), value: [0; 32], data }
}

#[test]
fn limits_are_encoded_as_another_library_encodes_them() {
    // keccak256 of the output of ethers' AbiCoder, with abi/DittoValidatorModule.json, for:
    // [[0x…01, 0x00000000, 10^17, [], 0, [], 0, 0],
    //  [0x…02, 0xa9059cbb, 0, [[1, 0, 100000000]], 0, [0x…11, 0x…12], 1, 1]], [[100000000, 250000000]]
    const ETHERS: B256 = b256!("993d218c7d42bcacff886d1ac089810c59c65e920fed76021ad006889dc67021");
    let limits = explicit(&with(PAYMENTS)).unwrap().unwrap();
    assert_eq!(keccak256(limits.encoded.abi_encode()), ETHERS, "{:#?}", limits.encoded);
}

#[test]
fn a_manifest_without_the_keys_has_no_limits() {
    assert!(explicit(&load(GOOD).unwrap()).unwrap().is_none());
    let written = serde_json::to_string(&load(GOOD).unwrap()).unwrap();
    assert!(!written.contains("where") && !written.contains("budget") && !written.contains("earlier"), "{written}");
}

#[test]
fn arguments_are_found_by_name_and_by_index() {
    let word = |function: &str, keys: &str| calling(function, keys).unwrap().encoded.rules[1].arguments.clone();
    let rule =
        |number, least: u64, most: u64| ArgumentRule { number, least: U256::from(least), most: U256::from(most) };
    assert_eq!(word("transfer(address,uint256)", "where.1 = 7"), [rule(1, 7, 7)]);
    // A string takes one word, which holds its offset; a fixed array takes one word per element.
    assert_eq!(word("put(string memo, uint8[3] marks, bool last)", "where.last = true"), [rule(4, 1, 1)]);
    let swap = "swap((address tokenIn, uint24 fee, uint256 amountIn) params, uint256 deadline)";
    assert_eq!(word(swap, "where.params = { fee = 500, amountIn = { max = 9 } }").len(), 2);
    assert_eq!(word(swap, "where.params.amountIn.max = 9\nwhere.deadline = 3"), [rule(2, 0, 9), rule(3, 3, 3)]);
    let spent = calling(swap, "budget = { amount = \"params.amountIn\", per_day = 5 }").unwrap().encoded;
    assert_eq!((spent.rules[1].amountArgument, spent.budgets[0].maxPerOperation), (2, U256::from(5)));
    let negative = word("move(int24 tick)", "where.tick = -1");
    assert_eq!((negative[0].least, negative[0].most), (U256::MAX, U256::MAX));
}

#[test]
fn each_further_value_is_a_rule_and_shares_the_budget() {
    let keys = "where.id = [3, 1, 3]\nwhere.open = [true, false]\nbudget = { amount = \"id\", per_run = 4 }";
    let limits = calling("pay(uint256 id, bool open)", keys).unwrap().encoded;
    assert_eq!((limits.rules.len(), limits.budgets.len()), (1 + 2 * 2, 1));
    assert!(limits.rules[1..].iter().all(|rule| rule.budget == 1 && rule.arguments.len() == 2));
}

#[test]
fn ether_has_a_budget_too() {
    let text = GOOD.replacen("000000000001\"", "000000000001\"\n        budget.per_day = \"0.2 ether\"", 1);
    let limits = explicit(&load(&text).unwrap()).unwrap().unwrap();
    assert_eq!((limits.encoded.rules[0].budget, limits.encoded.rules[0].amountArgument), (1, u16::MAX));
    assert!(limits.in_words()[0].ends_with("in all 0.2 ether a day"), "{:?}", limits.in_words());
}

#[test]
fn the_fees_of_a_day_have_a_rule_and_a_budget_of_their_own() {
    let text = GOOD.replace("[policy]", "[policy]\nmax_fees_per_day = \"0.05 ether\"");
    let limits = explicit(&load(&text).unwrap()).unwrap().unwrap();
    let rule = limits.encoded.rules.last().unwrap();
    let budget = limits.encoded.budgets.last().unwrap();
    assert_eq!((rule.target, rule.budget, rule.amountArgument), (Address::ZERO, 1, u16::MAX));
    assert_eq!((budget.maxPerOperation, budget.maxPerDay), (rule.maxValue, "50000000000000000".parse().unwrap()));
    assert_eq!(limits.in_words(), ["gas: in all 0.05 ether a day, by the operations' gas limits"]);
}

#[test]
fn unsupported_limits_are_rejected_by_name() {
    let many = format!("where.amount = {:?}", (1..33).collect::<Vec<u64>>());
    for (function, keys, key, why) in [
        ("say(string text)", "where.text = \"a\"", "where.text", "no fixed length"),
        ("say(uint256[] ids)", "where.ids = [1]", "where.ids", "no fixed length"),
        ("say((string a, uint8 b) both)", "where.both.b = 1", "where.both", "no fixed length"),
        ("say(uint8[2] ids)", "where.ids = [1, 2]", "where.ids", "single values"),
        ("say(int256 a)", "where.a.max = 1", "where.a", "only a uint"),
        ("say(uint8 a)", "where.a = 256", "where.a", "uint8"),
        ("say(uint8 a)", "where.a = []", "where.a", "no call"),
        ("say(uint8 a)", "where.a = { least = 1 }", "where.a", "max"),
        ("say(uint8 a)", "where.a = { min = 2, max = 1 }", "where.a", "lower `min`"),
        ("say(int8 a)", "where.a.min = 1", "where.a", "only a uint"),
        ("say(uint8 a)", "where.b = 1", "where.b", "there is a"),
        ("0xa9059cbb", "where.to = 1", "where", "signature"),
        ("say(uint8 a)", "budget = { amount = \"a\" }", "budget.per_run", "per_run"),
        ("say(uint8 a)", "budget = { per_day = 1 }", "budget.amount", "`amount`"),
        ("say(bool a)", "budget = { amount = \"a\", per_day = 1 }", "budget.amount", "not an amount"),
        ("say(uint8 a)", "budget = { amount = 0, per_day = 0 }", "budget.per_day", "nothing"),
        ("say(uint8 a)", "budget = { amount = 0, per_day = 1, per_run = 2 }", "budget.per_run", "more than"),
    ] {
        let error = calling(function, keys).unwrap_err();
        assert_eq!(error.key, format!("policy.allow[1].{key}"), "{keys}: {error}");
        assert!(error.problem.contains(why), "{keys}: {error}");
    }
    let error = explicit(&with(&many)).unwrap_err();
    assert!(error.key == "policy.allow" && error.problem.contains("32 rules"), "{error}");
    assert_eq!(publication::policy(&with(&many)).unwrap_err(), error, "`check` reports the same error");
}

#[test]
fn exceeded_limits_are_reported() {
    let manifest = with(PAYMENTS);
    let limits = explicit(&manifest).unwrap().unwrap();
    let words = limits.in_words();
    assert_eq!(words.len(), 1);
    assert!(words[0].contains("`amount` is 100000000 at most") && words[0].contains("250000000 a day"), "{words:?}");
    assert!(limits.breaches(&[transfer(0x11, 60_000_000), transfer(0x12, 40_000_000)]).is_empty());
    let broken = limits.breaches(&[transfer(0x11, 60_000_000), transfer(0x13, 40_000_001)]);
    assert!(broken.len() == 2 && broken[0].starts_with("call 1: `to` is 0x"), "{broken:?}");
    assert!(broken[1].contains("spends 100000001"), "{broken:?}");
    let mut short = transfer(0x11, 1);
    short.data.truncate(40);
    assert_eq!(limits.breaches(&[short]).len(), 2, "both the bound and the budget need the amount");

    let units = [(Address::with_last_byte(2), Unit::new(6, "USDC"))].into();
    let in_units = limits.in_units(&units);
    assert!(in_units.in_words()[0].contains("`amount` is 100 USDC at most"), "{:?}", in_units.in_words());
    assert!(in_units.in_words()[0].ends_with("in all 100 USDC of `amount` a run and 250 USDC a day"));
    let broken = in_units.breaches(&[transfer(0x11, 100_000_001)]);
    assert!(broken[0].contains("`amount` is 100.000001 USDC"), "{broken:?}");

    let decoder = crate::model::decoder::Decoder::gather(&manifest, "");
    let policy = publication::policy(&manifest).unwrap();
    let verdict = crate::dry_run::policy_check::policy(&manifest, &policy, &[transfer(0x13, 1)], &decoder);
    assert!(!verdict.allowed && verdict.breach.unwrap().contains("session's limits"));
}

#[test]
fn a_range_includes_its_bounds() {
    for (keys, text, allowed) in [
        ("where.amount.min = 5", "is 5 at least", [false, true, true, true]),
        ("where.amount = { min = \"5\", max = 6 }", "is from 5 to 6", [false, true, true, false]),
    ] {
        let limits = explicit(&with(keys)).unwrap().unwrap();
        assert!(limits.in_words()[0].ends_with(text), "{:?}", limits.in_words());
        for (amount, is_allowed) in (4..).zip(allowed) {
            let call = transfer(1, amount);
            let calls = std::iter::once((call.to.into(), U256::ZERO, &call.data[..]));
            assert_eq!(onchain::refused(&limits.encoded, &[], calls).is_none(), is_allowed, "{keys}: {amount}");
            assert_eq!(limits.breaches(&[call]).is_empty(), is_allowed, "{keys}: {amount}");
        }
    }
}

const FORWARD: &str = "executeCall(address target, bytes data, uint256 value)";

#[test]
fn bytes_can_be_limited_to_one_function() {
    let limits = calling(FORWARD, "where.data = { call = \"increase(uint256 by)\" }").unwrap();
    assert!(limits.in_words()[0].ends_with("`data` is a call of increase(uint256)"), "{:?}", limits.in_words());
    let allows = |arguments: &[u8]| {
        let data = [limits.encoded.rules[1].selector.as_slice(), arguments].concat();
        let call = Call { to: Address::with_last_byte(2).into(), value: [0; 32], data };
        let refusal =
            onchain::refused(&limits.encoded, &[], std::iter::once((call.to.into(), U256::ZERO, &call.data[..])));
        assert_eq!(limits.breaches(&[call]).is_empty(), refusal.is_none());
        refusal.is_none()
    };
    let encoded = |inner: &[&[u8]]| (Address::ZERO, Bytes::from(inner.concat()), U256::ZERO).abi_encode_params();
    let with_word = |mut arguments: Vec<u8>, word: usize, value: u8| {
        arguments[32 * word + 31] = value;
        arguments
    };
    let increase = [0x30, 0xf3, 0xf0, 0xdb];
    assert!(allows(&encoded(&[&increase])) && allows(&encoded(&[&increase, &[0xff; 32]])));
    assert!(!allows(&encoded(&[&[0x30, 0xf3, 0xf0, 0xda], &[0xff; 32]])));
    assert!(!allows(&encoded(&[&[0x30, 0xf3, 0xf0, 0xdc], &[0; 32]])));
    assert!(!allows(&encoded(&[])));
    assert!(!allows(&with_word(encoded(&[&increase]), 3, 3)), "the selector ends in the padding");
    assert!(!allows(&with_word(encoded(&[&increase, &[0; 96]]), 1, 0xa0)), "the offset points elsewhere");
}

#[test]
fn the_position_of_bytes_must_be_known() {
    let limits = calling("run(uint8[2] a, bytes data, string b)", "where.1.call = \"0x11223344\"").unwrap();
    let rules = &limits.encoded.rules[1].arguments;
    assert!(rules.iter().map(|rule| rule.number).eq([2, 4, 5]) && rules[0].least == U256::from(128), "{rules:?}");
    for (function, keys, why) in [
        ("run(string a, bytes data)", "where.data.call = \"f()\"", "where its data begins"),
        (FORWARD, "where.data = \"0x11223344\"", "{ call = "),
        (FORWARD, "where.data = { call = \"f()\", max = 1 }", "{ call = "),
        (FORWARD, "where.data.call = \"f(\"", "not a function"),
    ] {
        let error = calling(function, keys).unwrap_err();
        assert!(error.key == "policy.allow[1].where.data" && error.problem.contains(why), "{error}");
    }
}

#[test]
fn entries_may_differ_in_the_inner_function_only() {
    let entry = |inner: &str| {
        format!(
            "[[policy.allow]]\ntarget = '{}'\ncall = '{FORWARD}'\nwhere.data.call = '{inner}'\n",
            Address::repeat_byte(3)
        )
    };
    assert!(check_distinct(&with(&(entry("a()") + &entry("b()")))).is_ok());
    assert!(check_distinct(&with(&(entry("a()") + &entry("a()")))).is_err());
}
