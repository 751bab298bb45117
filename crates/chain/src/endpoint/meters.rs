//! The metrics of one endpoint, registered when it is created.

use std::collections::HashMap;

use metrics::{Counter, Gauge, Histogram};
use parking_lot::Mutex;

use crate::Request;
use crate::endpoint::health::Aside;

pub(crate) struct Meters {
    pub seconds: Histogram,
    /// The bytes of the bodies that are sent and received.
    pub bytes: Counter,
    requests: Counter,
    /// The requests by method, because providers charge different prices.
    by_method: Mutex<HashMap<&'static str, Counter>>,
    /// One counter for each kind of failure, in the order that [`Self::new`] got.
    pub failures: Vec<Counter>,
    pub aside: [Counter; Aside::ALL.len()],
    pub false_state: Counter,
    pub paced: Counter,
    pub up: Gauge,
}

impl Meters {
    /// `failures` are the kinds in which an endpoint may fail.
    pub(crate) fn new(chain: u64, endpoint: &str, failures: &[&'static str]) -> Self {
        let labels = [("chain", chain.to_string()), ("endpoint", endpoint.to_owned())];
        let counter = |metric: &'static str, more: Option<(&'static str, &str)>| {
            let mut labels = labels.to_vec();
            labels.extend(more.map(|(key, value)| (key, value.to_owned())));
            let counter = metrics::counter!(metric, &labels);
            counter.increment(0);
            counter
        };
        let up = metrics::gauge!("ditto_rpc_endpoint_up", &labels);
        up.set(0.0);
        Self {
            seconds: metrics::histogram!("ditto_rpc_seconds", &labels),
            bytes: counter("ditto_rpc_bytes_total", None),
            requests: counter("ditto_rpc_requests_total", None),
            by_method: Mutex::default(),
            failures: failures.iter().map(|kind| counter("ditto_rpc_failures_total", Some(("kind", kind)))).collect(),
            aside: Aside::ALL.map(|why| counter("ditto_rpc_set_aside_total", Some(("reason", why.label())))),
            false_state: counter("ditto_evm_false_state_total", None),
            paced: counter("ditto_rpc_paced_total", None),
            up,
        }
    }

    /// Counts requests that were sent.
    pub(crate) fn count(&self, chain: u64, asked: &[&Request]) {
        self.requests.increment(asked.len() as u64);
        let mut by_method = self.by_method.lock();
        for Request { method, .. } in asked {
            let labels = || [("chain", chain.to_string()), ("method", (*method).to_owned())];
            let counter = by_method
                .entry(*method)
                .or_insert_with(|| metrics::counter!("ditto_rpc_method_requests_total", &labels()));
            counter.increment(1);
        }
    }
}
