//! An author's local run of a workflow that has no policy yet.

use alloy::primitives::Address;
use alloy::providers::Provider;
use ditto_devnet::anvil;
use serde_json::json;

use super::harness::SharedDevnet;
use super::{printed, said};

/// The pattern of every swap: the second call spends the first one's approval. The policy is missing.
const ALLOWED_AND_SPENT: &str = r#"
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi } from "viem";
import { spender } from "./spender";

const abi = parseAbi([
  "function approve(address spender, uint256 amount) returns (bool)",
  "function transferFrom(address from, address to, uint256 amount) returns (bool)",
]);

export default defineWorkflow<{ token: `0x${string}`; nobody: `0x${string}` }>({
  run({ account, args: { token, nobody } }) {
    return [
      { to: token, data: encodeFunctionData({ abi, functionName: "approve", args: [account, 5n] }) },
      { to: token, data: encodeFunctionData({ abi, functionName: "transferFrom", args: [account, spender, 5n] }) },
      { to: nobody, data: "0x12345678" },
    ];
  },
});
"#;

pub fn a_run_reports_its_effects_without_a_policy(shared: &SharedDevnet) {
    let (account, token, rpc) = (&shared.account, &shared.token, &shared.rpc);
    shared.done("", &format!("ditto-operator workflow new allowance --account {account}"));
    let file = |name: &str| shared.dir.path().join("allowance").join(name);
    std::fs::write(file("workflow.ts"), ALLOWED_AND_SPENT).unwrap();
    std::fs::write(file("spender.ts"), "export const spender = \"0x000000000000000000000000000000000000dEaD\";\n")
        .unwrap();
    let manifest = format!(
        "name = \"allowance\"\naccount = \"{account}\"\ntarget_chain = {}\n[[triggers]]\ncron = \"0 9 * * *\"\n[args]\n\
         token = \"{token}\"\nnobody = \"0x1111111111111111111111111111111111111111\"\n",
        anvil::CHAIN_ID
    );
    std::fs::write(file("workflow.toml"), &manifest).unwrap();

    // Without contracts and without a policy, one error names everything that is missing.
    let ran = shared.sh("", &format!("ditto-operator workflow run allowance/workflow.ts --rpc {rpc} --json"));
    let report = printed(&ran);
    assert!(!ran.status.success());
    assert_eq!(report["trial"]["works"], true, "all calls are tried together: {report:#}");
    let fix = report["policy"]["fix"].as_str().unwrap();
    assert_eq!(fix.matches("[[policy.allow]]").count(), 3, "{fix}");
    assert!(fix.contains("max_fee_per_gas") && fix.contains("transferFrom(address,address,uint256)"), "{fix}");
    let (change, token) = (&report["changes"][0], token.parse::<Address>().unwrap());
    assert_eq!((&change["token"], &change["change"]), (&json!(token), &json!("-5")), "{report:#}");
    let event = report["events"][1]["decoded"].as_str().unwrap();
    assert!(event.starts_with("Transfer(from: ") && event.ends_with("value: 5)"), "{event}");
    assert!(report["warnings"][0].as_str().unwrap().contains("no contract at 0x1111"), "{report:#}");
    assert!(report["cost"]["runs"].is_string() && report["triggers"][0]["detail"].is_string(), "{report:#}");

    // Adding the lines that it proposes is enough.
    let (policy, rules) = fix.split_at(fix.find("[[policy.allow]]").unwrap());
    std::fs::write(file("workflow.toml"), format!("{manifest}[policy]\n{policy}\n{rules}\n")).unwrap();
    let ran = shared.sh("", &format!("ditto-operator workflow run allowance --rpc {rpc}"));
    assert!(ran.status.success(), "{}", said(&ran));
    assert!(said(&ran).contains("-0.000000000000000005 "), "{}", said(&ran));
    assert!(
        said(&ran).contains("amount: 0.000000000000000005 "),
        "people read amounts in the token's unit: {}",
        said(&ran)
    );

    // A promise is never below a number, so the calls are made and operators would accept them, despite the bug.
    let forgotten = format!(
        "run(ctx) {{\n    const {{ account, args: {{ token, nobody }} }} = ctx;\n    if (ctx.chain({}).getBalance(account) < 5n) return [];",
        anvil::CHAIN_ID
    );
    let code = ALLOWED_AND_SPENT.replace("run({ account, args: { token, nobody } }) {", &forgotten);
    std::fs::write(file("workflow.ts"), code).unwrap();
    let output = said(&shared.sh("", &format!("ditto-operator workflow run allowance --rpc {rpc}")));
    assert!(output.contains("allowance makes 3 calls. It has a mistake, so `publish` refuses it"), "{output}");
    assert!(output.contains("wrong") && output.contains("`await`"), "{output}");
}

pub fn a_run_says_how_an_idle_workflow_is_watched(shared: &SharedDevnet) {
    let (account, rpc, chain) = (&shared.account, &shared.rpc, anvil::CHAIN_ID);
    shared.done("", &format!("ditto-operator workflow new idle --account {account}"));
    let file = |name: &str| shared.dir.path().join("idle").join(name);
    for (body, expected) in [
        ("await chain.getBalance(ctx.account)", "may sleep until a value"),
        ("Date.now()", "every due time, because it uses the time"),
        ("await chain.getBlockNumber()", "every due time, because it reads blocks"),
    ] {
        let head = format!("name = \"idle\"\naccount = \"{account}\"\ntarget_chain = {chain}\n");
        std::fs::write(file("workflow.toml"), format!("{head}[[triggers]]\nevery = 1\n")).unwrap();
        let code = format!(
            "import {{ defineWorkflow }} from '@ditto/workflow';
             export default defineWorkflow({{ async run(ctx) {{ const chain = ctx.chain({chain}); {body}; }} }});"
        );
        std::fs::write(file("workflow.ts"), code).unwrap();
        let report = printed(&shared.sh("", &format!("ditto-operator workflow run idle --rpc {rpc} --json")));
        assert!(report["watching"].to_string().contains(expected), "{report:#}");
    }

    // It returns the word at the offset in its argument, and pays for the memory up to there.
    let (devnet, target) = (&shared.devnet, Address::repeat_byte(0x4e));
    let () = devnet.wait(devnet.provider().raw_request("anvil_setCode".into(), (target, "0x6020600435f3"))).unwrap();
    let manifest = std::fs::read_to_string(file("workflow.toml")).unwrap();
    for (offset, is_heavy) in [(0, false), (600_000, true)] {
        let condition = format!(
            "onchain = {{ chainId = {chain}, target = '{target}', abi = 'at(uint256) returns (uint256)', \
             args = ['{offset}'], onchainCondition = {{ condition = 'GREATER_THAN', value = '0' }} }}"
        );
        std::fs::write(file("workflow.toml"), manifest.replace("every = 1", &condition)).unwrap();
        let report = printed(&shared.sh("", &format!("ditto-operator workflow run idle --rpc {rpc} --json")));
        assert_eq!(report["watching"].to_string().contains("operators check it last"), is_heavy, "{report:#}");
    }
}
