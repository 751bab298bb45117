//! The trailer, with its cursor.

use alloy::primitives::{Bytes, U256, bytes};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_evaluator::{Cursor, Failure, Key, Narrowing, Part, Position, Skipped, Spent, Trailer};
use ditto_protocol::task::{Occurrence, Share};
use ditto_sandbox_api::Call;
use proptest::prelude::*;

use crate::fixtures::{ACCOUNT, cursor, keys};

/// By their codes.
const FAILURES: [Failure; 6] = [
    Failure::Reverted,
    Failure::ReturnedFalse,
    Failure::NotAllowed,
    Failure::TooLarge,
    Failure::ScriptFailed,
    Failure::RevertedOnChain,
];

prop_compose! {
    fn cursors()(positions in prop::collection::vec((1..1u64 << 63, any::<u64>(), any::<u32>()), 0..3)) -> Cursor {
        positions.into_iter().map(|(chain, block, index)| (chain, Position { block, index })).collect()
    }
}

prop_compose! {
    fn skips()(key in ".{1,9}", failure in 0..6usize, data: Vec<u8>, to: [u8; 20], value: [u8; 32]) -> Skipped {
        let calls = vec![Call { to, value, data: data.clone() }];
        Skipped { key: Key::new(&key), failure: FAILURES[failure], data: data.into(), calls }
    }
}

prop_compose! {
    fn parts()(
        numbers: [u64; 5],
        flags: [bool; 3],
        end in cursors(),
        listed_until in cursors(),
        keys in prop::collection::vec(".{1,9}", 0..5),
        skipped in prop::collection::vec(skips(), 0..3),
    ) -> Part {
        let [due, first, slot, left, amount] = numbers;
        let spent = Spent { value: U256::from(amount), budgets: vec![U256::MAX, U256::ZERO], has_redeemed: flags[0], has_several_payers: flags[1] };
        let previous = flags[1].then_some(Occurrence { workflow: 7, slot });
        let executed = keys.iter().map(|key| Key::new(key)).chain([Key::default()]).collect();
        let narrowing = flags[0].then_some(Narrowing { reverts: 2, within: amount });
        Part { due, first, is_counted: flags[2], end, listed_until, previous, spent, left, executed, skipped, narrowing }
    }
}

proptest! {
    #![proptest_config(super::few_cases())]

    #[test]
    fn a_trailer_survives_its_encoding(cursor in cursors(), part in prop::option::of(parts())) {
        let trailer = Trailer { cursor, part };
        prop_assert_eq!(Trailer::decode(&trailer.encode()), Some(trailer));
    }

    #[test]
    fn a_cut_part_is_refused(part in parts(), cut: prop::sample::Index) {
        let encoded = Trailer { cursor: Cursor::default(), part: Some(part) }.encode();
        prop_assert_eq!(Trailer::decode(&encoded[..=cut.index(encoded.len() - 1)]), None);
    }
}

/// The long form of a trailer that skips item `b` with this code.
fn long_form(code: u8) -> Bytes {
    let head = bytes!("ffe0" "80" "020301" "8080" "0705" "c508c1090180" "04" "c7808200ab820161" "c8c7820162");
    [&head[..], &[code], &bytes!("81ee" "c0")].concat().into()
}

#[test]
fn a_cursor_has_chain_block_and_index_by_ascending_chain() {
    let positions = [(0x2105, Position { block: 0x0a0b, index: 0x0c0d }), (1, Position { block: 2, index: 3 })];
    let encoded =
        bytes!("0000000000000001" "0000000000000002" "00000003" "0000000000002105" "0000000000000a0b" "00000c0d");
    assert_eq!(positions.into_iter().collect::<Cursor>().encode(), encoded);
}

#[test]
fn the_long_form_has_the_protocols_fields_in_order() {
    let skipped = Skipped { key: Key::new("b"), failure: Failure::TooLarge, data: bytes!("ee"), calls: Vec::new() };
    let part = Part {
        due: 2,
        first: 3,
        is_counted: true,
        previous: Some(Occurrence { workflow: 7, slot: 5 }),
        spent: Spent {
            value: U256::from(8),
            budgets: vec![U256::from(9)],
            has_redeemed: true,
            has_several_payers: false,
        },
        left: 4,
        executed: [vec![Key::default()], keys(&["0xab", "a"])].concat(),
        skipped: vec![skipped],
        ..Part::default()
    };
    assert_eq!(Trailer { cursor: Cursor::default(), part: Some(part) }.encode(), long_form(3));
}

#[test]
fn a_trailer_with_an_unknown_code_or_further_bytes_is_malformed() {
    assert!(Trailer::decode(&long_form(5)).is_some());
    assert_eq!(Trailer::decode(&long_form(6)), None);
    assert_eq!(Trailer::decode(&[&long_form(5)[..], &[0]].concat()), None);
}

#[test]
fn the_modules_log_names_the_account_and_the_occurrence() {
    let trailer = Trailer { cursor: cursor(2, 3), part: None };
    for share in [Share::Whole, Share::Part, Share::Idle, Share::Discarded] {
        let number = (U256::from(7) << 64) + U256::from(share.code(200));
        let log = CursorRecorded { account: ACCOUNT, sessionNonce: number, cursor: trailer.encode() }.encode_log_data();
        let expected = (ACCOUNT, Occurrence { workflow: 7, slot: 200 }, trailer.clone());
        assert_eq!(Trailer::logged(log.topics(), &log.data), Some(expected));
    }
}
