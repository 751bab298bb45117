//! Work that a workflow has given up, and how that is put into words.

use std::fmt;

use ditto_evaluator::{Code, Diagnostic};
use ditto_host::counted;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Event;
use serde::ser::SerializeStruct;
use serde::{Serialize, Serializer};

use crate::chain::items::Run;
use crate::model::units::{date, timestamp};
use crate::status::open_items::{Naming, OpenList};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Loss {
    pub what: Lost,
    pub count: usize,
    /// The time of the first one, in Unix seconds.
    pub from: u64,
    /// The keys of the items that were not handled, if they are known.
    pub items: Vec<String>,
    /// Whether nothing may be lost: the script may ignore the events, or the endpoint does not show the outcome.
    pub is_uncertain: bool,
    /// Why `items` is empty, or may be wrong.
    pub naming_note: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Lost {
    /// The items that a run did not handle.
    Items(Remedy),
    /// Due times without a run, in Unix seconds.
    DueTimes(Vec<u64>, Remedy),
    /// Expired events. `list` is what the script had returned for the first of them, if that was partly executed.
    Events { expired: Vec<Event>, list: Option<OpenList> },
}

/// What `workflow retry` can do for a due time of a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Remedy {
    None,
    PayItems(WorkflowId, u64),
    PayRows(WorkflowId, u64),
    Settle(WorkflowId, u64),
}

impl From<&Run> for Remedy {
    fn from(run: &Run) -> Self {
        if run.needs_script {
            Self::PayItems(run.version, run.due)
        } else if run.is_bare() {
            Self::None
        } else if run.is_sheet {
            Self::PayRows(run.version, run.due)
        } else {
            Self::Settle(run.version, run.due)
        }
    }
}

/// A further sentence, or nothing.
impl fmt::Display for Remedy {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let retry = |id, due| format!("workflow retry {id} --due {}", timestamp(due));
        let by_hand = "records a payment by hand";
        match *self {
            Self::None => Ok(()),
            Self::PayItems(id, due) => {
                write!(out, ". `{}` pays the items of that due time, and with `--settled` {by_hand}", retry(id, due))
            }
            Self::PayRows(id, due) => {
                write!(out, ". `{}` pays its unpaid rows, and with `--settled` {by_hand}", retry(id, due))
            }
            Self::Settle(id, due) => write!(out, ". `{} --settled` {by_hand}", retry(id, due)),
        }
    }
}

impl Loss {
    pub(crate) fn new(what: Lost, count: usize, from: u64) -> Self {
        Self { what, count, from, items: Vec::new(), is_uncertain: false, naming_note: None }
    }

    /// Its stable name in JSON.
    pub(crate) fn code(&self) -> &'static str {
        match self.what {
            Lost::Items(_) => "items",
            Lost::DueTimes(..) => "due_times",
            Lost::Events { .. } => "events",
        }
    }

    pub(crate) fn due_times(&self) -> &[u64] {
        if let Lost::DueTimes(times, _) = &self.what { times } else { &[] }
    }

    /// The events for which nothing was executed, as `chain:block:index`.
    pub(crate) fn event_keys(&self) -> Vec<String> {
        let Lost::Events { expired, list } = &self.what else { return Vec::new() };
        let unlisted = expired.iter().filter(|event| list.as_ref().is_none_or(|list| !list.events.contains(event)));
        unlisted.map(|event| ditto_evaluator::Key::from_event(event).to_string()).collect()
    }

    pub(crate) fn diagnostic(&self) -> Diagnostic {
        Code::GivenUp
            .warning(self.to_string())
            .with("what", self.code())
            .with("count", self.count)
            .with("from", self.from)
            .with("uncertain", self.is_uncertain)
    }
}

/// Why a loss's items have no names, or may have wrong ones.
pub(super) fn naming_note(named: &Naming) -> Option<String> {
    let from_present = "The keys are from the script's present list, which may have changed since";
    match named {
        Err(unnamed) => Some(unnamed.to_string()),
        Ok(open) => open.is_from_present.then(|| from_present.to_owned()),
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let from = date(self.from);
        let items = counted(self.count, "item");
        match &self.what {
            Lost::Items(_) if self.is_uncertain => {
                write!(out, "the run that was due at {from} left {items}, which may have been paid since")?;
            }
            Lost::Items(remedy) => {
                write!(out, "the run that was due at {from} ended with {items} that it had not handled{remedy}")?;
            }
            Lost::DueTimes(_, remedy) => {
                write!(out, "{} passed without a run, the first at {from}{remedy}", counted(self.count, "due time"))?;
            }
            Lost::Events { expired, list } => {
                let place = |event: &Event| format!("block {} of chain {}", event.block_number, event.chain_id);
                let [first, last] = [expired.first(), expired.last()].map(|event| event.map_or_default(place));
                write!(out, "{} expired without a run, from {from} ({first}) to {last}", counted(self.count, "event"))?;
                if let Some(list) = list {
                    write!(
                        out,
                        ". Some are paid: the list for the first {} was executed except for {}. Check `workflow status --csv \
                         FILE` before you pay any by hand",
                        list.events.len(),
                        counted(list.open as usize, "item")
                    )?;
                }
                if self.is_uncertain {
                    write!(out, ". The script was not run, and may have had nothing to do for them")?;
                }
            }
        }
        self.naming_note.iter().try_for_each(|note| write!(out, ". {note}"))
    }
}

impl Serialize for Loss {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("Loss", 8)?;
        fields.serialize_field("code", self.code())?;
        fields.serialize_field("count", &self.count)?;
        fields.serialize_field("from", &self.from)?;
        fields.serialize_field("text", &self.to_string())?;
        fields.serialize_field("items", &self.items)?;
        fields.serialize_field("events", &self.event_keys())?;
        fields.serialize_field("due_times", self.due_times())?;
        fields.serialize_field("uncertain", &self.is_uncertain)?;
        fields.end()
    }
}

#[cfg(test)]
mod tests {
    use ditto_chain::RpcError;

    use super::*;
    use crate::chain::read_error::ReadError;

    #[test]
    fn a_failed_request_is_named_as_the_reason_for_unnamed_items() {
        let note = naming_note(&Err(anyhow::Error::from(ReadError::from(RpcError::Late { chain: 1 })).into()))
            .unwrap_or_default();
        assert!(note.ends_with("the search for them failed (the request waited too long)"), "{note}");
        let note = naming_note(&Err(anyhow::Error::from(ReadError::PrunedLogs).into())).unwrap_or_default();
        assert!(note.ends_with("the search for them failed (the endpoint has pruned the logs)"), "{note}");
    }
}
