//! Realistic workflows whose payments must be right, on a network that sees its own results as late as real chains do.
//!
//! `src/due/tests/serial.rs` asks the same questions of many simulated networks that also lose operations, restart
//! and pause.

use std::time::Duration;

use alloy::primitives::{Address, I256, U256, address};
use alloy::providers::Provider;
use alloy::rpc::types::Filter;
use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_devnet::anvil::CHAIN_ID;
use ditto_devnet::bindings::oracle::DemoOracle;
use ditto_devnet::bindings::pool::DemoPool;
use ditto_devnet::bindings::token::DemoToken;
use ditto_devnet::setup::Account;
use serde_json::json;

use super::chain::ask;
use super::harness::{Devnet, SharedDevnet};

const LIMIT_ORDER: &str = include_str!("limit-order.ts");
const SPLIT_DEPOSITS: &str = include_str!("../../../../workflows/examples/split-deposits.ts");
const TRADE: &str = include_str!("trade.ts");
/// An address for payments that the test does not check.
const MARKET: Address = address!("00000000000000000000000000000000000ba2a2");
/// The limit for the price.
const LIMIT: u64 = 2_000;
/// Slots after the last expected payment, in which nothing more may be paid.
const MORE: u64 = 5;

/// The policy of a workflow that only calls `call` at `target`.
fn only(target: Address, call: &str) -> String {
    format!(
        "[policy]\nmax_call_gas = 500000\nmax_fee_per_gas = \"100 gwei\"\n\
         [[policy.allow]]\ntarget = \"{target}\"\ncall = \"{call}\"\n"
    )
}

/// Adds daily limits to tables that end with those of [`only`].
fn with_daily_limits(tables: &str) -> String {
    tables.replace("[policy]", "[policy]\nmax_fees_per_day = \"10 ether\"") + "budget.per_day = \"unlimited\"\n"
}

/// As [`only`], with the daily limits that a script needs.
fn for_script(target: Address, call: &str) -> String {
    with_daily_limits(&only(target, call))
}

/// Declared calls and their policy: this many tokens for an address.
fn pay(token: Address, to: Address, amount: u64) -> String {
    let policy = only(token, "transfer(address to, uint256 amount)");
    format!(
        "[[steps]]\ntarget = \"{token}\"\nabi = \"transfer(address,uint256)\"\nargs = [\"{to}\", \"{amount}\"]\n\
         value = \"0\"\n{policy}"
    )
}

/// The chain's endpoint and the slots' times, as `workflow new --network` copies them.
fn tables(devnet: &Devnet) -> String {
    let slots = toml::Value::try_from(devnet.network.config.schedule()).unwrap();
    let chain = toml::Value::try_from(devnet.network.chain_config().unwrap()).unwrap();
    let chains = toml::Table::from_iter([(CHAIN_ID.to_string(), chain)]).into();
    toml::to_string(&toml::Table::from_iter([("network".to_owned(), slots), ("chains".to_owned(), chains)])).unwrap()
}

/// A user with an account, and the address that their workflow pays.
struct Person<'a> {
    shared: &'a SharedDevnet,
    account: Account,
}

impl<'a> Person<'a> {
    fn new(shared: &'a SharedDevnet) -> Self {
        let account = shared.devnet.account();
        shared.devnet.fund(&account);
        Self { shared, account }
    }

    /// Publishes a workflow. `manifest` is the author's text: first general keys such as `count`, then tables. A second
    /// workflow with the same name replaces the first.
    fn publish(&self, name: &str, manifest: &str, code: Option<&str>) {
        let (shared, account) = (self.shared, self.account.address);
        let project = shared.dir.path().join(name);
        std::fs::create_dir_all(&project).unwrap();
        let code_line = code.map_or("", |_| "code = \"workflow.ts\"\n");
        let network = tables(&shared.devnet);
        let text = format!(
            "name = \"{name}\"\naccount = \"{account}\"\ntarget_chain = {CHAIN_ID}\n{code_line}{manifest}\n{network}"
        );
        std::fs::write(project.join("workflow.toml"), text).unwrap();
        if let Some(code) = code {
            std::fs::write(project.join("workflow.ts"), code).unwrap();
        }
        let key = project.join("owner.key");
        if !key.exists() {
            ditto_devnet::keys::write(&key, &self.account.owner.to_bytes().0).unwrap();
        }
        let report = shared.json(name, "ditto-operator workflow publish --key owner.key --json");
        assert!(report["workflow"].is_u64(), "nothing was published: {report:#}");
    }

    /// How many of the workflow's operations succeeded, and how many reverted.
    async fn operations(&self) -> (usize, usize) {
        let filter = Filter::new()
            .event_signature(UserOperationEvent::SIGNATURE_HASH)
            .topic2(self.account.address.into_word())
            .from_block(0);
        let logs = self.shared.devnet.provider().get_logs(&filter).await.unwrap();
        let ends = logs.iter().map(|log| UserOperationEvent::decode_log(&log.inner).unwrap());
        // The owner's operations, such as publications, have lane 0.
        let ends: Vec<bool> = ends.filter(|end| end.nonce >> 64 != U256::ZERO).map(|end| end.success).collect();
        let well = ends.iter().filter(|success| **success).count();
        (well, ends.len() - well)
    }
}

pub fn due_payments_are_made_once(shared: &SharedDevnet) {
    let (devnet, demo) = (&shared.devnet, shared.devnet.network.demo);
    let token = demo.token;
    let people: [Person<'_>; 5] = std::array::from_fn(|_| Person::new(shared));
    let [wallet, seller, employer, partner, borrower] = &people;
    let payee = |person: &Person<'_>| person.account.recipient;
    ask(&shared.rpc, "anvil_setBalance", &json!([MARKET, U256::from(10_u128.pow(21))]));
    let held = devnet.wait(async {
        for (to, amount) in [(payee(wallet), 100), (MARKET, 1_000)] {
            let mint = DemoToken::mintCall { to, amount: U256::from(amount) }.abi_encode();
            devnet.send(MARKET, token, mint).await;
        }
        let contest = DemoPool::contestCall { trader: borrower.account.address, on: true }.abi_encode();
        devnet.send(MARKET, demo.pool, contest).await;
        devnet.tokens(seller.account.address).await
    });

    // Keeps a wallet filled: sends it 1,000 when it holds less than 100.
    let runs_low = format!(
        "[[triggers]]\nonchain = {{ target = \"{token}\", abi = \"balanceOf(address) view returns (uint256)\", \
         args = [\"{}\"], chainId = {CHAIN_ID}, onchainCondition = {{ condition = \"LESS_THAN\", value = \"100\" }} }}\n{}",
        payee(wallet),
        with_daily_limits(&pay(token, payee(wallet), 1_000))
    );
    wallet.publish("hot-wallet", &runs_low, None);
    // Sells 250 once the price is above the limit; checks in every fifth slot.
    let sells = format!(
        "[[triggers]]\nevery = 5\n[args]\nchainId = {CHAIN_ID}\noracle = \"{}\"\nlimit = \"{LIMIT}\"\n\
         token = \"{token}\"\nmarket = \"{}\"\nlot = \"250\"\nkeep = \"{}\"\n{}",
        demo.signal,
        payee(seller),
        held - 250,
        for_script(token, "transfer(address to, uint256 amount)")
    );
    seller.publish("limit-order", &sells, Some(LIMIT_ORDER));
    // Forwards half of each deposit.
    let shares = format!(
        "[[triggers]]\nevent = {{ signature = \"Transfer(address indexed from, address indexed to, uint256 value)\", \
         contractAddress = \"{token}\", chainId = {CHAIN_ID}, filter = {{ to = \"{}\" }} }}\n\
         [args]\nchainId = {CHAIN_ID}\ntoken = \"{token}\"\nto = \"{}\"\nshareBps = 5000\n{}",
        partner.account.address,
        payee(partner),
        for_script(token, "transfer(address to, uint256 amount)")
    );
    partner.publish("share", &shares, Some(SPLIT_DEPOSITS));
    // Trades once, at a pool that refuses it at first.
    let trades = format!(
        "count = 1\n[[triggers]]\nevery = 1\n[args]\nchainId = {CHAIN_ID}\npool = \"{}\"\n{}",
        demo.pool,
        for_script(demo.pool, "trade(uint256 quotedAt)")
    );
    borrower.publish("trade", &trades, Some(TRADE));
    // This must come first: after five reverts in a row the workflow would be suspended.
    devnet.wait(async {
        devnet.eventually("a trade that reverts", async || (borrower.operations().await.1 > 0).then_some(())).await;
        let leave = DemoPool::contestCall { trader: borrower.account.address, on: false }.abi_encode();
        devnet.send(MARKET, demo.pool, leave).await;
    });
    let salary = |more: &str| {
        let pays = pay(token, payee(employer), 3_000);
        format!("count = 1\ninterval = 2592000\n{more}\n[[triggers]]\nevery = 1\n{pays}")
    };
    employer.publish("salary", &salary(""), None);

    devnet.wait(async {
        something_happens(devnet, payee(wallet), partner.account.address).await;
        paid(devnet, payee(employer), 3_000).await;
    });
    // Editing the workflow does not repeat earlier payments.
    employer.publish("salary", &salary("valid_until = 4000000000"), None);
    let (tokens, traded) = devnet.wait(async {
        devnet.eventually("a trade", async || (borrower.operations().await.0 > 0).then_some(())).await;
        for (person, amount) in [(wallet, 1_050), (seller, 250), (partner, 50)] {
            paid(devnet, payee(person), amount).await;
        }
        tokio::time::sleep(Duration::from_secs(MORE * devnet.network.config.slot_seconds)).await;
        let mut tokens = Vec::new();
        for person in [wallet, seller, employer, partner] {
            tokens.push(devnet.tokens(payee(person)).await);
        }
        (tokens, borrower.operations().await.0)
    });
    assert_eq!(tokens, [1_050, 250, 3_000, 50], "the wallet, the market, the employee and the partner");
    assert_eq!(traded, 1, "a trade that is wanted once");
}

/// Waits until an address holds at least this many tokens.
async fn paid(devnet: &Devnet, whose: Address, amount: u128) {
    devnet.eventually("a payment", async || (devnet.tokens(whose).await >= amount).then_some(())).await;
}

/// The price rises above the limit, the wallet is spent from, and the partner gets ten deposits of 10, in any blocks and
/// slots.
async fn something_happens(devnet: &Devnet, wallet: Address, partner: Address) {
    let demo = devnet.network.demo;
    let rise = DemoOracle::setCall { answer: I256::unchecked_from(LIMIT + 1) }.abi_encode();
    devnet.send(MARKET, demo.signal, rise).await;
    let pays = |to, value: u64| DemoToken::transferCall { to, value: U256::from(value) }.abi_encode();
    devnet.send(wallet, demo.token, pays(MARKET, 50)).await;
    for _ in 0..10 {
        devnet.send(MARKET, demo.token, pays(partner, 10)).await;
    }
}
