//! Polls until something holds. The limit only ends a test that would hang, so no test depends on the machine's speed.

use std::time::{Duration, Instant};

use ditto_fixtures::PATIENCE;

/// The pause before the next poll. It grows, so that short waits end soon and long ones cost little.
fn pause(start: Instant) -> Option<Duration> {
    let waited = start.elapsed();
    (waited < PATIENCE).then(|| (waited / 20).clamp(Duration::from_millis(1), Duration::from_millis(500)))
}

/// Returns `None` if `poll` has no value in time, for a caller that has more to say about it.
pub async fn within_patience<T>(mut poll: impl AsyncFnMut() -> Option<T>) -> Option<T> {
    let start = Instant::now();
    loop {
        if let Some(value) = poll().await {
            return Some(value);
        }
        tokio::time::sleep(pause(start)?).await;
    }
}

pub async fn eventually(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let held = within_patience(async || holds().await.then_some(())).await;
    assert!(held.is_some(), "timed out waiting: {what}");
}

/// The first value of `poll`, for a test without a runtime.
pub fn blocking<T>(what: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(value) = poll() {
            return value;
        }
        std::thread::sleep(pause(start).unwrap_or_else(|| panic!("timed out waiting: {what}")));
    }
}
