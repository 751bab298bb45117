//! A top-level module can be read alone only if imports form no cycle.
//!
//! Reads every path in the sources: `use` items, and paths such as `crate::clock::Slot` in code. Tests do not count,
//! nor do `#[doc(hidden)] pub use` items, which keep old paths reachable.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::path::Path;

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
            cycles(&files).into_iter().map(move |cycle| format!("{name}:\n{cycle}"))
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
const GROUPS: [&str; 4] = ["pipeline", "load", "duties", "observe"];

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

/// What each top-level module imports of the others.
fn imports(files: &[Source]) -> BTreeMap<String, Vec<Import>> {
    let tests: BTreeSet<Vec<String>> = files
        .iter()
        .filter(|file| file.text.contains("cfg(test)"))
        .flat_map(|file| {
            paths(&file.text, &[], "test").into_iter().map(|(name, ..)| [file.module.clone(), name].concat())
        })
        .collect();
    let files: Vec<&Source> =
        files.iter().filter(|file| !tests.iter().any(|test| file.module.starts_with(test))).collect();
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
            let Some(first) = top_level(&path) else { continue };
            let to = exported.get(first).unwrap_or(first);
            if to != top && modules.contains(to.as_str()) {
                let location = format!("{}:{line}: {}", file.name, path.join("::"));
                imports.entry(top.clone()).or_default().push(Import { to: to.clone(), location });
            }
        }
    }
    imports
}

/// The shortest cycle through every module that is in one, with the locations of its imports.
fn cycles(files: &[Source]) -> Vec<String> {
    let imports = imports(files);
    let mut reports = BTreeSet::new();
    let mut cycles = Vec::new();
    for top in imports.keys() {
        let Some(cycle) = cycle(top, &imports) else { continue };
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

type Token<'a> = (&'a str, usize);
/// The segments of a path after `crate`, its alias, and its line.
type Found = (Vec<String>, Option<String>, usize);

/// The paths in a file: those from the crate's root, or those after the keyword `use`, or the files of test modules.
fn paths(text: &str, module: &[String], from: &str) -> Vec<Found> {
    let tokens = tokens(text);
    let word = |at: usize| tokens.get(at).map_or("", |token| token.0);
    let mut found = Vec::new();
    // Modules inside the file, with the depth of their braces.
    let (mut inner, mut depth) = (Vec::<(String, usize)>::new(), 0);
    let mut at = 0;
    while at < tokens.len() {
        if word(at) == "#" && word(at + 1) == "[" {
            let end = closing(&tokens, at + 1);
            let attribute: Vec<&str> = (at..end).map(word).collect();
            let is_test = attribute.contains(&"cfg") && attribute.contains(&"test") && !attribute.contains(&"not");
            let is_old =
                attribute == ["#", "[", "doc", "(", "hidden", ")"] && (word(end + 1), word(end + 2)) == ("pub", "use");
            if from == "test" && is_test && word(end + 1) == "mod" && word(end + 3) == ";" {
                found.push((vec![word(end + 2).to_owned()], None, 0));
            }
            at = if is_test || is_old { item_end(&tokens, end + 1) } else { end + 1 };
            continue;
        }
        match word(at) {
            "mod" if word(at + 2) == "{" => inner.push((word(at + 1).to_owned(), depth)),
            "{" => depth += 1,
            "}" => {
                depth -= 1;
                inner.pop_if(|(_, outside)| *outside == depth);
            }
            "use" if from == "use" => {
                at = tree(&tokens, at + 1, &[], &mut found);
                continue;
            }
            start @ ("crate" | "super")
                if from == "crate" && word(at + 1) == "::" && (at == 0 || word(at - 1) != "::") =>
            {
                let mut base = Vec::new();
                if start == "super" {
                    base = module.iter().cloned().chain(inner.iter().map(|(name, _)| name.clone())).collect();
                    base.pop();
                }
                at = tree(&tokens, at + 2, &base, &mut found);
                continue;
            }
            _ => {}
        }
        at += 1;
    }
    found
}

/// Reads a path, with its groups in braces, and returns the index after it.
fn tree(tokens: &[Token<'_>], mut at: usize, base: &[String], found: &mut Vec<Found>) -> usize {
    let word = |at: usize| tokens.get(at).map_or("", |token| token.0);
    let mut path = base.to_vec();
    loop {
        match word(at) {
            "{" => {
                at += 1;
                while !matches!(word(at), "}" | "") {
                    at = tree(tokens, at, &path, found);
                    at += usize::from(word(at) == ",");
                }
                return at + 1;
            }
            "super" => drop(path.pop()),
            segment => path.push(segment.to_owned()),
        }
        let line = tokens.get(at).map_or(0, |token| token.1);
        at += 1;
        let goes_on = word(at) == "::" && word(at + 1).starts_with(|c: char| c.is_alphanumeric() || "_{*".contains(c));
        if !goes_on {
            let alias = (word(at) == "as").then(|| word(at + 1).to_owned());
            at += if alias.is_some() { 2 } else { 0 };
            found.push((path, alias, line));
            return at;
        }
        at += 1;
    }
}

/// The index of the bracket that closes the one at `at`.
fn closing(tokens: &[Token<'_>], mut at: usize) -> usize {
    let mut depth = 0;
    while let Some((word, _)) = tokens.get(at) {
        match *word {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            break;
        }
        at += 1;
    }
    at
}

/// The index after the item that begins at `at`.
fn item_end(tokens: &[Token<'_>], mut at: usize) -> usize {
    while let Some((word, _)) = tokens.get(at) {
        match *word {
            ";" => return at + 1,
            "}" => return at,
            "{" => {
                let end = closing(tokens, at) + 1;
                // `use a::{b, c};` goes on after its braces.
                return end + usize::from(tokens.get(end).is_some_and(|token| token.0 == ";"));
            }
            "(" | "[" => at = closing(tokens, at) + 1,
            _ => at += 1,
        }
    }
    at
}

/// The words and signs of a source file with their lines, without comments and literals.
fn tokens(text: &str) -> Vec<Token<'_>> {
    let mut found = Vec::new();
    let (mut rest, mut line) = (text, 1);
    while let Some(first) = rest.chars().next() {
        if first.is_whitespace() {
            let next = rest.trim_start();
            line += rest[..rest.len() - next.len()].matches('\n').count();
            rest = next;
            continue;
        }
        let word = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
        let raw = rest[word..].trim_start_matches('#');
        let length = if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("/*") {
            rest.find("*/").map_or(rest.len(), |end| end + 2)
        } else if matches!(&rest[..word], "r" | "br" | "cr") && raw.starts_with('"') {
            let hashes = &rest[word..rest.len() - raw.len()];
            let begin = word + hashes.len() + 1;
            let end = format!("\"{hashes}");
            rest[begin..].find(&end).map_or(rest.len(), |at| begin + at + end.len())
        } else if first == '"' {
            quoted(rest, '"')
        } else if first == '\'' {
            // A character, or a lifetime.
            let second = rest[1..].chars().next().unwrap_or(' ');
            if second == '\\' || rest[1 + second.len_utf8()..].starts_with('\'') { quoted(rest, '\'') } else { 1 }
        } else if word > 0 {
            found.push((&rest[..word], line));
            word
        } else if rest.starts_with("::") {
            found.push((&rest[..2], line));
            2
        } else {
            found.push((&rest[..first.len_utf8()], line));
            first.len_utf8()
        };
        line += rest[..length].matches('\n').count();
        rest = &rest[length..];
    }
    found
}

/// The length of a literal in quotes, with its escapes.
fn quoted(text: &str, quote: char) -> usize {
    let mut escaped = false;
    for (at, c) in text.char_indices().skip(1) {
        if c == quote && !escaped {
            return at + 1;
        }
        escaped = c == '\\' && !escaped;
    }
    text.len()
}

#[test]
fn a_cycle_is_named_with_its_lines() {
    let file = |module: &str, text: &str| Source {
        name: format!("{module}.rs"),
        module: module.split("::").filter(|part| !part.is_empty()).map(str::to_owned).collect(),
        text: text.to_owned(),
    };
    let cycles_in = |files: &[(&str, &str)]| {
        cycles(&files.iter().map(|(module, text)| file(module, text)).collect::<Vec<_>>()).join("")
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

    let allowed = cycles_in(&[
        ("a", "use crate::b::X;\nuse super::a::Z;\n#[cfg(test)]\nfn f() { crate::probe::g() }"),
        (
            "b",
            "#[cfg(test)]\nmod tests { use crate::a::Y; }\n#[cfg(test)]\nuse crate::{a};\nconst R: &str = r#\"\"crate::a\"#;",
        ),
        ("", "#[cfg(test)]\nmod probe;"),
        ("probe", "use crate::a; use crate::b;"),
        ("b::old", "#[doc(hidden)]\npub use crate::a::Y;\n#[derive(Debug)]\npub struct S;"),
    ]);
    assert_eq!(allowed, "");
}
