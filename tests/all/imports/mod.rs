//! A module or a file can be read alone only if imports form no cycle.
//!
//! Reads every path in the sources: `use` items, and paths such as `crate::clock::Slot` in code. Tests do not count.

mod paths;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::path::Path;

use paths::{paths, tokens};

/// The directories of the workspace's crates.
fn crates(root: &Path) -> Vec<String> {
    let below = |group: &'static str| {
        let entries = fs::read_dir(root.join(group)).unwrap();
        entries.map(move |entry| format!("{group}/{}", entry.unwrap().file_name().display()))
    };
    [".".to_owned(), "aggregator".to_owned(), "network".to_owned()]
        .into_iter()
        .chain(below("crates"))
        .chain(below("testing"))
        .filter(|name| root.join(name).join("src").is_dir())
        .collect()
}

#[test]
fn imports_form_no_cycle() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let crates = crates(root);
    assert!(crates.len() > 6, "{crates:?}");
    let cycles: Vec<String> = crates
        .iter()
        .flat_map(|name| {
            let mut files = Vec::new();
            sources(&root.join(name).join("src"), &mut Vec::new(), &mut files);
            assert!(!files.is_empty(), "{name} has no sources");
            [cycles(&imports(&files)), cycles(&file_imports(&files))]
                .concat()
                .into_iter()
                .map(move |cycle| format!("{name}:\n{cycle}"))
        })
        .collect();
    assert!(cycles.is_empty(), "these modules import each other in a cycle:\n\n{}", cycles.join("\n"));
}

/// The operator's stages. They know the items that they hand to each other, and not each other.
const STAGES: [&str; 7] = ["values", "plan", "simulate", "build", "propose", "attest", "stake"];

#[test]
fn no_stage_imports_another() {
    let mut files = Vec::new();
    sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &mut Vec::new(), &mut files);
    let found = imports(&files);
    for stage in STAGES {
        let others = found[stage].iter().filter(|import| STAGES.contains(&import.to.as_str()));
        assert_eq!(others.map(|import| import.location.as_str()).collect::<Vec<_>>(), [""; 0], "in the stage {stage}");
    }
}

/// The operator's modules below the pipeline, lowest first.
const BELOW_PIPELINE: [&str; 4] = ["slot_state", "index", "due", "scheduler"];

#[test]
fn the_scheduler_and_the_indexes_import_downwards() {
    let mut files = Vec::new();
    sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &mut Vec::new(), &mut files);
    let files = without_tests(&files);
    let mut upwards = Vec::new();
    for (level, name) in BELOW_PIPELINE.into_iter().enumerate() {
        let own: Vec<_> = files.iter().filter(|file| file.module.first().is_some_and(|top| top == name)).collect();
        assert!(!own.is_empty(), "{name} has no sources");
        let is_above = |top: &String| top == "pipeline" || BELOW_PIPELINE[level + 1..].contains(&top.as_str());
        for file in own {
            for (path, _, line) in paths(&file.text, &file.module, "crate") {
                if path.first().is_some_and(is_above) {
                    upwards.push(format!("{}:{line}: {}", file.name, path.join("::")));
                }
            }
        }
    }
    assert_eq!(upwards, [""; 0]);
}

/// The layers of `ditto-author`, lowest first.
const LAYERS: [&[&str]; 10] = [
    &["system"],
    &["model"],
    &["chain"],
    &["lint"],
    &["dry_run"],
    &["status"],
    &["vaults"],
    &["send"],
    &["npm", "anvil"],
    &["commands", "author_api"],
];

/// The sources of a crate in `crates/`.
fn sources_of(name: &str) -> Vec<Source> {
    let mut files = Vec::new();
    sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("crates").join(name).join("src"), &mut Vec::new(), &mut files);
    files
}

#[test]
fn the_authors_layers_import_downwards_and_only_commands_print() {
    let files = sources_of("author");
    let layer = |name: &str| LAYERS.iter().position(|layer| layer.contains(&name));
    let found = imports(&files);
    assert_eq!(found.keys().filter(|name| layer(name).is_none()).collect::<Vec<_>>(), [""; 0]);
    let upwards = found.iter().flat_map(|(name, imports)| {
        imports.iter().filter(move |import| layer(&import.to).is_none_or(|to| Some(to) > layer(name)))
    });
    assert_eq!(upwards.map(|import| import.location.as_str()).collect::<Vec<_>>(), [""; 0]);

    let prints = |file: &&Source| tokens(&file.text).iter().any(|(word, _)| PRINTS.contains(word));
    // `system` defines how the commands print.
    let is_below = |file: &&Source| file.module.first().is_some_and(|top| top != "commands" && top != "system");
    let below = without_tests(&files).into_iter().filter(is_below);
    assert_eq!(below.filter(prints).map(|file| file.name.as_str()).collect::<Vec<_>>(), [""; 0]);
}

/// The crates that the npm package's module contains.
const PORTABLE: [&str; 13] = [
    "host",
    "protocol",
    "chain",
    "keys",
    "config",
    "announcement",
    "tx",
    "executor",
    "sandbox-api",
    "workflow",
    "evaluator",
    "author",
    "author-wasm",
];

#[test]
fn portable_crates_do_not_take_unix_for_native() {
    let files: Vec<Source> = PORTABLE.into_iter().flat_map(sources_of).collect();
    assert_eq!(mentions(&files, &["unix"]), [""; 0], "write `not(target_family = \"wasm\")`");
}

/// The modules of `ditto-author` outside `system` that differ between the native program and WebAssembly.
const SELECTING_A_TARGET: [&str; 6] = [
    // The crate's root.
    "",
    "chain::http",
    "commands",
    "dry_run",
    "dry_run::log_notes",
    "vaults::forecast",
];

#[test]
fn only_system_and_the_listed_authors_modules_select_a_target() {
    let mut files = sources_of("author");
    let has_path = |file: &&Source| file.text.contains("#[path") || file.text.contains(", path = ");
    assert_eq!(files.iter().filter(has_path).map(|file| file.name.as_str()).collect::<Vec<_>>(), [""; 0]);

    files.retain(|file| file.module != ["system"] && !SELECTING_A_TARGET.contains(&file.module.join("::").as_str()));
    let found = mentions(&files, &["target_family", "target_arch", "target_os"]);
    assert_eq!(found, [""; 0], "put the difference into `system`");
}

/// The places where one of these conditions of `cfg` occurs. A part of a path or a method's name does not count.
fn mentions(files: &[Source], conditions: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for file in files {
        for pair in tokens(&file.text).windows(2) {
            let (word, line) = pair[1];
            if conditions.contains(&word) && !["::", "."].contains(&pair[0].0) {
                found.push(format!("{}:{line}", file.name));
            }
        }
    }
    found
}

#[test]
fn a_condition_is_found_in_every_form() {
    let text = "use std::os::unix::fs; // unix\n#[cfg(not(unix))]\nfn f() { cfg!(unix);\ncfg_select! { unix => 1 } }";
    let file = Source { name: "a.rs".to_owned(), module: Vec::new(), text: text.to_owned() };
    assert_eq!(mentions(&[file], &["unix"]), ["a.rs:2", "a.rs:3", "a.rs:4"]);
}

const PRINTS: [&str; 4] = ["print", "println", "eprint", "eprintln"];
const DEFINES: [&str; 8] = ["fn", "struct", "enum", "const", "static", "type", "trait", "mod"];

/// A source file.
struct Source {
    name: String,
    /// Its module's path.
    module: Vec<String>,
    text: String,
}

/// An import of another top-level module.
struct Import {
    to: String,
    location: String,
}

/// The operator's directories that only group modules. Each of their modules counts as a top-level one.
const GROUPS: [&str; 5] = ["pipeline", "slot_state", "load", "duties", "observe"];

/// The top-level module that a path leads into.
fn top_level(path: &[String]) -> Option<&String> {
    match path {
        [group, module, ..] if GROUPS.contains(&group.as_str()) && module.starts_with(char::is_lowercase) => {
            Some(module)
        }
        _ => path.first(),
    }
}

fn sources(directory: &Path, module: &mut Vec<String>, found: &mut Vec<Source>) {
    let mut entries: Vec<_> = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
    entries.sort();
    for path in entries {
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        // Binaries import their library by its name.
        if path.is_dir() && !(module.is_empty() && name == "bin") {
            module.push(name);
            sources(&path, module, found);
            module.pop();
        } else if path.extension().is_some_and(|extension| extension == "rs")
            && !(name == "tests" || name.ends_with("_tests") || (module.is_empty() && name == "main"))
        {
            let mut module = module.clone();
            if name != "mod" && name != "lib" {
                module.push(name);
            }
            let text = fs::read_to_string(&path).unwrap();
            let name = path.strip_prefix(env!("CARGO_MANIFEST_DIR")).unwrap_or(&path).display().to_string();
            found.push(Source { name, module, text });
        }
    }
}

fn without_tests(files: &[Source]) -> Vec<&Source> {
    let tests: BTreeSet<Vec<String>> = files
        .iter()
        .filter(|file| file.text.contains("cfg(test)"))
        .flat_map(|file| {
            paths(&file.text, &[], "test").into_iter().map(|(name, ..)| [file.module.clone(), name].concat())
        })
        .collect();
    files.iter().filter(|file| !tests.iter().any(|test| file.module.starts_with(test))).collect()
}

/// What each file imports of the others, by the file that defines an item. A file may use the items that its own directory's
/// `mod.rs` defines, which are the directory's shared types.
fn file_imports(files: &[Source]) -> BTreeMap<String, Vec<Import>> {
    let files = without_tests(files);
    let modules: BTreeSet<&[String]> = files.iter().map(|file| file.module.as_slice()).collect();
    let module_of = |path: &[String]| (0..=path.len()).rev().find(|end| modules.contains(&path[..*end])).unwrap();
    let found: Vec<_> = files.iter().map(|file| paths(&file.text, &file.module, "crate")).collect();
    // The names under which other files can reach what a file imports.
    let mut names = BTreeMap::new();
    for (file, found) in files.iter().zip(&found) {
        let words = tokens(&file.text);
        let definitions = words.windows(2).filter(|pair| DEFINES.contains(&pair[0].0));
        let defined: BTreeSet<&str> = definitions.map(|pair| pair[1].0).collect();
        for (path, alias, _) in found.iter().filter(|(path, ..)| path[..module_of(path)] != file.module) {
            let name = alias.as_ref().or(path.last()).unwrap();
            if !defined.contains(name.as_str()) {
                names.insert([file.module.as_slice(), std::slice::from_ref(name)].concat(), path.clone());
            }
        }
    }
    let mut imports = BTreeMap::new();
    for (file, found) in files.iter().zip(found) {
        let own: &mut Vec<Import> = imports.entry(file.module.join("::")).or_default();
        for (mut path, _, line) in found {
            let location = format!("{}:{line}: {}", file.name, path.join("::"));
            while let Some(origin) = path.get(..=module_of(&path)).and_then(|name| names.get(name)) {
                // The name may be that of a module, in which the path continues.
                path = [origin.as_slice(), &path[module_of(&path) + 1..]].concat();
            }
            let to = &path[..module_of(&path)];
            if !file.module.starts_with(to) {
                own.push(Import { to: to.join("::"), location });
            }
        }
    }
    imports
}

/// What each top-level module imports of the others.
fn imports(files: &[Source]) -> BTreeMap<String, Vec<Import>> {
    let files = without_tests(files);
    let modules: BTreeSet<&str> = files.iter().filter_map(|file| top_level(&file.module)).map(String::as_str).collect();
    let mut imports: BTreeMap<String, Vec<Import>> =
        modules.iter().map(|top| ((*top).to_owned(), Vec::new())).collect();
    // Names that the crate's root takes from its modules: `crate::Name` leads there.
    let mut exported: BTreeMap<String, String> = BTreeMap::new();
    for file in files.iter().filter(|file| file.module.is_empty()) {
        for (path, alias, _) in paths(&file.text, &[], "use") {
            if let [first, .., last] = path.as_slice() {
                exported.insert(alias.unwrap_or_else(|| last.clone()), first.clone());
            }
        }
    }
    for file in &files {
        let Some(top) = top_level(&file.module) else { continue };
        for (path, _, line) in paths(&file.text, &file.module, "crate") {
            let Some(first) = top_level(&path).filter(|first| *first != top) else { continue };
            // The root may export a function under a module's name. A path that continues names the module.
            let names_module = path.last() != Some(first) && modules.contains(first.as_str());
            let to = if names_module { first } else { exported.get(first).unwrap_or(first) };
            if to != top && modules.contains(to.as_str()) {
                let location = format!("{}:{line}: {}", file.name, path.join("::"));
                imports.entry(top.clone()).or_default().push(Import { to: to.clone(), location });
            }
        }
    }
    imports
}

/// The shortest cycle through every module that is in one, with the locations of its imports.
fn cycles(imports: &BTreeMap<String, Vec<Import>>) -> Vec<String> {
    let mut reports = BTreeSet::new();
    let mut cycles = Vec::new();
    for top in imports.keys() {
        let Some(cycle) = cycle(top, imports) else { continue };
        if reports.insert(cycle.iter().map(|import| &import.to).collect::<BTreeSet<_>>()) {
            let locations = cycle.iter().map(|import| format!("    {}\n", import.location));
            let names: String = cycle.iter().map(|import| format!(" → {}", import.to)).collect();
            cycles.push(format!("  {top}{names}\n{}", locations.collect::<String>()));
        }
    }
    cycles
}

/// The shortest way from a module back to itself.
fn cycle<'a>(top: &str, imports: &'a BTreeMap<String, Vec<Import>>) -> Option<Vec<&'a Import>> {
    let mut seen = BTreeSet::new();
    let mut ways = VecDeque::from([(top, Vec::new())]);
    while let Some((at, way)) = ways.pop_front() {
        for import in imports.get(at).into_iter().flatten() {
            let mut way = way.clone();
            way.push(import);
            if import.to == top {
                return Some(way);
            }
            if seen.insert(&import.to) {
                ways.push_back((&import.to, way));
            }
        }
    }
    None
}

#[test]
fn a_cycle_is_named_with_its_lines() {
    let file = |module: &str, text: &str| Source {
        name: format!("{module}.rs"),
        module: module.split("::").filter(|part| !part.is_empty()).map(str::to_owned).collect(),
        text: text.to_owned(),
    };
    let cycles_in = |files: &[(&str, &str)]| {
        cycles(&imports(&files.iter().map(|(module, text)| file(module, text)).collect::<Vec<_>>())).join("")
    };
    let found = cycles_in(&[
        ("", "pub use c::Name;"),
        ("a", "// crate::c\nuse std::fmt;\nuse crate::{b::{X, Y}, a::Z};"),
        ("b::inner", "fn f<'a>(x: &'a str) -> char { let _ = \"crate::a \\\" \"; super::super::c::g('\"'); '\\'' }"),
        ("c", "mod own { use super::super::d; }\nfn h() { d(crate::a::<u8>()) }"),
        ("d", "use crate::Name;"),
    ]);
    assert!(found.contains("a → b → c → a\n    a.rs:3: b::X\n    b::inner.rs:1: c::g\n    c.rs:2: a\n"), "{found}");
    assert!(found.contains("c → d → c"), "the root leads on to its modules: {found}");

    let inside = [
        file("", ""),
        file("a", "pub use x::X; struct Shared;"),
        file("a::x", "use super::{Shared, y::f};"),
        file("a::y", "use super::X;"),
    ];
    assert!(cycles(&file_imports(&inside)).concat().contains("a::x → a::y → a::x"));
    assert_eq!(cycles(&file_imports(&inside[..3])), [""; 0]);

    let through_a_module = [
        file("", ""),
        file("a", "use crate::b;\nfn f() { b::inner::g() }"),
        file("b", "pub mod inner;"),
        file("b::inner", "fn g() { crate::a::f() }"),
    ];
    assert!(cycles(&file_imports(&through_a_module)).concat().contains("a → b::inner → a"));

    let namesakes = [("", "pub use a::b;"), ("a", "use crate::c::C;"), ("b", ""), ("c", "use crate::b::B;")];
    assert_eq!(cycles_in(&namesakes), "", "a function and a module can share a name");

    let allowed = cycles_in(&[
        ("a", "use crate::b::X;\nuse super::a::Z;\n#[cfg(test)]\nfn f() { crate::probe::g() }"),
        (
            "b",
            "#[cfg(test)]\nmod tests { use crate::a::Y; }\n#[cfg(test)]\nuse crate::{a};\nconst R: &str = r#\"\"crate::a\"#;",
        ),
        ("", "#[cfg(test)]\nmod probe;"),
        ("probe", "use crate::a; use crate::b;"),
    ]);
    assert_eq!(allowed, "");
}
