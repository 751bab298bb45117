//! Checks and explains changes of the editions' first slots, above all the hard fork to this release's edition.

use ditto_announcement::{NOTICE_SECONDS, NOTICE_SLOTS, earliest_edition_start};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::edition::{EDITION, EditionStarts};

use crate::error::{Error, Result, require};
use crate::planner::Planner;
use crate::units::date;

/// An edition whose first slot differs between two announcements.
pub struct EditionChange {
    edition: u32,
    pub before: Option<Slot>,
    pub after: Option<Slot>,
}

impl EditionChange {
    /// The edition's first slot, if that is new or earlier than before.
    fn advanced_to(&self) -> Option<Slot> {
        self.after.filter(|after| self.before.is_none_or(|before| *after < before))
    }
}

pub fn changes(old: EditionStarts, new: EditionStarts) -> impl Iterator<Item = EditionChange> {
    let editions = old.iter().map(move |(edition, before)| EditionChange { edition, before, after: new.get(edition) });
    editions.filter(|change| change.before != change.after)
}

/// The first slot of this release's edition, if `new` announces it or moves it forward.
fn advanced_fork(old: EditionStarts, new: EditionStarts) -> Option<Slot> {
    changes(old, new).find(|change| change.edition == EDITION)?.advanced_to()
}

fn key(edition: u32) -> String {
    format!("network.{}", EditionStarts::key(edition))
}

/// The keys that a network lacks for this release's edition, as a list for a message; `None` if it lacks none.
pub fn missing_keys(starts: EditionStarts) -> Option<String> {
    let missing = starts.iter().filter(|(edition, from)| *edition <= EDITION && from.is_none());
    let keys: Vec<String> = missing.map(|(edition, _)| format!("`{}`", key(edition))).collect();
    (!keys.is_empty()).then(|| keys.join(", "))
}

/// Refuses a first announcement whose network this release can never serve.
pub fn check_founding(starts: EditionStarts) -> Result<()> {
    if let Some(keys) = missing_keys(starts) {
        return Err(Error::invalid(key(EDITION), format!("this release serves only edition {EDITION}; set {keys}")));
    }
    check_served(EditionStarts::default(), starts)
}

/// Refuses to announce editions that this release cannot serve.
pub fn check_served(old: EditionStarts, new: EditionStarts) -> Result<()> {
    for EditionChange { edition, .. } in changes(old, new).filter(|change| change.advanced_to().is_some()) {
        require!(
            edition <= EDITION,
            key(edition),
            "this release has the rules of edition {EDITION}; announce a later one with the release that has its rules"
        );
        require!(
            new.get(EDITION).is_some(),
            key(edition),
            "this release serves only edition {EDITION}; also set {}",
            missing_keys(new).unwrap_or_default()
        );
    }
    Ok(())
}

/// Refuses a fork that lacks the notice, if it is announced at the Unix time `now`.
pub fn check_notice(old: EditionStarts, new: EditionStarts, slots: SlotSchedule, now: u64) -> Result<()> {
    let Some(from) = advanced_fork(old, new) else { return Ok(()) };
    // The notice begins only when the transaction is mined.
    let earliest = earliest_edition_start(slots, now).saturating_add(NOTICE_SLOTS);
    require!(
        from >= earliest,
        key(EDITION),
        "the fork raises the prices of existing workflows, so their owners get seven days of notice. The earliest slot is \
         {earliest}, at {}; add the time until `apply` is mined",
        date(slots.start_seconds(earliest))
    );
    Ok(())
}

/// The last Unix time at which announcing `new` gives the fork its notice; `None` if it needs none.
pub fn notice_deadline(old: EditionStarts, new: EditionStarts, slots: SlotSchedule) -> Option<u64> {
    advanced_fork(old, new).map(|from| slots.start_seconds(from).saturating_sub(NOTICE_SECONDS))
}

/// Adds notes on what operators must do about the editions that `new` announces, moves or withdraws in the slot `now`.
pub fn note_changes(planner: &mut Planner, old: EditionStarts, new: EditionStarts, slots: SlotSchedule, now: Slot) {
    for change in changes(old, new) {
        if change.before.is_some_and(|before| before <= now) {
            planner.note(format!("edition {} has begun, and nodes stay in it", change.edition));
            continue;
        }
        note_move(planner, &change, slots);
        if change.edition == EDITION && change.after.is_none_or(|after| after > now) {
            note_timer(planner, &change, slots);
        }
    }
}

/// Names the nodes that do not follow a moved edition by themselves.
fn note_move(planner: &mut Planner, change: &EditionChange, slots: SlotSchedule) {
    let EditionChange { edition, before: Some(before), after } = *change else { return };
    let start = |slot| date(slots.start_seconds(slot));
    let what = after.map_or_else(|| "is withdrawn".to_owned(), |after| format!("moves to {}", start(after)));
    let old_nodes = if edition < EDITION {
        ". Also restart every node of release 1.0.0-rc.1 or older, which may keep the slot that it read at its start"
    } else {
        ""
    };
    planner.note(format!(
        "edition {edition} {what}. Once that is announced, and before {}, remove `{}` from any node's own configuration, \
         and restart that node{old_nodes}",
        start(after.map_or(before, |after| after.min(before))),
        key(edition)
    ));
}

/// Nodes of this release work only from the fork on, and older ones only until then, so all are upgraded at its time.
fn note_timer(planner: &mut Planner, fork: &EditionChange, slots: SlotSchedule) {
    if fork.before.is_some() {
        planner.note("every operator, worker and aggregator must stop the timer for the fork's previous time");
    }
    if let Some(slot) = fork.after {
        let time = slots.start_seconds(slot);
        planner.note(format!(
            "the fork to edition {EDITION} is in slot {slot}, at {}. Every operator, worker and aggregator must install this \
             release at that time, by a timer with the package's absolute path as FILE: \
             `systemd-run --on-calendar=@{time} apt-get install -y FILE`",
            date(time)
        ));
    }
}
