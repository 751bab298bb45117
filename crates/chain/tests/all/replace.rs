//! Endpoints that are replaced while requests are in flight.

use std::time::Duration;

use ditto_chain::RpcUrl;
use ditto_telemetry::{Metrics, measured};

use crate::proxy::{Anvil, Mischief, Proxy};
use crate::{LONG, balance, config, rpc};

#[tokio::test]
#[test_fork::fork]
async fn requests_in_flight_finish_on_the_old_endpoints_and_others_use_the_new_ones() {
    Metrics::install("test", "0").unwrap();
    let anvil = Anvil::start(0).await;
    let (old, new) = (Proxy::start(&anvil).await, Proxy::start(&anvil).await);
    let asked = || (old.asked("eth_getBalance"), new.asked("eth_getBalance"));
    let rpc = rpc(&config(&[&old]));
    old.be(Mischief::Held);
    let asker = rpc.clone();
    let held = tokio::spawn(async move { asker.ask(balance(1)).await });
    let in_flight = async {
        while asked() != (1, 0) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(LONG, in_flight).await.unwrap();
    rpc.replace_endpoints(&config(&[&new]).rpc).await.unwrap();
    assert!(rpc.ask(balance(2)).await.is_ok());
    assert_eq!(asked(), (1, 1));
    old.release();
    assert!(tokio::time::timeout(LONG, held).await.unwrap().unwrap().is_ok());
    assert_eq!(asked(), (1, 1));
    let up = |proxy: &Proxy| measured("ditto_rpc_endpoint_up", &[("endpoint", &proxy.url["http://".len()..])]);
    assert!(up(&old).is_nan() && up(&new) > 0.5, "the replaced endpoint raises no alert");
}

#[tokio::test]
async fn an_unusable_list_is_refused_and_the_old_one_stays() {
    let anvil = Anvil::start(0).await;
    let (good, foreign) = (Proxy::start(&anvil).await, Proxy::start(&anvil).await);
    foreign.be(Mischief::ChainId(5));
    let rpc = rpc(&config(&[&good]));
    let url = |text: &str| RpcUrl::from(text);
    let down = "http://127.0.0.1:1/v2/SECRET";
    for (urls, named) in [
        (vec![], "at least one"),
        (vec![url(&good.url), url("ftp://127.0.0.1/v2/SECRET")], "entry 1"),
        (vec![url(&good.url), url(&foreign.url)], "on chain 5"),
        (vec![url(down)], "none of its nodes answers (127.0.0.1:1: "),
    ] {
        let error = rpc.replace_endpoints(&urls).await.unwrap_err().to_string();
        assert!(error.contains("chains.31337.rpc") && error.contains(named) && !error.contains("SECRET"), "{error}");
    }
    assert!(rpc.ask(balance(1)).await.is_ok());
    assert_eq!((good.asked("eth_getBalance"), rpc.width()), (1, 1));
    // One unavailable endpoint among several is accepted: it may be back before it is needed.
    rpc.replace_endpoints(&[url(down), url(&good.url)]).await.unwrap();
    assert_eq!(rpc.width(), 2);
}
