//! Chooses the names in the joined file.
//!
//! A name stays unchanged when it is unique. When two files use the same name, or a name inside a function would
//! hide it, the file's name is appended.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::bail;
use serde_json::Value;

use crate::model::bundle::module::{Binding, Export, Imported, Module};

/// Something that needs a name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Key {
    /// A file's own declaration, by its name in that file.
    Own(usize, String),
    /// An object of all exports of a file.
    Everything(usize),
    /// A key of a JSON file.
    Field(usize, String),
    /// An export of a package.
    Package(String, String),
}

#[derive(Debug, Default)]
pub(crate) struct Names {
    /// The chosen name of each key.
    chosen: BTreeMap<Key, String>,
    /// The target of each name in each file.
    locals: Vec<BTreeMap<String, Key>>,
    /// Exports of packages that are used as values, not only as types.
    values: BTreeSet<Key>,
    /// The targets of all imports, also through namespaces.
    imported: BTreeSet<Key>,
}

impl Names {
    /// Chooses all names.
    pub(crate) fn choose(modules: &[Module]) -> anyhow::Result<Self> {
        let mut names = Self::default();
        for (index, module) in modules.iter().enumerate() {
            let mut locals: BTreeMap<String, Key> =
                module.positions.keys().map(|name| (name.clone(), Key::Own(index, name.clone()))).collect();
            if module.exports.contains_key("default") && module.values.contains("default") {
                locals.insert("default".into(), Key::Own(index, "default".into()));
            }
            for import in &module.imports {
                for Binding { local, imported, is_type_only } in &import.names {
                    let key = resolve_source(modules, module, &import.source, imported, &module.name())?;
                    if !is_type_only {
                        names.values.insert(key.clone());
                    }
                    names.imported.insert(key.clone());
                    locals.insert(local.clone(), key);
                }
            }
            names.locals.push(locals);
        }
        names.add_namespace_members(modules);
        names.assign(modules);
        Ok(names)
    }

    /// A namespace imports all exports of its file. A JSON key among them may have no name in any file.
    fn add_namespace_members(&mut self, modules: &[Module]) {
        for index in 0..modules.len() {
            if !self.imported.contains(&Key::Everything(index)) {
                continue;
            }
            for export in all_exports(modules, index) {
                let Ok(key) = resolve_export(modules, index, &Imported::Name(export), "") else { continue };
                if let Key::Field(file, _) = key
                    && !self.imported.contains(&key)
                {
                    let locals = &mut self.locals[file];
                    locals.insert(format!("{}_{}", modules[file].stem(), locals.len()), key.clone());
                }
                self.imported.insert(key);
            }
        }
    }

    /// The declarations that stand for a JSON file. If it is imported only by its keys, the others are left out.
    pub(crate) fn json(&self, index: usize, module: &Module, content: &str) -> String {
        let field = |key: &String| Key::Field(index, key.clone());
        let fields = Vec::from_iter(module.fields.iter().filter(|(key, _)| self.imported.contains(&field(key))));
        let default = Key::Own(index, "default".into());
        let whole = self.get(&default);
        let is_whole = fields.is_empty() || self.imported.contains(&default);
        let mut code = if is_whole { format!("const {whole} = {content};\n") } else { String::new() };
        for (key, value) in fields {
            let value =
                if is_whole { format!("{whole}[{}]", Value::from(key.as_str())) } else { value.get().to_owned() };
            code.push_str(&format!("const {} = {value};\n", self.get(&field(key))));
        }
        code
    }

    /// The name in the bundle.
    pub(crate) fn get(&self, key: &Key) -> &str {
        self.chosen.get(key).map_or("unnamed", String::as_str)
    }

    /// The bundle's name for a file's local name.
    pub(crate) fn local<'a>(&'a self, index: usize, name: &'a str) -> &'a str {
        let key = self.locals.get(index).and_then(|locals| locals.get(name));
        key.and_then(|key| self.chosen.get(key)).map_or(name, String::as_str)
    }

    /// The imports from packages, each name once.
    pub(crate) fn packages(&self) -> String {
        let mut named: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        let mut lines = String::new();
        for (key, found) in &self.chosen {
            let Key::Package(package, export) = key else { continue };
            if export == "*" {
                lines.push_str(&format!("import * as {found} from \"{package}\";\n"));
                continue;
            }
            let modifier = if self.values.contains(key) { "" } else { "type " };
            let renamed = if export == found { String::new() } else { format!(" as {found}") };
            named.entry(package).or_default().push(format!("{modifier}{export}{renamed}"));
        }
        for (package, names) in named {
            lines.push_str(&format!("import {{ {} }} from \"{package}\";\n", names.join(", ")));
        }
        lines
    }

    /// An object of all exports of a file, when another file imports them as one.
    pub(crate) fn namespace(&self, modules: &[Module], index: usize) -> Option<String> {
        let name = self.chosen.get(&Key::Everything(index))?;
        let exports = all_exports(modules, index);
        let entries = exports.iter().filter_map(|export| {
            let key = resolve_export(modules, index, &Imported::Name(export.clone()), "").ok()?;
            // A namespace shows later assignments. Files without variables keep the text that earlier releases published.
            let (is_value, may_change) = match &key {
                Key::Own(from, name) => {
                    let module = modules.get(*from)?;
                    let mut words = module.text.split(|c: char| !c.is_alphanumeric());
                    (module.values.contains(name), words.any(|word| matches!(word, "let" | "var")))
                }
                _ => (true, false),
            };
            let name = self.get(&key);
            is_value.then(|| {
                if may_change { format!("get {export}() {{ return {name}; }}") } else { format!("{export}: {name}") }
            })
        });
        Some(format!("const {name} = {{ {} }};\n", entries.collect::<Vec<_>>().join(", ")))
    }

    fn assign(&mut self, modules: &[Module]) {
        // For each key, the files that use it, and their local names for it.
        let mut users: BTreeMap<Key, Vec<(usize, String)>> = BTreeMap::new();
        for (index, locals) in self.locals.iter().enumerate().rev() {
            for (local, key) in locals {
                users.entry(key.clone()).or_default().push((index, local.clone()));
            }
        }
        // The last files choose first, so the workflow's own file keeps its names.
        let mut order: Vec<Key> = users.keys().cloned().collect();
        order.sort_by_key(|key| match key {
            Key::Own(index, _) | Key::Field(index, _) | Key::Everything(index) => std::cmp::Reverse(*index + 1),
            Key::Package(..) => std::cmp::Reverse(usize::MAX),
        });
        let globals: BTreeSet<&str> = modules.iter().flat_map(|module| &module.globals).map(String::as_str).collect();
        let mut taken = BTreeSet::new();
        for key in order {
            let users = users.get(&key).map_or_default(Vec::as_slice);
            let (wanted, stem) = match &key {
                Key::Own(index, name) if name == "default" => {
                    (format!("{}_default", modules[*index].stem()), String::new())
                }
                Key::Own(index, name) => (name.clone(), modules[*index].stem()),
                // A JSON key need not be a valid identifier, but the importer's local name is.
                Key::Field(index, _) => {
                    (users.first().map_or_else(|| "field".into(), |(_, local)| local.clone()), modules[*index].stem())
                }
                Key::Everything(index) => (format!("{}_all", modules[*index].stem()), String::new()),
                Key::Package(_, export) if export == "*" || export == "default" => {
                    (users.first().map_or_else(|| "all".into(), |(_, local)| local.clone()), "package".into())
                }
                Key::Package(_, export) => (export.clone(), "package".into()),
            };
            let is_free = |name: &String| {
                let hidden = |(index, local): &(usize, String)| local != name && modules[*index].inner.contains(name);
                !taken.contains(name) && !globals.contains(name.as_str()) && !users.iter().any(hidden)
            };
            let suffixed = if stem.is_empty() { wanted.clone() } else { format!("{wanted}_{stem}") };
            let numbered = (2_u32..).map(|number| format!("{suffixed}{number}"));
            let mut candidates = [wanted.clone(), suffixed.clone()].into_iter().chain(numbered);
            let found = candidates.find(is_free).unwrap_or(wanted);
            taken.insert(found.clone());
            self.chosen.insert(key, found);
        }
    }
}

/// Resolves an export through all files that re-export it.
fn resolve_export(modules: &[Module], index: usize, imported: &Imported, importer: &str) -> anyhow::Result<Key> {
    let module = &modules[index];
    let name = match imported {
        // The namespace of a JSON file is its content.
        Imported::Everything if module.json.is_some() => "default",
        Imported::Everything => return Ok(Key::Everything(index)),
        Imported::Name(name) => name,
    };
    match module.exports.get(name) {
        Some(Export::Local(local)) => {
            let reexported = module.imports.iter().find_map(|import| {
                let binding = import.names.iter().find(|binding| binding.local == *local)?;
                Some((&import.source, &binding.imported))
            });
            match reexported {
                Some((source, imported)) => resolve_source(modules, module, source, imported, importer),
                None => Ok(Key::Own(index, local.clone())),
            }
        }
        Some(Export::From(source, imported)) => resolve_source(modules, module, source, imported, importer),
        None if module.fields.contains_key(name) => Ok(Key::Field(index, name.to_owned())),
        None => {
            // `export *` does not re-export `default`.
            let stars = if name == "default" { &[] } else { module.stars.as_slice() };
            let found = stars.iter().find_map(|source| {
                // `export *` passes on no keys of JSON, which could hide the names of published code.
                let from = module.resolved.get(source).filter(|from| modules[**from].json.is_none())?;
                resolve_export(modules, *from, imported, importer).ok()
            });
            let Some(found) = found else {
                let available: Vec<String> =
                    all_exports(modules, index).into_iter().chain(module.fields.keys().cloned()).collect();
                bail!("{importer} imports `{name}` of {}, which exports {}", module.name(), available.join(", "));
            };
            Ok(found)
        }
    }
}

fn resolve_source(
    modules: &[Module],
    module: &Module,
    source: &str,
    imported: &Imported,
    importer: &str,
) -> anyhow::Result<Key> {
    match (module.resolved.get(source), imported) {
        (Some(from), _) => resolve_export(modules, *from, imported, importer),
        (None, Imported::Name(name)) => Ok(Key::Package(source.to_owned(), name.clone())),
        (None, Imported::Everything) => Ok(Key::Package(source.to_owned(), "*".into())),
    }
}

fn all_exports(modules: &[Module], index: usize) -> BTreeSet<String> {
    let module = &modules[index];
    let reexported = module.stars.iter().filter_map(|source| module.resolved.get(source));
    let reexported = reexported.flat_map(|from| all_exports(modules, *from)).filter(|name| name != "default");
    module.exports.keys().cloned().chain(reexported).collect()
}
