//! Seeds: a few valid inputs for each target, made by the encoders themselves.

use std::path::PathBuf;

/// Directory for the seeds; `scripts/fuzz.sh --seeds` sets it.
const WRITE: &str = "DITTO_FUZZ_WRITE_SEEDS";

/// Every target calls this first. If seeds are requested, writes the target's seeds and ends the process.
pub fn seeds(target: &str, make: impl FnOnce() -> Vec<Vec<u8>>) {
    let Some(directory) = std::env::var_os(WRITE).map(|root| PathBuf::from(root).join(target)) else { return };
    let write = || -> std::io::Result<()> {
        std::fs::create_dir_all(&directory)?;
        for (index, seed) in make().into_iter().enumerate() {
            std::fs::write(directory.join(format!("{index:02}")), seed)?;
        }
        Ok(())
    };
    if let Err(error) = write() {
        eprintln!("{}: {error}", directory.display());
        std::process::exit(1);
    }
    std::process::exit(0);
}

/// The golden messages of a kind, valid and invalid ones.
pub fn golden(kind: &str) -> Vec<Vec<u8>> {
    let vectors: serde_json::Value =
        serde_json::from_str(include_str!("../../../crates/protocol/src/wire/vectors.json")).expect("the core's tests read it");
    let messages = vectors["messages"].as_array().into_iter().flatten();
    messages
        .filter(|message| message["type"] == kind)
        .filter_map(|message| hex::decode(message["hex"].as_str()?.trim_start_matches("0x")).ok())
        .collect()
}
