//! Runs the target that `DITTO_FUZZ_TARGET` names under libFuzzer: `scripts/fuzz.sh`.
//!
//! With `DITTO_FUZZ_WRITE_SEEDS=DIRECTORY`, it writes the target's seeds there and exits.
#![no_main]

use std::path::Path;
use std::process::exit;
use std::sync::LazyLock;

use ditto_fuzz::Target;

static TARGET: LazyLock<&Target> = LazyLock::new(|| {
    let name = std::env::var("DITTO_FUZZ_TARGET").unwrap_or_default();
    Target::ALL.iter().find(|target| target.name == name).unwrap_or_else(|| {
        let names: Vec<_> = Target::ALL.iter().map(|target| target.name).collect();
        eprintln!("DITTO_FUZZ_TARGET is {name:?}, but must be one of: {}", names.join(", "));
        exit(2)
    })
});

fn start() {
    let target = *TARGET;
    let Some(root) = std::env::var_os("DITTO_FUZZ_WRITE_SEEDS") else { return };
    let root = Path::new(&root);
    if let Err(error) = target.write_seeds(root) {
        eprintln!("{}: {error}", root.display());
        exit(1);
    }
    exit(0);
}

libfuzzer_sys::fuzz_target!(init: start(), |data: &[u8]| (TARGET.run)(data));
