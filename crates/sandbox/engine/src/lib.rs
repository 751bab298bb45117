//! V8's interface on QuickJS: the sources of the published crate `v8x`, as `build.rs` prepares them.

// The included sources are not ours to fix.
#![allow(warnings, clippy::all)]
// They refer to their own exported macros by path, which is denied for code that `include!` expands.
#![allow(macro_expanded_macro_exports_accessed_by_absolute_paths)]

include!(concat!(env!("OUT_DIR"), "/v8x/src/lib.rs"));
