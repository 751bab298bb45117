//! Several certificates at the same time.

use super::*;

pub async fn several_are_in_flight(ground: &mut Ground) {
    let rig = Rig::start(&ground.chain, &Setting::of(&ground.chain));
    let first = ground.nonce().await;
    let certificates: Vec<_> = (0..4).map(|_| ground.certificate()).collect();
    for certificate in &certificates {
        rig.submit(certificate).await;
    }
    for certificate in &certificates {
        until_sent(&rig, certificate).await;
    }
    let mut nonces: Vec<_> = certificates.iter().map(|c| rig.submission(c).unwrap().nonce).collect();
    nonces.sort_unstable();
    assert_eq!(nonces, (first..first + 4).collect::<Vec<_>>());
    ground.mine(1).await;
    for certificate in &certificates {
        rig.until_executed(certificate).await;
    }
    ground.executed += 4;
    assert_eq!(ground.chain.executions().await, ground.executed);
}

/// The endpoint accepts transactions and does not answer for longer than this test lasts.
pub async fn the_next_one_does_not_wait_for_a_nodes_answer(ground: &mut Ground, node: &Proxy) {
    node.set(Fault::LosesTheAnswerToTransactions);
    let endpoints = vec![node.url.clone()];
    let rig = Rig::start(&ground.chain, &Setting { endpoints, timeout_ms: 600_000, ..Setting::of(&ground.chain) });
    let both = [ground.certificate(), ground.certificate()];
    for certificate in &both {
        rig.submit(certificate).await;
    }
    rig.until("both have their nonces", || both.iter().all(|certificate| rig.submission(certificate).is_some())).await;
    ground.executed += 2;
    ground.mines_until_it_happens().await;
}
