//! Continues the plans whose deadlines are extended, so that the next slot does not wait for their requests.

use std::sync::Arc;

use futures::{FutureExt, StreamExt, stream};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::stage::{Begun, Plan};
use crate::pipeline::delay::OPEN_SLOTS;

pub(crate) async fn continue_extended(plan: Arc<Plan>, mut begun: mpsc::Receiver<Begun>, stopping: CancellationToken) {
    let begun = stream::poll_fn(move |task| begun.poll_recv(task));
    let working = begun.for_each_concurrent(OPEN_SLOTS, |begun| plan.find_runs(begun)).boxed();
    stopping.run_until_cancelled(working).await;
}
