//! Calls at pins run locally, on state that the node delivers; a real anvil is the reference.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256, Bytes, U256, address, keccak256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::{Anchor, Batcher, CallsAt, ChainConfig, Heads, Request, Rpc, Sender, at};
use ditto_protocol::userop::{nonce_keys, nonce_slot};
use ditto_telemetry::measured;
use serde_json::{Value, json};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::proxy::{Anvil, GENESIS, Mischief, Proxy};
use crate::{LONG, config, rpc};

const CONTRACT: Address = address!("cccccccccccccccccccccccccccccccccccccccc");
/// Returns `SLOAD(SLOAD(CALLDATALOAD(0)))`.
const CODE: &str = "0x600035545460005260206000f3";
/// In every request for slots.
const READS_SLOTS: &str = "0x60005b8036111560155780355481526020016002565b366000f3";
/// Slots with a value.
const SLOTS: u64 = 40;

async fn set(anvil: &Anvil, slot: u64, value: u64) {
    anvil
        .ask("anvil_setStorageAt", json!([CONTRACT, B256::from(U256::from(slot)), B256::from(U256::from(value))]))
        .await;
}

/// Slot n leads to slot 1,000 + n, which contains `base` + n.
async fn fill(anvil: &Anvil, base: u64) {
    anvil.ask("anvil_setCode", json!([CONTRACT, CODE])).await;
    for slot in 0..SLOTS {
        set(anvil, slot, 1_000 + slot).await;
        set(anvil, 1_000 + slot, base + slot).await;
    }
}

/// Fills the contract, makes blocks 10 and 20 seconds after the first one, and starts a proxy for the chain.
async fn two_blocks(anvil: &Anvil) -> Proxy {
    fill(anvil, 100).await;
    anvil.mine(10).await;
    anvil.mine(20).await;
    Proxy::start(anvil).await
}

fn read(slot: u64, block: B256) -> Request {
    Request::call(CONTRACT, B256::from(U256::from(slot)).as_slice(), block)
}

fn word(answer: &ditto_chain::Answer) -> u64 {
    let bytes: Bytes = serde_json::from_str(answer.as_ref().unwrap().get()).unwrap();
    U256::from_be_slice(&bytes).to()
}

/// Calls run in the process.
fn own(proxy: &Proxy) -> ChainConfig {
    let mut config = config(&[proxy]);
    config.evm.calls = CallsAt::Auto;
    config
}

fn follow(rpc: &Arc<Rpc>) -> (Heads, DropGuard) {
    let stop = CancellationToken::new();
    (Heads::follow(rpc.clone(), Duration::from_millis(20), stop.clone()), stop.drop_guard())
}

async fn pin(heads: &Heads, seconds: u64) -> B256 {
    tokio::time::timeout(LONG, heads.pin(seconds)).await.unwrap().unwrap().hash
}

async fn until(what: &str, holds: impl Fn() -> bool) {
    ditto_support::wait::eventually(what, async || holds()).await;
}

#[tokio::test]
async fn the_node_delivers_state_instead_of_running_calls() {
    let anvil = Anvil::start(0).await;
    let proxy = two_blocks(&anvil).await;
    let mut config = own(&proxy);
    config.evm.compare = 0;
    let rpc = rpc(&config);
    let (heads, _guard) = follow(&rpc);
    let first = pin(&heads, GENESIS + 15).await;
    let answers = rpc.ask_all((0..SLOTS).map(|slot| read(slot, first)).collect()).await;
    assert_eq!(answers.iter().map(word).collect::<Vec<_>>(), (100..100 + SLOTS).collect::<Vec<_>>());

    fill(&anvil, 200).await;
    anvil.mine(30).await;
    anvil.mine(40).await;
    proxy.forget();
    let second = pin(&heads, GENESIS + 35).await;
    let node = Batcher::start(rpc.clone(), 10);
    for slot in 0..SLOTS {
        assert_eq!(word(&node.ask(read(slot, second)).await), 200 + slot);
        assert_eq!(word(&node.ask(read(slot, first)).await), 100 + slot, "another block's state");
    }
    let asked = proxy.asked("eth_call");
    assert!(asked < SLOTS as usize / 2, "{asked} requests for {} calls", 2 * SLOTS);
    // A client that follows no heads has none of their state.
    let latest = anvil.block("latest").await;
    assert_eq!(word(&crate::rpc(&config).ask(read(1, latest.hash)).await), 201);
    assert!(proxy.asked("eth_call") > asked);
}

#[tokio::test]
async fn calls_at_new_heads_and_reads_of_state_need_no_requests_of_their_own() {
    let anvil = Anvil::start(0).await;
    fill(&anvil, 100).await;
    anvil.ask("anvil_setBalance", json!([CONTRACT, "0x1234"])).await;
    anvil.mine(10).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = own(&proxy);
    config.evm.compare = 0;
    let rpc = rpc(&config);
    let (mut heads, _guard) = follow(&rpc);
    let mut asked = 0;
    for seconds in [20, 30, 40] {
        let head = anvil.mine(seconds).await;
        while heads.latest().is_none_or(|latest| latest.hash != head.hash) {
            assert!(tokio::time::timeout(LONG, heads.changed()).await.unwrap());
        }
        asked = proxy.asked("eth_call");
        let answers = rpc.ask_all((0..SLOTS).map(|slot| read(slot, head.hash)).collect()).await;
        assert_eq!(answers.iter().map(word).collect::<Vec<_>>(), (100..100 + SLOTS).collect::<Vec<_>>());
        let of_state = [
            ("eth_getBalance", json!([CONTRACT, at(head.hash)])),
            ("eth_getBalance", json!([Address::repeat_byte(9), at(head.hash)])),
            ("eth_getCode", json!([CONTRACT, at(head.hash)])),
            ("eth_getCode", json!([Address::repeat_byte(9), at(head.hash)])),
            ("eth_getStorageAt", json!([CONTRACT, "0x1", at(head.hash)])),
            ("eth_getStorageAt", json!([CONTRACT, "0x777", at(head.hash)])),
        ];
        for (method, params) in of_state {
            let answer = rpc.ask(Request::raw(method, &params).anchored(Anchor::Hash(head.hash))).await.unwrap();
            assert_eq!(
                serde_json::from_str::<Value>(answer.get()).unwrap(),
                anvil.ask(method, params).await,
                "{method}"
            );
        }
    }
    let asked = proxy.asked("eth_call") - asked;
    assert!(asked <= 4, "{asked} requests for the last head's state");
    assert_eq!(proxy.asked("eth_getBalance") + proxy.asked("eth_getCode") + proxy.asked("eth_getStorageAt"), 0);
}

#[tokio::test]
#[test_fork::fork]
async fn the_entries_of_new_accounts_come_with_the_first_load() {
    /// Returns `SLOAD(KECCAK256(CALLDATALOAD(0), 5))`: the entry of a mapping.
    const MAPPING: &str = "0x600035600052600560205260406000205460005260206000f3";
    let anvil = Anvil::start(0).await;
    anvil.ask("anvil_setCode", json!([CONTRACT, MAPPING])).await;
    for account in 1..=SLOTS {
        let [key, mapping, value] = [account, 5, 100 + account].map(|word| B256::from(U256::from(word)));
        anvil.ask("anvil_setStorageAt", json!([CONTRACT, keccak256([key, mapping].concat()), value])).await;
    }
    anvil.mine(10).await;
    anvil.mine(20).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = own(&proxy);
    config.evm.compare = 0;
    let repeated = || measured("ditto_evm_repeated_total", &[("chain", "31337")]);
    let before = repeated();
    let mut loads = Vec::new();
    for expected in [0, SLOTS as u8] {
        let rpc = rpc(&config);
        let (heads, _guard) = follow(&rpc);
        let pin = pin(&heads, GENESIS + 15).await;
        let sender = |number| Sender { account: Address::with_last_byte(number), key: Address::repeat_byte(number) };
        rpc.expect_senders(pin, (1..=expected).map(sender));
        proxy.forget();
        for account in 1..=SLOTS {
            assert_eq!(word(&rpc.ask(read(account, pin)).await), 100 + account);
        }
        loads.push(proxy.asked("eth_call") as u64);
    }
    assert!(loads[0] >= SLOTS && loads[1] < SLOTS / 3, "{loads:?} requests");
    assert!(repeated() > before);
}

#[tokio::test]
async fn the_node_runs_calls_if_configured() {
    let anvil = Anvil::start(0).await;
    let proxy = two_blocks(&anvil).await;
    let mut config = config(&[&proxy]);
    config.evm.calls = CallsAt::Node;
    let rpc = rpc(&config);
    let (heads, _guard) = follow(&rpc);
    let pin = pin(&heads, GENESIS + 15).await;
    for slot in 0..5 {
        assert_eq!(word(&rpc.ask(read(slot, pin)).await), 100 + slot);
    }
    assert_eq!((proxy.asked("eth_call"), proxy.asked("web3_clientVersion")), (5, 0));
}

#[tokio::test]
#[test_fork::fork]
async fn after_a_difference_the_node_runs_all_calls() {
    let different = || measured("ditto_evm_compared_total", &[("chain", "31337"), ("result", "different")]);
    let before = different();
    let anvil = Anvil::start(0).await;
    let proxy = two_blocks(&anvil).await;
    const NINE: &str = "0x0000000000000000000000000000000000000000000000000000000000000009";
    proxy.be(Mischief::Instead("eth_call", r#""to":"0xcccccccccccccccccccccccccccccccccccccccc""#, NINE));
    let rpc = rpc(&own(&proxy));
    let (heads, _guard) = follow(&rpc);
    let pin = pin(&heads, GENESIS + 15).await;
    assert_eq!(word(&rpc.ask(read(1, pin)).await), 101);
    until("the difference is counted", || different() > before).await;
    until("the node is asked", || proxy.asked("eth_call") > 0).await;
    assert_eq!(word(&rpc.ask(read(2, pin)).await), 9);
}

#[tokio::test]
#[test_fork::fork]
async fn state_that_was_wrong_for_a_moment_costs_only_its_block() {
    // A chain of its own: its metrics belong to no other test.
    const OWN: u64 = 31_339;
    let compared = |result| measured("ditto_evm_compared_total", &[("chain", "31339"), ("result", result)]);
    let here = || measured("ditto_evm_calls_total", &[("chain", "31339")]);
    assert!(here() < 0.5);
    let anvil = Anvil::start_on(OWN, GENESIS, "prague").await;
    fill(&anvil, 100).await;
    let first = anvil.mine(10).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = own(&proxy);
    config.evm.compare = 1;
    let rpc = Arc::new(Rpc::new(OWN, &config).unwrap());
    let (mut heads, _guard) = follow(&rpc);
    while heads.latest().is_none() {
        assert!(tokio::time::timeout(LONG, heads.changed()).await.unwrap());
    }
    assert_eq!(word(&rpc.ask(read(1, first.hash)).await), 101);
    until("the first call is compared", || compared("same") > 0.5).await;

    // anvil changes the state of its latest block, which this process has already loaded.
    set(&anvil, 1_001, 7).await;
    assert_eq!(word(&rpc.ask(read(1, first.hash)).await), 101);
    until("the comparison is repeated", || compared("transient") > 0.5).await;
    assert_eq!(word(&rpc.ask(read(1, first.hash)).await), 7, "the node runs this block's calls");

    anvil.mine(20).await;
    anvil.mine(30).await;
    let next = pin(&heads, GENESIS + 25).await;
    let before = here();
    assert_eq!(word(&rpc.ask(read(1, next)).await), 7);
    assert!(here() > before, "the next block's calls run in the process");
    assert!(compared("different") < 0.5);
}

#[tokio::test]
async fn a_node_that_delivers_no_state_runs_the_calls() {
    let anvil = Anvil::start(0).await;
    let proxy = two_blocks(&anvil).await;
    let rpc = rpc(&own(&proxy));
    let (heads, _guard) = follow(&rpc);
    // Calls with state overrides are not answered, and the node does not identify itself.
    proxy.be(Mischief::Instead("eth_call", "0xd177", "none"));
    for at in 0..6 {
        anvil.mine(30 + 10 * at).await;
        let pin = pin(&heads, GENESIS + 15 + 10 * at).await;
        assert_eq!(word(&rpc.ask(read(1, pin)).await), 101);
    }
}

#[tokio::test]
#[test_fork::fork]
async fn a_fork_that_is_not_known_here_leaves_calls_to_the_node_until_its_rules_are() {
    const OF_PROBE: &str = r#""to":"0xd177000000000000000000000000000000000005""#;
    const OTHER: &str = "0x1111111111111111111111111111111111111111111111111111111111111111";
    // A chain of its own: its metrics belong to no other test.
    const OWN: u64 = 31_338;
    let unknown = || measured("ditto_evm_unknown_rules", &[("chain", "31338")]);
    let by_fork = || measured("ditto_evm_node_calls_total", &[("chain", "31338"), ("reason", "fork")]);
    assert!(unknown() < 0.5);
    let anvil = Anvil::start_on(OWN, GENESIS, "prague").await;
    let proxy = two_blocks(&anvil).await;
    let mut config = own(&proxy);
    config.evm.compare = 0;
    let rpc = Arc::new(Rpc::new(OWN, &config).unwrap());
    let (heads, _guard) = follow(&rpc);
    let mut left = by_fork();
    for (at, has_fork) in [(15, false), (25, true), (35, true), (45, false)] {
        proxy.be(if has_fork { Mischief::Instead("eth_call", OF_PROBE, OTHER) } else { Mischief::None });
        anvil.mine(at + 15).await;
        let pin = pin(&heads, GENESIS + at).await;
        assert_eq!(word(&rpc.ask(read(1, pin)).await), 101);
        left += f64::from(u8::from(has_fork));
        assert_eq!((unknown() > 0.5, by_fork() - left < 0.5), (has_fork, true), "{at}");
        assert!(by_fork() - left > -0.5, "{at}: the node runs the call");
    }
}

/// A chain whose state is proved, because its node claims to be geth. It has blocks 10 and 20 seconds after `start`.
async fn proved_chain(chain: u64, start: u64) -> (Anvil, Proxy, Arc<Rpc>) {
    let anvil = Anvil::start_on(chain, start, "osaka").await;
    anvil.ask("anvil_setCode", json!([CONTRACT, CODE])).await;
    set(&anvil, 1, 1).await;
    for seconds in [10, 20] {
        anvil.ask("evm_mine", json!([start + seconds])).await;
    }
    let proxy = Proxy::start(&anvil).await;
    proxy.be(Mischief::Instead("web3_clientVersion", "", "Geth/v1.16.7"));
    let rpc = Arc::new(Rpc::new(chain, &own(&proxy)).unwrap());
    (anvil, proxy, rpc)
}

#[tokio::test]
#[test_fork::fork]
async fn a_node_whose_state_the_header_contradicts_delivers_none_any_more() {
    const NOW: u64 = 1_800_000_000;
    // The first read installs the recorder, so it must precede everything that is counted.
    let here = || measured("ditto_evm_calls_total", &[("chain", "1")]);
    assert!(here() < 0.5);
    let (anvil, proxy, rpc) = proved_chain(1, NOW).await;
    let (heads, _guard) = follow(&rpc);
    let first = pin(&heads, NOW + 15).await;
    assert_eq!(word(&rpc.ask(read(1, first)).await), 1);
    assert!((here() - 1.0).abs() < 0.5);

    let mined = async |seconds| anvil.ask("evm_mine", json!([NOW + seconds])).await;
    mined(30).await;
    let second = pin(&heads, NOW + 25).await;
    until("a true proof is asked for", || proxy.asked("eth_getProof") > 0).await;
    assert_eq!(word(&rpc.ask(read(1, second)).await), 1);
    let caught = || measured("ditto_evm_false_state_total", &[("chain", "1")]);
    assert!(caught() < 0.5);

    let mut mirror = rpc.mirror(0);
    mirror.advance((2, second).into()).await.unwrap();
    mirror.run(vec![crate::mirror::call(1, 0, 1)], ditto_daemon::stage::Deadline::NONE).await;
    assert!(mirror.entries() > 0);

    // Of slot 1.
    const LIE: &str = "0x0000000000000000000000000000000000000000000000000000000000000002";
    proxy.be(Mischief::Instead("eth_call", READS_SLOTS, LIE));
    mined(40).await;
    pin(&heads, NOW + 35).await;
    until("the lie is counted", || caught() > 0.5).await;
    proxy.be(Mischief::None);
    mined(50).await;
    let (fourth, before) = (pin(&heads, NOW + 45).await, here());
    mirror.advance((4, fourth).into()).await;
    assert_eq!(mirror.entries(), 0, "the mirror keeps nothing from that endpoint");
    assert_eq!(word(&rpc.ask(read(1, fourth)).await), 1);
    assert!((here() - before).abs() < 0.5, "the node runs the calls itself");
    assert!(measured("ditto_evm_node_calls_total", &[("chain", "1"), ("reason", "state")]) > 0.5);
    assert!(measured("ditto_evm_state_requests_total", &[("chain", "1")]) > 5.0);
}

#[tokio::test]
async fn nonces_from_storage_equal_those_that_the_entry_point_returns() {
    let artifact = ditto_fixtures::npm::find("@account-abstraction/contracts/artifacts/EntryPoint.json").unwrap();
    let artifact: Value = serde_json::from_slice(&std::fs::read(artifact).unwrap()).unwrap();
    let anvil = Anvil::start(0).await;
    anvil.ask("anvil_setCode", json!([CONTRACT, artifact["deployedBytecode"]])).await;
    let (sender, keys) = (Address::repeat_byte(6), nonce_keys(Address::repeat_byte(7), 12));
    for (key, sequence) in keys.into_iter().zip(41..) {
        let [slot, value] = [nonce_slot(sender, key), U256::from(sequence)].map(B256::from);
        anvil.ask("anvil_setStorageAt", json!([CONTRACT, slot, value])).await;
    }
    anvil.mine(10).await;
    anvil.mine(20).await;
    let proxy = Proxy::start(&anvil).await;
    let rpc = rpc(&own(&proxy));
    let (heads, _guard) = follow(&rpc);
    let block = pin(&heads, GENESIS + 15).await;
    let slots = keys.map(|key| nonce_slot(sender, key));
    let stored = rpc.stored(CONTRACT, &slots, block).await.unwrap();
    assert_eq!((stored.len(), stored[0]), (keys.len(), U256::from(41)));
    for (key, stored) in keys.into_iter().zip(stored) {
        let data = Bytes::from(getNonceCall { sender, key: key.wrapping_to() }.abi_encode());
        let nonce = anvil.ask("eth_call", json!([{ "to": CONTRACT, "data": data }, at(block)])).await;
        assert_eq!(nonce, json!(B256::from((key << 64) | stored)));
    }
    assert_eq!(rpc.stored(CONTRACT, &slots, B256::repeat_byte(1)).await, None, "an unknown block is left to the node");
}

#[tokio::test]
#[test_fork::fork]
async fn a_refused_proof_is_counted() {
    const NOW: u64 = 1_800_000_000;
    let refused = || measured("ditto_evm_proofs_refused_total", &[("chain", "11155111")]);
    assert!(refused() < 0.5);
    let (anvil, proxy, rpc) = proved_chain(11_155_111, NOW).await;
    let (heads, _guard) = follow(&rpc);
    assert_eq!(word(&rpc.ask(read(1, pin(&heads, NOW + 15).await)).await), 1);

    proxy.be(Mischief::Instead("eth_getProof", "", "no proof"));
    anvil.ask("evm_mine", json!([NOW + 30])).await;
    pin(&heads, NOW + 25).await;
    until("the refusal is counted", || refused() > 0.5).await;
}
