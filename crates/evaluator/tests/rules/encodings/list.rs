//! Keys, and the markers of a list.

use alloy::primitives::U256;
use ditto_evaluator::{Item, Key, List};
use ditto_sandbox_api::Call;
use proptest::prelude::*;

fn marker(value: u64, data: &[u8]) -> Call {
    Call { to: [0; 20], value: U256::from(value).to_be_bytes(), data: data.to_vec() }
}

fn call(byte: u8) -> Call {
    Call { to: [byte; 20], value: [0; 32], data: vec![byte] }
}

#[test]
fn a_hex_key_has_one_spelling_and_half_the_size() {
    assert_eq!(Key::new("0xAb01"), Key::new("0xab01"));
    assert_eq!(alloy_rlp::encode(Key::new("0xAb01")), [0x83, 0, 0xab, 1]);
    for text in ["0x", "0xabc", "0x0xab", "ab01", "müller"] {
        assert_eq!(Key::new(text).to_string(), text);
    }
}

#[test]
fn a_repeated_key_or_an_item_without_calls_is_no_list() {
    let item = |key, calls| Item { key: Key::new(key), calls };
    let repeated = vec![item("0xAB", vec![call(1)]), item("0xab", vec![call(2)])];
    for items in [repeated, vec![item("a", Vec::new())], vec![item(&"a".repeat(67), vec![call(1)])]] {
        let calls = List { items, ..List::default() }.calls();
        assert!(List::is_list(&calls) && List::read(&calls).is_none());
    }
}

proptest! {
    #![proptest_config(super::few_cases())]

    #[test]
    fn a_list_survives_its_calls(
        keys in prop::collection::btree_set("[a-z0-9]{1,66}", 0..8),
        has_opening: bool,
        further in 0..9_000usize,
        has_handled: bool,
    ) {
        let keys = has_opening.then(Key::default).into_iter().chain(keys.iter().map(|key| Key::new(key)));
        let items = keys.zip(1..).map(|(key, byte)| Item { key, calls: vec![call(byte); usize::from(byte % 3 + 1)] });
        let list = List { items: items.collect(), further, has_handled };
        prop_assert_eq!(List::read(&list.calls()), Some(list));
    }
}

#[test]
fn a_list_counts_its_open_items_without_its_own_calls() {
    let calls = [marker(3, b"ditto/list\x01"), call(1), marker(0, b"ditto/itema"), call(2), call(3)];
    let opening = Item { key: Key::default(), calls: vec![call(1)] };
    let item = Item { key: Key::new("a"), calls: vec![call(2), call(3)] };
    let list = List::read(&calls).unwrap();
    assert_eq!(list, List { items: vec![opening, item], further: 2, has_handled: true });
    assert_eq!(list.open(), 4);
}

#[test]
fn a_list_has_at_most_10_000_items_and_no_more_than_it_counts() {
    let is_read = |open| List::read(&[marker(open, b"ditto/list\0"), marker(0, b"ditto/itema"), call(1)]).is_some();
    assert_eq!([0, 1, 10_000, 10_001].map(is_read), [false, true, true, false]);
}

#[test]
fn a_key_is_text_of_1_to_66_bytes() {
    let is_read = |key: &[u8]| {
        List::read(&[marker(1, b"ditto/list\0"), marker(0, &[b"ditto/item", key].concat()), call(1)]).is_some()
    };
    let keys: [&[u8]; 5] = [b"", b"a", &[b'a'; 66], &[b'a'; 67], &[0xff]];
    assert_eq!(keys.map(is_read), [false, true, true, false, false]);
}

#[test]
fn only_a_call_to_the_zero_address_is_a_marker() {
    assert!(!List::is_list(&[Call { to: [1; 20], ..marker(0, b"ditto/list\0") }]));
}
