//! Compiles QuickJS as the published crate does, with functions that end the process in place of a WebAssembly engine.

use std::{env, fs, path::PathBuf};

/// Besides `quickjs.c`, which `unchanged.c` contains.
const QUICKJS: [&str; 3] = ["libregexp.c", "libunicode.c", "dtoa.c"];

fn main() {
    let here = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));

    let bindings = here.join("gen/src_binding_debug_x86_64-unknown-linux-gnu.rs");
    println!("cargo:rustc-env=RUSTY_V8_SRC_BINDING_PATH={}", bindings.display());
    // Names files of compiled modules, which this program never asks for.
    println!("cargo:rustc-env=V82JSC_QUICKJS_CACHE_TAG=0");
    fs::write(out.join("bc_embed.rs"), "pub static EMBEDDED_BC: &[u8] = &[];").expect("OUT_DIR can be written");

    let quickjs = here.join("vendor/quickjs-ng");
    cc::Build::new()
        .include(&quickjs)
        .files(QUICKJS.map(|file| quickjs.join(file)))
        .file(here.join("unchanged.c"))
        .define("_GNU_SOURCE", None)
        // As QuickJS ships: without it, a leaked reference ends the process.
        .define("NDEBUG", None)
        // Otherwise the compiler inlines no public function, because a shared library's could be replaced.
        .flag_if_supported("-fno-semantic-interposition")
        .warnings(false)
        .opt_level(3)
        .compile("quickjs");
    cc::Build::new().file(here.join("no_wasm.c")).warnings(false).compile("no_wasm");

    for path in ["build.rs", "no_wasm.c", "unchanged.c", "gen", "vendor"] {
        println!("cargo:rerun-if-changed={path}");
    }
}
