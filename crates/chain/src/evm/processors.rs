//! Runs calls on a rayon pool, so that they neither block the runtime nor wait for signature checks.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::OnceLock;

use rayon::{ThreadPool, ThreadPoolBuilder};
use tokio::sync::oneshot;

pub(super) struct Processors {
    /// The number of threads.
    pub count: usize,
    /// Started with the first call, because many clients never run one. `None` if the system refuses the threads.
    pool: OnceLock<Option<ThreadPool>>,
}

impl Processors {
    pub(crate) fn new(count: usize) -> Self {
        Self { count, pool: OnceLock::new() }
    }

    /// A job's result; `None` if it panicked or there are no threads, and the caller then asks the node.
    ///
    /// A job whose caller has given up does not begin. Each caller waits for its job, which bounds the pool's queue.
    pub(crate) async fn run<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        if !ditto_daemon::threads::enabled() {
            return Some(job());
        }
        let start = || {
            let pool = ThreadPoolBuilder::new().num_threads(self.count).thread_name(|index| format!("evm-{index}"));
            pool.build().inspect_err(|error| tracing::warn!(%error, "cannot start the EVM's threads")).ok()
        };
        let (sender, result) = oneshot::channel();
        self.pool.get_or_init(start).as_ref()?.spawn_fifo(move || {
            // Rayon would abort the process after a panic.
            if !sender.is_closed()
                && let Ok(output) = catch_unwind(AssertUnwindSafe(job))
            {
                drop(sender.send(output));
            }
        });
        result.await.ok()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures::future::join_all;

    use super::*;

    #[tokio::test]
    async fn every_job_ends_on_few_threads_even_after_a_panic() {
        let (processors, running) = (Processors::new(2), Arc::new(AtomicUsize::new(0)));
        let job = |number: usize| {
            let running = running.clone();
            processors.run(move || {
                assert!(!number.is_multiple_of(10));
                let beside = running.fetch_add(1, Ordering::SeqCst);
                std::thread::yield_now();
                running.fetch_sub(1, Ordering::SeqCst);
                (number, beside < 2)
            })
        };
        let expected: Vec<_> =
            (0..40_usize).map(|number| (!number.is_multiple_of(10)).then_some((number, true))).collect();
        assert_eq!(join_all((0..40).map(job)).await, expected);
    }
}
