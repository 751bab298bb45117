//! Puts the parts of npm libraries that a workflow uses in front of its code.
//!
//! The project's esbuild resolves, shakes and minifies the libraries. It never sees the author's files, so these keep
//! their types, comments and lines. The libraries are wrapped in a function, so their names stay private.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use ditto_host::Untrusted;

use crate::model::bundle::module::{Binding, Edit, Export, Import, Imported, Module, is_local};
use crate::model::bundle::{Bundle, Piece, apply_edits};
use crate::model::foreign_packages;
use crate::system;

/// The path of the piece with the libraries.
pub(crate) const PIECE: &str = "node_modules";
const HEADING: &str = "// From npm: ";
/// The packages that the sandbox provides, also to libraries.
pub(super) const PROVIDED: [&str; 2] = ["viem", "@ditto/workflow"];
const REQUIRE: &str = "const require = (name) => { if (name === \"viem\") return npm$viem; throw new Error(`cannot require ${name}`); };\n";
/// Minifying also removes file paths, so the hash is the same in every directory. Builds for browsers are those that
/// need no Node modules.
const FLAGS: [&str; 12] = [
    "--bundle",
    "--minify",
    "--format=esm",
    "--platform=browser",
    "--target=es2023",
    // Otherwise lodash and others find the global object with `Function("return this")`, which a run refuses.
    "--define:global=globalThis",
    "--line-limit=120",
    "--legal-comments=inline",
    "--tsconfig-raw={}",
    "--sourcefile=imports",
    "--log-level=error",
    "--log-limit=3",
];

/// Replaces the imports of installed libraries by their code. Other imports stay, and the compiler reports them.
pub(crate) fn include(entry: &Path, bundle: Bundle) -> anyhow::Result<Bundle> {
    let Ok(author_code) = Module::read(entry, &bundle.code) else { return Ok(bundle) };
    let dir = author_code.path.parent().unwrap_or(Path::new("."));
    let imports: Vec<&Import> = author_code.imports.iter().filter(|import| is_library(dir, &import.source)).collect();
    let wanted: String = imports.iter().map(|import| reexports(&author_code, import)).collect();
    if wanted.is_empty() {
        return Ok(bundle);
    }
    let libraries =
        Module::read(Path::new(PIECE), &esbuild(dir, &wanted)?).ok().filter(|module| !module.has_type_arguments);
    let libraries = libraries.context(
        "a library has code that means something else in TypeScript, such as `a < b > (c)`: use another library",
    )?;
    if let Some(name) = libraries.globals.iter().find(|name| author_code.values.contains(*name)) {
        bail!("your top-level `{name}` hides the global of that name, which a library refers to: rename it");
    }
    let sources: BTreeSet<&str> = imports.iter().map(|import| import.source.as_str()).collect();
    let mut code = format!("{HEADING}{}\n{}", Vec::from_iter(sources).join(", "), wrap_in_function(&libraries));
    code.push_str(&format!("// {}\n", author_code.name()));
    let offset = u32::try_from(code.lines().count()).context("the libraries are too large")?;
    code.push_str(&apply_edits(&author_code.text, imports.iter().map(|import| author_code.removal(import)).collect()));
    let mut pieces = vec![
        Piece { path: PIECE.into(), first_line: 1 },
        Piece { path: author_code.path.clone(), first_line: offset + 1 },
    ];
    pieces.extend(bundle.pieces.into_iter().map(|piece| Piece { first_line: piece.first_line + offset, ..piece }));
    Ok(Bundle { code, pieces })
}

/// Splits published code into the libraries and the author's files; `None` if it has no libraries.
fn split(code: &str) -> Option<(&str, &str)> {
    if !code.starts_with(HEADING) {
        return None;
    }
    code.split_once("\n})();\n// ")
}

/// Names the libraries in the code, if it has any. Minified code does not show to which of several a line belongs.
pub(crate) fn in_words(code: &str) -> Option<String> {
    let sources = code.lines().next()?.strip_prefix(HEADING)?;
    let lead = if sources.contains(", ") { "one of the packages" } else { "the package" };
    Some(format!("{lead} {}", Untrusted(sources)))
}

/// As [`in_words`], if this line of the code belongs to the libraries.
pub(crate) fn at_line(code: &str, line: u32) -> Option<String> {
    let (libraries, _) = split(code)?;
    if line as usize > libraries.lines().count() {
        return None;
    }
    in_words(code)
}

/// Recovers two pieces from published code: the libraries, and all of the author's files under `name`.
pub(crate) fn pieces(code: &str, name: &Path) -> Vec<Piece> {
    let Some((libraries, _)) = split(code) else { return Vec::new() };
    // The wrapper's end and the file's name take a line each.
    let first_line = u32::try_from(libraries.lines().count() + 3).unwrap_or(u32::MAX);
    vec![Piece { path: PIECE.into(), first_line: 1 }, Piece { path: name.to_owned(), first_line }]
}

/// Reorders published code for display: the author's files, and then the libraries.
pub(crate) fn move_to_end(code: &str) -> String {
    match split(code) {
        Some((libraries, author_code)) => format!("// {author_code}\n{libraries}\n}})();\n"),
        None => code.to_owned(),
    }
}

/// Whether an import names an installed package that a run can use, and that the sandbox does not provide.
pub(crate) fn is_library(dir: &Path, source: &str) -> bool {
    let package = source.split('/').take(if source.starts_with('@') { 2 } else { 1 }).collect::<Vec<_>>().join("/");
    !is_local(source)
        && !package.is_empty()
        && !PROVIDED.contains(&package.as_str())
        && foreign_packages::instead_of(source).is_none()
        && dir
            .ancestors()
            .any(|above| system::entry(&above.join(PIECE).join(&package)).is_ok_and(|entry| entry.bytes.is_none()))
}

/// Statements that export what the workflow uses of an import, under its local names.
fn reexports(author_code: &Module, import: &Import) -> String {
    let source = quoted(&import.source);
    if import.names.is_empty() {
        return format!("import {source};\n");
    }
    let statement = |Binding { local, imported, .. }: &Binding| {
        Some(match (imported, author_code.used.get(local)?) {
            (Imported::Name(name), _) => format!("export {{ {} as {local} }} from {source};\n", quoted(name)),
            (Imported::Everything, None) => format!("export * as {local} from {source};\n"),
            (Imported::Everything, Some(members)) => {
                let members: String = members.iter().map(|name| format!("{name}: {local}$all.{name}, ")).collect();
                format!("import * as {local}$all from {source};\nexport const {local} = {{ {members}}};\n")
            }
        })
    };
    import.names.iter().filter_map(statement).collect()
}

/// The nearest file with this path in a `node_modules`, in a directory or above it.
fn find_installed(dir: &Path, file: &str) -> Option<PathBuf> {
    dir.ancestors().map(|above| above.join(PIECE).join(file)).find(|path| system::is_file(path))
}

/// The project's esbuild, or else the one that `@ditto/workflow` depends on. pnpm installs that one beside the package's
/// real directory.
fn find_esbuild(dir: &Path) -> std::io::Result<Option<PathBuf>> {
    if let Some(program) = find_installed(dir, ".bin/esbuild") {
        return Ok(Some(program));
    }
    let Some(package) = find_installed(dir, "@ditto/workflow/package.json") else { return Ok(None) };
    Ok(find_installed(&system::entry(&package.with_file_name(""))?.path, "esbuild/bin/esbuild"))
}

fn esbuild(dir: &Path, entry: &str) -> anyhow::Result<String> {
    let program =
        find_esbuild(dir)?.context("bundling npm libraries needs esbuild: run `npm install --save-dev esbuild`")?;
    let flags = FLAGS.map(str::to_owned).into_iter().chain(PROVIDED.map(|package| format!("--external:{package}")));
    let output = system::run(&program, &Vec::from_iter(flags), dir, entry);
    let output = output.with_context(|| format!("cannot run {}", program.display()))?;
    // The other lines suggest flags that the author cannot set, or quote minified code.
    let errors: Vec<&str> = output.stderr.lines().filter_map(|line| Some(line.split_once("[ERROR] ")?.1)).collect();
    ensure!(
        output.success,
        "esbuild cannot bundle the libraries. {}\nCheck the imported names, and use libraries that need no Node modules",
        errors.join(". ")
    );
    Ok(output.stdout)
}

/// Wraps a module in a function, so that only its exports are declared at the top level.
fn wrap_in_function(module: &Module) -> String {
    let mut imports = String::new();
    let mut aliases = String::new();
    for import in &module.imports {
        for Binding { local, imported, .. } in &import.names {
            let clause = match imported {
                Imported::Name(name) => format!("{{ {name} as npm${local} }}"),
                Imported::Everything => format!("* as npm${local}"),
            };
            imports.push_str(&format!("import {clause} from {};\n", quoted(&import.source)));
            aliases.push_str(&format!("const {local} = npm${local};\n"));
        }
    }
    // esbuild leaves a CommonJS library's `require("viem")` to a function of that name. Long lines break inside strings.
    if module.globals.contains("require") && module.text.replace("\\\n", "").contains("\"viem\"") {
        imports.push_str("import * as npm$viem from \"viem\";\n");
        aliases.push_str(REQUIRE);
    }
    let mut edits: Vec<Edit> = module.imports.iter().map(|import| module.removal(import)).collect();
    edits.extend(module.export_removals(""));
    let exports = module.exports.iter().filter_map(|(name, export)| match export {
        Export::Local(local) => Some((name.as_str(), local.as_str())),
        Export::From(..) => None,
    });
    let (names, locals): (Vec<&str>, Vec<&str>) = exports.unzip();
    let names = names.join(", ");
    let locals = locals.join(", ");
    let body = apply_edits(&module.text, edits);
    format!("{imports}const [{names}] = (() => {{\n{aliases}{}\nreturn [{locals}];\n}})();\n", body.trim_end())
}

/// A JavaScript string literal.
pub(crate) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
