//! Features of the SDK: the events that triggered the run, reads with exact options, prices.

use std::assert_matches;
use std::sync::Arc;

use alloy::{
    primitives::{Address, B256, Bytes, U256, hex, keccak256},
    sol,
    sol_types::{SolCall, SolError, SolValue},
};
use ditto_sandbox::{Event, Input, Outcome, Read, ReadAnswer, ReadRequest, Report};

use crate::{SHARED, support::*};

sol! {
    function decimals() external view returns (uint8);
    function balanceOf(address owner) external view returns (uint256);
    function latestRoundData() external view returns (uint80, int256, uint256, uint256, uint80);
    function token0() external view returns (address);
    function token1() external view returns (address);
    function observe(uint32[] secondsAgos) external view returns (int56[] memory, uint160[] memory);
    function slot0() external view returns (uint160, int24, uint16, uint16, uint16, uint8, bool);
    function observations(uint256 index) external view returns (uint32, int56, uint160, bool);
    error Nope(uint256 why);
}

const WETH: u8 = 0xbb;
const USDC: u8 = 0xaa;
const FEED: u8 = 0xfe;
const POOL: u8 = 0x99;
const PIN: u64 = 1_000;

/// A contract's return data, or its revert data.
fn contract(to: Address, data: &[u8]) -> Result<Vec<u8>, Vec<u8>> {
    let selector: [u8; 4] = data.get(..4).and_then(|selector| selector.try_into().ok()).unwrap_or_default();
    Ok(match selector {
        decimalsCall::SELECTOR => match to.0[0] {
            FEED => 8u64.abi_encode(),
            USDC => 6u64.abi_encode(),
            _ => 18u64.abi_encode(),
        },
        balanceOfCall::SELECTOR => 77u64.abi_encode(),
        latestRoundDataCall::SELECTOR => (1u64, 200_000_000_000u64, 0u64, 900u64, 1u64).abi_encode_params(),
        token0Call::SELECTOR => Address::repeat_byte(USDC).abi_encode(),
        token1Call::SELECTOR => Address::repeat_byte(WETH).abi_encode(),
        observeCall::SELECTOR => {
            let ticks = vec![U256::ZERO, U256::from(1_800u64 * 200_000)];
            (ticks, vec![U256::ZERO; 2]).abi_encode_params()
        }
        slot0Call::SELECTOR => [1u64, 999_999, 3, 10, 10, 0, 1].abi_encode(),
        observationsCall::SELECTOR => [900u64, 5, 3, 1].abi_encode(),
        _ => return Err(Nope { why: U256::from(5) }.abi_encode()),
    })
}

/// Answers as an honest host does at block 1,000, whose time is also 1,000.
fn chain(request: &ReadRequest) -> ReadAnswer {
    let ok = |data: Vec<u8>| ReadAnswer::Ok(format!("\"{}\"", hex::encode_prefixed(data)));
    if let Ok((_, multicall)) = request.calls() {
        let results = multicall.calls.iter().map(|call| match contract(call.to, &call.data) {
            Ok(data) => (true, Bytes::from(data)),
            Err(data) => (false, data.into()),
        });
        return ok(Vec::from_iter(results).abi_encode());
    }
    let read = request.read().unwrap_or_else(|error| panic!("{request:?}: {error}"));
    if read.beyond(PIN) {
        return ReadAnswer::Ok("null".into());
    }
    let (to, data) = match &read {
        Read::Call { to, data } | Read::CallFrom { to, data, .. } => (*to, data.clone()),
        Read::Past { number, .. } => return ReadAnswer::Ok(format!("\"{number:#x}\"")),
        Read::Balance { .. } => return ReadAnswer::Ok("\"0x5\"".into()),
        Read::Block { .. } => {
            let hash = B256::ZERO;
            return ReadAnswer::Ok(format!(
                r#"{{"number":"0x3e8","hash":"{hash}","parentHash":"{hash}","timestamp":"0x3e8","gasLimit":"0x1","gasUsed":"0x0","baseFeePerGas":"0x64","miner":"{}","mixHash":"{hash}"}}"#,
                Address::ZERO
            ));
        }
        other => panic!("{other:?}"),
    };
    contract(to, &data).map_or_else(ReadAnswer::Reverted, ok)
}

fn input_with_fee(args: &str) -> Input {
    Input { priority_fee_wei: 7, ..input(args) }
}

fn run_with(input: Input, code: &str) -> Report {
    SHARED.run_blocking(ditto_sandbox::Job { input, ..job(code) }, Arc::new(Answers(chain)))
}

/// Runs a body that has a chain and some addresses.
fn run(body: &str) -> Report {
    let addresses = [("weth", WETH), ("usdc", USDC), ("feed", FEED), ("pool", POOL)]
        .map(|(name, byte)| format!("const {name} = \"{:#x}\";", Address::repeat_byte(byte)));
    run_with(
        input_with_fee("{}"),
        &format!(
            "import {{ defineWorkflow, minimumFromFeeds, minimumFromPool }} from '@ditto/workflow'; import * as viem from 'viem'; import {{ erc20Abi, parseAbi }} from 'viem'; {}; const bad = parseAbi(['function bad() view returns (uint256)', 'error Nope(uint256 why)']);\nexport default defineWorkflow({{ async run(ctx) {{ const chain = ctx.chain({CHAIN}); const show = (v: any): string => typeof v === 'bigint' ? v + 'n' : Array.isArray(v) ? '[' + v.map(show).join() + ']' : `${{v}}`;\n{body}\n}} }});",
            addresses.join(" ")
        ),
    )
}

/// The only line that a body logs, and its reads.
#[track_caller]
fn shown(body: &str) -> (String, Vec<ReadRequest>) {
    let report = run(&format!("ctx.log(show({body}));"));
    assert_eq!((&report.outcome, report.logs.len()), (&Outcome::NothingToDo, 1), "{body}");
    (report.logs[0].clone(), report.reads.into_iter().map(|(read, _)| read).collect())
}

#[track_caller]
fn refused(body: &str) -> String {
    let (message, line) = threw(&run(body));
    assert_eq!(line, Some(3), "{body}: {message}");
    message
}

#[test]
fn a_run_sees_the_events_that_made_it_due() {
    let transfer = keccak256("Transfer(address,address,uint256)");
    let event = |value: u64, index| Event {
        chain_id: CHAIN,
        address: "0xd8da6bf26964af9d7eed9e03e53415d37aa96045".parse().unwrap(),
        topics: vec![transfer, Address::repeat_byte(1).into_word(), Address::repeat_byte(2).into_word()],
        data: value.abi_encode().into(),
        block_number: 1 << 60,
        log_index: index,
        ..Event::default()
    };
    let code = "import { erc20Abi, parseEventLogs } from 'viem';\nexport default { run(ctx: any) {\n  const [log] = ctx.events;\n  ctx.log(ctx.events.length, ctx.moreEvents, Object.keys(log).join(), log.address, log.blockNumber, log.logIndex, Object.isFrozen(log));\n  ctx.log(parseEventLogs({ abi: erc20Abi, logs: ctx.events }).map((log) => `${log.eventName} ${log.args.value}`).join());\n} };";
    let input = Input { events: vec![event(5, 1), event(6, 2)], more_events: true, ..input_with_fee("{}") };
    let report = run_with(input.clone(), code);
    assert_eq!(
        report.logs,
        [
            "2 true chainId,address,topics,data,blockNumber,blockHash,transactionHash,logIndex 0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96045 1152921504606846976n 1 true",
            "Transfer 5,Transfer 6"
        ]
    );
    let report = run_with(input, "export default { run(ctx: any) { ctx.log(Object.keys(ctx).join()); } };");
    assert_eq!(report.logs, ["workflow,occurrence,account,slot,timestamp,args,events,moreEvents,log,chain"]);
}

#[test]
fn an_option_is_honoured_or_refused_by_name() {
    let balance = |more: &str| shown(&format!("await chain.getBalance({{ address: weth{more} }})"));
    assert_eq!(balance("").0, "5n");
    assert_eq!(balance(", blockTag: 'latest'").1, balance("").1);
    let (shown_balance, reads) = balance(", blockNumber: 999n");
    assert_eq!((shown_balance.as_str(), reads[0].read().unwrap().method()), ("999n", "eth_getBalance"));
    assert!(
        refused("await chain.getBalance({ address: weth, blockNumber: 5n });")
            .starts_with("ReadRefused: getBalance: block 5: ")
    );
    assert!(refused("await chain.getBalance({ address: weth, blockTag: 'earliest' });").starts_with("ReadRefused: "));
    for (read, named) in [
        ("chain.getBalance({ address: weth, blockTag: 'finalized' })", "getBalance: blockTag: \"finalized\" "),
        ("chain.getBalance({ address: weth, blockNumbr: 1n })", "getBalance: there is no option \"blockNumbr\" "),
        (
            "chain.getBalance({ address: weth, blockNumber: 1n, blockTag: 'latest' })",
            "getBalance: blockNumber and blockTag",
        ),
        (
            "chain.readContract({ address: weth, abi: erc20Abi, functionName: 'decimals', stateOverride: [] })",
            "readContract: there is no option \"stateOverride\" ",
        ),
        ("chain.getLogs({ address: weth, blockHash: '0x' })", "getLogs: there is no option \"blockHash\" "),
        ("chain.getBlock({ includeTransactions: true })", "getBlock: there is no option \"includeTransactions\" "),
        ("chain.call({ to: weth, value: 1n })", "call: there is no option \"value\" "),
        ("viem.toHex(1, { sized: 1 })", "numberToHex: there is no option \"sized\" "),
        (
            "viem.decodeEventLog({ abi: erc20Abi, topics: [], logs: [] })",
            "decodeEventLog: there is no option \"logs\" ",
        ),
    ] {
        assert!(refused(&format!("await {read};")).contains(named), "{read}: {}", refused(&format!("await {read};")));
    }
}

#[test]
fn a_call_may_have_a_sender() {
    let own = input("{}").account;
    let from = |reads: &[ReadRequest]| match reads[0].read().unwrap() {
        Read::CallFrom { from, .. } => format!("{from:#x}"),
        Read::Call { .. } => String::new(),
        other => panic!("{other:?}"),
    };
    let read = |function: &str, more: &str| {
        shown(&format!(
            "(await chain.{function}({{ address: weth, abi: erc20Abi, functionName: 'balanceOf', args: [usdc]{more} }}))"
        ))
    };
    assert_eq!(from(&read("readContract", "").1), "");
    assert_eq!(from(&read("readContract", ", account: ctx.account").1), own);
    assert_eq!(from(&read("readContract", ", account: { address: ctx.account }").1), own);
    assert_eq!(from(&read("simulateContract", "").1), own);
    assert_eq!(
        from(&shown("(await chain.call({ to: weth, data: '0x313ce567', account: usdc })).data").1),
        format!("{:#x}", Address::repeat_byte(USDC))
    );
    assert_eq!(shown("(await chain.simulateContract({ address: weth, abi: erc20Abi, functionName: 'balanceOf', args: [usdc] })).result").0, "77n");
}

#[test]
fn gas_price_and_errors_match_viem() {
    assert_eq!(shown("await chain.getGasPrice()").0, "107n");
    let caught = "await chain.readContract({ address: weth, abi: bad, functionName: 'bad' }).catch((e) => [e instanceof viem.ContractFunctionExecutionError, e instanceof viem.BaseError, e.name, e.message, e.data.slice(0, 10), e.walk((x) => x instanceof viem.ContractFunctionRevertedError).data.errorName])";
    let selector = hex::encode_prefixed(Nope::SELECTOR);
    assert_eq!(shown(caught).0, format!("[true,true,CallReverted,the call reverted: Nope(5n),{selector},Nope]"));
    assert_eq!(
        refused("await chain.readContract({ address: weth, abi: bad, functionName: 'bad' });"),
        "CallReverted: the call reverted: Nope(5n)"
    );
}

#[test]
fn many_functions_are_one_read() {
    let one = "{ address: weth, abi: erc20Abi, functionName: 'balanceOf', args: [usdc] }";
    let contracts =
        format!("contracts: [...Array(150).fill({one}), {{ address: weth, abi: bad, functionName: 'bad' }}]");
    let (line, reads) = shown(&format!(
        "(await chain.multicall({{ {contracts} }})).slice(-2).map((one) => [one.status, one.result ?? one.error.message])"
    ));
    assert_eq!((line.as_str(), reads.len()), ("[[success,77n],[failure,the call reverted: Nope(5n)]]", 1));
    let all = format!("await chain.multicall({{ allowFailure: false, contracts: [{one}, {one}] }})");
    assert_eq!(shown(&all).0, "[77n,77n]");
    assert_eq!(
        refused(&format!("await chain.multicall({{ allowFailure: false, {contracts} }});")),
        "CallReverted: the call reverted: Nope(5n)"
    );
}

#[test]
fn a_minimum_comes_from_a_feed_or_an_average() {
    let feeds = |more: &str| format!("await minimumFromFeeds(chain, {{ slippageBps: 50, {more} }})");
    let sell = "amount: 10n ** 18n, sell: { token: weth, feed }, buy: { token: usdc }";
    assert_eq!(shown(&feeds(sell)).0, "1990000000n");
    assert_eq!(
        shown(&feeds("amount: 2000n * 10n ** 6n, sell: { token: usdc }, buy: { token: weth, feed }")).0,
        "995000000000000000n"
    );
    let old = feeds("amount: 1n, sell: { token: weth, feed, maxAgeSeconds: 99 }, buy: { token: usdc }");
    assert!(refused(&format!("{old};")).starts_with("StalePrice: minimumFromFeeds: sell.feed: "));
    assert!(
        refused(&format!("{};", feeds("amount: 1n, sell: { token: weth, feed }, buy: { token: usdc }")))
            .contains("too small")
    );
    // One unit of the first token costs 1.0001^200,000 units of the second. The present price, at tick 999,999,
    // does not count.
    let pool = |more: &str| format!("await minimumFromPool(chain, {{ pool, slippageBps: 0, {more} }})");
    assert_eq!(shown(&pool("amount: 1000n, sell: usdc, buy: weth")).0, "484680305025n");
    assert_eq!(shown(&pool("amount: 484680305026n, sell: weth, buy: usdc")).0, "1000n");
    assert!(refused(&format!("{};", pool("amount: 1n, sell: usdc, buy: feed"))).contains(" trades "));
    assert!(
        refused(&format!("{};", pool("amount: 1n, sell: usdc, buy: weth, seconds: 12")))
            .contains("seconds: expected whole seconds from 300")
    );
    assert!(
        refused(&format!("{};", pool("amount: 1n, sell: usdc, buy: weth, maxAgeSeconds: 99")))
            .starts_with("StalePrice: ")
    );
}

#[test]
fn only_the_word_discard_gives_a_result_without_calls() {
    assert_eq!(run("return 'discard';").outcome, Outcome::Calls(Vec::new()));
    assert_eq!(run("return [];").outcome, Outcome::NothingToDo);
    assert_matches!(run("return 'drop';").outcome, Outcome::BadOutput { .. });
}
