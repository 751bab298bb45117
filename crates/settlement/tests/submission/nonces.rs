//! Nonces that others use, or that nobody uses.

use super::*;

pub async fn foreign_transactions_take_nonces(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let first = fixture.certificate();
    rig.submit(&first).await;
    fixture.executes(&rig, &first).await;
    // Before the next transaction: the account's expected nonce is behind the chain's.
    let submitter = fixture.chain.submitter.address();
    let taken = fixture.nonce().await + 5;
    fixture.chain.ask("anvil_setNonce", json!([submitter, U64::from(taken)])).await;
    let second = fixture.certificate();
    rig.submit(&second).await;
    until_sent(&rig, &second).await;
    assert_eq!(rig.submission(&second).unwrap().nonce, taken);
    fixture.executes(&rig, &second).await;
    // While a transaction is in flight: it is lost, and is sent again with the next nonce.
    let third = fixture.certificate();
    rig.submit(&third).await;
    until_sent(&rig, &third).await;
    let lost = rig.submission(&third).unwrap().nonce;
    fixture.chain.ask("anvil_setNonce", json!([submitter, U64::from(lost + 2)])).await;
    let again = || rig.submission(&third).is_some_and(|s| s.attempt == 2 && s.stage == Stage::Sent);
    rig.until("it goes again", again).await;
    assert_eq!(rig.submission(&third).unwrap().nonce, lost + 2);
    fixture.executes(&rig, &third).await;
}

pub async fn gaps_are_filled(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let first = fixture.certificate();
    rig.submit(&first).await;
    fixture.executes(&rig, &first).await;
    // As after a reorganisation deeper than the confirmations: the chain's nonce goes back.
    let submitter = fixture.chain.submitter.address();
    let next = fixture.nonce().await;
    fixture.chain.ask("anvil_setNonce", json!([submitter, U64::from(next - 3)])).await;
    let second = fixture.certificate();
    rig.submit(&second).await;
    until_sent(&rig, &second).await;
    assert_eq!(rig.submission(&second).unwrap().nonce, next, "a used nonce is not used again");
    fixture.executes(&rig, &second).await;
    assert_eq!(fixture.nonce().await, next + 1);
}
