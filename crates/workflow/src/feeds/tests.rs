use alloy::hex;
use ditto_fixtures::pyth::{EMITTER, signers, update, update_by};
use ditto_fixtures::signer;
use proptest::prelude::*;

use super::*;
use crate::registry::options::Options;

const ID: B256 = B256::repeat_byte(0xe7);
/// "12.5 €" for `nav` on chain 1, from 100 until 160, signed with key 1 by ethers' `signTypedData`.
const BY_ETHERS: &[u8] = &hex!(
    "000000000000006400000000000000a03f543cffb67f5577cac358522056fa26e898393a1f41d05da435bfc8367c52cb"
    "3d6b8273ba5bfce033e6bbb86e6a000ca3e5d5a669ccefed9ed16a92c11ae8ee1c31322e3520e282ac"
);

fn of_pyth(every_seconds: u64, bytes: &[u8]) -> Result<Value, Invalid> {
    let source = Source::Pyth(pyth::Pyth { id: ID, signers: signers(), threshold: 3, signer_set: 0, every_seconds });
    Feed { name: "eth", source: &source }.verify(1, bytes)
}

fn of_signer(name: &str, key: usize, chain_id: u64, bytes: &[u8]) -> Result<Value, Invalid> {
    Feed { name, source: &Source::Signer(signer(key)) }.verify(chain_id, bytes)
}

#[test]
fn a_text_counts_only_for_its_feed_signer_chain_and_period() {
    let value = of_signer("nav", 0, 1, BY_ETHERS).unwrap();
    assert_eq!(value.for_script()["value"], "12.5 €");
    assert_eq!([99, 100, 159, 160].map(|time| value.covers(time)), [false, true, true, false]);
    for (name, key, chain_id) in [("other", 0, 1), ("nav", 1, 1), ("nav", 0, 2)] {
        assert_eq!(of_signer(name, key, chain_id, BY_ETHERS), Err(Invalid::Signer(signer(key))));
    }
}

#[test]
fn periods_and_texts_are_limited() {
    let verified = |until, size| {
        let value = signed::FeedValue { feed: "nav".into(), validFrom: 10, validUntil: until, value: "a".repeat(size) };
        let signature = ditto_fixtures::sign(&ditto_fixtures::signer_key(0), value.digest(1));
        of_signer("nav", 0, 1, &value.with_signature(&signature)).err()
    };
    assert_eq!(verified(86_410, 4_000), None);
    assert_eq!(verified(11, 4_001), Some(Invalid::TooLarge { size: 4_001, most: 4_000 }));
    assert!([9, 10, 86_411].into_iter().all(|until| verified(until, 1) == Some(Invalid::Period)));
}

#[test]
fn a_pyth_update_is_reduced_to_its_price() {
    let whole = update(ID, -3_000, 99, 100);
    let value = of_pyth(10, &whole).unwrap();
    let expected = json!({
        "id": ID, "price": "-3000", "conf": "7", "expo": -8, "publishTime": 100, "emaPrice": "-3001", "emaConf": "9",
        "update": value.bytes,
    });
    assert_eq!((value.from, value.until, value.for_script()), (105, 115, expected));
    assert!(value.bytes.len() < whole.len());
    assert_eq!(of_pyth(10, &value.bytes).as_ref(), Ok(&value));
    let copy = of_pyth(10, &update_by(&[1, 3, 4], EMITTER, ID, -3_000, (99, 100))).unwrap();
    assert!(copy.is_copy_of(&value) && copy.bytes != value.bytes);
}

#[test]
fn a_pyth_update_needs_distinct_declared_signers_and_the_emitter() {
    let by = |signers: &[u8], emitter| of_pyth(10, &update_by(signers, emitter, ID, 1, (99, 100))).unwrap_err();
    assert_eq!(by(&[0, 1], EMITTER), Invalid::Threshold { found: 2, threshold: 3 });
    assert_eq!(by(&[0, 1, 1], EMITTER), Invalid::Signature(1));
    assert_eq!(by(&[0, 1, 5], EMITTER), Invalid::Signature(5));
    assert_eq!(by(&[0, 1, 2], &[7; 32]), Invalid::Emitter);
    assert_eq!(of_pyth(10, &update(B256::ZERO, 1, 99, 100)), Err(Invalid::OtherPrice));
}

#[test]
fn wrong_declarations_name_their_key() {
    let one = json!({ "signer": signer(0) });
    let pyth = |signers: Vec<Address>, threshold: u8, every: u64| json!({ "feeds": { "a": { "pyth": ID, "signers": signers, "threshold": threshold, "every_seconds": every } } });
    let read = |options: serde_json::Value| Options::read(&json!({ "$ditto": options }).to_string());
    let good = read(pyth(signers(), 3, 1)).unwrap();
    assert_eq!(Options::read(&good.write("").unwrap()), Ok(good));
    for (options, cause) in [
        (pyth(signers(), 2, 1), "write 3 to 5"),
        (pyth(signers(), 3, 0), "`every_seconds`"),
        (pyth(vec![signer(0); 3], 2, 1), "different addresses"),
        (json!({ "feeds": { "a": { "signer": signer(0), "threshold": 1 } } }), "`signer` alone"),
        (json!({ "feeds": { "a": { "url": "x" } } }), "unknown field `url`"),
        (json!({ "feeds": { "A": one } }), "not a name"),
        (json!({ "feeds": { "a": one, "b": one, "c": one, "d": one, "e": one } }), "at most 4"),
        (json!({ "feeds": { "a": one }, "feed_triggers": ["b"] }), "not declared"),
        (json!({ "feeds": { "a": one }, "overlap": true }), "`overlap`"),
        (json!({ "feeds": {} }), "empty"),
        (json!({ "feed_triggers": [] }), "empty"),
    ] {
        let message = read(options).unwrap_err().to_string();
        assert!(message.contains(cause), "{message}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// Pyth publishes several prices in a second, and none while a market is closed.
    #[test]
    fn exactly_one_of_pyths_updates_applies_to_a_time(every in 1u64..12, pauses in prop::collection::vec(0u64..15, 1..8)) {
        let mut time = 1_000;
        let values: Vec<Value> = pauses.iter().map(|pause| {
            time += pause;
            of_pyth(every, &update(ID, 1, time - pause, time)).unwrap()
        }).collect();
        for pin_time in 990..time + 30 {
            let wanted = (pin_time - pyth::DELAY_SECONDS) / every * every;
            let applying = values.iter().filter(|value| value.covers(pin_time)).count();
            prop_assert_eq!(applying, usize::from(1_000 < wanted && wanted <= time));
        }
    }

    #[test]
    fn no_change_of_the_bytes_gives_another_value(at: prop::sample::Index, flip in 1u8.., cut: bool) {
        let changed = |mut bytes: Vec<u8>| {
            let at = at.index(bytes.len());
            if cut { bytes.truncate(at) } else { bytes[at] ^= flip }
            bytes
        };
        prop_assert!(of_signer("nav", 0, 1, &changed(BY_ETHERS.to_vec())).is_err());
        let whole = update(ID, 5, 99, 100);
        let (genuine, other) = (of_pyth(10, &whole), of_pyth(10, &changed(whole)));
        prop_assert!(other.is_err() || other == genuine);
    }
}
