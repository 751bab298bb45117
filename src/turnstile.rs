//! Lets callers wait for room in a queue that can only refuse them.

use std::time::Duration;

use ditto_core::stage::Deadline;
use tokio::sync::Mutex;

/// The pause between two tries. A run in the sandbox takes about as long.
const PAUSE: Duration = Duration::from_millis(1);

/// Those who were refused. Only the first of them tries again, so waiting costs the same for any number.
#[derive(Debug, Default)]
pub(crate) struct Turnstile(Mutex<()>);

impl Turnstile {
    /// The result of the first try that has one, or `None` if there is none in time.
    pub async fn enter<T>(&self, mut attempt: impl FnMut() -> Option<T>, until: Deadline) -> Option<T> {
        if let Some(entered) = attempt() {
            return Some(entered);
        }
        let trying = async {
            let _first = self.0.lock().await;
            loop {
                match attempt() {
                    Some(entered) => return entered,
                    None => tokio::time::sleep(PAUSE).await,
                }
            }
        };
        tokio::time::timeout(until.remaining().unwrap_or(Duration::MAX), trying).await.ok()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::future::join_all;

    use super::*;

    #[tokio::test]
    async fn those_who_are_refused_enter_in_their_order_and_only_one_keeps_trying() {
        let (turnstile, tries, entered) = (Turnstile::default(), Cell::new(0), Cell::new(0));
        let attempt = || {
            tries.set(tries.get() + 1);
            (tries.get() > 60).then(|| entered.replace(entered.get() + 1))
        };
        let all = join_all((0..20).map(|_| turnstile.enter(attempt, Deadline::none()))).await;
        assert!(all.into_iter().eq((0..20).map(Some)));
    }

    #[tokio::test]
    async fn waiting_ends_at_the_deadline() {
        assert_eq!(Turnstile::default().enter(|| None::<()>, Deadline::after(5 * PAUSE)).await, None);
    }
}
