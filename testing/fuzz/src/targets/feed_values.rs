//! Verifies a signed text or a Pyth update.
use alloy::primitives::B256;
use ditto_fixtures::{pyth, sign, signer, signer_key};
use ditto_workflow::feeds::pyth::Pyth;
use ditto_workflow::feeds::signed::FeedValue;
use ditto_workflow::feeds::{Feed, Source};

const ID: B256 = B256::repeat_byte(7);

pub(super) fn examples() -> Vec<Vec<u8>> {
    let text = FeedValue { feed: "nav".into(), validFrom: 105, validUntil: 115, value: "12.5".into() };
    vec![text.with_signature(&sign(&signer_key(0), text.digest(1))).to_vec(), pyth::update(ID, 5, 99, 100)]
}

pub(super) fn run(data: &[u8]) {
    static SOURCES: std::sync::LazyLock<[Source; 2]> = std::sync::LazyLock::new(|| {
        let pyth = Pyth { id: ID, signers: pyth::signers(), threshold: 3, signer_set: 0, every_seconds: 10 };
        [Source::Signer(signer(0)), Source::Pyth(pyth)]
    });
    for source in &*SOURCES {
        let feed = Feed { name: "nav", source };
        let Ok(value) = feed.verify(1, data) else { continue };
        assert_eq!((value.from, value.until), (105, 115), "nothing else was signed");
        assert_eq!(feed.verify(1, &value.bytes).as_ref(), Ok(&value), "other operators accept the stored bytes");
    }
}
