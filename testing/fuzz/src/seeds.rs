//! Seeds: a few valid inputs for each target, made by the encoders themselves.

use std::path::Path;

use crate::Target;

impl Target {
    /// Writes the target's examples into its directory below `root`.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn write_seeds(&self, root: &Path) -> std::io::Result<()> {
        let directory = root.join(self.name);
        std::fs::create_dir_all(&directory)?;
        for (index, seed) in (self.examples)().into_iter().enumerate() {
            std::fs::write(directory.join(format!("{index:02}")), seed)?;
        }
        Ok(())
    }
}

/// The golden messages of a kind, valid and invalid ones.
pub(crate) fn golden(kind: &str) -> Vec<Vec<u8>> {
    let vectors: serde_json::Value =
        serde_json::from_str(include_str!("../../../crates/protocol/src/wire/vectors.json"))
            .expect("the protocol's tests read it");
    let messages = vectors["messages"].as_array().into_iter().flatten();
    messages
        .filter(|message| message["type"] == kind)
        .filter_map(|message| hex::decode(message["hex"].as_str()?.trim_start_matches("0x")).ok())
        .collect()
}
