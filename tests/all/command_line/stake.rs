//! The `stake` commands for operators with admins, later delegators, rivals and other services.

use alloy::primitives::aliases::U88;
use alloy::primitives::{Address, U256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolValue};
use ditto_harness::settlement::CHAIN;
use ditto_stake::bindings::governance::AvsGovernance::{setStakerPaymentsCall, setWeightCall};
use serde_json::{Value, json};

use super::on_chain::{Network, StakeContracts, balanceOfCall, mintCall};
use super::support::private;

alloy::sol! {
    struct OperatorSet { address avs; uint32 id; }
    struct Allocate { OperatorSet set; address[] strategies; uint64[] magnitudes; }
    struct NewSet { uint32 id; address[] strategies; address slasher; }

    function permissionController() returns (address);
    function addPendingAdmin(address account, address admin);
    function acceptAdmin(address account);
    function setShares(address operator, address strategy, uint256 shares);
    function removeStrategiesFromDepositWhitelist(address[] strategies);
    function updateAVSMetadataURI(address avs, string uri);
    function createOperatorSets(address avs, NewSet[] sets);
    function modifyAllocations(address operator, Allocate[] all);
    function setWrapper(address wrapper);
}

/// A whole token, and the magnitude of all shares.
const WHOLE: u64 = 1_000_000_000_000_000_000;

fn tokens(count: u64) -> U256 {
    U256::from(count) * U256::from(WHOLE)
}

struct Staking {
    network: Network,
    l1: StakeContracts,
}

impl Staking {
    async fn start(seats: u16) -> Self {
        let network = Network::start().await;
        network.chain.ask("anvil_autoImpersonateAccount", json!([true])).await;
        let l1 = network.deploy_stake(seats).await;
        Self { network, l1 }
    }

    /// Writes a funded key.
    async fn key(&self, name: &str, seed: u8) -> Address {
        let key = format!("{seed:02x}").repeat(32);
        private(&self.network.directory.path().join(name), &key);
        let address = key.parse::<PrivateKeySigner>().unwrap().address();
        self.network.chain.fund(address).await;
        address
    }

    /// Writes an operator's keys, and returns its controller.
    async fn configure(&self, number: u8) -> Address {
        self.key("consensus", 0x10 + number).await;
        self.key("signer", 0x20 + number).await;
        self.key("controller", 0x30 + number).await
    }

    /// Configures a new operator with ten tokens, and registers it on both chains. Returns its controller.
    async fn operator(&self, number: u8) -> Address {
        let controller = self.configure(number).await;
        self.network.send(self.l1.token, mintCall { to: controller, amount: tokens(10) }).await;
        self.send("register", "done");
        self.send("stake register", "Do not send this from an operator's admin");
        controller
    }

    #[track_caller]
    fn send(&self, command: &str, expected: &str) {
        self.network.expect(&format!("{command} --keystore controller --send --yes"), expected);
    }

    /// The finding of `doctor` with this name.
    fn finding(&self, flags: &str, what: &str) -> Value {
        let output = self.network.run(&format!("doctor --json {flags}"));
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let found = report["findings"].as_array().unwrap().iter().find(|finding| finding["what"] == what);
        found.unwrap_or_else(|| panic!("no finding {what:?} in {report:#}")).clone()
    }

    async fn send_as(&self, sender: Address, to: Address, call: impl SolCall) {
        self.network.chain.send(sender, to, call.abi_encode(), 0).await;
    }

    async fn read<C: SolCall>(&self, to: Address, call: C) -> C::Return {
        self.network.chain.rpc.call(to, &call, self.network.head().await.hash).await.unwrap()
    }

    async fn add_strategy(&self) -> Address {
        let token = self.network.deploy("DemoToken", ("Other", "OTH").abi_encode_params()).await;
        let strategy = self.network.deploy("DevnetStrategy", token.abi_encode()).await;
        self.network.send(self.l1.governance, setWeightCall { strategy, perToken: U88::from(1_000) }).await;
        strategy
    }

    async fn delegate(&self, operator: Address, strategy: Address, count: u64) {
        self.network.send(self.l1.delegation, setSharesCall { operator, strategy, shares: tokens(count) }).await;
    }
}

#[tokio::test]
async fn later_delegators_count_or_the_missing_step_is_named() {
    let staking = Staking::start(16).await;
    let Staking { network, l1 } = &staking;
    let empty = staking.add_strategy().await;
    let operator = staking.operator(1).await;
    staking.delegate(operator, l1.strategy, 5).await;
    staking.send("stake allocate --percent 100", "done");
    staking.send("stake join", "Next: nothing on L1");
    staking.delegate(operator, empty, 500).await;
    network.expect("stake status --json", r#""power": "505000""#);

    let added = staking.add_strategy().await;
    staking.delegate(operator, added, 1).await;
    let advice = format!("run `stake allocate --strategy {added} --percent PERCENT`");
    network.expect("stake status", &advice);
    network.expect("doctor --json", &advice);
    let with_table = format!("doctor --json --set stake.governance={} --set stake.chain={CHAIN}", l1.governance);
    network.expect(&with_table, "Keep `[stake]`");
    staking.send("stake allocate --percent 100", "Next: nothing on L1");
    network.expect("stake status --json", r#""power": "506000""#);
}

#[tokio::test]
async fn doctor_names_what_a_registered_operator_lacks() {
    let staking = Staking::start(16).await;
    staking.operator(1).await;
    staking.network.chain.ask("anvil_mine", json!([70])).await;
    assert_eq!(staking.finding("", "[stake]")["status"], "warn");
    let table = format!("--set stake.governance={} --set stake.chain={CHAIN}", staking.l1.governance);
    for what in ["registration on L1", "both chains"] {
        let finding = staking.finding(&table, what).to_string();
        assert!(finding.contains("has not joined") && finding.contains("Next: `stake deposit"), "{finding}");
    }
}

#[tokio::test]
async fn config_check_warns_of_an_l1_endpoint_on_another_chain() {
    let Staking { network, l1 } = Staking::start(16).await;
    let table = format!("--set stake.governance={} --set stake.rpc={}", l1.governance, network.chain.anvil.url);
    network.expect(&format!("config check {table} --set stake.chain=1"), "warning: `stake.rpc`");
}

#[tokio::test]
async fn a_strategy_that_other_services_have_is_left_out() {
    let staking = Staking::start(16).await;
    let Staking { network, l1 } = &staking;
    let shared = staking.add_strategy().await;
    let operator = staking.operator(1).await;
    let avs = network.chain.owner;
    network.send(l1.allocations, updateAVSMetadataURICall { avs, uri: String::new() }).await;
    let sets = vec![NewSet { id: 0, strategies: vec![shared], slasher: avs }];
    network.send(l1.allocations, createOperatorSetsCall { avs, sets }).await;
    let set = OperatorSet { avs, id: 0 };
    let all = vec![Allocate { set, strategies: vec![shared], magnitudes: vec![WHOLE / 4] }];
    staking.send_as(operator, l1.allocations, modifyAllocationsCall { operator, all }).await;

    let rest = format!("stake allocate --strategy {shared} --percent 75");
    staking.delegate(operator, l1.strategy, 5).await;
    staking.send("stake allocate --percent 100", &rest);
    staking.send("stake allocate --percent 100", "nothing to do");
    staking.delegate(operator, shared, 4).await;
    staking.send("stake join", &format!("warning: the stake in {shared} is not allocated"));
    staking.send(&rest, "Next: nothing on L1");
    network.expect("stake status --json", r#""power": "8000""#);
}

#[tokio::test]
async fn an_operator_hears_what_a_seat_needs_before_it_binds_its_stake() {
    let staking = Staking::start(1).await;
    staking.operator(1).await;
    staking.send("stake deposit --amount 6", "done");
    staking.send("stake allocate --percent 100", "done");
    staking.send("stake join", "Next: nothing on L1");

    staking.operator(2).await;
    // Equal power wins the seat for the lower address, so it needs 6,000 or 6,001.
    let too_small = "gives power 5000, and a seat in the operator set needs 600";
    let network = &staking.network;
    network.expect("stake status", "A seat needs power 600");
    network.expect("stake deposit --amount 5 --keystore controller", too_small);
    staking.send("stake deposit --amount 5", "done");
    staking.send("stake allocate --percent 100", "Next: deposit or allocate more before `stake join`");
    network.expect("stake join --keystore controller", too_small);
    staking.send("stake join", "Next: add stake");
    assert_eq!(staking.finding("", "seat")["status"], "warn");
    network.expect("doctor --json", too_small);
    staking.send("stake deposit --amount 2", "Next: nothing on L1");
    network.expect("doctor --json", "it has power 7000, and a seat needs 600");
}

#[tokio::test]
async fn more_stake_is_not_advised_if_every_seat_has_the_maximum() {
    let staking = Staking::start(1).await;
    let first = staking.operator(1).await;
    let second = staking.operator(2).await;
    // Equal power wins the seat for the lower address.
    for (operator, number) in [(first, 1), (second, 2)] {
        staking.configure(number).await;
        staking.delegate(operator, staking.l1.strategy, 2_000).await;
        staking.send("stake allocate --percent 100", "done");
    }
    staking.configure(if first < second { 1 } else { 2 }).await;
    staking.send("stake join", "Next: nothing on L1");
    staking.configure(if first < second { 2 } else { 1 }).await;
    staking.network.expect("stake status", "Next: wait for a free seat before `stake join`");
    staking.send("stake join", "Next: wait for a free seat, or run `stake leave`");
    staking.network.expect("doctor --json", "Wait for a free seat");
}

#[tokio::test]
async fn an_admin_allocates_joins_splits_and_leaves_for_its_operator() {
    let staking = Staking::start(16).await;
    let Staking { network, l1 } = &staking;
    let coordinator =
        network.deploy("DevnetRewardsCoordinator", (l1.allocations, 20, 2_000, 20_000).abi_encode()).await;
    let arguments = (l1.governance, coordinator, l1.token, network.chain.owner, 1);
    let payments = network.deploy("StakerPayments", arguments.abi_encode()).await;
    network.send(l1.governance, setStakerPaymentsCall { payments }).await;
    let operator = staking.operator(1).await;
    let admin = staking.key("admin", 0x44).await;
    let as_admin = |command: &str, expected: &str| {
        network.expect(&format!("stake {command} --operator {operator} --keystore admin --send --yes"), expected);
    };
    staking.send("stake deposit --amount 5", "done");
    as_admin("allocate --percent 100", &format!("{admin} is no admin of {operator}"));
    let mistaken = format!("stake leave --operator {} --keystore admin", l1.token);
    network.expect(&mistaken, &format!("`--operator`: {} is not an EigenLayer operator", l1.token));

    let permissions = staking.read(l1.delegation, permissionControllerCall {}).await;
    staking.send_as(operator, permissions, addPendingAdminCall { account: operator, admin }).await;
    as_admin("allocate --percent 100", "A pending admin must first call");
    staking.send_as(admin, permissions, acceptAdminCall { account: operator }).await;
    for command in ["allocate --percent 100", "join", "split --percent 5"] {
        network.expect(&format!("stake {command} --keystore admin --send --yes"), "admin must not register");
    }
    let without_operator = "stake leave --keystore admin --send --yes";
    network.expect(without_operator, "no operator has left. To leave as an operator's admin, add `--operator ADDRESS`");
    network.expect(without_operator, "this address is no operator");
    assert!(network.run(without_operator).status.success());
    for command in ["allocate --percent 100", "join", "split --percent 5"] {
        staking.send(&format!("stake {command}"), &format!("Repeat the command with `--operator {operator}`"));
    }
    as_admin("deposit --amount 1", "only the operator's own address can");
    as_admin("allocate --percent 100", "done");
    as_admin("join", "Next: nothing on L1");
    as_admin("split --percent 10", "nothing to do");
    as_admin("split --percent 5", "done");
    let repeated = "stake register --allocation-delay 7 --metadata-uri https://a.example";
    staking.send(repeated, "nothing to do");
    staking.send(repeated, "are ignored for an existing operator");
    network.expect("stake status", &admin.to_string().to_lowercase());

    // The operator must not give up its key while it cannot leave.
    staking.send("stake leave", "only the operator's admins");
    network.expect("stake status --json", r#""key_registered": true"#);
    let for_safe = format!("stake leave --operator {operator} --controller {admin} --safe-file leave.json");
    network.expect(&for_safe, "only the operator's own address can deregister the consensus key");
    network.execute_safe_file(admin, "leave.json").await;
    network.expect("stake status --json", r#""joined": false"#);
    network.expect("stake status", "Next: it has left");
    staking.send("stake leave", "done  deregister");
}

#[tokio::test]
async fn eigen_is_deposited_and_withdrawn_instead_of_its_backing_token() {
    let staking = Staking::start(16).await;
    let Staking { network, l1 } = &staking;
    let eigen = network.deploy("DemoToken", ("Eigen", "EIGEN").abi_encode_params()).await;
    network.send(l1.strategy, setWrapperCall { wrapper: eigen }).await;
    let owner = staking.operator(1).await;
    network.send(eigen, mintCall { to: owner, amount: tokens(3) }).await;
    network.expect(
        &format!("stake deposit --amount 1 --strategy {} --keystore controller", l1.token),
        &format!("of the token {}", l1.token),
    );
    staking.send("stake deposit --amount 2", "done");
    assert_eq!(staking.read(eigen, balanceOfCall { owner }).await, tokens(1));
    staking.send("stake withdraw", "done");
    network.chain.ask("anvil_mine", json!([21])).await;
    staking.send("stake withdraw", "done");
    assert_eq!(staking.read(eigen, balanceOfCall { owner }).await, tokens(3));

    network.send(l1.delegation, removeStrategiesFromDepositWhitelistCall { strategies: vec![l1.strategy] }).await;
    staking.send("stake deposit --amount 2", "is off EigenLayer's deposit whitelist, and takes no deposits");
}
