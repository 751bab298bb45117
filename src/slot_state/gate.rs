//! Holds back the effects of work that is done before its slot begins.
//!
//! An operator may work on a slot as soon as it knows its pins. But nothing may be proposed, signed or remembered before
//! the slot has begun with these very pins: an operation would execute before it is due, or on a block that a
//! reorganisation has removed meanwhile.

use futures::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};

/// Lets a slot's effects through, at once or when the slot begins. The default is open.
#[derive(Default)]
pub struct Gate(Mutex<State>);

#[derive(Default)]
enum State {
    #[default]
    Open,
    /// The queued effects, in order: at most two for each occurrence of the slot.
    Shut(Vec<BoxFuture<'static, ()>>),
    /// The slot began with other pins, or not at all.
    Void,
}

impl std::fmt::Debug for Gate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Gate")
    }
}

impl Gate {
    /// The gate of a slot that has not begun.
    #[must_use]
    pub fn shut() -> Self {
        Self(Mutex::new(State::Shut(Vec::new())))
    }

    /// Runs an effect: now, when the gate opens, or never.
    pub async fn pass(&self, effect: impl Future<Output = ()> + Send + 'static) {
        match &mut *self.state() {
            State::Open => {}
            State::Shut(held) => return held.push(Box::pin(effect)),
            State::Void => return,
        }
        effect.await;
    }

    /// Runs the queued effects in order. Later effects do not overtake them.
    pub async fn open(&self) {
        loop {
            let waiting = {
                let mut state = self.state();
                let State::Shut(held) = &mut *state else { return };
                if held.is_empty() {
                    *state = State::Open;
                    return;
                }
                std::mem::take(held)
            };
            for effect in waiting {
                effect.await;
            }
        }
    }

    /// Drops the queued effects and all later ones. An open gate stays open.
    pub fn void(&self) {
        let mut state = self.state();
        if matches!(*state, State::Shut(_)) {
            *state = State::Void;
        }
    }

    /// Whether the slot's effects are dropped, which makes further work on it useless.
    #[must_use]
    pub fn is_void(&self) -> bool {
        matches!(*self.state(), State::Void)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[derive(Clone, Default)]
    struct Log(Arc<Mutex<Vec<u8>>>);

    impl Log {
        fn effect(&self, number: u8) -> impl Future<Output = ()> + use<> {
            let log = self.clone();
            async move { log.0.lock().push(number) }
        }

        fn seen(&self) -> Vec<u8> {
            self.0.lock().clone()
        }
    }

    #[tokio::test]
    async fn effects_wait_for_the_slot_and_keep_their_order() {
        let (gate, log) = (Arc::new(Gate::shut()), Log::default());
        let (opening, meanwhile) = (gate.clone(), log.effect(3));
        gate.pass(log.effect(1)).await;
        gate.pass(async move { opening.pass(meanwhile).await }).await;
        gate.pass(log.effect(2)).await;
        assert_eq!(log.seen(), [0; 0]);
        gate.open().await;
        gate.void();
        gate.pass(log.effect(4)).await;
        assert_eq!(log.seen(), [1, 2, 3, 4]);
    }

    #[tokio::test]
    async fn work_on_other_pins_has_no_effect() {
        let (gate, log) = (Gate::shut(), Log::default());
        gate.pass(log.effect(1)).await;
        gate.void();
        gate.open().await;
        gate.pass(log.effect(2)).await;
        assert!(gate.is_void() && log.seen().is_empty());
        assert_eq!(Arc::strong_count(&log.0), 1, "nothing is kept");
    }
}
