//! The fuzz crate (`testing/fuzz/`) includes files of this repository by path, but no test compiles it. This test fails
//! when such a file imports something that the fuzz crate lacks.
#![allow(clippy::unwrap_used)]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

/// The names directly below `module` that a file imports, without those of its tests.
fn named<'a>(source: &'a str, module: &str) -> Vec<&'a str> {
    let code = source.split("#[cfg(test)]").next().unwrap();
    let imports = code.split("\nuse ").skip(1).filter_map(|rest| rest.split(';').next()?.strip_prefix(module));
    let parts = imports.flat_map(|path| {
        let mut depth = 0;
        path.strip_prefix('{').unwrap_or(path).split(move |letter: char| {
            depth += i32::from(letter == '{') - i32::from(letter == '}');
            letter == ',' && depth == 0
        })
    });
    parts.filter_map(|part| words(part).next()).collect()
}

/// The modules that a file declares, and the names that it imports.
fn known(text: &str) -> BTreeSet<&str> {
    let lines = text.lines().filter(|line| !line.starts_with("//") && (line.contains("mod ") || line.contains("use ")));
    lines.flat_map(words).collect()
}

/// A file, and the adjacent files that are its modules.
fn with_its_modules(file: &Path) -> Vec<PathBuf> {
    if !file.ends_with("mod.rs") {
        return vec![file.to_owned()];
    }
    let beside = fs::read_dir(file.parent().unwrap()).unwrap().map(|entry| entry.unwrap().path());
    beside.filter(|path| path.extension().is_some_and(|end| end == "rs")).collect()
}

#[test]
fn what_the_fuzz_crate_includes_finds_there_what_it_names() {
    let fuzz = Path::new(env!("CARGO_MANIFEST_DIR")).join("testing/fuzz/src");
    let root = fs::read_to_string(fuzz.join("lib.rs")).unwrap();
    let (mut found, mut missing) = (0, Vec::new());
    for entry in fs::read_dir(&fuzz).unwrap() {
        // Skip directories of targets, which include nothing.
        let Ok(text) = fs::read_to_string(entry.unwrap().path()) else { continue };
        for path in text.split("#[path = \"").skip(1).map(|rest| fuzz.join(rest.split('"').next().unwrap())) {
            for file in with_its_modules(&path) {
                let source = fs::read_to_string(&file).unwrap();
                let mut places = vec![("crate::", known(&root)), ("ditto_sandbox::", known(&root))];
                if file == path {
                    places.push(("super::", known(&text)));
                }
                for (module, known) in places {
                    for name in named(&source, module) {
                        found += 1;
                        if !known.contains(name) {
                            missing.push(format!("{}: {module}{name}", file.display()));
                        }
                    }
                }
            }
        }
    }
    assert_eq!(missing, [""; 0], "testing/fuzz/src must include or import these files");
    assert!(found > 20, "only {found} names were found");
}
