//! For how long a session is open, paused or ended.

use ditto_chain::bindings::validator_module::DittoValidatorModule::Session;
use ditto_host::terminal::WARNING;
use ditto_protocol::task::WorkflowId;

use crate::model::state::State;
use crate::model::units::date;
use crate::system::PROGRAM;

/// The latest time that a session can contain. A session that begins then is paused without an end.
pub(crate) const NEVER: u64 = (1 << 48) - 1;
/// A session that expires within this many seconds does not need to be closed.
pub(crate) const ENDS_SOON: u64 = 7_200;

/// A session at some time. All times are in Unix seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Opening {
    /// Open until this time; `None` if it does not end by itself.
    Open(Option<u64>),
    /// Paused until this time; `None` if only `workflow resume` ends the pause.
    Paused(Option<u64>),
    /// Ended at this time.
    Ended(u64),
}

impl Opening {
    /// The session's state at this time.
    #[must_use]
    pub(crate) fn of(session: &Session, now: u64) -> Self {
        let begin = session.validAfter.to::<u64>();
        let end = session.validUntil.to::<u64>();
        if end != 0 && now >= end {
            return Self::Ended(end);
        }
        if begin > now {
            // A session must begin before it ends, so a pause without a time lasts until the session's end.
            return Self::Paused((begin != NEVER && begin != end).then_some(begin));
        }
        Self::Open((end != 0).then_some(end))
    }

    /// Whether it still exists at a later time, unless it is closed.
    #[must_use]
    pub(crate) fn outlasts(self, time: u64) -> bool {
        match self {
            Self::Open(end) => end.is_none_or(|end| end > time),
            Self::Paused(_) => true,
            Self::Ended(_) => false,
        }
    }

    /// Whether something may execute under it, now or after a pause.
    #[must_use]
    pub(crate) fn goes_on(self) -> bool {
        !matches!(self, Self::Ended(_))
    }
}

/// Until when operators may act under a workflow's session, and which command ends that earlier.
#[must_use]
pub(crate) fn in_words(state: State, end: Option<u64>, (id, flags): (WorkflowId, &str)) -> String {
    let close = format!("`{PROGRAM} cancel {id}{flags}` closes it");
    match (state.is_over(), end) {
        (true, None) => format!(
            "{WARNING}still open without an end, although the workflow has ended{WARNING:#}: {close}, unless another workflow uses it"
        ),
        (true, Some(end)) => format!("open until {}; {close} earlier, unless another workflow uses it", date(end)),
        (false, None) => format!("open without an end; {close} with the workflow"),
        (false, Some(end)) => format!("open until {}; {close} with the workflow", date(end)),
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, B256, Uint};

    use super::*;

    #[test]
    fn indefinite_and_timed_pauses_are_distinguished() {
        let at = |begin: u64, end: u64| {
            let after = Uint::from(begin);
            let until = Uint::from(end);
            let key = Address::ZERO;
            let session = Session { sessionKey: key, validAfter: after, validUntil: until, policyHash: B256::ZERO };
            Opening::of(&session, 100)
        };
        assert_eq!([at(0, 0), at(100, 200)], [Opening::Open(None), Opening::Open(Some(200))]);
        assert_eq!([at(150, 0), at(150, 200)], [Opening::Paused(Some(150)); 2]);
        assert_eq!([at(NEVER, 0), at(200, 200)], [Opening::Paused(None); 2]);
        assert_eq!(at(0, 100), Opening::Ended(100));
        assert!(at(0, 0).outlasts(NEVER) && at(0, 200).outlasts(199) && !at(0, 200).outlasts(200));
    }

    #[test]
    fn the_suggested_command_closes_the_session() {
        let result_of = |state, end| in_words(state, end, (5, " --network x"));
        for (state, end) in [(State::Cancelled, Some(1_700)), (State::Active, Some(1_700)), (State::Expired, None)] {
            assert!(
                result_of(state, end).contains("`ditto-operator workflow cancel 5 --network x`"),
                "{state:?} {end:?}"
            );
        }
    }
}
