//! The targets. Each module has the functions `examples` and `run`, and an entry in [`Target::ALL`].

mod config_layers;
mod core_batch;
mod core_keys;
mod core_split;
mod core_vote;
mod document;
mod evidence;
mod feed_values;
mod journal;
mod ledger_records;
mod node_answers;
mod p2p_messages;
mod revert_reasons;
mod sandbox_host;
mod sandbox_messages;
mod sandbox_reads;
mod sandbox_sdk;
mod sandbox_source;
mod stake_vote;
mod triggers;

/// A decoder or parser, with the properties that its results must have.
pub struct Target {
    /// The name of its module, and of its directory in `seeds/`.
    pub name: &'static str,
    /// Accepts any input, and panics only on a fault.
    pub run: fn(&[u8]),
    /// Returns valid inputs to start from.
    pub(crate) examples: fn() -> Vec<Vec<u8>>,
}

macro_rules! targets {
    ($($name:ident),* $(,)?) => {
        &[$(Target { name: stringify!($name), run: $name::run, examples: $name::examples }),*]
    };
}

impl Target {
    /// Writes the target's examples into its directory below `root`.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn write_seeds(&self, root: &std::path::Path) -> std::io::Result<()> {
        let directory = root.join(self.name);
        std::fs::create_dir_all(&directory)?;
        for (index, seed) in (self.examples)().into_iter().enumerate() {
            std::fs::write(directory.join(format!("{index:02}")), seed)?;
        }
        Ok(())
    }

    /// Every target, ordered by name.
    pub const ALL: &[Target] = targets![
        config_layers,
        core_batch,
        core_keys,
        core_split,
        core_vote,
        document,
        evidence,
        feed_values,
        journal,
        ledger_records,
        node_answers,
        p2p_messages,
        revert_reasons,
        sandbox_host,
        sandbox_messages,
        sandbox_reads,
        sandbox_sdk,
        sandbox_source,
        stake_vote,
        triggers,
    ];
}

#[cfg(test)]
mod tests {
    use std::panic::catch_unwind;
    use std::path::{Path, PathBuf};

    use alloy::primitives::keccak256;

    use super::Target;

    fn files(directory: &str) -> Vec<PathBuf> {
        let entries = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(directory));
        entries.into_iter().flatten().map(|entry| entry.unwrap().path()).collect()
    }

    fn assert_passes(target: &Target, input: &[u8]) {
        assert!(catch_unwind(|| (target.run)(input)).is_ok(), "{} fails on 0x{}", target.name, hex::encode(input));
    }

    /// `scripts/fuzz.sh` takes the names from the files.
    #[test]
    fn every_file_is_a_target() {
        let files = files("src/targets");
        let mut names: Vec<_> = files.iter().map(|file| file.file_stem().unwrap().to_str().unwrap()).collect();
        names.retain(|name| *name != "mod");
        names.sort_unstable();
        assert_eq!(names, Target::ALL.iter().map(|target| target.name).collect::<Vec<_>>());
    }

    #[test]
    fn every_target_passes_on_its_seeds() {
        for target in Target::ALL {
            let examples = (target.examples)();
            let stored = files(&format!("seeds/{}", target.name));
            assert!(examples.is_empty() || !stored.is_empty(), "{}: run scripts/fuzz.sh --seeds", target.name);
            for seed in stored.iter().map(|file| std::fs::read(file).unwrap()).chain(examples) {
                assert_passes(target, &seed);
                assert_passes(target, &seed[..seed.len() / 2]);
            }
        }
    }

    /// Also covers the targets that need no seeds.
    #[test]
    fn every_target_passes_on_noise() {
        for words in 0..64u8 {
            let noise: Vec<u8> = (0..words).flat_map(|word| keccak256([words, word]).0).collect();
            for target in Target::ALL {
                assert_passes(target, &noise);
            }
        }
    }
}
