//! Accounts follow a curator's steps that name `"$account"`, and are judged by their shares of an ERC-4626 vault.

use std::process::Command;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol;
use alloy::sol_types::{SolCall, SolValue};
use ditto_announcement::Announcement;
use ditto_devnet::bindings::curated_calls::CuratedCalls;
use serde_json::{Value, json};

use super::chain::{ask, deploy, sent};
use super::harness::SharedDevnet;
use super::money::{warned, workflow};

sol! {
    function approve(address spender, uint256 amount);
    function mint(address to, uint256 amount);
    function balanceOf(address owner) returns (uint256);
    function deposit(uint256 assets, address receiver);
}

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// Prints the bytecode of a plain ERC-4626 vault.
const COMPILE: &str = r#"
const content = `
  import "@openzeppelin/contracts/token/ERC20/extensions/ERC4626.sol";
  contract Fund is ERC4626 { constructor(IERC20 token) ERC20("Fund", "FUND") ERC4626(token) {} }`;
const read = (path) => ({ contents: require("fs").readFileSync(`node_modules/${path}`, "utf8") });
const settings = { outputSelection: { fund: { Fund: ["evm.bytecode.object"] } }, evmVersion: "prague" };
const input = { language: "Solidity", sources: { fund: { content } }, settings };
const output = JSON.parse(require("solc").compile(JSON.stringify(input), { import: read }));
if (!output.contracts) throw new Error(JSON.stringify(output.errors));
process.stdout.write(output.contracts.fund.Fund.evm.bytecode.object);
"#;

fn deploy_fund(shared: &SharedDevnet) -> Address {
    let output = shared.devnet.run(Command::new("node").args(["-e", COMPILE]).current_dir(REPOSITORY));
    assert!(output.status.success(), "{}", super::said(&output));
    let bytecode = String::from_utf8(output.stdout).unwrap();
    let token = hex::encode(shared.devnet.network.demo.token.abi_encode());
    deploy(&shared.rpc, &format!("0x{bytecode}{token}")).parse().unwrap()
}

fn shares_of(user: &SharedDevnet, fund: Address) -> u128 {
    let balance = balanceOfCall { owner: user.account.parse().unwrap() };
    let call = json!({ "to": fund, "data": Bytes::from(balance.abi_encode()) });
    serde_json::from_value::<U256>(ask(&user.rpc, "eth_call", &json!([call, "latest"]))).unwrap().to()
}

/// A command's output on one line.
fn unwrapped(output: &str) -> String {
    Vec::from_iter(output.split_whitespace()).join(" ")
}

fn another_user(shared: &SharedDevnet) -> SharedDevnet {
    SharedDevnet::new(shared.devnet.clone(), &shared.devnet.account())
}

fn curate(curator: &SharedDevnet, dir: &str, flags: &str) -> Value {
    curator.json(dir, &format!("ditto-operator workflow curate --key {} --json {flags}", curator.key()))
}

pub fn a_curated_deposit_pays_each_follower(curator: &SharedDevnet) {
    let fund = deploy_fund(curator);
    let approval = format!("\"{fund}\", \"1000\"");
    let own = format!("\"1000\", \"{}\"", curator.account);
    let target = fund.to_string();
    let steps =
        [(&*curator.token, "approve(address,uint256)", &*approval), (&*target, "deposit(uint256,address)", &*own)];
    workflow(curator, "saver", "", &steps);
    let refused = curator.sh("saver", &format!("ditto-operator workflow curate --key {} --yes", curator.key()));
    assert!(!refused.status.success() && super::said(&refused).contains("--accept curator_address"), "{refused:?}");
    let first = curate(curator, "saver", "--accept curator_address");
    assert!(warned(&first, "`steps[1]` contains your account"), "{first:#}");

    let user = another_user(curator);
    let follow = format!("count = 1\n[follow]\ncurator = {}\nname = \"saver\"\nnotice = 86400", first["curator"]);
    super::money::follower(&user, "saver", &follow);
    let plan = unwrapped(&user.done("saver", "ditto-operator workflow publish --dry-run"));
    assert!(plan.contains(&format!("{}, which is not this account", curator.account)), "{plan}");
    assert!(plan.contains("this account receives NO token"), "{plan}");

    // A follower that restricts the recipient is told that its own limit refuses the deposit.
    let entry = |target: &str, call: &str| format!("[[policy.allow]]\ntarget = \"{target}\"\ncall = \"{call}\"\n");
    let approve = entry(&curator.token, "approve(address,uint256)");
    let deposit = entry(&target, "deposit(uint256 assets, address receiver)");
    workflow(&user, "careful", &format!("{follow}\n{approve}{deposit}where.receiver = \"$account\""), &[]);
    let refused = user.tried("careful", "");
    let breach = refused["policy"]["breach"].as_str().unwrap_or_default();
    assert!(breach.contains("The follower's own [policy] refuses") && !breach.contains("`items`"), "{refused:#}");

    let vault = follow_as_vault(curator, &first, fund);
    let unchanged = curate(curator, "saver", "--dry-run");
    assert_eq!(unchanged["followers"][0]["outcome"], "works", "{unchanged:#}");
    curator.edit("saver", "\"1000\"", "\"1001\"");
    let larger = curate(curator, "saver", "--dry-run --accept curator_address");
    assert!(larger["followers"][0]["problems"][0].as_str().unwrap().contains("its own limits refuse"), "{larger:#}");
    curator.edit("saver", "\"1001\"", "\"1000\"");

    curator.edit("saver", &own, "\"1000\", \"$account\"");
    let second = curate(curator, "saver", "");
    assert!(warned(&second, "DittoEntryPoint cannot follow") && !warned(&second, "contains your"), "{second:#}");
    let listed = &second["followers"][0];
    assert_eq!(json!([listed["account"], listed["outcome"]]), json!([vault, "stops"]), "{second:#}");

    let plan = unwrapped(&user.publish("saver").1);
    assert!(
        plan.contains(&user.account) && plan.contains("this account: ") && !plan.contains(&curator.account),
        "{plan}"
    );
    user.eventually("the follower's shares", || (shares_of(&user, fund) == 1_000).then_some(()));
    assert_eq!(shares_of(curator, fund), 0);

    // The same manifest also works for its author's own account.
    curator.done("saver", &format!("ditto-operator workflow publish --key {} --yes --set count=1", curator.key()));
    curator.eventually("the curator's shares", || (shares_of(curator, fund) == 1_000).then_some(()));
}

/// Lets an address with tokens follow the steps through `CuratedCalls`, with an approval of at most 1,000.
fn follow_as_vault(shared: &SharedDevnet, curated: &Value, fund: Address) -> Address {
    let devnet = &shared.devnet;
    let token = devnet.network.demo.token;
    let vault = Address::repeat_byte(0xc7);
    ask(&shared.rpc, "anvil_setBalance", &json!([vault, "0xde0b6b3a7640000"]));
    let mint = mintCall { to: vault, amount: U256::from(5_000) };
    sent(&shared.rpc, json!({ "to": token, "data": Bytes::from(mint.abi_encode()) }));
    let rule = |target, selector: [u8; 4], arguments| CuratedCalls::CallRule {
        target,
        selector: selector.into(),
        maxValue: U256::ZERO,
        arguments,
        recipientArgument: 0,
        recipients: Vec::new(),
        budget: 0,
        amountArgument: 0,
    };
    let amount = CuratedCalls::ArgumentRule { number: 1, least: U256::ZERO, most: U256::from(1_000) };
    let rules = vec![rule(token, approveCall::SELECTOR, vec![amount]), rule(fund, depositCall::SELECTOR, Vec::new())];
    let follow = CuratedCalls::followCall {
        curator: curated["curator"].as_str().unwrap().parse().unwrap(),
        name: B256::right_padding_from(b"saver"),
        version: U256::ONE,
        notice: 86_400,
        limits: CuratedCalls::Limits { rules, budgets: Vec::new() },
    };
    let announcement =
        devnet.wait(Announcement::read(&shared.rpc.clone().into(), devnet.network.contracts.attestation_center));
    let calls = announcement.unwrap().addresses().curated_calls.unwrap();
    ask(&shared.rpc, "anvil_impersonateAccount", &json!([vault]));
    let request = json!([{ "from": vault, "to": calls, "data": Bytes::from(follow.abi_encode()) }]);
    let hash = ask(&shared.rpc, "eth_sendTransaction", &request);
    let receipt = || Some(ask(&shared.rpc, "eth_getTransactionReceipt", &json!([hash]))).filter(Value::is_object);
    assert_eq!(shared.eventually("the vault's transaction", receipt)["status"], "0x1");
    vault
}
