//! Runs the commands of the founders' guide, with real nodes and the preset `ethereum`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::UNIX_EPOCH;

use alloy::consensus::Transaction as _;
use alloy::primitives::{Address, U64, address};
use alloy::rpc::types::{Log, Transaction, TransactionReceipt};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_daemon::ports::free_port;
use ditto_executor::contracts::DittoEntryPoint::getAssignedOperatorCall;
use ditto_fixtures::web3signer::MockWeb3Signer;
use serde_json::{Value, json};

use crate::chain::{ARBITRUM, Chain, Process, eventually, read_json};
use crate::founder::{Founder, column, secret, succeed};
use crate::safe::Safe;

const GUIDE: &str = include_str!("../../../docs/network/found.md");
const GOVERNING: &str = include_str!("../../../docs/network/govern.md");

/// A participant's shell.
#[derive(Clone)]
struct Shell<'a> {
    founder: &'a Founder,
    directory: &'static str,
    variables: BTreeMap<&'static str, String>,
}

fn blocks(page: &str) -> Vec<&str> {
    page.split("```sh\n").skip(1).map(|rest| rest.split("\n```").next().unwrap()).collect()
}

impl<'a> Shell<'a> {
    fn new(founder: &'a Founder) -> Self {
        let binaries = Path::new(env!("CARGO_BIN_EXE_ditto-network")).parent().unwrap();
        let mut shell = Shell { founder, directory: ".", variables: BTreeMap::new() };
        shell.set("PATH", format!("{}:/usr/bin:/bin", binaries.display()));
        shell.set("DITTO_NODE_URL", &founder.chain.url);
        shell.set("FOUNDER", founder.address);
        shell
    }

    /// Runs the last three of the six commands, for a workflow that pays one wei in every slot. Returns its account.
    fn publish(&mut self, block: &str) -> Address {
        let [.., create, new, publish] = block.lines().collect::<Vec<_>>()[..] else { panic!("{block}") };
        self.run(&format!("{} --owner $FOUNDER --unsigned new.json", create.replace("--key founder.json", "")));
        let unsigned = fs::read_to_string(self.founder.path("new.json")).unwrap();
        assert_eq!(unsigned.matches("\"nonce\"").count(), 3, "a file that pays counts once: {unsigned}");
        fs::remove_file(self.founder.path("new.json")).unwrap();
        let mut created: Value = serde_json::from_str(&self.run(&format!("{create} --json"))).unwrap();
        let account = serde_json::from_value(created["account"].take()).unwrap();
        self.set("ACCOUNT", account);
        self.set("RECIPIENT", Address::repeat_byte(0x77));
        self.run(new);
        self.run("sed -i 's/^cron = .*/every = 1/; s/^amount = .*/amount = \"1\"/' hello*/workflow.toml");
        self.run(publish);
        account
    }

    /// Tries and publishes a workflow from within its directory, with the account that [`Self::publish`] created.
    fn publish_a_second(&mut self) {
        self.run("cp nodes/operator.toml .");
        self.set("RECIPIENT", Address::repeat_byte(0x78));
        self.set("KEY_FILE", self.founder.path("founder.json").display());
        self.run(
            "ditto-operator workflow new top-up --network operator.toml --account $ACCOUNT --recipient $RECIPIENT",
        );
        self.run("cd top-up; ditto-operator workflow run; ditto-operator workflow publish --key $KEY_FILE");
        let listed = self.run("ditto-operator workflow list --network operator.toml --account $ACCOUNT --json");
        let listed: Value = serde_json::from_str(&listed).unwrap();
        assert_eq!(listed["workflows"].as_array().unwrap().len(), 2, "{listed}");
    }

    fn set(&mut self, name: &'static str, value: impl ToString) {
        self.variables.insert(name, value.to_string());
    }

    /// A node's shell, with its own directory and ports.
    fn node(&self, directory: &'static str, p2p: &str) -> Self {
        let mut shell = Self { directory, ..self.clone() };
        fs::create_dir(self.founder.path(directory)).unwrap();
        let config = format!("state_dir = 'state'\np2p.listen = ['{p2p}']\np2p.allow_loopback_colocation = true\n");
        let config = format!("{config}telemetry.listen = '127.0.0.1:{}'\n", free_port().unwrap());
        fs::write(self.founder.path(directory).join("node.toml"), config).unwrap();
        shell.set("DITTO_CONFIG", "node.toml");
        shell
    }

    fn key(&self, name: &str) -> Address {
        self.founder.key(&format!("{}/{name}", self.directory))
    }

    /// Moves a key from its file into a Web3Signer.
    fn sign_remotely(&mut self, name: &str) -> MockWeb3Signer {
        let path = format!("{}/{name}", self.directory);
        let mock = MockWeb3Signer::start(&[secret(&path)]);
        self.set("DITTO_KEYS__WEB3SIGNER__URL", mock.url());
        self.set("DITTO_KEYS__WEB3SIGNER__ADDRESS", self.key(name));
        fs::remove_file(self.founder.path(&path)).unwrap();
        mock
    }

    /// An operator's shell, with its keys.
    fn operator(&self, directory: &'static str) -> Self {
        let mut shell = self.node(directory, &loopback());
        for (variable, file) in [("DITTO_KEYS__CONSENSUS__FILE", "consensus"), ("DITTO_KEYS__SIGNER__FILE", "signer")] {
            shell.key(file);
            shell.set(variable, file);
        }
        shell
    }

    fn command(&self, script: &str) -> Command {
        // There is no terminal to confirm on.
        let script = script.replace(" --key ", " --yes --key ").replace(" --send", " --yes --send");
        let mut command = Command::new("bash");
        command.args(["-euc", &script]).env_clear().envs(&self.variables).stdin(Stdio::null());
        command.current_dir(self.founder.path(self.directory));
        command
    }

    fn run(&self, script: &str) -> String {
        succeed(&mut self.command(script))
    }

    /// Runs a block in which `&` starts a node. Other tests run beside it, so each node gets a free telemetry port.
    fn start_all(&self, block: &str) -> Vec<Node> {
        let mut nodes = Vec::new();
        for line in block.lines() {
            let Some(run) = line.strip_suffix(" &") else {
                self.run(line);
                continue;
            };
            let mut shell = self.clone();
            shell.set("DITTO_TELEMETRY__LISTEN", format!("127.0.0.1:{}", free_port().unwrap()));
            nodes.push(shell.start(run));
        }
        nodes
    }

    /// Runs a block whose last line starts a node.
    fn start(&self, script: &str) -> Node {
        let (setup, run) = script.rsplit_once('\n').unwrap_or(("", script));
        self.run(setup);
        let log = self.founder.path(self.directory).join(format!("{}.log", run.replace([' ', '/'], "_")));
        let child = self.command(&format!("exec {run} 2>&1")).stdout(File::create(&log).unwrap()).spawn().unwrap();
        Node { process: Process(child), log }
    }
}

/// Prints its log if the test fails.
struct Node {
    process: Process,
    log: std::path::PathBuf,
}

impl Drop for Node {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}:\n{}", self.log.display(), fs::read_to_string(&self.log).unwrap_or_default());
        }
    }
}

fn loopback() -> String {
    format!("/ip4/127.0.0.1/tcp/{}", free_port().unwrap())
}

/// Waits for a successful operation of the account in one of this submitter's transactions.
fn await_execution(chain: &Chain, nodes: &mut [Node], account: Address, submitter: Address) -> Log {
    let filter =
        json!([{ "fromBlock": "0x0", "topics": [UserOperationEvent::SIGNATURE_HASH, null, account.into_word()] }]);
    eventually("an execution", || {
        assert!(nodes.iter_mut().all(|node| node.process.0.try_wait().unwrap().is_none()), "a node has exited");
        chain.request::<Vec<Log>>("eth_getLogs", filter.clone()).into_iter().find(|log| {
            let transaction: Value = chain.request("eth_getTransactionByHash", json!([log.transaction_hash]));
            transaction["from"] == json!(submitter) && UserOperationEvent::decode_log_data(log.data()).unwrap().success
        })
    })
}

/// A Safe with two owners registers at the DittoEntryPoint, leaves, and registers again.
fn register_a_safe_as_executor(mut shell: Shell) {
    let (founder, entry_point) = (shell.founder, shell.founder.contract("DittoEntryPoint"));
    let safe = Safe::with_owners(&founder.chain, vec![shell.key("one"), shell.key("two")]);
    let (signer, cast) = (shell.key("signer"), ditto_fixtures::npm::foundry("cast").unwrap());
    let line = |command: &str| format!("ditto-operator {command} --controller {}", safe.address);
    let execute = |shell: &Shell, command: &str| {
        shell.run(&line(&format!("{command} --safe-file batch.json")));
        safe.execute(founder.path(shell.directory).join("batch.json"));
    };
    execute(&shell, "register");
    shell.set("DITTO_CONTRACT_ADDR", entry_point);
    let sign = |key: &str| {
        let signature = shell
            .run(&format!("'{}' wallet sign --data --from-file message.json --private-key $(<{key})", cast.display()));
        format!("--signature {}", signature.trim())
    };
    for order in [["one", "two"], ["two", "one"]] {
        shell.run(&line("register >message.json"));
        let [first, second] = order.map(sign);
        for (wrong, expected) in [(&first, "needs 2 owners"), (&sign("signer"), "`--signature` 2 is not an owner's")] {
            let output = shell.run(&format!("! {} {first} {wrong} 2>&1", line("register")));
            assert!(output.contains(expected), "{output}");
        }
        execute(&shell, &format!("register {first} {second}"));
        execute(&shell, &format!("set-signer --address {signer}"));
        assert_eq!(founder.chain.read(entry_point, getAssignedOperatorCall { delegatedSigner: signer }), safe.address);
        execute(&shell, "deregister");
    }
}

#[test]
#[ignore = "needs all binaries: `make first-workflow`"]
fn the_guide_leads_from_an_empty_chain_to_an_execution_in_six_commands() {
    execute_in_six_commands(&Founder::new(31_337), 0);
}

#[test]
#[ignore = "needs all binaries: `make guide`"]
fn the_guide_leads_from_an_empty_chain_to_a_second_operator_and_target() {
    let [six_commands, configure, join, add_target, publish, ..] = blocks(GUIDE)[..] else {
        panic!("the guide has other blocks");
    };
    let founder = &Founder::new(31_337);
    let mut shell = Shell::new(founder);
    shell.set("BOOTSTRAP", loopback());
    let mut nodes = shell.start_all(&six_commands.lines().take(3).collect::<Vec<_>>().join("\n"));
    founder.chain.control("evm_setIntervalMining", json!([1]));
    let aggregator = ditto_network::spec_file::load(&founder.path("network.toml")).unwrap().network.aggregator;
    let first_signer: Address = column(&founder.run("operators"), "signer")[0].parse().unwrap();

    shell.run(configure);
    let address_of = |file| serde_json::from_value::<Address>(read_json(founder.path(file))["address"].take()).unwrap();
    let controller = address_of("keys/controller.json");
    founder.chain.fund(controller);
    founder.chain.fund(address_of("keys/signer.json"));
    shell.set("CONTROLLER", controller);
    nodes.extend(shell.start_all(join));
    assert_eq!(column(&founder.run("operators"), "power"), ["100", "100"]);
    // Publishing takes more blocks than the new set needs to take over, so this run has both votes.
    let account = shell.publish(six_commands);
    await_execution(&founder.chain, &mut nodes, account, aggregator);

    let second = Chain::start(31_338);
    for address in [founder.address, aggregator, first_signer] {
        second.fund(address);
    }
    shell.set("DITTO_NODE_URL", &second.url);
    shell.set("BOOTSTRAP", loopback());
    shell.set("AGGREGATOR", aggregator);
    nodes.extend(shell.start_all(add_target));
    second.control("evm_setIntervalMining", json!([1]));
    let account = shell.publish(publish);
    await_execution(&second, &mut nodes, account, aggregator);
    shell.run("ditto-network check --file network.toml");
}

/// Anvil cannot give contracts another `block.number`; `contracts/test/Arbitrum.t.sol` covers that.
#[test]
#[ignore = "needs all binaries: `make guide`"]
fn the_guide_leads_from_an_empty_chain_to_executions_on_rollups() {
    // `arbBlockNumber` and `arbBlockHash`; 80,000,000 wei for a byte; the same for the OP stack.
    let arbitrum = [
        (Address::with_last_byte(0x64), "0x36600414600e57600435406010565b435b5f5260205ff3"),
        (Address::with_last_byte(0x6c), "0x6304c4b40060205260c05ff3"),
    ];
    let optimism = [(address!("420000000000000000000000000000000000000F"), "0x650746a52880005f5260205ff3")];
    for (chain, contracts) in [(ARBITRUM, &arbitrum[..]), (10, &optimism[..])] {
        let founder = Founder::new(chain);
        for (at, code) in contracts.iter() {
            founder.chain.control("anvil_setCode", json!([at, code]));
        }
        founder.chain.control("evm_setBlockGasLimit", json!([U64::from(1_u64 << 50)]));
        let (transaction, gas, surplus) = execute_in_six_commands(&founder, 1_200);
        let (bytes, price) = (transaction.input().len() as u128, transaction.effective_gas_price.unwrap());
        // Neither stand-in charges it. Both chains compress the data.
        let data_fee = bytes * 80_000_000 * 6 / 10;
        assert!(surplus >= data_fee, "chain {chain}: {surplus} wei remain for a data fee of {data_fee}");
        assert!(chain == 10 || u128::from(transaction.gas_limit() - gas) > 100 * data_fee / price);
    }
}

/// Returns the first batch's transaction, its gas, and what the aggregator gained from it.
fn execute_in_six_commands(founder: &Founder, settling_seconds: u64) -> (Transaction, u64, u128) {
    let block = blocks(GUIDE)[0];
    let [found, aggregate, operate, _, _, _] = block.lines().collect::<Vec<_>>()[..] else { panic!("{block}") };
    let mut shell = Shell::new(founder);
    let bootstrap = loopback();
    shell.set("BOOTSTRAP", &bootstrap);
    let now = || UNIX_EPOCH.elapsed().unwrap().as_secs();
    if settling_seconds > 0 {
        // The first set is committed in the past, because mining the preset's blocks would take minutes.
        founder.chain.control("evm_setTime", json!([now() - 2 * settling_seconds]));
        founder.chain.control("evm_mine", json!([]));
        let unconfirmed = found.trim_prefix("ditto-network ").replace("$BOOTSTRAP", &bootstrap);
        founder.refused(&unconfirmed, "add `--yes`");
        founder.edit("edition_2_from", &format!("set_settles_seconds = {settling_seconds}\nedition_2_from"));
    }
    shell.run(found);
    let repeated: Value = serde_json::from_str(&shell.run(&format!("{found} --json"))).unwrap();
    assert_eq!(repeated["steps"], json!([]));
    if settling_seconds > 0 {
        founder.chain.control("evm_setTime", json!([now()]));
    }
    if founder.chain.id != ARBITRUM {
        founder.chain.control("evm_setIntervalMining", json!([1]));
    }
    let mut nodes = shell.start_all(&[aggregate, operate].join("\n"));
    let account = shell.publish(block);
    let aggregator = ditto_network::spec_file::load(&founder.path("network.toml")).unwrap().network.aggregator;
    let log = await_execution(&founder.chain, &mut nodes, account, aggregator);
    shell.run("ditto-network check --file network.toml");
    shell.publish_a_second();
    let receipt: TransactionReceipt = founder.chain.request("eth_getTransactionReceipt", json!([log.transaction_hash]));
    let paid: u128 = UserOperationEvent::decode_log_data(log.data()).unwrap().actualGasCost.to();
    let surplus = paid.checked_sub(u128::from(receipt.gas_used) * receipt.effective_gas_price);
    let transaction = founder.chain.request("eth_getTransactionByHash", json!([log.transaction_hash]));
    (transaction, receipt.gas_used, surplus.expect("a lone operation covers its batch"))
}

#[test]
#[ignore = "needs all binaries, and waits for slots of 12 seconds: `make guide`"]
fn the_guide_leads_from_an_empty_chain_to_a_rotated_aggregator() {
    let [found, _, _, _, _, deploy, operate, power, aggregate, handover, check] = blocks(GUIDE)[..] else {
        panic!("the guide has other blocks");
    };
    let [rotate] = blocks(GOVERNING)[..] else { panic!("the page has other blocks") };
    let founder = &Founder::new(1);
    let (chain, safe, bootstrap) = (&founder.chain, Safe::deploy(&founder.chain), loopback());
    let mut shell = Shell::new(founder);
    let mut aggregators = [shell.node("old-aggregator", &bootstrap), shell.node("new-aggregator", &loopback())];
    let [old, new] = aggregators.each_ref().map(|shell| shell.key("aggregator.json"));
    for (name, address) in [("SAFE", safe.address), ("AGGREGATOR", old), ("NEW_AGGREGATOR", new)] {
        shell.set(name, address);
    }
    shell.set("BOOTSTRAP", bootstrap);
    shell.run(deploy);
    for shell in aggregators.iter_mut().chain([&mut shell]) {
        shell.set("DITTO_CONTRACT_ADDR", founder.contract("AttestationCenter"));
    }

    let mut signers = vec![aggregators[0].sign_remotely("aggregator.json")];
    let mut nodes = Vec::new();
    for name in ["ALICE", "BOB"] {
        let mut operator = shell.operator(name);
        signers.push(operator.sign_remotely("signer"));
        shell.set(name, operator.key("controller.json"));
        nodes.push(operator.start(operate));
    }
    shell.run(power);
    // Lets the set settle, without moving the chain's clock.
    for _ in 0..130 {
        chain.control("evm_mine", json!([]));
    }
    chain.control("evm_setIntervalMining", json!([1]));
    nodes.push(aggregators[0].start(aggregate));

    shell.run("mkdir nodes; ditto-operator config show >nodes/operator.toml");
    let account = shell.publish(found);

    shell.run(handover);
    safe.execute(founder.path("accept.json"));
    shell.set("NOTICE_SECONDS", 132);
    // Other rules change in the same slot.
    shell.run(&rotate.replace("--after", "validity_slots=5 attempts=2 chains.1.pin_lag_seconds=20 --after"));
    safe.execute(founder.path("rotate.json"));
    nodes.push(aggregators[1].start(aggregate));
    register_a_safe_as_executor(shell.operator("carol"));
    await_execution(&founder.chain, &mut nodes, account, old);
    await_execution(&founder.chain, &mut nodes, account, new);
    // Each of two operators can halt the network, and the Safe's notice as power source runs for a week.
    // On Ethereum, the default gas terms must also rise before Glamsterdam.
    let report = shell.run(check);
    for expected in ["it can run; 3 to look at", "can halt", "power_source", "gas terms"] {
        assert!(report.contains(expected), "{report}");
    }
}
