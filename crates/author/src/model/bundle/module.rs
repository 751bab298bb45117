//! One file, parsed as far as the bundle needs it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::nests_deeper;
use oxc::allocator::Allocator;
use oxc::ast::AstKind;
use oxc::ast::ast::{
    ExportDefaultDeclarationKind, ImportDeclarationSpecifier, ImportOrExportKind, ModuleDeclaration, Statement,
};
use oxc::parser::Parser;
use oxc::semantic::{Semantic, SemanticBuilder};
use oxc::span::{GetSpan, SourceType, Span};
use serde_json::value::RawValue;

/// A range of a text and its replacement.
#[derive(Clone, Debug)]
pub(crate) struct Edit {
    pub(crate) start: usize,
    pub(crate) end: usize,
    pub(crate) text: String,
}

/// An occurrence of a name in the file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NameUse {
    pub(crate) start: usize,
    pub(crate) end: usize,
    /// Whether it is both a property's name and its value.
    pub(crate) shorthand: bool,
}

/// The item that an import takes from another file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Imported {
    /// One of its exports, including `default`.
    Name(String),
    /// All exports.
    Everything,
}

/// An `import`, or an `export … from`.
#[derive(Clone, Debug)]
pub(crate) struct Import {
    pub(crate) start: usize,
    pub(crate) end: usize,
    pub(crate) source: String,
    pub(crate) names: Vec<Binding>,
}

/// A name that an import declares.
#[derive(Clone, Debug)]
pub(crate) struct Binding {
    pub(crate) local: String,
    pub(crate) imported: Imported,
    pub(crate) is_type_only: bool,
}

/// The target of an exported name.
#[derive(Clone, Debug)]
pub(crate) enum Export {
    /// A name of this file.
    Local(String),
    /// An export of another file.
    From(String, Imported),
}

#[derive(Debug, Default)]
pub(crate) struct Module {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    /// Content of a JSON file, in one line.
    pub(crate) json: Option<String>,
    /// The values of a JSON object by their keys, which named imports can take.
    pub(crate) fields: BTreeMap<String, Box<RawValue>>,
    pub(crate) imports: Vec<Import>,
    pub(crate) exports: BTreeMap<String, Export>,
    /// Files named in `export * from`.
    pub(crate) stars: Vec<String>,
    /// Occurrences of the file's top-level names.
    pub(crate) positions: BTreeMap<String, Vec<NameUse>>,
    /// The top-level names that exist at run time, unlike types.
    pub(crate) values: BTreeSet<String>,
    /// Top-level names that are used as values. For one that is only used as `name.member`, these members.
    pub(crate) used: BTreeMap<String, Option<BTreeSet<String>>>,
    pub(crate) has_type_arguments: bool,
    /// Names declared inside functions and blocks.
    pub(crate) inner: BTreeSet<String>,
    /// Names that the file does not declare.
    pub(crate) globals: BTreeSet<String>,
    /// Positions of `export`, and how to remove each.
    export_syntax: Vec<(usize, usize, Removal)>,
    /// The ranges of exported declarations. Everything that is declared in them is exported.
    exported_ranges: Vec<Range<usize>>,
    /// For each local import source, the index of its module in the bundle.
    pub(crate) resolved: BTreeMap<String, usize>,
}

/// How to remove an `export`.
#[derive(Clone, Copy, Debug)]
enum Removal {
    /// Remove the word and keep the declaration.
    Keyword,
    /// Name the expression. Holds the expression's end, where the closing text is inserted.
    NameExpression(usize),
    /// Remove the whole statement.
    Statement,
}

/// JSON without the spaces and lines between its parts. The rest stays as written, so that everybody gets the same
/// bytes.
fn minify_json(json: &str) -> String {
    let mut quoted = false;
    let mut escaped = false;
    let keep = |c: &char| {
        let inside = quoted;
        if quoted {
            quoted = escaped || *c != '"';
            escaped = !escaped && *c == '\\';
        } else {
            quoted = *c == '"';
        }
        inside || !c.is_whitespace()
    };
    json.chars().filter(keep).collect()
}

/// Whether an import refers to one of the author's own files.
pub(crate) fn is_local(source: &str) -> bool {
    source.starts_with("./") || source.starts_with("../") || source == GRANT_MODULE
}

/// The sandbox does not provide this part of the SDK, so it is joined like a local file.
pub(super) const GRANT_MODULE: &str = "@ditto/workflow/grant";

/// Refuses what operators refuse, before a parser runs out of stack on it.
pub(crate) fn check_nesting(path: &Path, text: &str) -> anyhow::Result<()> {
    let brackets = Limits::default().code_nesting;
    anyhow::ensure!(
        !nests_deeper(text, brackets),
        "{}: the code nests deeper than {brackets} brackets, or has a statement of thousands of parts: split it",
        path.display()
    );
    Ok(())
}

impl Module {
    /// Parses a script. An error has the file and the line.
    pub(crate) fn read(path: &Path, text: &str) -> anyhow::Result<Self> {
        check_nesting(path, text)?;
        let allocator = Allocator::default();
        let parsed = Parser::new(&allocator, text, SourceType::ts()).parse();
        if let Some(error) = parsed.diagnostics.first() {
            let offset = error.labels.first().map_or(0, |label| label.offset() as usize);
            let line = text.get(..offset).unwrap_or(text).matches('\n').count() + 1;
            anyhow::bail!("{}:{line}: {}", path.display(), error.message);
        }
        let semantic = SemanticBuilder::new().with_build_nodes(true).build(&parsed.program).semantic;
        let path = crate::system::entry(path).map_or(path.to_owned(), |entry| entry.path);
        let mut module = Self { path, text: text.to_owned(), ..Self::default() };
        for statement in &parsed.program.body {
            module.add_statement(statement);
        }
        module.collect_names(&semantic);
        Ok(module)
    }

    /// Parses JSON, whose default export is its content.
    pub(crate) fn json(path: &Path, text: &str) -> anyhow::Result<Self> {
        serde_json::from_str::<serde_json::Value>(text).with_context(|| format!("{} is not JSON", path.display()))?;
        if text.contains("\"__proto__\"") {
            bail!("{} has a key `__proto__`, which means something else in a script", path.display());
        }
        let json = minify_json(text);
        let fields = if json.starts_with('{') { serde_json::from_str(&json)? } else { BTreeMap::new() };
        let exports = BTreeMap::from([("default".to_owned(), Export::Local("default".into()))]);
        let values = BTreeSet::from(["default".to_owned()]);
        Ok(Self { path: path.to_owned(), json: Some(json), fields, exports, values, ..Self::default() })
    }

    /// The local files that it imports.
    pub(crate) fn local_sources(&self) -> impl Iterator<Item = &str> {
        let exported = self.exports.values().filter_map(|export| match export {
            Export::From(source, _) => Some(source.as_str()),
            Export::Local(_) => None,
        });
        let imported = self.imports.iter().map(|import| import.source.as_str());
        imported.chain(exported).chain(self.stars.iter().map(String::as_str)).filter(|source| is_local(source))
    }

    /// The file's name, for error messages.
    pub(crate) fn name(&self) -> String {
        self.path.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    /// The suffix that distinguishes the file's names from others.
    pub(crate) fn stem(&self) -> String {
        let stem = self.path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let plain = stem.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '_' }).collect::<String>();
        if plain.starts_with(|c: char| c.is_ascii_digit()) { format!("_{plain}") } else { plain }
    }

    /// Removes an import. Line breaks stay, so that the following lines keep their numbers.
    pub(crate) fn removal(&self, import: &Import) -> Edit {
        let lines = self.text[import.start..import.end].matches('\n').count();
        Edit { start: import.start, end: import.end, text: "\n".repeat(lines) }
    }

    /// Removes `export`, because the bundle is a single file.
    pub(crate) fn export_removals(&self, default: &str) -> Vec<Edit> {
        let mut edits = Vec::new();
        for (start, end, removal) in &self.export_syntax {
            let text = match removal {
                Removal::Keyword => String::new(),
                Removal::NameExpression(_) => format!("const {default} = "),
                Removal::Statement => "\n".repeat(self.text[*start..*end].matches('\n').count()),
            };
            edits.push(Edit { start: *start, end: *end, text });
            if let Removal::NameExpression(last) = removal
                && !self.text[..*last].ends_with(';')
            {
                edits.push(Edit { start: *last, end: *last, text: ";".into() });
            }
        }
        edits
    }

    fn add_statement(&mut self, statement: &Statement<'_>) {
        let Some(declaration) = statement.as_module_declaration() else { return };
        let start = declaration.span().start as usize;
        let end = declaration.span().end as usize;
        match declaration {
            ModuleDeclaration::ImportDeclaration(import) => {
                let is_type_import = import.import_kind == ImportOrExportKind::Type;
                let names = import.specifiers.iter().flatten().map(|specifier| {
                    let (imported, is_type_only) = match specifier {
                        ImportDeclarationSpecifier::ImportSpecifier(named) => (
                            Imported::Name(named.imported.name().to_string()),
                            is_type_import || named.import_kind == ImportOrExportKind::Type,
                        ),
                        ImportDeclarationSpecifier::ImportDefaultSpecifier(_) => {
                            (Imported::Name("default".into()), is_type_import)
                        }
                        ImportDeclarationSpecifier::ImportNamespaceSpecifier(_) => {
                            (Imported::Everything, is_type_import)
                        }
                    };
                    Binding { local: specifier.local().name.to_string(), imported, is_type_only }
                });
                let names = names.collect();
                self.imports.push(Import { start, end, source: import.source.value.display().to_string(), names });
            }
            ModuleDeclaration::ExportDeclaration(export) => {
                self.export_syntax.push((start, export.declaration.span().start as usize, Removal::Keyword));
                // Only the scopes know which names it declares, so `collect_names` adds the exports.
                self.exported_ranges.push(start..end);
            }
            ModuleDeclaration::ExportNamedDeclaration(export) => {
                self.export_syntax.push((start, end, Removal::Statement));
                for specifier in &export.specifiers {
                    let exported = specifier.exported.name().to_string();
                    let local = specifier.local.name().to_string();
                    self.exports.insert(exported, Export::Local(local));
                }
            }
            ModuleDeclaration::ExportFromDeclaration(export) => {
                let source = export.source.value.display().to_string();
                for specifier in &export.specifiers {
                    let name = Imported::Name(specifier.local.name().to_string());
                    self.exports.insert(specifier.exported.name().to_string(), Export::From(source.clone(), name));
                }
                self.imports.push(Import { start, end, source, names: Vec::new() });
            }
            ModuleDeclaration::ExportAllDeclaration(export) => {
                let source = export.source.value.display().to_string();
                match &export.exported {
                    Some(name) => {
                        let all = Export::From(source.clone(), Imported::Everything);
                        self.exports.insert(name.name().to_string(), all);
                    }
                    None => self.stars.push(source.clone()),
                }
                self.imports.push(Import { start, end, source, names: Vec::new() });
            }
            ModuleDeclaration::ExportDefaultDeclaration(export) => {
                let declared = match &export.declaration {
                    ExportDefaultDeclarationKind::FunctionDeclaration(function) => function.id.as_ref(),
                    ExportDefaultDeclarationKind::ClassDeclaration(class) => class.id.as_ref(),
                    ExportDefaultDeclarationKind::TSInterfaceDeclaration(interface) => Some(&interface.id),
                    _ => None,
                };
                let from = export.declaration.span().start as usize;
                let (removal, name) = match declared {
                    Some(id) => (Removal::Keyword, id.name.to_string()),
                    None => (Removal::NameExpression(end), "default".to_owned()),
                };
                self.export_syntax.push((start, from, removal));
                if declared.is_none() {
                    self.values.insert("default".into());
                }
                self.exports.insert("default".into(), Export::Local(name));
            }
            _ => {}
        }
    }

    /// Collects all names, with the scopes that they belong to.
    fn collect_names(&mut self, semantic: &Semantic<'_>) {
        let scoping = semantic.scoping();
        let nodes = semantic.nodes();
        self.globals = scoping.root_unresolved_references().keys().map(|name| name.as_str().to_owned()).collect();
        let root = scoping.root_scope_id();
        let mut declared: Vec<(String, usize)> = Vec::new();
        let mut add = |symbol, span: Span, shorthand: bool| {
            let name = scoping.symbol_name(symbol).to_owned();
            if scoping.symbol_scope_id(symbol) != root {
                self.inner.insert(name);
                return false;
            }
            if scoping.symbol_flags(symbol).is_value() {
                self.values.insert(name.clone());
            }
            let location = NameUse { start: span.start as usize, end: span.end as usize, shorthand };
            self.positions.entry(name).or_default().push(location);
            true
        };
        for node in nodes.iter() {
            let parent = nodes.parent_kind(node.id());
            match node.kind() {
                AstKind::BindingIdentifier(id) => {
                    let shorthand = matches!(parent, AstKind::BindingProperty(property) if property.shorthand);
                    if id.symbol_id.get().is_some_and(|symbol| add(symbol, id.span, shorthand)) {
                        declared.push((id.name.to_string(), id.span.start as usize));
                    }
                }
                AstKind::IdentifierReference(id) => {
                    let shorthand = match parent {
                        AstKind::ObjectProperty(property) => property.shorthand,
                        AstKind::AssignmentTargetPropertyIdentifier(_) => true,
                        _ => false,
                    };
                    let Some(reference) = id.reference_id.get().map(|id| scoping.get_reference(id)) else { continue };
                    let is_top_level = reference.symbol_id().is_some_and(|symbol| add(symbol, id.span, shorthand));
                    if is_top_level && reference.is_value() {
                        let members = self.used.entry(id.name.to_string()).or_insert_with(|| Some(BTreeSet::new()));
                        match (parent, members.as_mut()) {
                            (AstKind::StaticMemberExpression(member), Some(members)) => {
                                members.insert(member.property.name.to_string());
                            }
                            _ => *members = None,
                        }
                    }
                }
                AstKind::TSTypeParameterInstantiation(_) => self.has_type_arguments = true,
                _ => {}
            }
        }
        for (name, at) in declared {
            if self.exported_ranges.iter().any(|range| range.contains(&at)) {
                self.exports.insert(name.clone(), Export::Local(name));
            }
        }
    }
}
