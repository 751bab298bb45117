//! `doctor`'s checks of the endpoint, the subscription and the builders.

use ditto_chain::{ChainConfig, LATEST, Request, read_head};
use ditto_service::doctor::{Findings, Status};
use ditto_settlement::{Role, examine_latency};
use ditto_support::builder::Builder;

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_missing_subscription_and_a_broken_builder_are_warnings() {
    let chain = Chain::start_with(1, 1, Rules::default()).await;
    let node = &chain.anvil.url;
    let builder = Builder::start(node, 0).await.unwrap();
    let down = Proxy::start(node).await;
    down.set(Fault::Down);
    let broken = format!("{}/SECRET", down.url);
    let builders = Some([&builder.url, node, &broken].map(|url| url.as_str().into()).into());
    let submission = SubmissionConfig { builders, ..quick() };
    let head = read_head(&chain.rpc, Request::header(LATEST)).await.unwrap();
    for (ws, subscription) in [(None, Status::Ok), (Some(vec![broken.as_str().into()]), Status::Warn)] {
        let chains = [(CHAIN, ChainConfig { ws, ..ChainConfig::new(vec![node.as_str().into()]) })].into();
        let mut findings = Findings::default();
        examine_latency(&mut findings, Role::Aggregator, &chain.network, &chains, Some(&submission), &head).await;
        let found = findings.list();
        let statuses: Vec<_> = found.iter().map(|finding| finding.status).collect();
        assert_eq!(statuses[..4], [subscription, Status::Ok, Status::Warn, Status::Warn], "{found:#?}");
        assert!(found[5].detail.contains("four round trips"), "{found:#?}");
        assert_eq!(found[6].detail.contains("notifications"), subscription == Status::Ok, "{found:#?}");
        assert!(!format!("{found:?}").contains("SECRET"), "{found:#?}");
    }
    assert_eq!(builder.bundles(), 0);
}
