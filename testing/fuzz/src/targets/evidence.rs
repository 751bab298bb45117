//! Reads the evidence file of a fault, as a verifier receives it.
use std::assert_matches;

use ditto_settlement::evidence::{Record, Unproven};

/// All kinds of fault, well-formed but unproven: they hold no valid signature.
pub(super) fn examples() -> Vec<Vec<u8>> {
    let (word, address) =
        (|byte: &str| format!("0x{}", byte.repeat(32)), |byte: &str| format!("0x{}", byte.repeat(20)));
    let header = serde_json::json!({
        "slot": 9, "set_id": 1, "task_definition_id": 1, "performer": address("01"), "aggregator": address("02"),
        "pins": word("03"), "tasks": word("04"), "target_chain_id": "0x7a69",
    });
    let consent = serde_json::json!({
        "user_op_hash": word("05"), "smart_account": address("06"), "session_key": address("07"),
        "session_nonce": "0x90000000000000009", "valid_after": 1, "valid_until": 2,
    });
    let rejection = serde_json::json!({ "user_op_hash": word("05"), "smart_account": address("06"), "reason": 4 });
    let vote = |approved: &[&serde_json::Value], rejected: &[&serde_json::Value]| {
        let signature = format!("0x{}", "08".repeat(96));
        serde_json::json!({ "proposal": header, "approved": approved, "rejected": rejected, "signature": signature })
    };
    let proposal = serde_json::json!({ "proposal": header, "signature": format!("0x{}", "09".repeat(65)) });
    let record = |fault: serde_json::Value| {
        let mut record = serde_json::json!({
            "chain_id": 31337, "attestation_center": address("0a"), "slot": 9, "set_id": 1, "operator": address("0b"), "seen_ms": 1,
        });
        record.as_object_mut().into_iter().for_each(|all| all.extend(fault.as_object().cloned().unwrap_or_default()));
        record.to_string().into_bytes()
    };
    let key = format!("0x{}", "0c".repeat(96));
    let quorum = serde_json::json!({ "vote": vote(&[], &[&rejection]), "signers": "0x07" });
    vec![
        record(serde_json::json!({ "fault": "dissent", "key": key, "vote": vote(&[&consent], &[]), "quorum": quorum })),
        record(serde_json::json!({ "fault": "rejected", "proposal": proposal, "quorum": quorum })),
        record(serde_json::json!({
            "fault": "votes", "key": key, "first": vote(&[&consent], &[]), "second": vote(&[], &[&rejection]),
        })),
        record(serde_json::json!({ "fault": "proposals", "first": proposal, "second": proposal })),
    ]
}

pub(super) fn run(data: &[u8]) {
    let Ok(evidence) = serde_json::from_slice::<Record>(data) else { return };
    let proven = evidence.verify();
    assert_matches!(
        proven,
        Err(Unproven::Malformed | Unproven::Signature),
        "evidence without a valid signature was accepted"
    );
    let again = serde_json::to_vec(&evidence).expect("plain data");
    let read: Record = serde_json::from_slice(&again).expect("what was written");
    assert_eq!((&read, read.verify()), (&evidence, proven));
}
