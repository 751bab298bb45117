//! Runs calls on blocking threads. A thread continues with the next queued job, because waking a thread takes longer
//! than most calls.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

pub(super) struct Processors {
    /// Most threads.
    pub count: usize,
    work: Arc<Mutex<Work>>,
}

#[derive(Default)]
struct Work {
    /// One for each caller, and callers wait for theirs.
    jobs: VecDeque<Box<dyn FnOnce() + Send>>,
    threads: usize,
}

impl Processors {
    pub fn new(count: usize) -> Self {
        Self { count, work: Arc::default() }
    }

    /// A job's result; `None` if it panicked. A job whose caller has given up does not begin.
    pub async fn run<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        let (tell, result) = oneshot::channel();
        let has_room = {
            let mut work = lock(&self.work);
            work.jobs.push_back(Box::new(move || {
                if !tell.is_closed() {
                    drop(tell.send(job()));
                }
            }));
            let has_room = work.threads < self.count;
            work.threads += usize::from(has_room);
            has_room
        };
        if has_room {
            let work = self.work.clone();
            tokio::task::spawn_blocking(move || {
                while let Some(job) = next(&work) {
                    // The panic is printed, and its caller asks the node.
                    drop(catch_unwind(AssertUnwindSafe(job)));
                }
            });
        }
        result.await.ok()
    }
}

/// The next job of a thread. Without one, the thread no longer counts.
fn next(work: &Mutex<Work>) -> Option<Box<dyn FnOnce() + Send>> {
    let mut work = lock(work);
    let job = work.jobs.pop_front();
    work.threads -= usize::from(job.is_none());
    job
}

fn lock(work: &Mutex<Work>) -> MutexGuard<'_, Work> {
    // Jobs run outside of the lock, so no panic can leave a partial state.
    work.lock()
}

#[cfg(test)]
mod tests {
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
