//! `ditto-operator trace`: the history of an occurrence, as recorded by this operator.

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::task::Occurrence;

use super::{Event, Line, directory, files};

/// Longest valid line.
const MAX_LINE: u64 = 65_536;

/// All recorded events of an occurrence, in chronological order. Without a slot: the workflow's latest occurrence.
///
/// # Errors
/// When the history cannot be read.
pub fn trace(state_dir: &Path, workflow: u64, slot: Option<Slot>) -> io::Result<Vec<Line>> {
    let mut found: Vec<Line> = Vec::new();
    for path in files(&directory(state_dir))? {
        // The writer may delete the oldest file during the read.
        let Ok(file) = File::open(&path) else { continue };
        read(file, |line| {
            let wanted = match slot {
                Some(slot) => line.occurrence() == Occurrence { workflow, slot },
                None => line.workflow == workflow && found.first().is_none_or(|first| line.slot >= first.slot),
            };
            if wanted {
                if found.first().is_some_and(|first| line.slot > first.slot) {
                    found.clear();
                }
                found.push(line);
            }
        })?;
    }
    found.sort_by_key(|line| line.at_ms);
    Ok(found)
}

/// Whether the lines include the end of the latest attempt, so that the chain need not be searched.
pub fn is_ended(lines: &[Line]) -> bool {
    let latest = lines.iter().map(|line| line.attempt).max();
    lines.iter().any(|line| Some(line.attempt) == latest && line.event.is_end())
}

/// Reads all complete lines; skips one that a crash cut off.
fn read(file: File, mut take: impl FnMut(Line)) -> io::Result<()> {
    let mut reader = BufReader::new(file);
    let mut bytes = Vec::new();
    loop {
        bytes.clear();
        if io::Read::take(&mut reader, MAX_LINE).read_until(b'\n', &mut bytes)? == 0 {
            return Ok(());
        }
        if let Ok(line) = serde_json::from_slice(&bytes) {
            take(line);
        }
    }
}

impl std::fmt::Display for Event {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Due { pin, code } => write!(f, "due         read at block {pin}, code {code}"),
            Self::Simulated { outcome, detail, wall_ms, reads, memory_bytes } => {
                let kib = memory_bytes / 1024;
                write!(f, "simulated   {outcome} after {wall_ms} ms, {reads} reads, {kib} KiB")?;
                if detail.is_empty() { Ok(()) } else { write!(f, ": {detail}") }
            }
            Self::Refused { why } => write!(f, "refused     {why}"),
            Self::Found { finding, detail } if detail.is_empty() => write!(f, "built       {finding}"),
            Self::Found { finding, detail } => write!(f, "built       {finding}: {detail}"),
            Self::Judged { performer, proposal, verdict, .. } => {
                write!(f, "judged      {verdict}; proposed by {performer} in {proposal}")
            }
            Self::Proposed { rank, operation } => write!(f, "proposed    by us, rank {rank}, operation {operation}"),
            Self::Certified { proposal, index, signers, block, transaction } => {
                let batch = BatchId { proposal: *proposal, index: *index };
                write!(f, "certified   batch {batch}, by {signers} operators; block {block}, transaction {transaction}")
            }
            Self::Rejected { reason, block, transaction, .. } => {
                write!(f, "rejected    {reason}; block {block}, transaction {transaction}")
            }
            Self::Executed { block, transaction, .. } => {
                write!(f, "executed    its calls went through; block {block}, transaction {transaction}")
            }
            Self::Reverted { reason, block, transaction, .. } => {
                write!(f, "executed    its calls reverted: {reason}; block {block}, transaction {transaction}")
            }
            Self::Expired => write!(f, "expired     the chain did not show it executed while it was valid"),
        }
    }
}
