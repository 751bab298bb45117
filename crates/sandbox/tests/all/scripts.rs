//! Typical automations, written in idiomatic viem: `workflows/tests/*.ts` must return the calls that their first
//! lines state.

use std::{path::Path, sync::Arc};

use alloy::{
    primitives::{Address, Bytes, U256, hex, keccak256},
    sol_types::SolValue,
};
use ditto_sandbox::{Event, Input, Job, Outcome, Read, ReadAnswer, ReadRequest, Sandbox};

use crate::support::*;

const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../workflows/tests");
const NOW: u64 = 1_700_000_000;

/// A balance of a million tokens for every address.
fn million() -> U256 {
    U256::from(10).pow(U256::from(24))
}

fn selector(signature: &str) -> [u8; 4] {
    keccak256(signature)[..4].try_into().unwrap()
}

/// The mock return data of every contract that the scripts call.
fn returned(data: &[u8]) -> Vec<u8> {
    let asked: [u8; 4] = data[..4].try_into().unwrap();
    let is = |signature: &str| asked == selector(signature);
    if is("decimals()") {
        18u64.abi_encode()
    } else if is("symbol()") {
        "TKN".to_string().abi_encode()
    } else if is("asset()") {
        Address::repeat_byte(0x77).abi_encode()
    } else if is("latestRoundData()") {
        (U256::from(5), million() * U256::from(2_000), U256::ZERO, U256::from(NOW), U256::from(5)).abi_encode_params()
    } else if is("rentPrice(string,uint256)") {
        [U256::from(1_000_000_000_000_000u64), U256::ZERO].abi_encode()
    } else if is("quoteExactInputSingle((address,address,uint256,uint24,uint160))") {
        [million(), U256::ZERO, U256::ZERO, U256::ZERO].abi_encode()
    } else if ["balanceOf(address)", "harvest()", "previewDeposit(uint256)", "pendingRewards(address)"]
        .into_iter()
        .any(is)
    {
        million().abi_encode()
    } else {
        // Allowances, expiry dates and signatures: zero.
        U256::ZERO.abi_encode()
    }
}

fn chain(request: &ReadRequest) -> ReadAnswer {
    let ok = |data: Vec<u8>| ReadAnswer::Ok(format!("\"{}\"", hex::encode_prefixed(data)));
    if let Ok((_, multicall)) = request.calls() {
        let results = multicall.calls.iter().map(|call| (true, Bytes::from(returned(&call.data))));
        return ok(Vec::from_iter(results).abi_encode());
    }
    match request.read().unwrap() {
        Read::Call { data, .. } | Read::CallFrom { data, .. } => ok(returned(&data)),
        Read::Balance { .. } => ReadAnswer::Ok(format!("\"{:#x}\"", million())),
        Read::BlockNumber => ReadAnswer::Ok("\"0x64\"".into()),
        Read::Logs { .. } => {
            let word = |byte: u8| Address::repeat_byte(byte).into_word();
            let (token, transfer) = (Address::repeat_byte(0x22), keccak256("Transfer(address,address,uint256)"));
            ReadAnswer::Ok(format!(
                r#"[{{"address":"{token:#x}","topics":["{transfer}","{}","{}"],"data":"{}","blockNumber":"0x1","blockHash":"{transfer}","transactionHash":"{transfer}","logIndex":"0x0"}}]"#,
                word(0x33),
                word(0x11),
                hex::encode_prefixed(5u64.abi_encode()),
            ))
        }
        other => panic!("{other:?}"),
    }
}

fn check(sandbox: &Sandbox, path: &Path) {
    let name = path.file_name().unwrap().to_string_lossy().into_owned();
    let source = std::fs::read_to_string(path).unwrap();
    let directive =
        |key: &str| source.lines().find_map(|line| line.strip_prefix("// ")?.strip_prefix(key)).unwrap().trim();
    let mut chains = vec![CHAIN, 10];
    chains.sort_unstable();
    let input = Input { timestamp_ms: NOW * 1_000, chains, ..input(directive("args:")) };
    let report = sandbox.run_blocking(Job { input, ..job(&source) }, Arc::new(Answers(chain)));
    let Outcome::Calls(calls) = &report.outcome else { panic!("{name}: {:?}", report.outcome) };
    let made: Vec<Vec<u8>> = calls.iter().map(|call| call.data.iter().take(4).copied().collect()).collect();
    let wanted: Vec<Vec<u8>> = directive("calls:")
        .split(';')
        .map(|signature| {
            Some(signature.trim()).filter(|text| !text.is_empty()).map_or(Vec::new(), |text| selector(text).to_vec())
        })
        .collect();
    assert_eq!(made, wanted, "{name}");
}

#[test]
fn idiomatic_viem_scripts_run() {
    let sandbox = sandbox(2);
    let mut count = 0;
    for entry in std::fs::read_dir(SCRIPTS).unwrap() {
        let path = entry.unwrap().path();
        // These files are for `tsc` alone.
        if !path.ends_with("types.ts") && !path.ends_with("results.ts") {
            check(&sandbox, &path);
            count += 1;
        }
    }
    assert!(count >= 10, "{count}");
}

/// A transfer of this value to the account.
fn deposit(block_number: u64, log_index: u64, value: u64) -> Event {
    let party = |byte: u8| Address::repeat_byte(byte).into_word();
    Event {
        chain_id: CHAIN,
        address: Address::repeat_byte(0x22),
        topics: vec![keccak256("Transfer(address,address,uint256)"), party(0x33), party(0x11)],
        data: value.abi_encode().into(),
        block_number,
        log_index,
        ..Event::default()
    }
}

#[test]
fn split_deposits_shares_each_deposit_once() {
    let code = include_str!("../../../../workflows/examples/split-deposits.ts");
    let args = format!(
        r#"{{"chainId":{CHAIN},"token":"{}","to":"{}","shareBps":2500}}"#,
        Address::repeat_byte(0x22),
        Address::repeat_byte(0x33)
    );
    let sandbox = sandbox(1);
    let share = |events: Vec<Event>, more_events| {
        let input = Input { events, more_events, ..input(&args) };
        match sandbox.run_blocking(Job { input, ..job(code) }, Arc::new(Answers(chain))).outcome {
            Outcome::Calls(calls) => Some(U256::from_be_slice(&calls[0].data[36..])),
            Outcome::NothingToDo => None,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(share(vec![], false), None);
    assert_eq!(share(vec![deposit(0x5f, 0, 400), deposit(0x60, 1, 1_000)], false), Some(U256::from(350)));
    // Events beyond a run's first ones are the next run's.
    assert_eq!(share(vec![deposit(0x5f, 0, 400), deposit(0x60, 1, 1_000)], true), Some(U256::from(350)));
    // Transfers of another token do not count.
    let other = Event { address: Address::repeat_byte(0x44), ..deposit(0x60, 1, 1_000) };
    assert_eq!(share(vec![other], false), None);
}
