//! `key` and `vote`, which need no chain.

use alloy::primitives::{Address, U256};
use ditto_keys::keystore::{Cost, KeyKind, Password, seal};
use ditto_keys::secret::Secret;
use ditto_othentic::bls::SecretKey;
use serde_json::{Value, json};

use crate::support::{Home, assert_contains, printed};

const CENTER: Address = Address::repeat_byte(0x33);

fn home() -> Home {
    let home = Home::new();
    home.write("key", format!("0x{}\n", "11".repeat(32)));
    let performer = Address::repeat_byte(0x22);
    home.write(
        "task",
        json!({ "proofOfTask": "proof", "data": "0x1234", "performer": performer, "taskDefinitionId": 1 }),
    );
    home
}

fn vote(verdict: &str) -> String {
    format!("vote {verdict} --task task --attestation-center {CENTER} --chain-id 8453 --key key")
}

#[test]
fn a_verdict_can_be_repeated_but_not_reversed() {
    let home = home();
    let first = home.succeeds(&vote("approve"));
    assert_contains(&first, "0x2112221358aa42b822eefa6ba2d3b52f174b2c231122897fd581d448d71dc0fa");
    assert_eq!(home.succeeds(&vote("approve")), first);

    home.write("copy", "11".repeat(32));
    let reject = vote("reject");
    for reversal in [reject.clone(), reject.replace("--key key", "--key copy"), reject.replace("8453", "1")] {
        assert!(!home.fails(&reversal, "already voted to approve").contains("signature"));
    }
}

#[test]
fn concurrent_processes_sign_only_one_verdict() {
    let home = home();
    let running: Vec<_> = ["approve", "reject"]
        .repeat(4)
        .into_iter()
        .map(|verdict| home.command(&vote(verdict)).spawn().unwrap())
        .collect();
    let outputs = running.into_iter().map(|child| child.wait_with_output().unwrap());
    let (signed, refused): (Vec<_>, Vec<_>) = outputs.partition(|output| output.status.success());
    for output in &refused {
        assert_contains(&printed(output), "already voted");
        assert!(output.stdout.is_empty());
    }
    assert_eq!(signed.len(), 4);
    assert!(signed.iter().all(|output| output.stdout == signed[0].stdout));
}

#[test]
fn nothing_is_signed_without_a_record() {
    let output = home().fails(&format!("{} --state-dir task", vote("approve")), "`--state-dir`");
    assert!(!output.contains("signature"));
}

#[test]
fn the_bls_key_follows_the_text_of_the_private_key() {
    let home = Home::new();
    let (lower, upper) = (format!("0x{}", "ab".repeat(32)), format!("0x{}", "AB".repeat(32)));
    let keystore = seal(KeyKind::Ecdsa, &Secret::new([0xab; 32]), &Password::new("a long password"), Cost::Light);
    home.write("password", "a long password\n");
    for (content, text) in
        [(keystore.unwrap(), &lower), (format!("\u{feff}{lower}\r\n"), &lower), (upper.clone(), &upper)]
    {
        home.write("key", content);
        let output = home.succeeds(&format!("key --key key --password-file password --contract {CENTER} --chain-id 1"));
        let key = serde_json::from_str::<Value>(&output).unwrap()["blsKey"].take();
        assert_eq!(serde_json::from_value::<[U256; 4]>(key).unwrap(), SecretKey::derive(text).public().words());
        assert!(!output.to_lowercase().contains("abababab"));
    }
}

#[test]
fn mistakes_are_named_without_showing_the_key() {
    let (home, key) = (home(), "11".repeat(32));
    let vote = vote("approve");
    home.write("zero", "00".repeat(32));
    home.write("base", json!(["proof", "0x", 1, CENTER, null, null, 1]));
    for (arguments, message) in [
        (vote.replace("--key key", &format!("--key 0x{key}")), "looks like a private key"),
        (vote.replace("--key key", "--key zero"), "not a valid secp256k1 key"),
        (vote.replace("--task task", "--task key"), "key: it is not JSON"),
        (vote.replace("--task task", "--task base"), "`targetChainId` in base is 1"),
        (vote.replace("--chain-id 8453", ""), "pass `--chain-id`"),
    ] {
        assert!(!home.fails(&arguments, message).contains(&key));
    }
}
