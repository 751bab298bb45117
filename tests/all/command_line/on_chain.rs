//! The commands against contracts on anvil: broken announcements, the first block, and an operator's life on L1.

use std::process::{Command, Output, Stdio};

use alloy::primitives::aliases::U88;
use alloy::primitives::{Address, Bytes, U256, keccak256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::announceCall;
use ditto_chain::bindings::registry::WorkflowRegistry as Registry;
use ditto_chain::{ChainConfig, Rpc, first_block};
use ditto_fixtures::web3signer::MockWeb3Signer;
use ditto_harness::settlement::{CHAIN, Chain, bytecode};
use ditto_stake::bindings::governance::AvsGovernance::{setStakerPaymentsCall, setWeightCall};
use serde_json::{Value, json};

use super::BINARY;
use super::support::{private, write_keys};

alloy::sol! {
    function setAllocationManager(address manager);
    function setRate(uint256 rate);
    function mint(address to, uint256 amount);
    function balanceOf(address owner) returns (uint256);
}

/// The stand-ins for EigenLayer, with one weighted strategy, and the network's AvsGovernance.
pub struct StakeContracts {
    pub delegation: Address,
    pub allocations: Address,
    pub governance: Address,
    pub strategy: Address,
    pub token: Address,
}

pub struct Network {
    pub chain: Chain,
    pub directory: tempfile::TempDir,
}

impl Network {
    pub async fn start() -> Self {
        let mut network = Self { chain: Chain::start(1, 0).await, directory: tempfile::tempdir().unwrap() };
        network.chain.ask("evm_setAutomine", json!([true])).await;
        network.chain.contracts.registry = network.deploy("WorkflowRegistry", Vec::new()).await;
        write_keys(network.directory.path());
        network
    }

    pub async fn deploy(&self, name: &str, arguments: Vec<u8>) -> Address {
        let artifact = std::fs::read_to_string(format!("{}/abi/{name}.json", env!("CARGO_MANIFEST_DIR"))).unwrap();
        self.chain.create(self.chain.owner, &bytecode(&artifact), arguments).await
    }

    pub async fn send(&self, to: Address, call: impl SolCall) {
        self.chain.send(self.chain.owner, to, call.abi_encode(), 0).await;
    }

    pub async fn announce(&self, lines: &str) {
        let (aggregator, registry) = (self.chain.network.aggregator, self.chain.contracts.registry);
        let text = format!(
            "network.name = 'test'\nnetwork.aggregator = '{aggregator}'\nchains.{CHAIN}.contracts.registry = '{registry}'\n{lines}"
        );
        self.send(self.chain.contracts.attestation_center, announceCall { text }).await;
    }

    pub async fn head(&self) -> alloy::eips::BlockNumHash {
        let number: U256 = serde_json::from_value(self.chain.ask("eth_blockNumber", json!([])).await).unwrap();
        self.chain.rpc.log_anchor(number.to()).await.unwrap()
    }

    /// Deploys and announces stake on this chain.
    pub async fn deploy_stake(&self, seats: u16) -> StakeContracts {
        let owner = self.chain.owner;
        let delegation = self.deploy("DevnetDelegationManager", 20_u32.abi_encode()).await;
        let manager = self.deploy("DevnetAllocationManager", (delegation, 20_u32, 25_u32).abi_encode_params()).await;
        self.send(delegation, setAllocationManagerCall { manager }).await;
        let directory = self.deploy("DevnetAVSDirectory", delegation.abi_encode()).await;
        let token = self.deploy("DemoToken", ("Staked", "STE").abi_encode_params()).await;
        let strategy = self.deploy("DevnetStrategy", token.abi_encode()).await;
        let obls = self.deploy("OBLS", (owner, 600_u64).abi_encode_params()).await;
        let terms = (1_u64, 1_000_000_u64, seats, 0_u16, true);
        let arguments = (owner, manager, delegation, directory, obls, "", Address::ZERO, terms, 10_u64.pow(18));
        let governance = self.deploy("AvsGovernance", arguments.abi_encode_params()).await;
        self.send(governance, setWeightCall { strategy, perToken: U88::from(1_000) }).await;
        self.announce(&format!(
            "#: addresses = {{ l1_chain = {CHAIN}, avs_governance = '{governance}', l1_obls = '{obls}' }}"
        ))
        .await;
        StakeContracts { delegation, allocations: manager, governance, strategy, token }
    }

    /// Sends a file's transactions from this address, as its Safe would.
    pub async fn execute_safe_file(&self, safe: Address, name: &str) {
        let batch: Value = serde_json::from_slice(&std::fs::read(self.directory.path().join(name)).unwrap()).unwrap();
        self.chain.ask("anvil_impersonateAccount", json!([safe])).await;
        for call in batch["transactions"].as_array().unwrap() {
            let (to, data): (Address, Bytes) = serde_json::from_value(json!([call["to"], call["data"]])).unwrap();
            self.chain.send(safe, to, data.into(), 0).await;
        }
    }

    /// Runs a command without a configuration file.
    pub fn run(&self, arguments: &str) -> Output {
        self.command(arguments).output().unwrap()
    }

    pub fn command(&self, arguments: &str) -> Command {
        let center = self.chain.contracts.attestation_center.to_string();
        let own = ["state_dir=state", "keys.consensus.file=consensus", "keys.signer.file=signer", "sandbox.workers=1"];
        let ports = ["telemetry.listen=127.0.0.1:0", "p2p.listen=['/ip4/127.0.0.1/tcp/0']"];
        let mut command = Command::new(BINARY);
        command.args(arguments.split_whitespace()).args(["--contract-addr", &center]);
        command.env_clear().env("DITTO_NODE_URL", &self.chain.anvil.url);
        command.args(own.into_iter().chain(ports).flat_map(|setting| ["--set", setting]));
        command.current_dir(&self.directory).stdin(Stdio::null());
        command
    }

    /// Runs a command, and checks its output.
    #[track_caller]
    pub fn expect(&self, arguments: &str, expected: &str) {
        let output = self.run(arguments);
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(text.contains(expected), "`{arguments}` does not print {expected:?}:\n{text}");
    }
}

#[tokio::test]
async fn the_last_good_announcement_replaces_a_broken_one() {
    let network = Network::start().await;
    network.announce("network.rank = 5").await;
    network.expect("config show", "announcement is broken: unknown key `network.rank`");
    network.announce("network.ranks = 4").await;
    network.announce("network.ranks = 5").await;
    for broken in ["network.rank = 6", "[network", "network.batch_tasks = 0", "stake.chain = 1"] {
        network.announce(broken).await;
        network.expect("config show", "network.ranks = 5");
    }
    network.send(network.chain.contracts.attestation_center, announceCall { text: String::new() }).await;
    network.expect("config show", "network.ranks = 5");
    network.expect("config check", "The last good one applies");
}

#[tokio::test]
async fn the_first_block_is_that_of_the_first_set_or_an_earlier_publication() {
    let network = Network::start().await;
    let (mut contracts, account) = (network.chain.contracts, network.chain.owner);
    let mut config = ChainConfig::new(vec![network.chain.anvil.url.as_str().into()]);
    config.limits.log_blocks = 2;
    let rpc = Rpc::new(CHAIN, &config).unwrap();
    let founded = first_block(&rpc, &contracts, 0, network.head().await).await.unwrap();
    network.send(contracts.registry, Registry::publishCodeCall { code: [1].into() }).await;
    let workflow = Registry::Workflow {
        account,
        codeHash: keccak256([1]),
        sessionKey: account,
        triggers: vec![Registry::Trigger { kind: 0, data: (1_u64, 0_u64).abi_encode().into() }],
        args: Bytes::new(),
        validAfter: Default::default(),
        validUntil: Default::default(),
    };
    network.send(contracts.registry, Registry::publishCall { workflow: workflow.clone() }).await;
    let published = network.head().await.number;
    assert!((1..published).contains(&founded));
    assert_eq!(first_block(&rpc, &contracts, 0, network.head().await).await, Ok(founded));
    assert_eq!(first_block(&rpc, &contracts, 3, network.head().await).await, Ok(3));
    // A later network that shares the registry.
    contracts.obls = network.deploy("OBLS", (account, 600_u64).abi_encode_params()).await;
    network.chain.ask("anvil_mine", json!([20])).await;
    network.send(contracts.registry, Registry::publishCall { workflow }).await;
    assert_eq!(first_block(&rpc, &contracts, 0, network.head().await).await, Ok(published));
}

#[tokio::test]
async fn an_operator_joins_leaves_and_withdraws_on_l1() {
    let network = Network::start().await;
    let owner = network.chain.owner;
    let StakeContracts { allocations: manager, governance, strategy, token, .. } = network.deploy_stake(16).await;

    let (key, amount) = ("33".repeat(32), U256::from(2_000_000_000_000_000_000_u64));
    let controller = key.parse::<PrivateKeySigner>().unwrap().address();
    private(&network.directory.path().join("controller"), &key);
    network.send(token, mintCall { to: controller, amount }).await;
    let send =
        |command: &str, expected| network.expect(&format!("{command} --keystore controller --send --yes"), expected);
    send("stake register", "ether more");
    network.chain.fund(controller).await;
    network.expect("stake register --keystore controller", "nothing was sent");
    send("stake join", "not an EigenLayer operator");
    send("stake register --allocation-delay 5", "Next: `stake deposit");
    send("stake register", "nothing to do");
    send("stake deposit --amount 3", "has only 2.0");
    // Only the deposit reverts, which follows an approval: the strategy's shares are worth nothing.
    let deposit = format!("stake deposit --amount 1.5 --controller {controller} --safe-file deposit.json");
    network.send(strategy, setRateCall { rate: U256::ZERO }).await;
    network.expect(&deposit, "deposit.json was not written");
    network.send(strategy, setRateCall { rate: U256::from(10_u64.pow(18)) }).await;
    network.expect(&deposit, "Transaction Builder");
    send("stake deposit --amount 1.5", "Next: `stake allocate");
    send("stake allocate --percent 50", "Next: wait for the allocation");
    send("stake join", "not in effect yet");
    network.chain.ask("anvil_mine", json!([5])).await;
    send("stake join", "Next: nothing on L1");
    network.expect("stake status --json", r#""power": "750""#);
    send("register", "done");
    send("deregister", "stake leave");
    network.expect("doctor --json", "registered on L1, but not on the target chain");
    send("stake withdraw", "stake leave` first");

    network.expect(&format!("stake leave --controller {controller} --safe-file leave.json"), "Transaction Builder");
    network.execute_safe_file(controller, "leave.json").await;
    send("stake leave", "nothing to do");
    send("stake join", "only after the deallocation delay");
    send("stake withdraw", "receives the tokens from block");
    send("stake withdraw", "nothing to do");
    network.chain.ask("anvil_mine", json!([21])).await;
    send("stake withdraw", "done");
    network.expect("stake status --json", r#""slashable": false"#);
    let balance = balanceOfCall { owner: controller };
    assert_eq!(network.chain.rpc.call(token, &balance, network.head().await.hash).await, Ok(amount));

    send("stake split --percent 5", "does not pay stakers");
    let coordinator = network.deploy("DevnetRewardsCoordinator", (manager, 20, 2_000, 20_000).abi_encode()).await;
    let payments = network.deploy("StakerPayments", (governance, coordinator, token, owner, 1).abi_encode()).await;
    network.send(governance, setStakerPaymentsCall { payments }).await;
    send("stake split --percent 10", "nothing to do");
    send("stake split --percent 750", "`--percent`");
    send("stake split --percent 7.5", "keep 7.5% of the stakers' pay instead of 10%");
    send("stake split --percent 10", "an earlier change of the split is pending");
    network.chain.ask("evm_increaseTime", json!([8 * 86_400])).await;
    network.chain.ask("anvil_mine", json!([1])).await;
    network.expect("stake status --json", r#""split_percent": 7.5"#);
}

#[tokio::test]
async fn the_delegated_signer_can_be_in_a_web3signer() {
    let (network, key) = (Network::start().await, PrivateKeySigner::from_bytes(&keccak256("remote")).unwrap());
    let (mock, address) = (MockWeb3Signer::start(&[key.to_bytes()]), key.address());
    let table = format!("--set keys.web3signer.url={} --set keys.web3signer.address={address}", mock.url());
    let expect = |command: &str, expected| network.expect(&format!("{command} {table}"), expected);
    network.announce("").await;
    let controller = "33".repeat(32);
    private(&network.directory.path().join("controller"), &controller);
    std::fs::remove_file(network.directory.path().join("signer")).unwrap();
    for account in [address, controller.parse::<PrivateKeySigner>().unwrap().address()] {
        network.chain.fund(account).await;
    }
    expect("register --keystore controller --send --yes", "done");
    expect("deactivate --send --yes", "done");
    mock.force(Some((403, "")));
    for command in ["activate --send --yes", "config check", "doctor --json"] {
        expect(command, "--http-host-allowlist");
    }
}
