//! Transactions are sent to a relay, and to nobody else.

use super::*;

pub async fn a_relay_gets_the_transactions_and_nothing_else(fixture: &mut Fixture) {
    let (node, relay) = (Proxy::start(&fixture.chain.anvil.url).await, Proxy::start(&fixture.chain.anvil.url).await);
    // The endpoint counts any transaction that is sent to it.
    node.set(Fault::TakesNoTransactions);
    relay.set(Fault::TakesOnlySingleTransactions);
    let config = SubmissionConfig { rpc: vec![relay.url.as_str().into()], ..quick() };
    let setting = Setting { endpoints: vec![node.url.clone()], config, ..Setting::of(&fixture.chain) };
    let rig = Rig::start(&fixture.chain, &setting);
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    // Relays forget transactions after a while, so they are sent there again.
    fixture.chain.ask("anvil_dropAllTransactions", json!([])).await;
    fixture.executes(&rig, &certificate).await;
    assert_eq!((node.refused(), relay.refused()), (0, 0));
}
