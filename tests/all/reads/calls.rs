//! `multicall` and simulations, from a script to a real chain. Each runs in the local EVM and at the node, with the same result.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{CallsAt, ChainConfig, Heads, Rpc};
use ditto_protocol::proposal::Pin;
use ditto_protocol::terms::Terms;
use ditto_sandbox::{Outcome, Report, Sandbox, SandboxConfig};
use ditto_workflow::calls::RunTerms;
use ditto_workflow::reads::Reader;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use super::{cache, job};
use crate::proxy::{Anvil, CHAIN, GENESIS};

const MARKET: Address = Address::repeat_byte(0x77);
const ACCOUNT: Address = Address::repeat_byte(0x11);
/// Whatever the function, by its argument `n`: 0 reverts without data, 1 is an invalid instruction, and 3 returns the
/// caller. 2 first raises a counter. It and all others loop for `26 * n` gas, and return the counter.
const MARKET_CODE: &str = "0x6004358015603c57806001146040578060031460335780600214156025575f546001015f555b60019003806025575f5460\
    35565b335b5f5260205ff35b5f5ffd5bfe";

const HEAD: &str = r#"
import { defineWorkflow } from "@ditto/workflow";
import { parseAbi } from "viem";
const abi = parseAbi(["function view_(uint256) view returns (uint256)", "function write(uint256) payable returns (uint256)"]);
const market = "0x7777777777777777777777777777777777777777";
const view = (n: number) => ({ address: market, abi, functionName: "view_", args: [n] });
const write = (n: number) => ({ address: market, abi, functionName: "write", args: [n] });
const times = (count: number, call: unknown) => Array(count).fill(call);
const sent = ({ address, ...call }: any) => ({ to: address, ...call });
/** The results, with each run of equal ones as `count×result`. */
function brief(results: any[]) {
  const runs: [number, unknown][] = [];
  for (const { result = "failed" } of results) {
    if (runs.at(-1)?.[1] === result) runs.at(-1)![0]++;
    else runs.push([1, result]);
  }
  return runs.map(([count, result]) => `${count}×${result}`).join(" ");
}
const refusal = (read: Promise<unknown>) => read.then(() => "answered", (error) => `${error.name}: ${error.message}`);
"#;

async fn run_at(anvil: &Anvil, calls: CallsAt, body: &str) -> Report {
    let mut config = ChainConfig::new(vec![anvil.url.as_str().into()]);
    config.timeout_ms = 60_000;
    config.evm.calls = calls;
    let rpc = Arc::new(Rpc::new(CHAIN, &config).unwrap());
    let stopping = CancellationToken::new();
    let head = Heads::follow(rpc.clone(), Duration::from_millis(10), stopping.clone()).pin(GENESIS + 15).await.unwrap();
    let reads = Arc::new(cache(&rpc).slot(1, &[Pin { chain_id: CHAIN, number: head.number, hash: head.hash }]));
    let terms = Terms { verification_gas: 200_000, pre_verification_gas: 80_000, priority_fee_wei: 1, data_wei: 0 };
    let reader = Arc::new(Reader::new(reads, RunTerms { chain: CHAIN, terms, ..RunTerms::default() }));
    let program = Some(env!("CARGO_BIN_EXE_ditto-operator").into());
    let sandbox = Sandbox::start(SandboxConfig { workers: 1, program, ..SandboxConfig::default() }).unwrap();
    let mut job = job(&format!(
        "{HEAD} export default defineWorkflow({{ async run(ctx) {{ const chain = ctx.chain({CHAIN}); {body} }} }});"
    ));
    job.input.account = ACCOUNT.to_string();
    let (sender, report) = tokio::sync::oneshot::channel();
    sandbox.submit(job, reader, Box::new(move |report| drop(sender.send(report)))).unwrap();
    let report: Report = report.await.unwrap();
    stopping.cancel();
    sandbox.shutdown();
    report
}

async fn run(body: &str) -> Report {
    let anvil = Anvil::start(0).await;
    anvil.ask("anvil_setCode", json!([MARKET, MARKET_CODE])).await;
    anvil.ask("anvil_setBalance", json!([ACCOUNT, "0x64"])).await;
    anvil.set_number(ACCOUNT, 42).await;
    anvil.mine(10).await;
    anvil.mine(20).await;
    let local = run_at(&anvil, CallsAt::default(), body).await;
    let remote = run_at(&anvil, CallsAt::Node, body).await;
    assert_eq!(local.outcome, Outcome::NothingToDo, "{:?}", local.logs);
    assert!(local.reads == remote.reads, "{:?} and {:?}", local.logs, remote.logs);
    local
}

#[tokio::test(flavor = "multi_thread")]
async fn a_thousand_positions_are_one_read() {
    let report = run("
        const contracts = [write(2), ...times(500, view(12700)), ...times(499, view(0)), write(2), ...times(500, view(12700))];
        ctx.log(brief(await chain.multicall({ contracts })));")
    .await;
    assert_eq!(report.logs, ["501×1 499×failed 501×2"], "each sees the writes before it, in whichever request");
    assert_eq!((report.reads.len(), report.rounds), (1, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn thousands_of_results_fit_the_memory() {
    let report = run("ctx.log(brief(await chain.multicall({ contracts: times(7000, view(4)) })));").await;
    assert_eq!(report.logs, ["7000×0"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_has_its_own_gas_whatever_the_others_do() {
    let report = run("
        const contracts = [view(1), view(800000), write(1), view(5), view(2000000), write(2), view(400000), view(3)];
        ctx.log(brief(await chain.multicall({ contracts, batchSize: 1 })));")
    .await;
    let multicall3 = "1153611788939004710816649274463142904956676655633";
    assert_eq!(report.logs, [format!("1×failed 1×0 1×failed 1×0 1×failed 2×1 1×{multicall3}")]);
}

#[tokio::test(flavor = "multi_thread")]
async fn calls_beyond_a_limit_are_refused_with_the_remedy() {
    let report = run("
        ctx.log(await refusal(chain.multicall({ contracts: times(100, view(1)) })));
        ctx.log(await refusal(chain.multicall({ contracts: times(100, write(12700)) })));
        ctx.log(await refusal(chain.multicall({ contracts: [view(5)], blockNumber: 9 })));")
    .await;
    for (line, expected) in report.logs.iter().zip(["Read fewer", "as `view`", "64 blocks"]) {
        assert!(line.starts_with("ReadRefused: multicall: ") && line.contains(expected), "{line}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_simulation_runs_from_the_account_with_its_ether() {
    let report = run("
        const calls = [write(2), { ...write(2), value: 60n }, { ...write(2), value: 60n }, view(1000), { ...view(9), address: ctx.account }];
        const { results } = await chain.simulateCalls({ calls: calls.map(sent) });
        ctx.log(brief(results), results[3].gasUsed / 1000n);
        const paid = await chain.simulateContract({ ...write(3), value: 100n });
        ctx.log(paid.result === BigInt(ctx.account), await refusal(chain.simulateContract({ ...write(3), value: 101n })));
        ctx.log(await chain.estimateContractGas(view(1000)) / 1000n, await refusal(chain.estimateGas({ to: market })));")
    .await;
    let reverted = "CallReverted: the call reverted: no data";
    let expected = [
        "1×1 1×2 1×failed 1×2 1×42 26n".to_owned(),
        format!("true {reverted}. Its sender may have less ether than its `value`"),
        format!("52n {reverted}"),
    ];
    assert_eq!(report.logs, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_most_that_calls_cost_follows_their_gas_and_the_fee() {
    let report = run("
        const fee = 2n * (await chain.getBlock()).baseFeePerGas + 1n;
        for (const n of [5, 40000]) ctx.log(await chain.estimateMaxCost({ calls: [sent(view(n))] }) / fee / 100000n);
        ctx.log(await refusal(chain.estimateMaxCost({ calls: [sent(view(0))] })));")
    .await;
    // 1,040,000 gas more, and a quarter of it as the margin.
    assert_eq!(report.logs, ["6n", "19n", "CallReverted: the call reverted: no data"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_reads_that_wait_for_each_other_count_as_rounds() {
    let in_a_loop = run("for (let n = 10; n < 30; n++) await chain.readContract(view(n));").await;
    let together =
        run("await Promise.all([10, 11, 12].map((n) => chain.readContract(view(n)))); await chain.getBlock();").await;
    assert_eq!((in_a_loop.rounds, together.rounds), (20, 2));
}
