//! Certificates are submitted in two round trips. The endpoint here answers one round of reads, and then only transactions.

use axum::body::Bytes;
use ditto_protocol::proposal::Pin;
use ditto_settlement::batch::Batch;
use ditto_support::builder::Builder;
use ditto_support::proxy::Upstream;
use tokio::sync::watch;

use super::*;

const BATCHES: usize = 3;

/// The requests that have arrived since counting began.
#[derive(Default)]
struct Arrived {
    is_counting: bool,
    simulations: usize,
    has_nonce: bool,
    transactions: usize,
}

impl Arrived {
    fn has_all_reads(&self) -> bool {
        self.simulations == BATCHES && self.has_nonce
    }
}

/// Holds a request until its whole round has arrived, so that it cannot depend on an answer of that round.
async fn hold(arrived: &watch::Sender<Arrived>, body: &str) {
    if !arrived.borrow().is_counting {
        return;
    }
    if body.contains("eth_sendRawTransaction") {
        arrived.send_modify(|arrived| arrived.transactions += 1);
        arrived.subscribe().wait_for(|arrived| arrived.transactions == BATCHES).await.unwrap();
        return;
    }
    if arrived.borrow().has_all_reads() {
        return std::future::pending().await;
    }
    let simulates = body.contains("maxFeePerGas");
    arrived.send_modify(|arrived| {
        arrived.simulations += usize::from(simulates);
        arrived.has_nonce |= !simulates && body.contains("eth_getTransactionCount");
    });
    arrived.subscribe().wait_for(Arrived::has_all_reads).await.unwrap();
}

/// A certificate whose pin is this block.
fn pinned(fixture: &mut Fixture, (number, hash): (u64, B256)) -> Arc<Certified> {
    let plain = Arc::into_inner(fixture.certificate()).unwrap();
    let mut proposed = plain.batch.proposed.clone();
    proposed.pins = vec![Pin { chain_id: CHAIN, number, hash }];
    let batch = Batch::new(&fixture.chain.domain(), plain.batch.id, proposed, now_ms());
    Arc::new(Certified { batch: batch.into(), ..plain })
}

/// The submitter has just started, so it has cached nothing.
async fn submits_in_two_rounds(fixture: &mut Fixture, builder: Option<&Builder>) {
    let arrived = watch::Sender::new(Arrived::default());
    let shared = arrived.clone();
    let answer = move |upstream: Upstream, body: Bytes| {
        let arrived = shared.clone();
        async move {
            hold(&arrived, &String::from_utf8_lossy(&body)).await;
            upstream.forward(body).await
        }
    };
    let node = ditto_support::proxy::Proxy::start(&fixture.chain.anvil.url, 0, answer).await.unwrap();
    let builders = builder.map(|builder| vec![builder.url.as_str().into()]);
    let never = 3_600_000;
    let config = SubmissionConfig { builders, poll_ms: never, ..quick() };
    let setting =
        Setting { endpoints: vec![node.url.clone()], timeout_ms: never, config, ..Setting::of(&fixture.chain) };
    let rig = Rig::start(&fixture.chain, &setting);
    rig.until("the head is known", || rig.heads.latest().is_some()).await;
    let pin = head(&fixture.chain).await;
    let certificates = [pin; BATCHES].map(|pin| pinned(fixture, pin));
    arrived.send_modify(|arrived| arrived.is_counting = true);
    for certificate in &certificates {
        rig.submit(certificate).await;
    }
    for certificate in &certificates {
        until_sent(&rig, certificate).await;
    }
    assert_eq!(arrived.borrow().transactions, if builder.is_some() { 0 } else { BATCHES });
    fixture.executed += BATCHES as u64;
    fixture.mines_until_it_happens().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_round_trip_checks_all_batches_and_a_second_sends_them() {
    let mut fixture = Fixture::new(Rules { validity_slots: 60, ..Rules::default() }).await;
    submits_in_two_rounds(&mut fixture, None).await;
    let builder = Builder::start(&fixture.chain.anvil.url, 0).await.unwrap();
    submits_in_two_rounds(&mut fixture, Some(&builder)).await;

    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let (latest, _) = head(&fixture.chain).await;
    for (number, reason) in [(latest - 1, "replaced"), (latest, "replaced"), (latest + 1, "does not have its pin")] {
        let certificate = pinned(&mut fixture, (number, B256::repeat_byte(1)));
        rig.submit(&certificate).await;
        rig.until(reason, || notes(&rig, &certificate).contains(reason)).await;
        assert!(rig.submission(&certificate).is_none());
    }
}
