//! Nonces that others use, or that nobody uses.

use super::*;

pub async fn foreign_transactions_take_nonces(ground: &mut Ground) {
    let rig = Rig::start(&ground.chain, &Setting::of(&ground.chain));
    let first = ground.certificate();
    rig.submit(&first).await;
    ground.executes(&rig, &first).await;
    // Before the next transaction: the account's expected nonce is behind the chain's.
    let submitter = ground.chain.submitter.address();
    let taken = ground.nonce().await + 5;
    ground.chain.ask("anvil_setNonce", json!([submitter, U64::from(taken)])).await;
    let second = ground.certificate();
    rig.submit(&second).await;
    until_sent(&rig, &second).await;
    assert_eq!(rig.submission(&second).unwrap().nonce, taken);
    ground.executes(&rig, &second).await;
    // While a transaction is in flight: it is lost, and is sent again with the next nonce.
    let third = ground.certificate();
    rig.submit(&third).await;
    until_sent(&rig, &third).await;
    let lost = rig.submission(&third).unwrap().nonce;
    ground.chain.ask("anvil_setNonce", json!([submitter, U64::from(lost + 2)])).await;
    let again = || rig.submission(&third).is_some_and(|s| s.attempt == 2 && s.stage == Stage::Sent);
    rig.until("it goes again", again).await;
    assert_eq!(rig.submission(&third).unwrap().nonce, lost + 2);
    ground.executes(&rig, &third).await;
}

pub async fn gaps_are_filled(ground: &mut Ground) {
    let rig = Rig::start(&ground.chain, &Setting::of(&ground.chain));
    let first = ground.certificate();
    rig.submit(&first).await;
    ground.executes(&rig, &first).await;
    // As after a reorganisation deeper than the confirmations: the chain's nonce goes back.
    let submitter = ground.chain.submitter.address();
    let next = ground.nonce().await;
    ground.chain.ask("anvil_setNonce", json!([submitter, U64::from(next - 3)])).await;
    let second = ground.certificate();
    rig.submit(&second).await;
    until_sent(&rig, &second).await;
    assert_eq!(rig.submission(&second).unwrap().nonce, next, "a used nonce is not used again");
    ground.executes(&rig, &second).await;
    assert_eq!(ground.nonce().await, next + 1);
}
