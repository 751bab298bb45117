//! Detects and reports endpoints that are on the wrong chain.

use std::time::Duration;

use ditto_daemon::health::Check;
use futures::future::{join_all, try_join_all};
use tokio_util::sync::CancellationToken;

use crate::endpoint::chain_id_check::CHAIN_ID_TTL;
use crate::{Clients, RpcConfigError};

/// Pause between two updates of the check: a reload may have replaced the endpoint.
const REPORT_EVERY: Duration = Duration::from_secs(1);
/// Updates between two chain id checks: an id is checked again before the trust in it ends.
const ASK_EVERY: u64 = CHAIN_ID_TTL.as_secs() * 3 / 4;
/// Updates after which the warning is logged again, so that it shows in the tail of the log.
const REPEAT_EVERY: u64 = 600;

impl Clients {
    /// Finds the endpoints that are on another chain than their client, now and regularly until `stop`. They are left
    /// out until they are on the right one, and `check` warns of them. An endpoint that does not answer may come later.
    ///
    /// # Errors
    /// When all endpoints of a client are on other chains.
    pub async fn watch(&self, check: Check, stop: CancellationToken) -> Result<(), RpcConfigError> {
        try_join_all(self.all().iter().map(|rpc| rpc.check_chain_ids())).await?;
        self.report(&check);
        let clients = self.clone();
        tokio::spawn(async move {
            for round in 1_u64.. {
                tokio::select! {
                    () = stop.cancelled() => return,
                    () = tokio::time::sleep(REPORT_EVERY) => {}
                }
                if round.is_multiple_of(ASK_EVERY) {
                    join_all(clients.all().iter().map(|rpc| rpc.recheck_chain_ids())).await;
                }
                let left_out = clients.report(&check);
                if round.is_multiple_of(REPEAT_EVERY) {
                    for endpoint in &left_out {
                        tracing::warn!("{endpoint}");
                    }
                }
            }
        });
        Ok(())
    }

    /// Reports the endpoints that are left out, and returns them.
    fn report(&self, check: &Check) -> Vec<String> {
        let left_out: Vec<String> = self.all().iter().flat_map(|rpc| rpc.left_out()).collect();
        if left_out.is_empty() {
            check.ready()
        } else {
            check.warn(left_out.join(". "))
        }
        left_out
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::assert_matches;
    use std::collections::BTreeMap;
    use std::sync::Arc;

    use alloy::transports::http::reqwest::Url;
    use ditto_daemon::health::Readiness;
    use futures::future::BoxFuture;
    use parking_lot::Mutex;
    use serde_json::{Value, json};

    use super::*;
    use crate::{MockTransport, Request, Rpc};

    /// The chain of a node that does not answer.
    const DOWN: u64 = 0;

    /// Two nodes by host: the chain of each, and the methods that it was asked.
    #[derive(Debug)]
    struct Nodes(Mutex<BTreeMap<String, (u64, Vec<String>)>>);

    impl Nodes {
        fn new(chains: [u64; 2]) -> Arc<Self> {
            let nodes = ["first.test", "second.test"].into_iter().zip(chains);
            Arc::new(Self(Mutex::new(nodes.map(|(host, chain)| (host.to_owned(), (chain, Vec::new()))).collect())))
        }

        /// From now on, the node is on this chain, or [`DOWN`].
        fn set(&self, host: &str, chain: u64) {
            self.0.lock().get_mut(host).unwrap().0 = chain;
        }

        /// What this node was asked besides its chain.
        fn asked(&self, host: &str) -> Vec<String> {
            let asked = std::mem::take(&mut self.0.lock().get_mut(host).unwrap().1);
            asked.into_iter().filter(|method| method != "eth_chainId").collect()
        }

        fn clients(self: &Arc<Self>) -> (Clients, Arc<Rpc>) {
            let urls = json!({ "rpc": ["http://first.test", "http://second.test"] });
            let rpc = Arc::new(Rpc::with_transport(1, &serde_json::from_value(urls).unwrap(), self.clone()).unwrap());
            (Clients(Arc::new(Mutex::new(BTreeMap::from([(1, rpc.clone())])))), rpc)
        }
    }

    impl MockTransport for Nodes {
        fn answer<'a>(&'a self, node: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
            let mut nodes = self.0.lock();
            let (chain, methods) = nodes.get_mut(node.host_str().unwrap()).unwrap();
            let asked: Vec<Value> = serde_json::from_str(&body).unwrap();
            methods.extend(asked.iter().map(|asked| asked["method"].as_str().unwrap().to_owned()));
            let answer =
                |asked: &Value| json!({ "jsonrpc": "2.0", "id": asked["id"], "result": format!("0x{chain:x}") });
            let answers: Vec<_> = asked.iter().map(answer).collect();
            let down = *chain == DOWN;
            Box::pin(async move { if down { Err("down".into()) } else { Ok(serde_json::to_vec(&answers).unwrap()) } })
        }
    }

    #[tokio::test]
    async fn an_endpoint_on_the_wrong_chain_is_reported_and_excluded_until_fixed() {
        let nodes = Nodes::new([1, 5]);
        let (clients, rpc) = nodes.clients();
        let (readiness, stop) = (Readiness::new(), CancellationToken::new());
        let check = readiness.check("endpoints");
        clients.watch(check.clone(), stop.clone()).await.unwrap();
        stop.cancel();
        let current_reason = || readiness.report().checks["endpoints"].reason.clone();
        let reason = current_reason().unwrap();
        assert!(reason.contains("second.test:80 is on chain 5") && reason.contains("a node of chain 1"), "{reason}");
        assert!(readiness.is_ready(), "the first one does the work");

        let balance = || Request::new("eth_getBalance", &json!([]));
        let sent = || Request::new("eth_sendRawTransaction", &json!(["0x00"]));
        assert!(rpc.ask(balance()).await.is_ok());
        nodes.set("first.test", DOWN);
        assert!(rpc.ask(balance()).await.is_err() && rpc.ask(sent()).await.is_err());
        assert_eq!(nodes.asked("second.test"), [""; 0], "not even while no other answers");

        nodes.set("second.test", 1);
        rpc.recheck_chain_ids().await;
        clients.report(&check);
        assert_eq!(current_reason(), None);
        assert!(rpc.ask(sent()).await.is_ok());
        assert_eq!(nodes.asked("second.test"), ["eth_sendRawTransaction"]);

        nodes.set("second.test", 6);
        rpc.recheck_chain_ids().await;
        assert!(rpc.ask(balance()).await.is_err() && nodes.asked("second.test").is_empty(), "it moved while in use");
    }

    #[tokio::test]
    async fn a_start_fails_only_if_all_endpoints_are_on_other_chains() {
        let watch = async |chains| {
            let (readiness, stop) = (Readiness::new(), CancellationToken::new());
            let _stopping = stop.clone().drop_guard();
            let (clients, rpc) = Nodes::new(chains).clients();
            (clients.watch(readiness.check("endpoints"), stop).await, rpc)
        };
        let (refused, rpc) = watch([5, 6]).await;
        assert_matches!(refused, Err(RpcConfigError::WrongChain { expected: 1, found: 5, .. }));
        let error = rpc.ask(Request::new("eth_getBalance", &json!([]))).await.unwrap_err().to_string();
        assert!(error.contains("it is on chain"), "{error}");
        assert!(watch([5, DOWN]).await.0.is_ok(), "the second one may be right, and come later");
    }

    #[tokio::test]
    async fn a_transaction_goes_to_no_endpoint_whose_chain_is_not_known() {
        let nodes = Nodes::new([5, 1]);
        let (_, rpc) = nodes.clients();
        assert!(rpc.ask(Request::new("eth_sendRawTransaction", &json!(["0x00"]))).await.is_ok());
        assert_eq!((nodes.asked("first.test").len(), nodes.asked("second.test").len()), (0, 1));
    }
}
