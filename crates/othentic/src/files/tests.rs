use std::assert_matches;

use super::*;
use crate::bls::SecretKey;

const PERFORMER: Address = Address::repeat_byte(0x22);
const CENTER: Deployment = Deployment { chain_id: 11_155_111, address: Address::repeat_byte(0xab) };

fn task() -> Task {
    Task { proof_of_task: " proof\n".into(), data: [0x12, 0x34].into(), performer: PERFORMER, definition: 1 }
}

fn named() -> Value {
    json!({ "proofOfTask": " proof\n", "data": "0x1234", "performer": PERFORMER, "taskDefinitionId": 1 })
}

fn signature() -> Signature {
    SecretKey::derive("0x01").sign(&task().performer_point())
}

fn saved(bytes: impl AsRef<[u8]>) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, bytes).unwrap();
    file
}

#[test]
fn a_task_is_read_in_every_encoding() {
    let text = format!("\u{feff}{:#}\n", named()).replace('\n', "\r\n");
    for bytes in [text.clone().into_bytes(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
        assert_eq!(read_task(saved(bytes).path()).unwrap(), TaskFile { task: task(), signature: None, chain_id: None });
    }
}

#[test]
fn a_send_task_request_is_a_task() {
    let [x, y] = signature().words();
    let params = json!([" proof\n", "0x1234", "0x1", PERFORMER, json!({ "x": x, "y": y }).to_string(), "bls", "8453"]);
    let expected =
        TaskFile { task: task(), signature: Some(PerformerSignature::Bls(signature())), chain_id: Some(8453) };
    assert_eq!(parse_task(&json!({ "method": "sendTask", "params": params }).to_string()).unwrap(), expected);

    let older =
        |v: &str| json!([" proof\n", "0x1234", "1", PERFORMER, format!("0x{}{v}", "01".repeat(64))]).to_string();
    assert_eq!(parse_task(&older("00")).unwrap(), parse_task(&older("1b")).unwrap());
}

#[test]
fn an_error_names_the_field() {
    for (field, value) in [
        ("proofOfTask", json!(7)),
        ("proofOfTask", json!(null)),
        ("data", json!("1234")),
        ("data", json!("0x123")),
        ("performer", json!("0x22")),
        ("performer", json!(CENTER.address.to_string().replacen('A', "a", 1))),
        ("taskDefinitionId", json!(65_536)),
        ("taskDefinitionId", json!(-1)),
        ("taskDefinitionId", json!(1.5)),
        ("taskDefinitionId", json!("")),
        ("taskDefinitionId", json!("0x")),
        ("definitionId", json!(2)),
        ("targetChainId", json!("base")),
        ("signature", json!("0x12")),
        ("signature", json!([1, 1])),
    ] {
        let mut task = named();
        task[field] = value;
        let error = parse_task(&task.to_string()).unwrap_err().to_string();
        assert!(error.contains(&format!("`{field}`")), "{task}: {error}");
    }
}

#[test]
fn a_key_in_place_of_a_file_is_not_quoted() {
    for text in [format!("0x{}", "b5".repeat(32)), format!("\"{}\"", "b5".repeat(32)), "55".repeat(32)] {
        let vote = read_votes(&[saved(&text)]).unwrap().pop().unwrap().vote.unwrap_err();
        let errors = format!("{} {vote}", parse_task(&text).unwrap_err());
        assert!(!errors.contains("b5b5") && !errors.contains("5555"), "{errors}");
    }
}

#[test]
fn votes_are_read_alone_in_lists_and_concatenated() {
    let own = vote_json(&task(), CENTER, Verdict::Reject, PERFORMER, signature());
    let [x, y] = signature().words();
    let bare =
        format!(r#"{{"isApproved": "false", "attester": {{"address": "{PERFORMER}", "signature": [{x}, "{y}"]}}}}"#);
    let files =
        [saved(own.to_string()), saved(format!("[{own}, {bare}]")), saved(format!("\u{feff}{own}\r\n\u{feff}{bare}"))];
    let entries = read_votes(&files).unwrap();
    assert_eq!(entries.len(), 5);
    assert!(entries[2].origin.ends_with(", vote 2"));
    for entry in entries {
        let vote = entry.vote.unwrap();
        assert_eq!((vote.attester, vote.verdict, vote.signature), (PERFORMER, Verdict::Reject, signature()));
    }
}

#[test]
fn a_malformed_vote_does_not_hide_the_others() {
    let good = vote_json(&task(), CENTER, Verdict::Approve, PERFORMER, signature());
    let mut bad = good.clone();
    bad["attester"]["signature"]["y"] = json!("zz");
    let entries = read_votes(&[saved(""), saved(format!("[{bad}, {good}] {{"))]).unwrap();
    let errors: Vec<_> = entries.iter().map(|entry| entry.vote.as_ref().err().map(ToString::to_string)).collect();
    let [Some(empty), Some(field), None, Some(syntax)] = &errors[..] else { panic!("{errors:?}") };
    assert!(empty.contains("empty") && field.contains("`attester.signature.y`") && syntax.contains("not JSON"));
}

#[test]
fn a_binary_or_oversized_vote_file_is_skipped_but_a_missing_one_is_an_error() {
    let good = vote_json(&task(), CENTER, Verdict::Approve, PERFORMER, signature());
    let files = [saved(b"\xff\x80"), saved(" ".repeat(MAX_FILE_BYTES as usize + 1)), saved(good.to_string())];
    let votes: Vec<_> = read_votes(&files).unwrap().into_iter().map(|entry| entry.vote).collect();
    assert_matches!(votes[..], [Err(FormatError::Encoding(_)), Err(FormatError::TooLarge), Ok(_)], "{votes:?}");
    assert!(matches!(read_votes(&["missing.json"]), Err(FileError::Read { .. })));
}

#[test]
fn oversized_input_is_refused() {
    assert_matches!(read_task(Path::new("/dev/zero")), Err(FileError::Format { cause: FormatError::TooLarge, .. }));
    assert!(matches!(read_votes(&[saved("{}".repeat(MAX_VOTES + 1))]), Err(FileError::TooManyVotes { .. })));
    assert!(parse_task(&"[".repeat(1 << 20)).is_err());
}
