//! Works through the webhook's queue: reads the chain, lets the queue decide, and signs and delivers the result.

use std::sync::Arc;
use std::time::Duration;

use anyhow::anyhow;
use ditto_protocol::task::WorkflowId;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::chain::cache::Cache;
use crate::chain::feed_client::current_value;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::commands::feed::courier::{Courier, LEAD, Signer, warn};
use crate::commands::feed::failure;
use crate::commands::feed::progress::Recipients;
use crate::commands::feed::queue::{Failure, Period, Progress, Receipt, Refusal};
use crate::commands::feed::store::Store;
use crate::model::due::now;
use crate::system::println;

/// The chain is read four times in a period, but at least this often.
const LONGEST_PAUSE_SECONDS: u64 = 15;

pub(super) struct Dispatcher {
    pub courier: Arc<Courier>,
    pub signer: Signer,
    pub network: NetworkFlags,
    /// The operators' URLs.
    pub operators: Vec<String>,
    pub recipients: Recipients,
    pub store: Mutex<Store>,
    pub arrived: Notify,
}

impl Dispatcher {
    /// Adds a message, which is on the disk when this succeeds.
    pub(super) fn accept(&self, receipt: Receipt, text: &str) -> anyhow::Result<Result<(), Refusal>> {
        let mut store = self.store.lock();
        let mut queue = store.queue().clone();
        let accepted = queue.accept(receipt, text, self.recipients.is_trigger);
        store.save(queue, &[])?;
        self.arrived.notify_one();
        Ok(accepted)
    }

    pub(super) async fn run(&self) -> ! {
        loop {
            while self.is_idle() {
                self.arrived.notified().await;
            }
            Box::pin(self.step()).await.unwrap_or_else(warn);
            if self.is_idle() {
                println!("no message is left in the queue");
            }
            tokio::select! {
                () = tokio::time::sleep(self.pause()) => {}
                () = self.arrived.notified() => {}
            }
        }
    }

    fn is_idle(&self) -> bool {
        self.store.lock().queue().len() == 0
    }

    /// The time until the next step, which must not miss the moment for signing the next period.
    fn pause(&self) -> Duration {
        let usual = (self.signer.period / 4).clamp(1, LONGEST_PAUSE_SECONDS);
        let left = self.latest().map_or(0, |(_, period)| period.until.saturating_sub(now() + LEAD));
        Duration::from_secs(if left == 0 { usual } else { usual.min(left) })
    }

    fn latest(&self) -> Option<(String, Period)> {
        self.store.lock().queue().latest().map(|(text, period)| (text.to_owned(), period.clone()))
    }

    async fn step(&self) -> anyhow::Result<()> {
        let covered = self.courier.covered_until().await?.max(self.signer.recorded());
        let network = self.network.open().await?;
        let _cache = Cache::open(&network);
        let since = self.store.lock().queue().periods().map(Period::beginning).min().unwrap_or(u64::MAX);
        let (mut progress, statuses) = self.recipients.read(&network, self.courier.feed(), since).await?;
        if self.store.lock().queue().settles_unexecuted(&progress) {
            progress.unnamed = self.recipients.read_unnamed(&network, self.courier.feed(), since).await?;
        }
        if progress.is_trigger && progress.workflows.is_empty() {
            warn(anyhow!("messages wait, because the feed triggers no workflow of the account: publish one"));
        }
        let failures = self.find_failures(&network, &progress, &statuses).await;
        self.decide(&progress, covered, failures)?;

        let Some((text, period)) = self.latest().filter(|(_, period)| period.until > now()) else { return Ok(()) };
        let value = self.signer.sign(&self.courier, text, period.from..period.until)?;
        if self.courier.open.lock().contains(&value) {
            return Ok(());
        }
        self.courier.deliver(&value).await
    }

    /// Lets the queue decide, and stores the result.
    fn decide(&self, progress: &Progress, covered: u64, failures: Vec<(WorkflowId, Failure)>) -> anyhow::Result<()> {
        let mut store = self.store.lock();
        let mut queue = store.queue().clone();
        for (workflow, failure) in failures {
            if let Failure::Fails(reason) = &failure {
                warn(anyhow!("workflow {workflow} fails on a message, which is not signed again for it: {reason}"));
            }
            queue.give_up(workflow, failure);
        }
        queue.skip_to(covered);
        let set_aside = queue.advance(progress, now() + LEAD, self.signer.period);
        for (path, message) in store.save(queue, &set_aside)?.iter().zip(&set_aside) {
            let reasons =
                message.not_executed.iter().map(|(workflow, reason)| format!(". Workflow {workflow}: {reason}"));
            warn(anyhow!("a message is set aside in {}{}", path.display(), String::from_iter(reasons)));
        }
        Ok(())
    }

    /// Tries the latest message for the workflows that have not executed it, while it applies.
    async fn find_failures(
        &self,
        network: &Network,
        progress: &Progress,
        statuses: &[WorkflowStatus],
    ) -> Vec<(WorkflowId, Failure)> {
        let mut failures = Vec::new();
        let Some((_, period)) = self.latest() else { return failures };
        let awaited = Vec::from_iter(period.awaited(progress).map(|workflow| workflow.id));
        let Some(url) = self.operator_with(&period).await else { return failures };
        for status in statuses.iter().filter(|status| awaited.contains(&status.found.id)) {
            let id = status.found.id;
            match Box::pin(failure::find(network, url, status, &period)).await {
                Ok(failure) => failures.extend(failure.map(|failure| (id, failure))),
                Err(obstacle) => warn(obstacle.context(format!("a message waits for workflow {id}"))),
            }
        }
        failures
    }

    /// An operator whose current value has this period.
    async fn operator_with(&self, period: &Period) -> Option<&str> {
        for url in &self.operators {
            // An error means that no value applies. `covered_until` has reported the operators that do not answer.
            let current = current_value(url, self.courier.feed(), self.courier.chain_id).await;
            if current.is_ok_and(|value| value.from == period.from) {
                return Some(url);
            }
        }
        None
    }
}
