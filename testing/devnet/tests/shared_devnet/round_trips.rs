//! The round trips for which commands and pages wait, for small and large accounts, and for new and old workflows:
//! docs/design/performance.md.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use alloy::providers::Provider;
use alloy::rpc::types::TransactionRequest;
use axum::Router;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use ditto_author::author_api::page::{Pages, Shown};
use ditto_author::author_api::server::serve;
use ditto_chain::{ChainConfig, Rpc};
use ditto_daemon::health::Readiness;
use ditto_devnet::process::Children;
use ditto_support::proxy::{Proxy, Upstream};
use futures::future::join_all;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use super::chain::ask;
use super::harness::{SharedDevnet, published};
use super::money::{limit_script, workflow};
use super::pasts::Pasts;
use super::{said, start_network};

/// A round trip ends when no request has arrived for this long. A request that a busy machine delays further counts as
/// another one, so a count is never too low, and one above its budget is repeated with the next time.
const QUIET_MS: [u64; 4] = [30, 150, 600, 600];
/// The least runs that real operators make. [`Pasts`] makes all others.
const REAL_RUNS: u64 = 12;
const EDITS: u64 = 100;
const EXPORTED_RUNS: [u64; 2] = [71, 210];
const OLD_RUNS: u64 = 2_500_000;
/// The runs after those, which have logs. They are more than a view shows.
const LOGGED_RUNS: u64 = 40;
/// For each transaction of a publication. It cannot be estimated before the earlier ones are mined.
const GAS: u64 = 8_000_000;

/// A network announces its first block. The devnet's file lacks it, and the search for it takes a round trip.
const STATUS: &str = "WORKFLOW_REGISTRY_FIRST_BLOCK=1 ditto-operator workflow status";
const PAYEE: Address = Address::repeat_byte(0x7f);
const TRANSFER: &str = "transfer(address,uint256)";
const YEARLY: &str = "cron = \"0 9 1 1 *\"";
const PAYOUT: &str = r#"
import { encodeFunctionData, erc20Abi } from "viem";
export default {
  async run(ctx) {
    const { token, payee } = ctx.args;
    const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [payee, 1n] });
    return { items: [{ key: payee, calls: [{ to: token, data }] }] };
  },
};
"#;

struct Waiting {
    upstream: Upstream,
    body: Bytes,
    answer: oneshot::Sender<Result<Bytes, StatusCode>>,
}

/// Each request in a round trip: its method, with the selector of a call, and its parameters.
type RoundTrip = BTreeSet<(String, String)>;

/// An endpoint that answers all waiting requests together.
struct Counter {
    proxy: Proxy,
    round_trips: Arc<Mutex<Vec<RoundTrip>>>,
}

impl Counter {
    async fn start(node: &str, quiet: Duration) -> Self {
        let (sender, queue) = mpsc::unbounded_channel();
        let round_trips = Arc::<Mutex<Vec<RoundTrip>>>::default();
        tokio::spawn(answer_together(queue, quiet, round_trips.clone()));
        let hook = move |upstream: Upstream, body: Bytes| {
            let (answer, answered) = oneshot::channel();
            assert!(sender.send(Waiting { upstream, body, answer }).is_ok());
            async move { answered.await.unwrap().map(|answer| ([(CONTENT_TYPE, "application/json")], answer)) }
        };
        Self { proxy: Proxy::start(node, 0, hook).await.unwrap(), round_trips }
    }

    /// The round trips since the last call. A poll counts once.
    fn take(&self) -> Vec<RoundTrip> {
        let mut round_trips = std::mem::take(&mut *self.round_trips.lock());
        round_trips.dedup();
        round_trips
    }
}

async fn answer_together(
    mut queue: mpsc::UnboundedReceiver<Waiting>,
    quiet: Duration,
    round_trips: Arc<Mutex<Vec<RoundTrip>>>,
) {
    while let Some(first) = queue.recv().await {
        let mut all = vec![first];
        while let Ok(Some(next)) = tokio::time::timeout(quiet, queue.recv()).await {
            all.push(next);
        }
        round_trips.lock().push(all.iter().flat_map(|waiting| requests(&waiting.body)).collect());
        let forwarded = Vec::from_iter(all.iter().map(|waiting| waiting.upstream.forward(waiting.body.clone())));
        let answers = join_all(forwarded).await;
        for (waiting, answer) in all.into_iter().zip(answers) {
            // Its client may have given up.
            drop(waiting.answer.send(answer));
        }
    }
}

fn requests(body: &[u8]) -> Vec<(String, String)> {
    let requests = match serde_json::from_slice(body).unwrap() {
        Value::Array(batch) => batch,
        single => vec![single],
    };
    let describe = |request: &Value| {
        let (method, params) = (request["method"].as_str().unwrap(), &request["params"]);
        let selector = params[0]["data"].as_str().and_then(|data| data.get(..10)).unwrap_or_default();
        (format!("{method}({selector})"), params.to_string())
    };
    requests.iter().map(describe).collect()
}

/// Asserts that `run` prints `expected` within a budget of round trips.
fn check(shared: &SharedDevnet, what: &str, budget: usize, expected: &str, run: impl Fn(&Counter) -> String) {
    let mut failure = String::new();
    for quiet in QUIET_MS.map(Duration::from_millis) {
        let counter = shared.devnet.wait(Counter::start(&shared.rpc, quiet));
        let output = run(&counter);
        let taken = counter.take();
        println!("round trips: {} of {budget} for {what}, with pauses of {quiet:?}", taken.len());
        if (1..=budget).contains(&taken.len()) && output.contains(expected) {
            return;
        }
        failure = format!("{what} must print {expected:?} within {budget} round trips:\n{output}");
        for (index, round_trip) in taken.iter().enumerate() {
            let methods = BTreeSet::from_iter(round_trip.iter().map(|(method, _)| method));
            failure += &format!("\n{}: {} requests of {methods:?}", index + 1, round_trip.len());
        }
    }
    panic!("{failure}");
}

/// Checks a command line, in which `$URL` stands for the endpoint.
fn check_line(shared: &SharedDevnet, directory: &str, line: &str, budget: usize, expected: &str) {
    check(shared, &format!("`{line}` in {directory:?}"), budget, expected, |counter| {
        said(&shared.sh(directory, &line.replace("$URL", &counter.proxy.url)))
    });
}

/// Checks a workflow's page, and its `status`, which must print `expected`.
fn check_views(shared: &SharedDevnet, name: &str, id: u64, expected: &str) {
    check_line(shared, name, &format!("{STATUS} {id} --node-url $URL"), 15, expected);
    // An operator's own requests would be counted too, so this process serves the page.
    check(shared, &format!("the page of {name}"), 15, "What it moved", |counter| {
        let network = &shared.devnet.network;
        let stop = CancellationToken::new();
        let address = shared.devnet.wait(async {
            let endpoint = ChainConfig::new(vec![counter.proxy.url.clone().into()]);
            let rpc = Arc::new(Rpc::new(network.config.target_chain, &endpoint).unwrap());
            let pages = Pages::new(network.config.clone(), rpc, network.contracts, 1, network.pin_lag_seconds);
            let shown = Shown { recent: Arc::default(), pages: Some(Arc::new(pages)) };
            serve(([127, 0, 0, 1], 0).into(), shown, Readiness::default(), Router::new(), stop.clone()).await.unwrap()
        });
        let page = said(&shared.sh("", &format!("curl -sS http://{address}/workflow/{id}")));
        stop.cancel();
        page
    });
}

/// Checks the export of a payout, which must have at least this many payments.
fn check_export(shared: &SharedDevnet, name: &str, id: u64, runs: u64) {
    let is_complete = format!("test $(grep -c ,executed, items.csv) -ge {runs} && echo it is complete");
    let line = format!("{STATUS} {id} --csv items.csv --node-url $URL; {is_complete}");
    check_line(shared, name, &line, 25, "it is complete");
}

/// It has a network of its own, because it ends the nodes and moves the chain's time.
#[test]
#[ignore = "a whole network: run it by `make round-trips`, which builds the binaries first"]
fn commands_keep_their_budgets_at_any_size() {
    let (runtime, mut children) = (Runtime::new().unwrap(), Children::default());
    let (devnet, mut dir) = start_network(&runtime, &mut children, false);
    let user = || SharedDevnet::new(devnet.clone(), &devnet.account());
    let (tenant, employer) = (user(), user());

    // It runs during the next checks.
    let payout = publish_payout(&employer, "payout");
    check_programs(&tenant);
    check_payments(&tenant);
    employer.eventually("the runs", || (devnet.wait(devnet.tokens(PAYEE)) >= REAL_RUNS.into()).then_some(()));
    check_views(&employer, "payout", payout, "active");
    check_export(&employer, "payout", payout, REAL_RUNS);

    for node in devnet.nodes.all() {
        children.kill(&node.name);
        children.reap(&node.name);
    }
    let pasts = Pasts::new(&devnet);
    check_edits(&tenant, &pasts);
    check_long_exports(&user(), &pasts);
    check_old_workflows(&user(), &user(), &pasts);
    runtime.block_on(children.end());
    dir.disable_cleanup(false);
}

fn check_programs(shared: &SharedDevnet) {
    let devnet = &shared.devnet;
    fs::write(shared.dir.path().join("founder.toml"), devnet.network.governance.file_text().unwrap()).unwrap();
    check_line(shared, "", "ditto-network check --file founder.toml --node-url $URL", 15, "it matches the chain");
    let config = devnet.dir.join("operator-0.toml");
    let doctor = format!("ditto-operator doctor --config {} --set 'chains.31337.rpc=[\"$URL\"]'", config.display());
    check_line(shared, "", &doctor, 25, "expected delay");
}

/// Checks the commands for an account with 6 payments, and with 60.
fn check_payments(shared: &SharedDevnet) {
    let payee = |number: u8| Address::repeat_byte(0x80 + number).to_string();
    workflow(shared, "rent-0", "", &[(&shared.token, TRANSFER, &format!("\"{}\", \"1\"", payee(0)))]);
    shared.edit("rent-0", "every = 1", YEARLY);
    let template = fs::read_to_string(shared.dir.path().join("rent-0/workflow.toml")).unwrap();
    let create = |number: u8| {
        let name = format!("rent-{number}");
        let directory = shared.dir.path().join(&name);
        fs::create_dir(&directory).unwrap();
        let manifest = template.replace("rent-0", &name).replace(&payee(0), &payee(number));
        fs::write(directory.join("workflow.toml"), manifest).unwrap();
        name
    };
    for (first, last) in [(1, 6), (7, 60)] {
        publish_together(shared, &Vec::from_iter((first..last).map(create)));
        let name = create(last);
        let publish =
            format!("ditto-operator workflow publish --key {} --dry-run --rpc $URL && echo it succeeded", shared.key());
        check_line(shared, &name, &publish, 40, "it succeeded");
        let (id, _) = shared.publish(&name);
        check_views(shared, &name, id, "active");
        for command in ["list", "watch --once --low 0"] {
            let line = format!("ditto-operator workflow {command} --node-url $URL && echo it succeeded");
            check_line(shared, &name, &line, 20, "it succeeded");
        }
    }
}

/// Publishes workflows without waiting for a block after each.
fn publish_together(shared: &SharedDevnet, names: &[String]) {
    let provider = shared.devnet.provider();
    let mut next_nonce = None;
    let mut hashes = Vec::new();
    for name in names {
        shared.done(name, "ditto-operator workflow publish --unsigned out.json");
        let file = fs::read(shared.dir.path().join(name).join("out.json")).unwrap();
        let mut file: Value = serde_json::from_slice(&file).unwrap();
        let transactions: Vec<TransactionRequest> = serde_json::from_value(file["transactions"].take()).unwrap();
        for mut transaction in transactions {
            ask(&shared.rpc, "anvil_impersonateAccount", &json!([transaction.from]));
            transaction.gas = Some(GAS);
            transaction.nonce = next_nonce.or(transaction.nonce);
            next_nonce = transaction.nonce.map(|nonce| nonce + 1);
            hashes.push(*shared.devnet.wait(provider.send_transaction(transaction)).unwrap().tx_hash());
        }
    }
    for hash in hashes {
        let receipt = || Some(ask(&shared.rpc, "eth_getTransactionReceipt", &json!([hash]))).filter(Value::is_object);
        assert_eq!(shared.eventually("a publication", receipt)["status"], "0x1");
    }
}

/// Publishes a script whose list pays [`PAYEE`] in every slot.
fn publish_payout(shared: &SharedDevnet, name: &str) -> u64 {
    let token = &shared.token;
    workflow(shared, name, "", &[(token, TRANSFER, "")]);
    fs::write(shared.dir.path().join(name).join("workflow.ts"), PAYOUT).unwrap();
    limit_script(shared, name);
    let steps = format!("[[steps]]\ntarget = \"{token}\"\nabi = \"{TRANSFER}\"\nargs = []");
    shared.edit(name, &steps, &format!("[args]\ntoken = \"{token}\"\npayee = \"{PAYEE}\""));
    // A busy machine may exceed the time limit of the dry run.
    shared.eventually("the script's publication", || {
        let output = shared.sh(name, &format!("ditto-operator workflow publish --key {} --yes", shared.key()));
        let errors = String::from_utf8_lossy(&output.stderr);
        println!("{errors}");
        assert!(output.status.success() || !errors.contains("--accept"), "a refusal is final");
        output.status.success().then(|| published(&said(&output)))
    })
}

/// The arguments of a transfer to [`PAYEE`].
fn payment(amount: u64) -> String {
    format!("\"{PAYEE}\", \"{amount}\"")
}

/// `publish` makes the first edit and the last one. Those between are copies of the first.
fn check_edits(shared: &SharedDevnet, pasts: &Pasts) {
    workflow(shared, "edited", "", &[(&shared.token, TRANSFER, &payment(1))]);
    shared.edit("edited", "every = 1", YEARLY);
    limit_script(shared, "edited");
    let (original, _) = shared.publish("edited");
    let raise = |amount: u64| {
        shared.edit("edited", &payment(amount), &payment(amount + 1));
        shared.publish("edited").0
    };
    let copy = (2..EDITS).fold(raise(1), |id, _| pasts.edit(id));
    let last = raise(2);
    assert_eq!([copy + 1, original + EDITS], [last; 2]);
    check_views(shared, "edited", last, "active");
}

fn check_long_exports(shared: &SharedDevnet, pasts: &Pasts) {
    let id = publish_payout(shared, "exported");
    let mut payers = [pasts.payer(id, PAYEE, true)];
    let mut made = 0;
    for runs in EXPORTED_RUNS {
        pasts.run(&mut payers, runs - made);
        made = runs;
        check_export(shared, "exported", id, runs);
    }
}

/// Checks the views of a payment and of a script that have run in every slot for two months.
fn check_old_workflows(tenant: &SharedDevnet, employer: &SharedDevnet, pasts: &Pasts) {
    workflow(tenant, "old-payment", "", &[(&tenant.token, TRANSFER, &payment(1))]);
    let (plain, script) = (tenant.publish("old-payment").0, publish_payout(employer, "old-payout"));
    let mut payers = [pasts.payer(plain, PAYEE, false), pasts.payer(script, PAYEE, true)];
    pasts.skip(&payers, OLD_RUNS);
    pasts.run(&mut payers, LOGGED_RUNS);
    let executed = format!("executed  {}", OLD_RUNS + LOGGED_RUNS);
    check_views(tenant, "old-payment", plain, &executed);
    check_views(employer, "old-payout", script, &executed);
}
