//! The process's own `eth_call` and a real anvil give the same results, gas included.
mod programs;

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, Bytes, U256, address, hex};
use alloy::sol_types::SolCall;
use ditto_chain::CALL_GAS;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_evm::{Call, Elsewhere, End, Limits, Outcome, Step};
use ditto_harness::eth_call::Node;
use parking_lot::Mutex;
use programs::{CONTRACTS, program};
use proptest::test_runner::{Config, TestRunner};
use serde_json::{Value, json};

alloy::sol!(DemoToken, "../../../abi/DemoToken.json");

const TOKEN: Address = Address::repeat_byte(0x70);
const CONTRACT: Address = Address::repeat_byte(0xc0);

fn call(to: Address, data: &[u8]) -> Value {
    json!({ "from": Address::ZERO, "to": to, "data": hex::encode_prefixed(data), "gas": CALL_GAS })
}

fn with_code(at: Address, code: &[u8]) -> Value {
    json!({ at.to_string(): { "code": hex::encode_prefixed(code) } })
}

/// Code that returns the results of these instructions.
fn returns(instructions: &[&[u8]]) -> Vec<u8> {
    let mut code = Vec::new();
    for (at, instruction) in (0_u8..).zip(instructions) {
        // PUSH2 32 * at, MSTORE
        let [high, low] = (u16::from(at) * 32).to_be_bytes();
        code.extend_from_slice(instruction);
        code.extend([0x61, high, low, 0x52]);
    }
    let [high, low] = (instructions.len() as u16 * 32).to_be_bytes();
    code.extend([0x61, high, low, 0x5f, 0xf3]);
    code
}

#[tokio::test]
async fn a_call_sees_the_same_block() {
    let mut node = Node::start("prague").await;
    let number = |behind: u8| [0x60, behind, 0x43, 0x03, 0x40];
    // NUMBER, TIMESTAMP, BASEFEE, COINBASE, PREVRANDAO, GASLIMIT, CHAINID, GAS, GASPRICE, ORIGIN, CALLER, SELFBALANCE;
    // hashes of this block, its parent and its grandparent
    let plain: Vec<_> =
        [0x43, 0x42, 0x48, 0x41, 0x44, 0x45, 0x46, 0x5a, 0x3a, 0x32, 0x33, 0x47].map(|one| vec![one]).into();
    let hashes = [0, 1, 2].map(|behind| number(behind).to_vec());
    let all: Vec<&[u8]> = plain.iter().chain(&hashes).map(Vec::as_slice).collect();
    for tag in ["latest", "0x2"] {
        node.pin(tag).await;
        let params = node.params(&call(CONTRACT, &[]), &with_code(CONTRACT, &returns(&all)));
        let Outcome::Returned(words) = node.both(&params).await else { panic!("{tag}") };
        assert_eq!(U256::from_be_slice(&words[..32]), U256::from(node.block.number));
        assert_eq!(B256::from_slice(&words[13 * 32..14 * 32]), node.block.parent);
        // Without gas in the request, too.
        let call = json!({ "to": CONTRACT, "data": "0x" });
        node.both(&node.params(&call, &with_code(CONTRACT, &returns(&[&[0x5a]])))).await;
    }
}

#[tokio::test]
async fn the_probe_of_rules_returns_the_same_and_needs_no_state() {
    let at = address!("d177000000000000000000000000000000000005");
    for fork in ["prague", "osaka"] {
        let mut node = Node::start(fork).await;
        for chain in [1, 8_453] {
            let params = node.params(&call(at, &[]), &with_code(at, &ditto_evm::probe(chain)));
            let Outcome::Returned(hash) = node.both(&params).await else { panic!("{fork}") };
            let read = Call::read(&params.to_string()).unwrap();
            let of_nothing =
                ditto_evm::call(&read, &node.block, node.rules, &ditto_evm::EmptyState, &Limits::default());
            assert_eq!(of_nothing, Outcome::Returned(hash));
        }
    }
}

#[tokio::test]
async fn precompiles_are_the_same() {
    /// Calls the precompile in the first word with the rest, and returns success, the gas that is left, and the output.
    const CALLER: &[u8] = &hex!("602036038060205f375f5f825f5f355afa5f525a6020523d5f60403e3d6040015ff3");
    let g1 = "0000000000000000000000000000000017f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb\
              0000000000000000000000000000000008b3f481e3aaa0f1a09e30ed741d8ae4fcf5e095d5d00af600db18cb2c04b3edd03cc744a2888ae40caa232946c5e7e1";
    let minus_g1 = "0000000000000000000000000000000017f1d3a73197d7942695638c4fa9ac0fc3688c4f9774b905a14e3a3f171bac586c55e83ff97a1aeffb3af00adb22c6bb\
                    00000000000000000000000000000000114d1d6855d545a8aa7d76c8cf2e21f267816aef1db507c96655b9d5caac42364e6f38ba0ecb751bad54dcd6b939c2ca";
    let g2 = "00000000000000000000000000000000024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8\
              0000000000000000000000000000000013e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7e\
              000000000000000000000000000000000ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801\
              000000000000000000000000000000000606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79be";
    let word = |number: u64| format!("{number:064x}");
    // Anvil takes a minute for its first proof of a blob (10), so a test of the engine has one.
    let valid: [(u8, String); 16] = [
        (1, "456e9aea5e197a1f1af7a3e85a3212fa4049a3ba34c2289b4c860fc0b0c64ef3000000000000000000000000000000000000000000000000000000000000001c\
             9242685bf161793cc25603c231bc2f568eb630ea16aa137d2664ac80388256084f8ae3bd7535248d0bd448298cc2e2071e56992d0774dc340c368ae950852ada"
            .to_owned()),
        (2, "ff".into()),
        (3, "ff".into()),
        (4, "ff01".into()),
        (5, [word(1), word(1), word(1), "08090a".into()].concat()),
        (6, [word(1), word(2), word(1), word(2)].concat()),
        (7, [word(1), word(2), word(2)].concat()),
        (8, String::new()),
        (9, ["0000000c", &"48c9bdf267e6096a".repeat(8), &"61".repeat(128), &"03".repeat(16), "01"].concat()),
        (11, [g1, g1].concat()),
        (12, [g1, &word(2)].concat()),
        (13, [g2, g2].concat()),
        (14, [g2, &word(2)].concat()),
        (15, [g1, g2, minus_g1, g2].concat()),
        (16, [word(0), word(1)].concat()),
        (17, [word(0), word(1), word(0), word(2)].concat()),
    ];
    for fork in ["prague", "osaka"] {
        let mut node = Node::start(fork).await;
        for (at, input) in &valid {
            let run = |input: &str| {
                let data = hex::decode(format!("{at:064x}{input}")).unwrap();
                node.params(&call(CONTRACT, &data), &with_code(CONTRACT, CALLER))
            };
            let (params, wrong) = (run(input), run(&format!("{input}01")));
            let Outcome::Returned(result) = node.both(&params).await else { panic!("{at}") };
            assert_eq!(result[31], 1, "precompile {at} fails on {fork}");
            node.both(&wrong).await;
        }
    }
}

#[tokio::test]
async fn a_dry_run_measures_the_same_gas() {
    let mut node = Node::start("prague").await;
    node.anvil.ask("anvil_setCode", json!([TOKEN, DemoToken::DEPLOYED_BYTECODE])).await;
    let from = node.anvil.ask("eth_accounts", json!([])).await[0].clone();
    let mint = DemoToken::mintCall { to: CONTRACT, amount: U256::from(1_000) }.abi_encode();
    let sent = json!({ "from": from, "to": TOKEN, "data": hex::encode_prefixed(mint), "gas": "0x30d40" });
    node.anvil.ask("eth_sendTransaction", json!([sent])).await;
    node.anvil.mine(100).await;
    node.pin("latest").await;
    let executions: Vec<_> = (0..40_u64)
        .map(|number| {
            let to = Address::from_word(B256::from(U256::from(number + 0x1_0000)));
            // The last ones are more than the balance.
            let data = DemoToken::transferCall { to, value: U256::from(30 * number) }.abi_encode();
            CallMeter::Execution { account: TOKEN, callData: data.into(), gasCap: U256::from(500_000) }
        })
        .collect();
    let many = executions.len();
    let data = CallMeter::meterCall { executions }.abi_encode();
    let params = node.params(&call(CONTRACT, &data), &with_code(CONTRACT, &CallMeter::DEPLOYED_BYTECODE));
    let Outcome::Returned(returned) = node.both(&params).await else { panic!("the trial failed") };
    let metered = CallMeter::meterCall::abi_decode_returns(&returned).unwrap();
    assert!(metered.len() == many && metered[1].ok && !metered[many - 1].ok, "{metered:?}");

    // A run lists all missing state entries, not just the first.
    node.pin("latest").await;
    let (_, rounds) = node.here(&params).await;
    assert!(rounds <= 4, "{rounds} rounds");
}

#[test]
fn random_programs_end_the_same() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    for fork in ["prague", "osaka"] {
        let node = Mutex::new(runtime.block_on(Node::start(fork)));
        let mut kinds = BTreeMap::<_, usize>::new();
        let ended = Mutex::new(&mut kinds);
        let mut runner = TestRunner::new(Config { cases: 400, failure_persistence: None, ..Config::default() });
        let programs = [program(), program(), program()];
        let result = runner.run(&programs, |programs| {
            let overrides = CONTRACTS.iter().zip(&programs).map(|(at, code)| {
                let slots = json!({ B256::with_last_byte(1).to_string(): B256::with_last_byte(2) });
                let code = hex::encode_prefixed(code);
                (
                    Address::with_last_byte(*at).to_string(),
                    json!({ "code": code, "stateDiff": slots, "balance": "0x9" }),
                )
            });
            let mut node = node.lock();
            let call = call(Address::with_last_byte(CONTRACTS[0]), &[7; 40]);
            let params = node.params(&call, &Value::Object(overrides.collect()));
            let kind = match runtime.block_on(node.both(&params)) {
                Outcome::Returned(_) => "returned",
                Outcome::Reverted(_) => "reverted",
                Outcome::Elsewhere(reason) => reason.label(),
                Outcome::Lacks { .. } => "lacks",
            };
            *ended.lock().entry(kind).or_default() += 1;
            Ok(())
        });
        result.unwrap();
        // Programs that all fail would show nothing.
        assert!(kinds["returned"] >= 40, "{fork}: {kinds:?}");
    }
}

#[tokio::test]
async fn only_the_node_can_answer_some_calls() {
    let mut node = Node::start("prague").await;
    let run = |params: &Value, node: &Node, limits: Limits| {
        let call = Call::read(&params.to_string()).unwrap();
        ditto_evm::call(&call, &node.block, node.rules, &node.known, &limits)
    };
    let code = |code: &[u8]| with_code(CONTRACT, code);
    // BLOBBASEFEE; a loop; memory of 2 MB; an invalid instruction
    let fee = node.params(&call(CONTRACT, &[]), &code(&returns(&[&[0x4a]])));
    let endless = node.params(&call(CONTRACT, &[]), &code(&hex!("5b5f56")));
    let large = node.params(&call(CONTRACT, &[]), &code(&hex!("5f621e8480525f5ff3")));
    let broken = node.params(&call(CONTRACT, &[]), &code(&[0xfe]));
    assert_eq!(node.here(&fee).await.0, Outcome::Elsewhere(Elsewhere::Native));
    assert_eq!(node.both(&endless).await, Outcome::Elsewhere(Elsewhere::OutOfGas));
    assert_eq!(node.both(&broken).await, Outcome::Reverted(Bytes::new()));
    assert_eq!(node.both(&large).await, Outcome::Returned(Bytes::new()));
    let small = Limits { memory: 1 << 20, ..Limits::default() };
    assert_eq!(run(&large, &node, small), Outcome::Elsewhere(Elsewhere::TooLarge));
    // A contract that would go on after a callee without memory: CALL, and return nothing.
    let caller = address!("00000000000000000000000000000000000000c1");
    let mut overrides = code(&hex!("5f621e8480525f5ff3"));
    let calling = [&hex!("5f5f5f5f5f73")[..], CONTRACT.as_slice(), &hex!("5af1505f5ff3")].concat();
    overrides[caller.to_string()] = json!({ "code": hex::encode_prefixed(calling) });
    let nested = node.params(&call(caller, &[]), &overrides);
    assert_eq!(node.both(&nested).await, Outcome::Returned(Bytes::new()));
    assert_eq!(run(&nested, &node, small), Outcome::Elsewhere(Elsewhere::TooLarge));
    let cheap = Limits { gas: 1_000_000, ..Limits::default() };
    assert_eq!(run(&broken, &node, cheap), Outcome::Elsewhere(Elsewhere::TooLarge));
    let any = node.params(&json!({ "to": CONTRACT }), &code(&[0xfe]));
    assert_eq!(run(&any, &node, cheap), Outcome::Reverted(Bytes::new()), "the node may give it less, too");
    let terse = Limits { returned: 31, ..Limits::default() };
    let word = node.params(&call(CONTRACT, &[]), &code(&returns(&[&[0x46]])));
    assert_eq!(run(&word, &node, terse), Outcome::Elsewhere(Elsewhere::TooLarge));
}

#[tokio::test]
async fn a_trace_shows_which_contract_fails() {
    let mut node = Node::start("prague").await;
    let inner = address!("00000000000000000000000000000000000000c1");
    // Reverts with one byte. The other one delegates to it, and returns nothing.
    let mut overrides = with_code(inner, &hex!("60015ffd"));
    let calling = [&hex!("5f5f60025f73")[..], inner.as_slice(), &hex!("5af4505f5ff3")].concat();
    overrides[CONTRACT.to_string()] = json!({ "code": hex::encode_prefixed(calling) });
    let params = node.params(&call(CONTRACT, &[9]), &overrides);
    let outcome = node.both(&params).await;
    let read = Call::read(&params.to_string()).unwrap();
    let (traced, steps) = ditto_evm::trace(&read, &node.block, node.rules, &node.known, &Limits::default());
    assert_eq!(traced, outcome);
    let step = |depth, code, data: &[u8], end| Step {
        depth,
        to: CONTRACT,
        code: Some(code),
        value: U256::ZERO,
        data: Bytes::copy_from_slice(data),
        end,
    };
    let failed = End::Reverted(Bytes::from_static(&[0]));
    assert_eq!(steps, [step(0, CONTRACT, &[9], End::Returned), step(1, inner, &[0, 0], failed)]);
}
