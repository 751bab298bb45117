//! The requests of `workflow watch` while nothing changes, and the changes that it must still notice.

use std::fs::File;
use std::process::{Child, Command};
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use axum::body::Bytes;
use axum::http::header::CONTENT_TYPE;
use ditto_devnet::bindings::token::DemoToken;
use ditto_support::proxy::{Proxy, Upstream};
use parking_lot::Mutex;
use serde_json::Value;

use super::harness::{SharedDevnet, bin_dir};
use super::money::workflow;

const BUDGET: usize = 10;
/// So many consecutive checks must keep the budget. A full check may ask for the latest block several times, but not that often.
const CHECKS: usize = 5;

/// The number of requests in each check. A check begins by asking for the latest block.
#[derive(Default)]
struct Checks(Mutex<Vec<usize>>);

impl Checks {
    fn count(&self, body: &[u8]) {
        let requests = match serde_json::from_slice(body).unwrap() {
            Value::Array(requests) => requests,
            request => vec![request],
        };
        let mut checks = self.0.lock();
        if requests.iter().any(|one| one["method"] == "eth_getBlockByNumber" && one["params"][0] == "latest") {
            checks.push(0);
        }
        if let Some(current) = checks.last_mut() {
            *current += requests.len();
        }
    }

    /// Waits until further checks keep the budget.
    fn await_quiet(&self, shared: &SharedDevnet) {
        self.0.lock().clear();
        let quiet = shared.eventually("checks with few requests", || {
            let checks = self.0.lock();
            let (_unfinished, finished) = checks.split_last()?;
            finished.windows(CHECKS).find(|some| some.iter().all(|requests| *requests <= BUDGET)).map(<[usize]>::to_vec)
        });
        println!("requests of quiet checks: {quiet:?}");
    }
}

/// Ends the watcher, also if the story fails.
struct Watcher(Child);

impl Drop for Watcher {
    fn drop(&mut self) {
        if let Err(error) = self.0.kill().and_then(|()| self.0.wait()) {
            println!("cannot end the watcher: {error}");
        }
    }
}

pub fn a_quiet_check_takes_few_requests(shared: &SharedDevnet) {
    let publish = |number: u8| {
        let name = format!("rent-{number}");
        let payment = format!("\"{}\", \"1\"", Address::repeat_byte(0x70 + number));
        workflow(shared, &name, "", &[(&shared.token, "transfer(address,uint256)", &payment)]);
        shared.edit(&name, "every = 1", "cron = \"0 9 1 1 *\"");
        shared.publish(&name).0
    };
    let mut ids = Vec::from_iter((1..=5).map(&publish));

    let checks = Arc::<Checks>::default();
    let counting = checks.clone();
    let hook = move |upstream: Upstream, body: Bytes| {
        counting.count(&body);
        async move { upstream.forward(body).await.map(|answer| ([(CONTENT_TYPE, "application/json")], answer)) }
    };
    let proxy = shared.devnet.wait(Proxy::start(&shared.rpc, 0, hook)).unwrap();
    let path = shared.dir.path().join("watch.log");
    let mut command = Command::new(bin_dir().join("ditto-operator"));
    command.args(["workflow", "watch", "--every", "1", "--node-url"]).arg(&proxy.url);
    command.current_dir(shared.dir.path().join("rent-1")).stdout(File::create(&path).unwrap());
    let _watcher = Watcher(command.spawn().unwrap());
    checks.await_quiet(shared);

    // A payment that is published later is watched too.
    ids.push(publish(6));
    checks.await_quiet(shared);

    let devnet = &shared.devnet;
    let account: Address = shared.account.parse().unwrap();
    let all = U256::from(devnet.wait(devnet.tokens(account)));
    let transfer = DemoToken::transferCall::new((Address::repeat_byte(0x70), all)).abi_encode();
    devnet.wait(devnet.send(account, shared.token.parse().unwrap(), transfer));
    // This counts checks, because the periodic full check would report it too.
    checks.0.lock().clear();
    let output = shared.eventually("the report of missing funds", || {
        let is_late = checks.0.lock().len() > CHECKS;
        let output = std::fs::read_to_string(&path).unwrap();
        (is_late || output.matches("lacks funds").count() >= ids.len()).then_some(output)
    });
    for id in ids {
        let is_reported = |line: &str| line.contains(&format!("workflow {id} ")) && line.contains("lacks funds");
        assert!(output.lines().any(is_reported), "workflow {id} is not in {output}");
    }
}
