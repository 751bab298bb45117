#![allow(clippy::unwrap_used)]

use std::assert_matches;

use alloy::primitives::{B256, U256, uint};
use axum::serve::ListenerExt;
use ditto_fixtures::web3signer::MockWeb3Signer;

use super::*;
use crate::testing::{CHAIN, Node, key};
use crate::{Account, Broadcast, Call, FeeRule, Fees, InMemory, NodeReply, Signer, Submission, Transmitter};

const CURVE_ORDER: U256 = uint!(0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141_U256);

fn start() -> (MockWeb3Signer, Config) {
    let mock = MockWeb3Signer::start(&[B256::repeat_byte(9), key().to_bytes()]);
    let url = mock.url().replace("://", "://user:SECRET@") + "/";
    let config = json!({ "url": url, "address": key().address(), "timeout_ms": ditto_fixtures::PATIENCE_MS });
    (mock, serde_json::from_value(config).unwrap())
}

#[tokio::test]
async fn signatures_equal_those_of_a_local_key_even_with_a_high_s() {
    let (mock, config) = start();
    let (remote, expected) = (Web3Signer::new(&config).unwrap(), Signer::from(key()).sign(b"any").await.unwrap());
    assert_eq!(remote.sign(b"any").await.unwrap(), expected);
    let high = Signature::new(expected.r(), CURVE_ORDER - expected.s(), !expected.v());
    mock.force(Some((200, &format!("{high}\n"))));
    assert_eq!(remote.sign(b"any").await.unwrap(), expected);
    assert_matches!(remote.sign(b"another").await, Err(Error::WrongSignature(_)));
}

#[tokio::test]
async fn failures_name_the_fix_and_no_credentials() {
    let (mock, config) = start();
    let remote = Web3Signer::new(&config).unwrap();
    let fails = async |status: u16, body: &str, expected: &str| {
        mock.force(Some((status, body)));
        let text = format!("{} {remote:?} {config:?}", remote.probe().await.unwrap_err());
        assert!(text.contains(expected) && !text.contains("SECRET"), "{text}");
    };
    fails(403, r#"{"message":"Host not authorized."}"#, "--http-host-allowlist").await;
    fails(404, "", "`eth1` mode").await;
    fails(200, "<html>", "not a list of keys").await;
    fails(200, "[]", "has no key for").await;
    fails(200, &" ".repeat(MAX_RESPONSE_BYTES + 1), "length").await;
    mock.force(None);
    remote.probe().await.unwrap();
    fails(404, "", "has no key for").await;
    fails(500, "", "see its log").await;
    fails(200, "0x12", "not a signature").await;
}

#[test]
fn wrong_settings_are_refused_without_connecting() {
    let ((_mock, config), file) = (start(), tempfile::NamedTempFile::new().unwrap());
    let empty = || Some(file.path().to_owned());
    let tls = Config { url: config.url.expose().replace("http", "https").into(), ..config.clone() };
    for (wrong, expected) in [
        (Config { url: "localhost:9000".into(), ..config.clone() }, "url"),
        (Config { timeout_ms: 0, ..config.clone() }, "timeout_ms"),
        (Config { ca_file: empty(), ..config }, "url"),
        (Config { ca_file: empty(), ..tls.clone() }, "ca_file"),
        (Config { identity_file: empty(), ..tls }, "identity_file"),
    ] {
        assert_matches!(Web3Signer::new(&wrong), Err(Error::Setting { key, .. }) if key == expected, "{wrong:?}");
    }
}

#[tokio::test]
async fn a_connection_is_not_used_when_web3signer_is_about_to_close_it() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (sender, connections) = std::sync::mpsc::channel();
    let listener = listener.tap_io(move |_| sender.send(()).unwrap());
    tokio::spawn(async move { axum::serve(listener, axum::Router::new()).await });

    let (_mock, config) = start();
    let remote = Web3Signer::new(&Config { url: url.into(), ..config }).unwrap();
    assert_matches!(remote.probe().await, Err(Error::Status(StatusCode::NOT_FOUND)));
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(29)).await;
    tokio::time::resume();
    assert_matches!(remote.probe().await, Err(Error::Status(StatusCode::NOT_FOUND)));
    assert_eq!(connections.try_iter().count(), 2);
}

#[tokio::test]
async fn an_outage_uses_no_nonce() {
    let ((mock, config), node) = (start(), Node::start().await);
    let account = &Account::with_signer(Web3Signer::new(&config).unwrap().into(), CHAIN, []);
    let (broadcast, fees) = (&Broadcast::public(node.rpc.clone()), Fees { max: 9_000_000_000, priority: 1 });
    let rule = FeeRule { bump_percent: 0, ceiling: fees.max, underpriced_retries: 0 };
    let (transmitter, call) = (Transmitter { account, broadcast, store: InMemory, rule }, Call::cancel(config.address));
    for (answer, expected) in [(Some((503, "")), None), (None, Some(NodeReply::Yes))] {
        mock.force(answer);
        let guard = account.turn(&node.rpc).await.unwrap();
        let mut submission = Submission::prepared(guard.nonce(), call.gas, 1);
        let sent = transmitter.send(Some(guard), &mut submission, &call, fees, 0).await;
        assert_eq!((submission.nonce, sent.ok().map(|response| response.reply)), (0, expected));
    }
    node.mine(1).await;
    assert_eq!(account.mined(&node.rpc).await.unwrap(), 1);
}
