//! Joins several files into the single file that is published.
//!
//! Operators run one file per workflow. Its author may split it: `import { rate } from "./lib"` and `import { abi }
//! from "./Vault.json"` are resolved here, and the imported declarations get unique names in the published file. The
//! file stays TypeScript, line by line as written, so that everybody can read it and errors point to the author's
//! own lines. A workflow that imports neither a local file nor one of the [`libraries`] is published unchanged.

pub(crate) mod libraries;
mod module;
mod names;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};

pub(crate) use self::module::check_nesting;
use self::module::{Edit, Import, Module};
use self::names::{Key, Names};
use crate::system;

/// Maximum number of files of one workflow: far more than fit the size limit of published code.
const MAX_FILES: usize = 128;

/// The joined file, and the origin of its lines.
#[derive(Debug, Default)]
pub(crate) struct Bundle {
    pub code: String,
    /// The files in it, in order; empty when there is only one.
    pub pieces: Vec<Piece>,
}

/// One file in the bundle.
#[derive(Clone, Debug)]
pub(crate) struct Piece {
    pub path: PathBuf,
    /// The file's first line in the bundle, from 1.
    pub first_line: u32,
}

/// Joins `text`, the file at `path`, with the files and libraries that it imports. `read` returns a file's text.
///
/// # Errors
/// When a file is missing, or contains something that a single file cannot express.
pub(crate) fn bundle(
    path: &Path,
    text: String,
    read: &dyn Fn(&Path) -> anyhow::Result<String>,
) -> anyhow::Result<Bundle> {
    libraries::include(path, join(path, text, read)?)
}

/// Refuses code that still has an import which the sandbox does not provide.
pub(crate) fn check_built(path: &Path, code: &str) -> anyhow::Result<()> {
    let module = Module::read(path, code)?;
    let is_foreign = |import: &&Import| {
        let is_used = import.names.is_empty() || import.names.iter().any(|name| module.used.contains_key(&name.local));
        let is_provided = libraries::PROVIDED.iter().any(|package| import.source.starts_with(package));
        is_used && (!is_provided || import.source == module::GRANT_MODULE)
    };
    match module.imports.iter().find(is_foreign) {
        Some(import) => bail!("it imports {:?}, so it is not the built file", import.source),
        None => Ok(()),
    }
}

fn join(path: &Path, text: String, read: &dyn Fn(&Path) -> anyhow::Result<String>) -> anyhow::Result<Bundle> {
    // The later compilation reports syntax errors, with their location.
    let Some(entry) = Module::read(path, &text).ok().filter(|entry| entry.local_sources().next().is_some()) else {
        return Ok(Bundle { code: text, pieces: Vec::new() });
    };
    let mut files = Files { modules: Vec::new(), positions: BTreeMap::new(), read };
    files.add(entry)?;
    let modules = files.modules;
    let names = Names::choose(&modules)?;

    let mut bundle = Bundle { code: names.packages(), pieces: Vec::new() };
    for module in &modules {
        // `import "plugin"` has no names, but an effect.
        let is_bare = |import: &&Import| import.names.is_empty() && module.text[import.start..].starts_with("import");
        for import in module.imports.iter().filter(is_bare) {
            if libraries::is_library(&module.path, &import.source) {
                bundle.code.push_str(&format!("import {};\n", libraries::quoted(&import.source)));
            }
        }
    }
    for (index, module) in modules.iter().enumerate() {
        let last = index + 1 == modules.len();
        bundle.code.push_str(&format!("// {}\n", module.name()));
        let first_line = u32::try_from(bundle.code.matches('\n').count() + 1).unwrap_or(u32::MAX);
        bundle.pieces.push(Piece { path: module.path.clone(), first_line });
        bundle.code.push_str(&rewrite_module(index, module, last, &names));
        if !bundle.code.ends_with('\n') {
            bundle.code.push('\n');
        }
        if let Some(namespace) = names.namespace(&modules, index) {
            bundle.code.push_str(&namespace);
        }
    }
    Ok(bundle)
}

/// A module's text, with its declarations and imports renamed for the bundle.
fn rewrite_module(index: usize, module: &Module, is_entry: bool, names: &Names) -> String {
    if let Some(json) = &module.json {
        return names.json(index, module, json);
    }
    let mut edits: Vec<Edit> = module.imports.iter().map(|import| module.removal(import)).collect();
    if !is_entry {
        let default = names.get(&Key::Own(index, "default".into()));
        edits.extend(module.export_removals(default));
    }
    for (name, positions) in &module.positions {
        let renamed = names.local(index, name);
        if renamed == name {
            continue;
        }
        edits.extend(positions.iter().map(|position| {
            // `{ rate }` must keep a property of that name.
            let text = if position.shorthand { format!("{name}: {renamed}") } else { renamed.to_owned() };
            Edit { start: position.start, end: position.end, text }
        }));
    }
    apply_edits(&module.text, edits)
}

fn apply_edits(text: &str, mut edits: Vec<Edit>) -> String {
    edits.sort_by_key(|edit| edit.start);
    let mut written = String::with_capacity(text.len());
    let mut at = 0;
    for edit in edits {
        // Edits inside a removed statement are dropped.
        if edit.start >= at {
            written.push_str(&text[at..edit.start]);
            written.push_str(&edit.text);
            at = edit.end;
        }
    }
    written.push_str(&text[at..]);
    written
}

/// The files of the bundle, each after the files that it imports.
struct Files<'r> {
    modules: Vec<Module>,
    /// Position of each file; `None` while its imports are still being read.
    positions: BTreeMap<PathBuf, Option<usize>>,
    read: &'r dyn Fn(&Path) -> anyhow::Result<String>,
}

impl Files<'_> {
    fn add(&mut self, mut module: Module) -> anyhow::Result<usize> {
        self.positions.insert(module.path.clone(), None);
        if self.positions.len() > MAX_FILES {
            bail!("the workflow has more than {MAX_FILES} files");
        }
        let sources: Vec<String> = module.local_sources().map(str::to_owned).collect();
        for source in sources {
            let is_built_in = source == module::GRANT_MODULE;
            let path = if is_built_in { PathBuf::from(&source) } else { resolve_import(&module.path, &source)? };
            let position = match self.positions.get(&path) {
                Some(Some(position)) => *position,
                Some(None) => bail!(
                    "{} imports {source:?}, which imports it in turn: move what both need into a third file",
                    module.path.display()
                ),
                None if is_built_in => {
                    self.add(Module::read(&path, include_str!("../../../../../workflows/sdk/grant.js"))?)?
                }
                None => {
                    let text = (self.read)(&path)?;
                    let read = if path.extension().is_some_and(|ending| ending == "json") {
                        Module::json(&path, &text)?
                    } else {
                        Module::read(&path, &text)?
                    };
                    self.add(read)?
                }
            };
            module.resolved.insert(source, position);
        }
        let position = self.modules.len();
        self.positions.insert(module.path.clone(), Some(position));
        self.modules.push(module);
        Ok(position)
    }
}

/// The file that an import refers to.
fn resolve_import(from: &Path, source: &str) -> anyhow::Result<PathBuf> {
    let named = from.parent().unwrap_or(Path::new("")).join(source);
    let with = |ending: &str| PathBuf::from(format!("{}{ending}", named.display()));
    // Bundlers resolve `./lib.js` to a file that is still named `lib.ts`.
    let typed = named.with_extension("ts");
    let candidates = [named.clone(), with(".ts"), with(".json"), with(".js"), typed, named.join("index.ts")];
    let found = candidates.iter().filter_map(|path| system::entry(path).ok()).find(|entry| entry.bytes.is_some());
    Ok(found.with_context(|| format!("{} imports {source:?}: there is no such file", from.display()))?.path)
}

#[cfg(test)]
mod tests;
