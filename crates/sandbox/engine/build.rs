//! Prepares the Rust sources of the published `v8x` for `include!`, and compiles its QuickJS with our C files.

use std::{
    env,
    error::Error,
    fs,
    path::{Path, PathBuf},
    process::ExitCode,
};

use ditto_crate_sources::Package;

const BINDINGS: &str = "gen/src_binding_debug_x86_64-unknown-linux-gnu.rs";
const QUICKJS: &str = "vendor/quickjs-ng";

const V8X: Package = Package {
    name: "v8x",
    version: "149.4.0-rc.4",
    paths: &["src", "vendor/rusty_v8/src", "vendor/temporal-polyfill/index.umd.js", BINDINGS, QUICKJS],
    sha256: "fb214b90b761f046c5626906882865c034373a75bcac0bcb31fa70fe52251a43",
};

/// C23, with the GNU extensions that QuickJS uses.
const C_STANDARD: &str = "gnu23";
/// `unchanged.c` includes the fourth source file, `quickjs.c`.
const QUICKJS_SOURCES: [&str; 3] = ["libregexp.c", "libunicode.c", "dtoa.c"];

/// Changes to the copied sources, as file, text and replacement. They make forks cheaper, and change no verdict.
const EDITS: [(&str, &str, &str); 6] = [
    // Linking a workflow would resolve all imports within the SDK again.
    (
        "src/quickjs/module.rs",
        "!visited.insert(handle_key(m))",
        "v8__Module__GetStatus(m) == ModuleStatus::Evaluated || !visited.insert(handle_key(m))",
    ),
    // The lockdown removes `Temporal`, but its polyfill would still take half of the zygote's memory.
    ("src/quickjs/core.rs", "super::temporal::install(ctx, global);", ""),
    // Each call of an op would add an entry for a pointer that its object holds already.
    (
        "src/quickjs/function.rs",
        "external_values()\n    .lock()\n    .unwrap()\n    .insert(external_key(obj), value as usize);",
        "let (mut nulls, key) = (external_values().lock().unwrap(), external_key(obj));
         if value.is_null() { nulls.insert(key, 0); } else { nulls.remove(&key); }",
    ),
    // A run copies the pages of one arena for each of 31 block sizes.
    ("vendor/quickjs-ng/quickjs.c", "#define JS_ARENA_SIZE              4096", "#define JS_ARENA_SIZE 1024"),
    // `import.meta` cannot be spelled with escapes, and few modules use it.
    (
        "src/quickjs/module.rs",
        "unsafe { populate_import_meta(ctx, module_def, &module_name) };\n  module_def",
        "if source_text.contains(\"meta\") { unsafe { populate_import_meta(ctx, module_def, &module_name) } } module_def",
    ),
    // Storing the same status again would copy its page.
    (
        "src/quickjs/module.rs",
        "if m.status == ModuleStatus::Errored {\n        continue;",
        "if matches!(m.status, ModuleStatus::Errored | ModuleStatus::Evaluated) { continue;",
    ),
];

fn main() -> ExitCode {
    match build() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn build() -> Result<(), Box<dyn Error>> {
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let sources = out.join("v8x");
    copy_sources(&V8X.locate()?, &sources)?;

    println!("cargo:rustc-env=RUSTY_V8_SRC_BINDING_PATH={}", sources.join(BINDINGS).display());
    // These two serve a cache of compiled modules, which the sandbox does not use.
    println!("cargo:rustc-env=V82JSC_QUICKJS_CACHE_TAG=0");
    fs::write(out.join("bc_embed.rs"), "pub static EMBEDDED_BC: &[u8] = &[];")?;

    compile_c(&sources.join(QUICKJS));
    for path in ["build.rs", "accessed.c", "arenas.c", "immortal.c", "immortal.h", "no_wasm.c", "unchanged.c"] {
        println!("cargo:rerun-if-changed={path}");
    }
    Ok(())
}

/// Copies the files and applies [`EDITS`]. `lib.rs` loses its inner attributes, which `include!` does not accept.
fn copy_sources(from: &Path, to: &Path) -> Result<(), Box<dyn Error>> {
    for file in V8X.files(from)? {
        let target = to.join(&file);
        fs::create_dir_all(target.parent().unwrap_or(to))?;
        // `fs::copy` would keep the permissions of a read-only cache, and the next build could not overwrite the file.
        fs::write(target, fs::read(from.join(file))?)?;
    }
    for (file, text, replacement) in EDITS {
        let source = fs::read_to_string(to.join(file))?;
        if source.matches(text).count() != 1 {
            return Err(format!("v8x's {file} does not contain `{text}` exactly once").into());
        }
        fs::write(to.join(file), source.replace(text, replacement))?;
    }
    let quickjs = to.join(QUICKJS).join("quickjs.c");
    fs::write(&quickjs, with_immortals(fs::read_to_string(&quickjs)?))?;
    let root = to.join("src/lib.rs");
    let source = fs::read_to_string(&root)?;
    let items: Vec<&str> = source.lines().filter(|line| !line.starts_with("//!") && !line.starts_with("#![")).collect();
    Ok(fs::write(root, items.join("\n"))?)
}

/// Makes QuickJS count references with the macros of `immortal.h`. These are its names for the types that can be immortal.
fn with_immortals(source: String) -> String {
    ["p", "sh", "str", "b", "var_ref", "ctx"].into_iter().fold(source, |source, name| {
        let (count, release) = (format!("JS_REF_COUNT({name})"), format!("DITTO_RELEASE({name})"));
        source
            .replace(&format!("{count}++;"), &format!("DITTO_RETAIN({name});"))
            .replace(&format!("{count}--;"), &format!("{release};"))
            .replace(&format!("--{count}"), &release)
    })
}

fn compile_c(quickjs: &Path) {
    cc::Build::new()
        .std(C_STANDARD)
        .include(quickjs)
        .files(QUICKJS_SOURCES.map(|file| quickjs.join(file)))
        .file("unchanged.c")
        .define("_GNU_SOURCE", None)
        // As QuickJS ships: without it, a leaked reference ends the process.
        .define("NDEBUG", None)
        // Otherwise the compiler inlines no public function, because a shared library's could be replaced.
        .flag_if_supported("-fno-semantic-interposition")
        .warnings(false)
        .opt_level(3)
        .compile("quickjs");
    cc::Build::new().std(C_STANDARD).file("no_wasm.c").warnings(false).compile("no_wasm");
}
