//! Writes steps as batches for Safe's Transaction Builder.

use std::path::{Path, PathBuf};

use alloy::primitives::Address;
use ditto_tx::safe::Batch;
use serde::Serialize;

use crate::error::{Error, Result};
use crate::expiry::GUARD;
use crate::plan::Step;

/// A batch is one transaction. These leave the Safe room below 2^24 gas (EIP-7825) and a mempool's 128 KiB.
const MAX_GAS: u64 = 12_000_000;
const MAX_BYTES: usize = 100 * 1024;

#[derive(Debug, Serialize)]
pub struct SafeFile {
    pub path: PathBuf,
    pub chain: u64,
    /// `None` if any Safe may execute it.
    pub sender: Option<Address>,
    #[serde(skip)]
    steps: Vec<Step>,
}

impl SafeFile {
    fn accepts(&self, group: &[Step]) -> bool {
        let steps = || self.steps.iter().chain(group);
        self.sender.zip(group[0].sender).is_none_or(|(own, other)| own == other)
            && steps().map(|step| step.gas).sum::<u64>() <= MAX_GAS
            && steps().map(|step| step.data.len()).sum::<usize>() <= MAX_BYTES
    }
}

/// Writes `path`. Another chain, another sender or a full batch begins a further file, such as `batch-2.json`.
pub fn write(steps: &[Step], path: &Path) -> Result<Vec<SafeFile>> {
    let mut files: Vec<SafeFile> = Vec::new();
    for group in steps.chunk_by(|step, _| step.what == GUARD) {
        let step = &group[0];
        if let Some(file) = files.iter_mut().rfind(|file| file.chain == step.chain).filter(|file| file.accepts(group)) {
            file.sender = file.sender.or(step.sender);
            file.steps.extend_from_slice(group);
            continue;
        }
        let numbered = format!("{}-{}.json", path.file_stem().unwrap_or_default().display(), files.len() + 1);
        let path = if files.is_empty() { path.to_owned() } else { path.with_file_name(numbered) };
        files.push(SafeFile { path, chain: step.chain, sender: step.sender, steps: group.to_vec() });
    }
    for (number, file) in (1..).zip(&files) {
        let calls: Vec<_> = file.steps.iter().map(Step::intent).collect();
        let name = format!("Ditto governance, batch {number} of {}", files.len());
        let batch = Batch { chain: file.chain, safe: file.sender.unwrap_or_default(), name: &name, calls: &calls };
        batch.write(&file.path).map_err(Error::file(&file.path))?;
    }
    Ok(files)
}
