//! Several certificates at the same time.

use super::*;

pub async fn several_submissions_are_in_flight(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let first = fixture.nonce().await;
    let certificates: Vec<_> = (0..4).map(|_| fixture.certificate()).collect();
    for certificate in &certificates {
        rig.submit(certificate).await;
    }
    for certificate in &certificates {
        until_sent(&rig, certificate).await;
    }
    let mut nonces: Vec<_> = certificates.iter().map(|c| rig.submission(c).unwrap().nonce).collect();
    nonces.sort_unstable();
    assert_eq!(nonces, (first..first + 4).collect::<Vec<_>>());
    fixture.mine(1).await;
    for certificate in &certificates {
        rig.until_executed(certificate).await;
    }
    fixture.executed += 4;
    assert_eq!(fixture.chain.executions().await, fixture.executed);
}

pub async fn certificates_beyond_the_pools_limit_wait_without_a_nonce(fixture: &mut Fixture) {
    let config = SubmissionConfig { max_in_flight: 1, ..quick() };
    let rig = Rig::start(&fixture.chain, &Setting { config, ..Setting::of(&fixture.chain) });
    let (first, second) = (fixture.certificate(), fixture.certificate());
    rig.submit(&first).await;
    until_sent(&rig, &first).await;
    rig.submit(&second).await;
    rig.until("the reason is noted", || notes(&rig, &second).contains("the chain is full")).await;
    assert!(rig.submission(&second).is_none());
    fixture.executed += 1;
    fixture.executes(&rig, &second).await;
}

/// Such rigs offer the same fees, however many empty blocks lie between them.
async fn rig_at_a_fixed_base_fee(fixture: &Fixture) -> Rig {
    fixture.chain.ask("anvil_setNextBlockBaseFeePerGas", json!([U256::from(1_000_000)])).await;
    fixture.mine(1).await;
    Rig::start(&fixture.chain, &Setting::of(&fixture.chain))
}

pub async fn certificates_wait_without_a_nonce_for_the_balance_and_for_a_delegated_key(fixture: &mut Fixture) {
    for is_delegated in [false, true] {
        let rig = rig_at_a_fixed_base_fee(fixture).await;
        let measured = fixture.certificate();
        rig.submit(&measured).await;
        until_sent(&rig, &measured).await;
        let sent = rig.submission(&measured).unwrap();
        fixture.executes(&rig, &measured).await;
        rig.crash().await;
        let for_one = U256::from(sent.gas) * U256::from(sent.signed[0].max_fee / 4 * 5);
        let (method, limiting, usual) = if is_delegated {
            ("anvil_setCode", json!(format!("0xef0100{}", "ab".repeat(20))), json!("0x"))
        } else {
            ("anvil_setBalance", json!(for_one), json!(U256::from(10_u128.pow(21))))
        };
        fixture.chain.ask(method, json!([fixture.chain.submitter.address(), limiting])).await;
        // A submitter reads its account once for each head, so the change needs a block.
        let rig = rig_at_a_fixed_base_fee(fixture).await;
        let [first, second] = [fixture.certificate(), fixture.certificate()];
        rig.submit(&first).await;
        until_sent(&rig, &first).await;
        rig.submit(&second).await;
        rig.until("the reason is noted", || notes(&rig, &second).contains("the pool holds no further")).await;
        assert!(rig.submission(&second).is_none());
        fixture.executed += 1;
        fixture.executes(&rig, &second).await;
        assert_eq!(fixture.nonce().await, sent.nonce + 3);
        fixture.chain.ask(method, json!([fixture.chain.submitter.address(), usual])).await;
    }
}

/// The endpoint accepts transactions and does not answer for longer than this test lasts.
pub async fn the_next_submission_does_not_wait_for_a_nodes_answer(fixture: &mut Fixture, node: &Proxy) {
    node.set(Fault::LosesTheAnswerToTransactions);
    let endpoints = vec![node.url.clone()];
    let rig = Rig::start(&fixture.chain, &Setting { endpoints, timeout_ms: 600_000, ..Setting::of(&fixture.chain) });
    let both = [fixture.certificate(), fixture.certificate()];
    for certificate in &both {
        rig.submit(certificate).await;
    }
    rig.until("both have their nonces", || both.iter().all(|certificate| rig.submission(certificate).is_some())).await;
    fixture.executed += 2;
    fixture.mines_until_it_happens().await;
}
