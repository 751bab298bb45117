//! Several ERC-4626 vaults follow the example `vault-allocator`, and accounts follow steps that name `"$account"`. Both
//! are judged by balances.

use std::path::Path;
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
    function withdraw(uint256 assets, address receiver, address owner);
    function setIsAllocator(address account, bool allowed);
}

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const EXAMPLE: &str = "workflows/examples/vault-allocator";
/// Compiles the file in the first argument, and prints the vault's bytecode.
const COMPILE: &str = r#"
const read = (path) => require("fs").readFileSync(path, "utf8");
const settings = { outputSelection: { vault: { AllocatedVault: ["evm.bytecode.object"] } }, evmVersion: "prague" };
const input = { language: "Solidity", sources: { vault: { content: read(process.argv[1]) } }, settings };
const output = JSON.parse(require("solc").compile(JSON.stringify(input), { import: (path) => ({ contents: read(`node_modules/${path}`) }) }));
if (!output.contracts) throw new Error(JSON.stringify(output.errors));
process.stdout.write(output.contracts.vault.AllocatedVault.evm.bytecode.object);
"#;

/// Deploys the example's vaults, as anvil's first account.
struct Vaults<'a> {
    shared: &'a SharedDevnet,
    bytecode: String,
    token: Address,
    owner: Address,
}

impl<'a> Vaults<'a> {
    fn new(shared: &'a SharedDevnet) -> Self {
        let source = format!("{EXAMPLE}/AllocatedVault.sol");
        let output = shared.devnet.run(Command::new("node").args(["-e", COMPILE, &source]).current_dir(REPOSITORY));
        assert!(output.status.success(), "{}", super::said(&output));
        let owner = serde_json::from_value(ask(&shared.rpc, "eth_accounts", &json!([]))[0].clone()).unwrap();
        let bytecode = String::from_utf8(output.stdout).unwrap();
        Self { shared, bytecode, token: shared.devnet.network.demo.token, owner }
    }

    /// Without markets, it is a plain ERC-4626 vault.
    fn deploy(&self, markets: &[Address]) -> Address {
        let arguments = hex::encode((self.token, markets.to_vec(), self.owner).abi_encode_params());
        deploy(&self.shared.rpc, &format!("0x{}{arguments}", self.bytecode)).parse().unwrap()
    }

    fn send(&self, to: Address, call: &impl SolCall) {
        sent(&self.shared.rpc, json!({ "to": to, "data": Bytes::from(call.abi_encode()) }));
    }

    /// A vault with a deposit, which the user's account may allocate.
    fn allocated_by(&self, user: &SharedDevnet, markets: &[Address], assets: u64) -> Address {
        let vault = self.deploy(markets);
        let assets = U256::from(assets);
        self.send(self.token, &mintCall { to: self.owner, amount: assets });
        self.send(self.token, &approveCall { spender: vault, amount: assets });
        self.send(vault, &depositCall { assets, receiver: self.owner });
        self.send(vault, &setIsAllocatorCall { account: user.account.parse().unwrap(), allowed: true });
        vault
    }

    fn balance(&self, token: Address, owner: Address) -> u128 {
        let call = json!({ "to": token, "data": Bytes::from(balanceOfCall { owner }.abi_encode()) });
        serde_json::from_value::<U256>(ask(&self.shared.rpc, "eth_call", &json!([call, "latest"]))).unwrap().to()
    }

    /// Waits until a vault has these balances in its two markets and in the token.
    fn reaches(&self, vault: Address, markets: [Address; 2], expected: [u128; 3]) {
        let balances = || [markets[0], markets[1], self.token].map(|token| self.balance(token, vault));
        self.shared.eventually(&format!("{expected:?} in {vault}"), || (balances() == expected).then_some(()));
    }
}

/// A command's output on one line.
fn unwrapped(output: &str) -> String {
    Vec::from_iter(output.split_whitespace()).join(" ")
}

fn another_user(shared: &SharedDevnet) -> SharedDevnet {
    SharedDevnet::new(shared.devnet.clone(), &shared.devnet.account())
}

/// Copies a manifest of the example, with these addresses for its placeholders of one repeated digit.
fn copy_example(user: &SharedDevnet, dir: &str, manifest: &str, addresses: &[(char, Address)]) {
    workflow(user, dir, "", &[]);
    let directory = user.dir.path().join(dir);
    let example = Path::new(REPOSITORY).join(EXAMPLE);
    let chain = ditto_devnet::anvil::CHAIN_ID;
    let mut text = std::fs::read_to_string(example.join(manifest)).unwrap();
    text = text.replace("cron = \"23 * * * *\"", "every = 2").replace("notice = 604800", "notice = 1");
    text = text.replace("target_chain = 1\n", &format!("target_chain = {chain}\n"));
    text = text.replace("chainId = 1\n", &format!("chainId = {chain}\n"));
    for (digit, address) in addresses.iter().chain(&[('1', user.account.parse().unwrap())]) {
        text = text.replace(&format!("0x{}", digit.to_string().repeat(40)), &address.to_string());
    }
    let mut table: toml::Table = text.parse().unwrap();
    let new: toml::Table = std::fs::read_to_string(directory.join("workflow.toml")).unwrap().parse().unwrap();
    table.extend(new.into_iter().filter(|(key, _)| key == "network" || key == "chains"));
    std::fs::write(directory.join("workflow.toml"), table.to_string()).unwrap();
    std::fs::copy(example.join("workflow.ts"), directory.join("workflow.ts")).unwrap();
}

fn curate(curator: &SharedDevnet, dir: &str, flags: &str) -> Value {
    curator.json(dir, &format!("ditto-operator workflow curate --key {} --json {flags}", curator.key()))
}

/// The entry of a workflow among the followers that `curate` lists.
fn follower(report: &Value, id: u64) -> &Value {
    let found = report["followers"].as_array().unwrap().iter().find(|follower| follower["workflow"] == id);
    found.unwrap_or_else(|| panic!("workflow {id} is not listed: {report:#}"))
}

pub fn vaults_follow_one_allocator(curator: &SharedDevnet) {
    let vaults = Vaults::new(curator);
    let markets = [vaults.deploy(&[]), vaults.deploy(&[])];
    let owners = [(); 3].map(|()| another_user(curator));
    let [small, large, late] =
        [0, 1, 2].map(|index| vaults.allocated_by(&owners[index], &markets, [1_000, 50_000, 200][index]));
    copy_example(
        curator,
        "vault",
        "workflow.toml",
        &[('2', small), ('3', large), ('4', markets[0]), ('5', markets[1])],
    );
    let key: Address = curate(curator, "vault", "")["curator"].as_str().unwrap().parse().unwrap();
    for (owner, vault) in owners.iter().zip([small, large, late]) {
        copy_example(
            owner,
            "vault",
            "follower.toml",
            &[('2', vault), ('4', markets[0]), ('5', markets[1]), ('6', key)],
        );
    }
    owners[1].edit("vault", "bps = 6000", "bps = 2000");

    // The curator's policy does not name the third vault.
    let refused = owners[2].tried("vault", "");
    let breach = refused["policy"]["breach"].as_str().unwrap_or_default();
    assert!(breach.contains("The curator's policy refuses") && refused["policy"]["fix"].is_null(), "{refused:#}");
    let published = [0, 1, 2].map(|index| owners[index].publish("vault")).map(|(id, plan)| (id, unwrapped(&plan)));
    let ids = published.each_ref().map(|(id, _)| *id);
    assert!(
        published[0].1.contains("allocate(market: ") && !published[0].1.contains("curator's policy"),
        "{published:?}"
    );
    assert!(published[2].1.contains("the curator's policy does not allow"), "{published:?}");
    vaults.reaches(small, markets, [600, 300, 100]);
    vaults.reaches(large, markets, [10_000, 15_000, 25_000]);
    vaults.reaches(late, markets, [0, 0, 200]);
    let status = owners[2].json("vault", &format!("ditto-operator workflow status {} --json", ids[2])).to_string();
    assert!(status.contains(r#""refused_by":"curator""#) && !status.contains("Correct [policy]"), "{status}");

    // A withdrawal unbalances a vault, and the script restores its targets.
    vaults.send(small, &withdrawCall { assets: U256::from(500), receiver: vaults.owner, owner: vaults.owner });
    vaults.reaches(small, markets, [300, 150, 50]);

    // An update with a call that no follower allows is not announced.
    let script = curator.dir.path().join("vault/workflow.ts");
    let original = std::fs::read_to_string(&script).unwrap();
    let greedy = original.replace("const calls = [];", "const calls = [{ to: vault, data: \"0x4641257d\" }];");
    std::fs::write(&script, greedy).unwrap();
    let allow = |vault: Address, call: &str| {
        let entry = format!("[[policy.allow]]\ntarget = \"{vault}\"\ncall = \"{call}\"\n[[policy.allow]]");
        curator.edit("vault", "[[policy.allow]]", &entry);
    };
    allow(small, "harvest()");
    let tried = curate(curator, "vault", "--dry-run");
    assert!(ids[..2].iter().all(|id| follower(&tried, *id)["outcome"] == "stops"), "{tried:#}");
    assert!(follower(&tried, ids[0])["problems"].to_string().contains("The follower's own [policy]"), "{tried:#}");
    let strict = curator.sh("vault", &format!("ditto-operator workflow curate --key {} --yes --strict", curator.key()));
    assert!(!strict.status.success() && super::said(&strict).contains("this version would stop"), "{strict:?}");
    let limited = curate(curator, "vault", "--dry-run --max-trials 1");
    assert_eq!(ids.map(|id| follower(&limited, id)["outcome"].clone()), ["stops", "unknown", "unknown"], "{limited:#}");

    // A version that names the third vault lets it run.
    std::fs::write(&script, original).unwrap();
    curator.edit(
        "vault",
        &format!("{small}\"\ncall = \"harvest()"),
        &format!("{late}\"\ncall = \"allocate(address,uint256)"),
    );
    let update = curate(curator, "vault", "--strict");
    assert_eq!(update["versions"], 1, "{update:#}");
    assert_eq!(ids.map(|id| follower(&update, id)["outcome"].clone()), ["idle", "idle", "works"], "{update:#}");
    vaults.reaches(late, markets, [120, 60, 20]);

    owners[1].done("vault", &format!("ditto-operator workflow cancel {} --key {} --yes", ids[1], owners[1].key()));
    let remaining = curate(curator, "vault", "--dry-run");
    assert_eq!(remaining["followers"].as_array().unwrap().len(), 2, "{remaining:#}");
}

pub fn a_curated_deposit_pays_each_follower(curator: &SharedDevnet) {
    let vaults = Vaults::new(curator);
    let fund = vaults.deploy(&[]);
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
    let shares = |of: &SharedDevnet| vaults.balance(fund, of.account.parse().unwrap());
    user.eventually("the follower's shares", || (shares(&user) == 1_000).then_some(()));
    assert_eq!(shares(curator), 0);

    // The same manifest also works for its author's own account.
    curator.done("saver", &format!("ditto-operator workflow publish --key {} --yes --set count=1", curator.key()));
    curator.eventually("the curator's shares", || (shares(curator) == 1_000).then_some(()));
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
