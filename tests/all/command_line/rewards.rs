//! `ditto-operator rewards` with the real contracts on a real chain.

use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::obls::OBLS;
use ditto_protocol::bls::{Purpose, SecretKey, possession_digest};
use ditto_stake::bindings::handler::InternalTaskHandler;
use ditto_stake::bindings::treasury::Rewards;
use ditto_stake::rewards::{Earned, Tree};
use serde_json::{Value, json};

use super::{BINARY, support};
use crate::proxy::{Anvil, CHAIN};

/// Governance, and in this test also the one that certifies.
const OWNER: Address = Address::repeat_byte(0xee);
const CONTROLLER: Address = Address::repeat_byte(0xc0);
const GWEI: u128 = 1_000_000_000;

struct Chain {
    anvil: Anvil,
    directory: tempfile::TempDir,
    config: PathBuf,
    handler: Address,
}

impl Chain {
    /// An operator that is registered with the keys of its configuration.
    async fn start() -> Self {
        let anvil = Anvil::start(0).await;
        anvil.ask("anvil_autoImpersonateAccount", json!([true])).await;
        let signer = PrivateKeySigner::from_bytes(&B256::repeat_byte(0x22)).unwrap().address();
        for address in [OWNER, CONTROLLER, signer] {
            anvil.ask("anvil_setBalance", json!([address, U256::from(GWEI * GWEI)])).await;
        }
        let obls = create(&anvil, &OBLS::BYTECODE, (OWNER, 600u64).abi_encode_params()).await;
        let handler = create(&anvil, &InternalTaskHandler::BYTECODE, (obls, OWNER).abi_encode_params()).await;
        send(&anvil, OWNER, obls, OBLS::setPowerSourceCall { powerSource_: handler }).await;
        let secret = SecretKey::derive(&[7; 32]).unwrap();
        let key = secret.public();
        let possession = secret.sign(&possession_digest(CONTROLLER, CHAIN, obls, &key).0, Purpose::Possession);
        let possession = possession.to_eip2537();
        let register = OBLS::registerCall {
            key: key.to_eip2537().to_vec().into(),
            possession: std::array::from_fn(|word| B256::from_slice(&possession[word * 32..(word + 1) * 32])),
            signer,
        };
        send(&anvil, CONTROLLER, obls, register).await;

        let directory = tempfile::tempdir().unwrap();
        support::write_keys(directory.path());
        let text = support::configuration(directory.path())
            .replace("http://127.0.0.1:1\"", &format!("{}\"", anvil.url))
            .replace("0x0000000000000000000000000000000000000003", &obls.to_string());
        let config = directory.path().join("operator.toml");
        support::private(&config, &text);
        Self { anvil, directory, config, handler }
    }

    /// A contract that pays what its owner certifies, for the first epoch.
    async fn pay(&self, earned: &[Earned]) -> Address {
        let most = Rewards::Rates { performer: 1, attesters: 1, aggregator: 1 };
        let arguments = (OWNER, OWNER, Address::ZERO, 60u32, most).abi_encode_params();
        let rewards = create(&self.anvil, &Rewards::BYTECODE, arguments).await;
        send(&self.anvil, OWNER, self.handler, InternalTaskHandler::setRewardsCall { rewards_: rewards }).await;
        self.anvil.ask("anvil_setBalance", json!([rewards, U256::from(GWEI)])).await;
        self.anvil.ask("evm_increaseTime", json!([60])).await;
        self.anvil.ask("anvil_mine", json!(["0x1"])).await;
        let certify = Rewards::certifyCall {
            epoch: 1,
            lastBlock: self.anvil.block("latest").await.number,
            root: Tree::new(earned).root(),
            earned: earned.iter().map(|earned| (*earned).into()).collect(),
        };
        send(&self.anvil, OWNER, rewards, certify).await;
        rewards
    }

    async fn operator(&self, arguments: &[&str]) -> Output {
        let mut command = Command::new(BINARY);
        command.args(arguments).arg("--config").arg(&self.config).env_clear().stdin(Stdio::null());
        command.current_dir(self.directory.path());
        tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap()
    }

    async fn printed(&self, arguments: &[&str]) -> Value {
        let output = self.operator(arguments).await;
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {}", output_text(&output)))
    }

    async fn balance(&self, address: Address) -> U256 {
        serde_json::from_value(self.anvil.ask("eth_getBalance", json!([address, "latest"])).await).unwrap()
    }
}

fn output_text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

async fn mined(anvil: &Anvil, transaction: Value) -> Value {
    let hash = anvil.ask("eth_sendTransaction", json!([transaction])).await;
    for _ in 0..6_000 {
        let receipt = anvil.ask("eth_getTransactionReceipt", json!([hash])).await;
        if !receipt.is_null() {
            assert_eq!(receipt["status"], "0x1", "a transaction failed: {transaction}");
            return receipt;
        }
        tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    }
    panic!("not mined: {hash}");
}

async fn create(anvil: &Anvil, code: &Bytes, arguments: Vec<u8>) -> Address {
    let data = Bytes::from([code.as_ref(), &arguments].concat());
    let receipt = mined(anvil, json!({ "from": OWNER, "data": data, "gas": U64::from(15_000_000) })).await;
    serde_json::from_value(receipt["contractAddress"].clone()).unwrap()
}

async fn send<C: SolCall>(anvil: &Anvil, from: Address, to: Address, call: C) {
    let data = Bytes::from(call.abi_encode());
    mined(anvil, json!({ "from": from, "to": to, "data": data, "gas": U64::from(5_000_000) })).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_sees_and_claims_its_earnings() {
    let chain = Chain::start().await;
    let nobody = chain.operator(&["rewards"]).await;
    assert!(!nobody.status.success() && output_text(&nobody).contains("--rewards ADDRESS"), "{}", output_text(&nobody));

    let other = Earned { account: Address::repeat_byte(0xa9), as_aggregator: 5, ..Earned::default() };
    let own = Earned { account: CONTROLLER, as_performer: 300, as_attester: 20, as_aggregator: 1 };
    let rewards = chain.pay(&[other, own]).await;
    let shown = chain.printed(&["rewards", "--json"]).await;
    for (key, value) in [
        ("account", json!(CONTROLLER)),
        ("epoch", json!(1)),
        ("as_performer_wei", json!("300")),
        ("as_attester_wei", json!("20")),
        ("as_aggregator_wei", json!("1")),
        ("earned_wei", json!("321")),
        ("claimed_wei", json!("0")),
        ("claimable_wei", json!("321")),
    ] {
        assert_eq!(shown[key], value, "{key} of {shown}");
    }
    let table = output_text(&chain.operator(&["rewards"]).await);
    for part in ["as performer", "0.0000000000000003", "claimable", "certified up to epoch 1", "rewards claim"] {
        assert!(table.contains(part), "{part}: {table}");
    }
    let others = chain.printed(&["rewards", "--json", "--account", &other.account.to_string()]).await;
    assert_eq!(others["claimable_wei"], "5");

    // Without `--send`, the transaction is only shown.
    let before = chain.balance(CONTROLLER).await;
    let seen = output_text(&chain.operator(&["rewards", "claim"]).await);
    assert!(seen.contains("nothing was sent") && seen.contains(&rewards.to_string()), "{seen}");
    assert!(seen.contains("more than the claim pays"), "321 wei are not worth their gas: {seen}");
    assert!(!chain.operator(&["rewards", "claim", "--send", "--yes"]).await.status.success());
    assert_eq!(chain.balance(CONTROLLER).await, before);
    let sent = chain.printed(&["rewards", "claim", "--send", "--yes", "--json", "--accept-loss"]).await;
    assert!(sent["transaction"].is_string(), "{sent}");
    assert_eq!(
        chain.balance(CONTROLLER).await - before,
        U256::from(321),
        "the controller is paid, the signer pays the gas"
    );
    let again = chain.printed(&["rewards", "claim", "--send", "--yes", "--json"]).await;
    assert_eq!((&again["claimable_wei"], &again["claimed_wei"]), (&json!("0"), &json!("321")), "nothing to do");
}
