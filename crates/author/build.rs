//! Lists the files of the npm package `@ditto/workflow`, which `workflow new` copies into a project.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Directories, and their places in a project. `scripts/pack.sh` packs the same ones.
const SOURCES: [(&str, &str); 2] = [("../../workflows/sdk", "sdk"), ("../sandbox/src/sdk", "sdk/runtime")];

fn main() -> io::Result<()> {
    let mut entries = Vec::new();
    for (source, place) in SOURCES {
        println!("cargo::rerun-if-changed={source}");
        list(source, place, &mut entries)?;
    }
    entries.sort();
    let out = PathBuf::from(env::var("OUT_DIR").map_err(io::Error::other)?);
    fs::write(out.join("package.rs"), format!("&[\n{}]", entries.concat()))
}

fn list(source: &str, place: &str, entries: &mut Vec<String>) -> io::Result<()> {
    for entry in fs::read_dir(source)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        let (source, place) = (format!("{source}/{name}"), format!("{place}/{name}"));
        if name.starts_with('.') || name == "node_modules" {
            continue;
        }
        if Path::new(&source).is_dir() {
            list(&source, &place, entries)?;
        } else if [".js", ".ts", ".json", ".md"].iter().any(|ending| name.ends_with(ending)) {
            entries.push(format!(
                "({place:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/\", {source:?}))),\n"
            ));
        }
    }
    Ok(())
}
