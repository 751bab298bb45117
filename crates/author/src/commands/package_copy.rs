//! Copies the package `@ditto/workflow` into a new project. The program contains its sources. Its built engine is installed
//! beside the program, because `cargo build` cannot make it.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::system;

/// The files of the package `@ditto/workflow`, under `sdk/`. `build.rs` lists them.
const PACKAGE: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/package.rs"));
/// The built package, from the program's directory: in the Debian package, in `target/`, and beside a copied program.
const PLACES: [&str; 3] = ["../share/ditto-operator", "../npm", "."];
/// The directory that `scripts/pack.sh` fills.
const BUILT: &str = "sdk/engine/built";

pub(super) fn write(project: &Path) -> io::Result<()> {
    for (file, content) in PACKAGE {
        system::write(&project.join(file), content)?;
    }
    let program = std::env::current_exe().unwrap_or_default();
    let Some(installed) = installed(&program) else {
        // Without a built engine, the copy of the package calls this program.
        return system::write(&project.join("sdk/engine/.program"), program.as_os_str().as_encoded_bytes());
    };
    for entry in fs::read_dir(installed.join(BUILT))? {
        let entry = entry?;
        fs::write(project.join(BUILT).join(entry.file_name()), fs::read(entry.path())?)?;
    }
    Ok(())
}

/// The place of a built package whose engine has this program's JavaScript.
fn installed(program: &Path) -> Option<PathBuf> {
    let dir = program.parent()?;
    let checkout = cfg_select! {
        debug_assertions => Some(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/npm")),
        _ => None,
    };
    PLACES.iter().map(|place| dir.join(place)).chain(checkout).find(|place| {
        let mut engine =
            PACKAGE.iter().filter(|(file, _)| file.starts_with("sdk/engine/") || *file == "sdk/package.json");
        engine.all(|(file, source)| {
            // Only the built files differ from their sources.
            fs::read_to_string(place.join(file)).is_ok_and(|found| (found != *source) == file.starts_with(BUILT))
        })
    })
}
