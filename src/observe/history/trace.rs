//! `ditto-operator trace`: the history of an occurrence, as recorded by this operator.

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;

use super::{Line, directory, files};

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
        read(file, workflow, |line| {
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

/// Reads the complete lines that name a workflow; skips one that a crash cut off.
fn read(file: File, workflow: u64, mut take: impl FnMut(Line)) -> io::Result<()> {
    // Searching a line is much faster than parsing it.
    let name = format!("\"workflow\":{workflow},");
    let mut reader = BufReader::new(file);
    let mut bytes = Vec::new();
    loop {
        bytes.clear();
        if io::Read::take(&mut reader, MAX_LINE).read_until(b'\n', &mut bytes)? == 0 {
            return Ok(());
        }
        if let Ok(text) = str::from_utf8(&bytes)
            && text.contains(&name)
            && let Ok(line) = serde_json::from_str(text)
        {
            take(line);
        }
    }
}
