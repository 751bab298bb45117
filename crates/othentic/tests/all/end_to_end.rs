//! The attester's and the aggregator's commands against a stand-in for Othentic's contracts on anvil.

use alloy::hex;
use alloy::primitives::{Address, B256, U256};
use alloy::providers::{DynProvider, Provider, ProviderBuilder};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_othentic::bls::SecretKey;
use ditto_othentic::message::Task;
use ditto_support::anvil::Anvil;
use serde_json::{Value, json};

use self::stand_in::DevnetOthentic;
use self::stand_in::DevnetOthentic::DevnetOthenticInstance;
use crate::support::{Home, assert_contains};

mod stand_in {
    alloy::sol!(
        #[sol(rpc)]
        DevnetOthentic,
        "../../abi/DevnetOthentic.json"
    );
}

const CHAIN: u64 = 31_337;
/// Of operators 1 to 5. Approval needs 66, and rejection 33.
const POWERS: [u64; 5] = [30, 20, 16, 19, 15];
const DEPLOYER: Address = Address::repeat_byte(0xde);

struct Network {
    _anvil: Anvil,
    url: String,
    center: DevnetOthenticInstance<DynProvider>,
    home: Home,
}

fn signer(operator: u8) -> PrivateKeySigner {
    PrivateKeySigner::from_bytes(&B256::repeat_byte(operator)).unwrap()
}

fn task(proof: &str, definition: u16) -> Task {
    Task { proof_of_task: proof.into(), data: [0xd1, 0x77].into(), performer: signer(1).address(), definition }
}

impl Network {
    /// Registers five operators with the keys and proofs that the `key` command prints.
    async fn start() -> Self {
        let anvil = Anvil::start("--accounts 1 --auto-impersonate");
        let url = anvil.url.clone();
        let provider = ProviderBuilder::default().connect_http(url.parse().unwrap());
        let provider = DynProvider::new(provider);
        for account in [DEPLOYER, signer(1).address()] {
            provider.raw_request::<_, Value>("anvil_setBalance".into(), (account, U256::from(u64::MAX))).await.unwrap();
        }
        let center = DevnetOthentic::new(DEPLOYER.create(0), provider);
        let network = Self { _anvil: anvil, url, center, home: Home::new() };
        network.transact(None, &DevnetOthentic::BYTECODE).await;

        for (operator, power) in (1..).zip(POWERS) {
            network.home.write(&format!("{operator}.key"), signer(operator).to_bytes());
            let command =
                format!("key --key {operator}.key --contract {} --chain-id {CHAIN}", network.center.address());
            let printed: Value = serde_json::from_str(&network.home.succeeds(&command)).unwrap();
            let fields = json!([printed["operator"], printed["blsKey"], printed["blsSignature"]]);
            let (address, key, proof) = serde_json::from_value(fields).unwrap();
            network.configure(network.center.register(address, U256::from(power), key, proof).calldata()).await;
        }
        network
    }

    async fn configure(&self, data: &[u8]) {
        self.transact(Some(*self.center.address()), data).await;
    }

    async fn transact(&self, to: Option<Address>, data: &[u8]) {
        let request = [json!({ "from": DEPLOYER, "to": to, "data": hex::encode_prefixed(data), "gas": "0xf00000" })];
        let sent = self.center.provider().raw_request::<_, Value>("eth_sendTransactionSync".into(), request);
        assert_eq!(sent.await.unwrap()["status"], "0x1");
    }

    /// Writes the task's file, with this operator's ECDSA signature.
    fn propose(&self, task: &Task, by: u8) {
        self.write_task(task, hex::encode_prefixed(signer(by).sign_hash_sync(&task.hash()).unwrap().as_bytes()));
    }

    fn write_task(&self, task: &Task, signature: String) {
        let fields = json!({
            "proofOfTask": task.proof_of_task, "data": task.data, "taskDefinitionId": task.definition,
            "performer": task.performer, "signature": signature, "targetChainId": CHAIN,
        });
        self.home.write("task.json", fields);
    }

    /// Writes each operator's vote to `OPERATOR.json`.
    fn vote(&self, verdict: &str, operators: &[u8]) {
        for operator in operators {
            let center = self.center.address();
            let command = format!("vote {verdict} --task task.json --attestation-center {center} --key {operator}.key");
            self.home.write(&format!("{operator}.json"), self.home.succeeds(&command));
        }
    }

    fn submit(&self, arguments: &str) -> String {
        format!("submit --task task.json --attestation-center {} --rpc {} {arguments}", self.center.address(), self.url)
    }

    /// The attesters' ids of the approved tasks, and of the rejected ones.
    async fn submitted(&self) -> [Vec<Vec<u64>>; 2] {
        let approved = self.center.TaskSubmitted_filter().from_block(0).query().await.unwrap();
        let rejected = self.center.TaskRejected_filter().from_block(0).query().await.unwrap();
        let numbers = |ids: &[U256]| ids.iter().map(U256::to::<u64>).collect();
        [
            approved.iter().map(|(event, _)| numbers(&event.ids)).collect(),
            rejected.iter().map(|(event, _)| numbers(&event.ids)).collect(),
        ]
    }
}

#[tokio::test]
async fn five_attesters_approve_a_task_although_one_lies_and_one_is_absent() {
    let network = Network::start().await;
    let home = &network.home;
    // Operator 4 passes off its signature of another task as a vote on this one, and also votes against it.
    network.propose(&task("another", 0), 1);
    let center = network.center.address();
    let other = home.succeeds(&format!("vote approve --task task.json --attestation-center {center} --key 4.key"));
    let task = task("proof", 0);
    let mut forged: Value = serde_json::from_str(&other).unwrap();
    forged["taskHash"] = json!(task.hash());
    home.write("forged.json", forged);
    home.write("empty.json", "");
    network.propose(&task, 1);
    network.vote("approve", &[1, 2, 3]);
    network.vote("reject", &[4]);

    let short = network.submit("1.json 2.json 2.json 4.json forged.json --send --key 1.key");
    assert_contains(&home.fails(&short, "there is no quorum"), "Power to approve: 50 of 100; the quorum is 66.");

    let votes = "forged.json 3.json empty.json 4.json 1.json 2.json";
    let report = home.succeeds(&network.submit(&format!("{votes} --key 1.key")));
    assert_contains(&report, &format!("invalid  forged.json: {}: the signature does not match", signer(4).address()));
    assert_contains(&report, "invalid  empty.json: it is empty");
    assert_contains(&report, "Verdict: approve, by operators 1, 2, 3.");
    assert_contains(&report, "Call data: 0xfff768e3");
    home.succeeds(&network.submit(votes));
    home.fails(
        &network.submit(&format!("{votes} --from {DEPLOYER}")),
        &format!("{DEPLOYER} is not an active operator"),
    );
    home.fails(&network.submit(&format!("{votes} --send")), "--key");
    assert!(network.submitted().await.iter().all(Vec::is_empty));

    let send = network.submit(&format!("{votes} --send --key 1.key"));
    assert_contains(&home.succeeds(&send), "Sent: transaction 0x");
    home.fails(&send, "this task was already submitted");
    assert_eq!(network.submitted().await, [vec![vec![1, 2, 3]], vec![]]);
}

#[tokio::test]
async fn a_closed_pipe_changes_neither_the_outcome_nor_the_exit_code() {
    let network = Network::start().await;
    network.propose(&task("proof", 0), 1);
    network.vote("approve", &[1, 2, 3]);
    for (votes, code) in [("1.json", 1), ("1.json 2.json 3.json", 0)] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let send = network.submit(&format!("{votes} --send --key 1.key"));
        let output = network.home.command(&send).stdout(writer).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
    assert_eq!(network.submitted().await, [vec![vec![1, 2, 3]], vec![]]);
}

#[tokio::test]
async fn a_third_rejects_the_task_of_a_bls_performer() {
    let network = Network::start().await;
    let (home, task) = (&network.home, task("proof", 0));
    let [x, y] = SecretKey::derive(&signer(1).to_bytes().to_string()).sign(&task.performer_point()).words();
    network.write_task(&task, json!({ "x": x, "y": y }).to_string());
    network.vote("approve", &[1]);
    network.vote("reject", &[4, 5]);

    let send = network.submit("1.json 4.json 5.json --send --key 1.key");
    home.fails(&format!("{send} --verdict approve"), "there is no quorum to approve");
    assert_contains(&home.succeeds(&send), "A submitted rejection is final");
    assert_eq!(network.submitted().await, [vec![], vec![vec![4, 5]]]);
}

#[tokio::test]
async fn approval_wins_if_both_verdicts_have_a_quorum_and_a_double_vote_is_named() {
    let network = Network::start().await;
    let (home, center) = (&network.home, network.center.address());
    network.propose(&task("proof", 0), 1);
    network.vote("approve", &[1, 2, 3]);
    network.vote("reject", &[4]);
    let second =
        format!("vote reject --task task.json --attestation-center {center} --key 3.key --state-dir elsewhere");
    home.write("second.json", home.succeeds(&second));

    let report = home.succeeds(&network.submit("4.json second.json 1.json 2.json 3.json"));
    assert_contains(&report, "operator 3 signed both verdicts");
    assert_contains(&report, "Power to reject: 35 of 100; the quorum is 33.");
    assert_contains(&report, "Verdict: approve");
}

#[tokio::test]
async fn a_definitions_rules_apply_in_both_versions_of_the_contract() {
    let network = Network::start().await;
    let (home, center) = (&network.home, &network.center);
    let restricted = [1, 2, 3, 4].map(U256::from).to_vec();
    network
        .configure(center.setDefinition(7, U256::from(17), restricted, U256::from(2), U256::from(69)).calldata())
        .await;
    network.propose(&task("proof", 7), 1);
    network.vote("approve", &[1, 2, 3, 4, 5]);

    let submit = network.submit("1.json 2.json 3.json 4.json 5.json");
    let report = home.succeeds(&submit);
    assert_contains(&report, "power of 16 is below the task definition's minimum of 17");
    assert_contains(&report, "restricted to other attesters");
    assert_contains(&report, "Power to approve: 50 of 69; the quorum is 46.");
    assert_contains(&report, "by operators 1, 2.");
    network.configure(center.upgrade().calldata()).await;
    assert_eq!(home.succeeds(&submit), report);

    network.configure(center.unregister(signer(2).address()).calldata()).await;
    let report = home.succeeds(&submit);
    assert_contains(&report, &format!("2.json: {}: the address is not an active operator", signer(2).address()));
    assert_contains(&report, "by operators 1, 4.");
}

#[tokio::test]
async fn wrong_tasks_contracts_and_chains_are_explained() {
    let network = Network::start().await;
    let (home, submit) = (&network.home, network.submit("1.json 2.json 3.json"));
    for (task, by, message) in
        [(task("proof", 0), 2, "is not the performer's"), (task("proof", 9), 1, "task definition 9 does not exist")]
    {
        network.propose(&task, by);
        network.vote("approve", &[1, 2, 3]);
        home.fails(&submit, message);
    }
    let (center, obls) = (network.center.address().to_string(), network.center.obls().call().await.unwrap());
    home.fails(&submit.replace(&center, &DEPLOYER.to_string()), "there is no contract at");
    home.fails(&submit.replace(&center, &obls.to_string()), "does not answer `obls()`");
    home.fails(&submit.replace("http://", ""), "must be an http(s) URL");
    home.write("task.json", json!(["proof", "0x", 0, DEPLOYER, format!("0x{}", "01".repeat(65)), "ecdsa", 8453]));
    home.fails(&submit, "the endpoint is on chain 31337, and the task is for chain 8453");
}
