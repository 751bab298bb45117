//! Signed values from a webhook, an API and Pyth. Only the first operator receives them, and a quorum needs both.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use alloy::hex;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolCall;
use axum::extract::Path;
use axum::routing::get;
use axum::{Json, Router};
use ditto_devnet::keys;
use ditto_fixtures::{pyth, signer, signer_key};
use serde_json::{Value, json};

use super::harness::{SharedDevnet, bin_dir};

const TOKEN: &str = "a-secret-of-the-webhook";
const PRICE: B256 = B256::repeat_byte(0xe7);

alloy::sol!(function transfer(address to, uint256 amount););

pub fn each_message_of_a_webhook_is_paid_once(shared: &SharedDevnet) {
    let devnet = &shared.devnet;
    let account = devnet.account();
    let other = SharedDevnet::new(devnet.clone(), &account);
    let payees = [0xf1, 0xf3].map(Address::repeat_byte);
    let tables = format!("[[triggers]]\nfeed = \"order\"\n[feeds.order]\nsigner = \"{}\"", signer(9));
    for (user, payee) in [shared, &other].into_iter().zip(payees) {
        project(user, &tables, payee, "BigInt(JSON.parse(ctx.feed('order').value).amount)");
        let script = user.dir.path().join("paid/workflow.ts");
        let code = std::fs::read_to_string(&script).unwrap();
        std::fs::write(script, code.replace("(ctx) => ", "(ctx) => ctx.feed('order').value === 'ping' ? [] : "))
            .unwrap();
        let order = r#"'order={"amount": 1}'"#;
        user.done("paid", &format!("ditto-operator workflow publish --key {} --yes --feed {order}", user.key()));
    }
    shared
        .eventually("operators to know the feed", || (status(shared)["feeds"][0]["state"] == "missing").then_some(()));
    assert_eq!(status(shared)["hindrances"], json!([]), "a trigger may wait");
    let funds = U256::from(devnet.wait(devnet.tokens(account.address)));
    let move_funds = |from, to| {
        devnet.wait(devnet.send(from, shared.token.parse().unwrap(), transferCall { to, amount: funds }.abi_encode()));
    };
    move_funds(account.address, account.recipient);

    let arguments = format!("order --key feed.key --period 10 --listen 127.0.0.1:0 --account {}", account.address);
    let (listener, url) = Feeder::listen(shared, &arguments);
    let order = |id: &str, amount: u64| json!({ "id": id, "amount": amount }).to_string();
    assert_eq!([post(shared, &url, "wrong", order("a", 1)), post(shared, &url, TOKEN, "a".repeat(4_001))], [401, 400]);
    let messages = [order("a", 7), order("a", 7), order("a", 8), "ping".into(), "ping".into(), "broken".into()];
    assert_eq!(messages.map(|message| post(shared, &url, TOKEN, message)), [202, 202, 422, 202, 409, 202]);
    let paid = || payees.map(|payee| devnet.wait(devnet.tokens(payee)));
    shared.eventually("the funded workflow's payment", || (paid()[0] > 0).then_some(()));
    shared.eventually("the period's end", || (status(shared)["feeds"][0]["state"] == "missing").then_some(()));
    assert_eq!(paid(), [7, 0]);

    drop(listener);
    move_funds(account.recipient, account.address);
    let (_listener, url) = Feeder::listen(shared, &arguments);
    assert_eq!([order("a", 7), order("b", 1_000)].map(|message| post(shared, &url, TOKEN, message)), [202, 202]);
    shared.eventually("the other workflow's payment", || (paid()[1] > 0).then_some(()));
    shared.eventually("the second order", || paid().iter().all(|paid| *paid >= 1_000).then_some(()));
    let set_aside = shared.eventually("two messages to be set aside", || {
        let printed = super::said(&shared.sh("paid", "cat .feed-*.set-aside/*.json"));
        (printed.matches("\"text\"").count() == 2).then_some(printed)
    });
    assert!(set_aside.contains("nothing to do") && set_aside.contains("a run fails"), "{set_aside}");
    assert_eq!(paid(), [1_007; 2]);
}

fn post(shared: &SharedDevnet, url: &str, token: &str, body: String) -> u16 {
    let request = reqwest::Client::new().post(url).bearer_auth(token).body(body);
    shared.devnet.wait(async { request.send().await.unwrap().status().as_u16() })
}

pub fn a_run_waits_for_an_api_and_for_pyth(shared: &SharedDevnet) {
    let (devnet, payee) = (&shared.devnet, Address::repeat_byte(0xf2));
    let tables = format!(
        "count = 1\n[[triggers]]\nevery = 1\n[feeds.units]\nsigner = \"{}\"\n[feeds.eth]\npyth = \"{PRICE}\"\nsigners = {}\nthreshold = 3",
        signer(9),
        json!(pyth::signers())
    );
    project(shared, &tables, payee, "BigInt(ctx.feed('units').value) * ctx.pyth('eth').price");
    let run = shared.tried("paid", "--feed units=2 --feed eth=0.00000128");
    assert!(run["calls"][0]["data"].as_str().is_some_and(|data| data.ends_with("000100")), "{run:#}");
    shared.publish("paid");
    let waits_for = |feed: &str| {
        let problem = format!("deferred its last run: feed `{feed}`");
        shared.eventually(&problem, || status(shared)["hindrances"].to_string().contains(&problem).then_some(()));
    };
    waits_for("eth");
    let watched =
        super::said(&shared.sh("paid", &format!("ditto-operator workflow watch --once --operator {}", shared.page)));
    assert!(watched.contains("deferred its last run"), "{watched}");

    let hermes = async |Path(time): Path<u64>| {
        Json(
            json!({ "binary": { "encoding": "hex", "data": [hex::encode(pyth::update(PRICE, 3_001, time - 1, time))] } }),
        )
    };
    let apis =
        Router::new().route("/v2/updates/price/{time}", get(hermes)).route("/stock", get(async || r#"{"units": [5]}"#));
    let address = devnet.wait(async {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(axum::serve(listener, apis).into_future());
        address
    });
    let _prices = Feeder::start(shared, &format!("eth --url http://{address}"));
    waits_for("units");
    let _units =
        Feeder::start(shared, &format!("units --key feed.key --url http://{address}/stock --pointer /units/0"));
    let paid = shared.eventually("the payment", || Some(devnet.wait(devnet.tokens(payee))).filter(|paid| *paid > 0));
    assert_eq!(paid, 5 * 3_001);
}

fn status(shared: &SharedDevnet) -> Value {
    shared.json("paid", &format!("ditto-operator workflow status paid --no-run --json --operator {}", shared.page))
}

/// Creates the workflow `paid`, which transfers `amount` tokens.
fn project(shared: &SharedDevnet, tables: &str, payee: Address, amount: &str) {
    let (token, call) = (&shared.token, "transfer(address,uint256)");
    super::money::workflow(shared, "paid", "", &[(token, call, "")]);
    let steps = format!("[[triggers]]\nevery = 1\n[[steps]]\ntarget = \"{token}\"\nabi = \"{call}\"\nargs = []");
    shared.edit("paid", &steps, tables);
    super::money::limit_script(shared, "paid");
    let code = format!(
        "import {{ encodeFunctionData, erc20Abi }} from 'viem';
        export default {{ run: (ctx) => [{{
            to: '{token}', data: encodeFunctionData({{ abi: erc20Abi, functionName: 'transfer', args: ['{payee}', {amount}] }}),
        }}] }};"
    );
    let dir = shared.dir.path().join("paid");
    std::fs::write(dir.join("workflow.ts"), code).unwrap();
    keys::write(&dir.join("feed.key"), &signer_key(9).0).unwrap();
}

/// `workflow feed`, until it is dropped.
struct Feeder(Child);

impl Feeder {
    fn start(shared: &SharedDevnet, arguments: &str) -> Self {
        let mut command = Command::new(bin_dir().join("ditto-operator"));
        command.args(["workflow", "feed", "--operator", &shared.page]).args(arguments.split(' '));
        command.current_dir(shared.dir.path().join("paid")).env("FEED_WEBHOOK_TOKEN", TOKEN);
        Self(command.stdout(Stdio::piped()).spawn().unwrap())
    }

    /// Starts it with `--listen`, and also returns its URL.
    fn listen(shared: &SharedDevnet, arguments: &str) -> (Self, String) {
        let mut feeder = Self::start(shared, arguments);
        let mut line = String::new();
        BufReader::new(feeder.0.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        (feeder, line.trim().strip_prefix("listening on ").unwrap().to_owned())
    }
}

impl Drop for Feeder {
    fn drop(&mut self) {
        self.0.kill().and_then(|()| self.0.wait()).ok();
    }
}
