//! The round trips for which commands wait, for a small account and a large one.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use alloy::primitives::Address;
use axum::http::header::CONTENT_TYPE;
use ditto_support::proxy::{Proxy, Upstream};
use tokio::sync::watch;

use super::harness::SharedDevnet;
use super::money::workflow;

/// The requests of one round trip have all arrived when none follows for this long.
const QUIET: Duration = Duration::from_millis(200);

/// An endpoint that answers all waiting requests together, and counts how often.
#[derive(Default)]
struct Counter {
    arrivals: AtomicU64,
    round_trips: watch::Sender<u64>,
}

impl Counter {
    async fn wait(&self) {
        let mut released = self.round_trips.subscribe();
        let arrival = self.arrivals.fetch_add(1, Ordering::SeqCst) + 1;
        tokio::time::sleep(QUIET).await;
        if self.arrivals.load(Ordering::SeqCst) == arrival {
            self.round_trips.send_modify(|count| *count += 1);
        }
        released.changed().await.unwrap();
    }
}

pub fn commands_keep_their_budgets_at_any_size(shared: &SharedDevnet) {
    let counter = Arc::<Counter>::default();
    let counting = counter.clone();
    let hook = move |upstream: Upstream, body| {
        let counter = counting.clone();
        async move {
            let answer = upstream.forward(body).await;
            counter.wait().await;
            answer.map(|answer| ([(CONTENT_TYPE, "application/json")], answer))
        }
    };
    let proxy = shared.devnet.wait(Proxy::start(&shared.rpc, 0, hook)).unwrap();
    let check = |directory: &str, command: &str, budget: u64| {
        let before = *counter.round_trips.borrow();
        shared.done(directory, &format!("ditto-operator workflow {command} {}", proxy.url));
        let taken = *counter.round_trips.borrow() - before;
        println!("round trips: {taken} of {budget} for `{command}` of {directory}");
        assert!((1..=budget).contains(&taken), "`{command}` of {directory} takes {taken} round trips");
    };

    for number in 1..=60 {
        let name = format!("rent-{number}");
        let payment = format!("\"{}\", \"1\"", Address::repeat_byte(0x80 + number));
        workflow(shared, &name, "", &[(&shared.token, "transfer(address,uint256)", &payment)]);
        shared.edit(&name, "every = 1", "cron = \"0 9 1 1 *\"");
        let is_measured = [6, 60].contains(&number);
        if is_measured {
            check(&name, &format!("publish --key {} --dry-run --rpc", shared.key()), 40);
        }
        let (id, _) = shared.publish(&name);
        if is_measured {
            check(&name, &format!("status {id} --node-url"), 15);
            check(&name, "list --node-url", 20);
            check(&name, "watch --once --low 0 --node-url", 20);
        }
    }
}
