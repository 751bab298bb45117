//! The released signature of the gossip router, which has offers and no feeds.

use std::sync::Arc;

use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Event, Transport};
use ditto_runtime::stage::Outbox;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::duties::{stake, standby};
use crate::load::offers::Offers;
use crate::pipeline::gossip::Router;
use crate::pipeline::messages::JudgeInput;

#[doc(hidden)]
#[allow(clippy::too_many_arguments)] // released
pub async fn listen(
    events: mpsc::Receiver<Event>,
    transport: Arc<dyn Transport>,
    sets: AcceptedSets,
    judge: Outbox<JudgeInput>,
    collectors: mpsc::Sender<[u8; 20]>,
    standby: standby::Feed,
    stake: stake::Feed,
    offers: Arc<Offers>,
    stopping: CancellationToken,
) {
    let router = Router { transport, sets, judge, collectors, standby, stake, offers: Some(offers), feeds: None };
    router.run(events, stopping).await;
}
