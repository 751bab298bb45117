//! Compares the editions of two announcements, and names the nodes that do not follow a moved one by themselves.

use ditto_core::onchain_config::Announced;
use ditto_protocol::clock::Slot;
use ditto_protocol::edition::edition_number;
use ditto_protocol::network::EditionStarts;

use crate::planner::Planner;
use crate::units::date;

/// An edition whose first slot differs between two announcements.
pub struct EditionChange {
    number: usize,
    pub before: Option<Slot>,
    pub after: Option<Slot>,
}

pub fn changes(old: &Announced, new: &Announced) -> impl Iterator<Item = EditionChange> {
    let new = EditionStarts::new(&new.network);
    let editions = EditionStarts::new(&old.network).iter().map(move |(edition, before)| EditionChange {
        number: edition_number(edition),
        before,
        after: new.get(edition),
    });
    editions.filter(|edition| edition.before != edition.after)
}

/// Adds a note for each edition that `new` moves or withdraws in the slot `now`.
pub fn note_moves(planner: &mut Planner, old: &Announced, new: &Announced, now: Slot) {
    for EditionChange { number, before, after } in changes(old, new) {
        let Some(before) = before else { continue };
        if before <= now {
            planner.note(format!("edition {number} has begun, and nodes stay in it"));
            continue;
        }
        let start = |slot| date(old.network.schedule().start_seconds(slot));
        let change = after.map_or_else(|| "is withdrawn".to_owned(), |after| format!("moves to {}", start(after)));
        // These keep the slots that were announced when they started. Later releases follow a move.
        let released = match number {
            ..=4 => ". Also restart every node of release 0.4 or older, and every aggregator of 1.0.0-rc.1",
            5 => ". Also restart every aggregator of release 1.0.0-rc.1",
            _ => "",
        };
        planner.note(format!(
            "edition {number} {change}. Once that is announced, and before {}, remove \
             `network.edition_{number}_from` from any node's own configuration, and restart that node{released}",
            start(after.map_or(before, |after| after.min(before)))
        ));
    }
}
