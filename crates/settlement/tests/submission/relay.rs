//! Transactions are sent to a relay, and to nobody else.

use super::*;

pub async fn a_relay_gets_the_transactions_and_nothing_else(ground: &mut Ground) {
    let (node, relay) = (Proxy::start(&ground.chain.anvil.url).await, Proxy::start(&ground.chain.anvil.url).await);
    // The endpoint counts any transaction that is sent to it.
    node.set(Fault::TakesNoTransactions);
    relay.set(Fault::TakesOnlySingleTransactions);
    let config = SubmissionConfig { rpc: vec![relay.url.as_str().into()], ..quick() };
    let setting = Setting { endpoints: vec![node.url.clone()], config, ..Setting::of(&ground.chain) };
    let rig = Rig::start(&ground.chain, &setting);
    let certificate = ground.certificate();
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    // Relays forget transactions after a while, so they are sent there again.
    ground.chain.ask("anvil_dropAllTransactions", json!([])).await;
    ground.executes(&rig, &certificate).await;
    assert_eq!((node.refused(), relay.refused()), (0, 0));
}
