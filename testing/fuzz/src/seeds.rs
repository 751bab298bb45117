//! Seeds from the protocol's test vectors.

/// The golden messages of a kind, valid and invalid ones.
pub(crate) fn golden(kind: &str) -> Vec<Vec<u8>> {
    let vectors: serde_json::Value =
        serde_json::from_str(include_str!("../../../crates/protocol/src/wire/vectors.json"))
            .expect("the protocol's tests read it");
    let messages = vectors["messages"].as_array().into_iter().flatten();
    messages
        .filter(|message| message["type"] == kind)
        .filter_map(|message| hex::decode(message["hex"].as_str()?.trim_start_matches("0x")).ok())
        .collect()
}
