#![allow(clippy::unwrap_used)]

use alloy::primitives::hex;

use super::*;
use crate::engine::sdk;

/// Everything that can change a result, besides the SDK's JavaScript and the versions in the id.
const SOURCES: [&str; 15] = [
    include_str!("../engine/abi/mod.rs"),
    include_str!("../engine/abi/signature.rs"),
    include_str!("../engine/abi/typed_data.rs"),
    include_str!("../engine/abi/value.rs"),
    include_str!("../engine/compile.rs"),
    include_str!("../engine/compile_error.rs"),
    include_str!("../engine/port.rs"),
    include_str!("../engine/ens/mod.rs"),
    include_str!("../engine/ens/normal_form.rs"),
    include_str!("../engine/ens/tables.rs"),
    include_str!("../engine/imports.rs"),
    include_str!("../../../sandbox-api/src/nesting.rs"),
    include_str!("../../../sandbox-api/src/event.rs"),
    include_str!("../../../sandbox-api/src/read.rs"),
    include_str!("../../../sandbox-api/src/calls.rs"),
];

#[test]
fn every_observable_limit_changes_the_engine_id() {
    let default = Limits::default();
    let all = serde_json::to_value(&default).unwrap();
    let id = engine_id(&default);
    for (name, value) in all.as_object().unwrap() {
        let mut other = all.clone();
        other[name] = (value.as_u64().unwrap() + 1).into();
        let other: Limits = serde_json::from_value(other).unwrap();
        let shows = !["wall_ms", "log_lines", "log_line_bytes"].contains(&name.as_str());
        assert_eq!(engine_id(&other) != id, shows, "{name}");
    }
    // Another timeout for attesters does not make another engine.
    assert_eq!(engine_id(&default.times(3)), id);
}

#[test]
fn the_id_covers_dependencies_but_not_the_release() {
    let text = description(&Limits::default());
    for part in [DENO_CORE, BACKEND, V8X, OXC, DYN_ABI, LIBM, "reads 64"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains(env!("CARGO_PKG_VERSION")) && !text.contains("0x"), "{text}");
}

#[test]
fn a_change_that_could_change_results_is_noticed() {
    let modules = sdk::MODULES.iter().chain([&sdk::DRIVER, &sdk::LOCKDOWN]).map(|(_, source)| *source);
    // Comments and tests cannot change results.
    let code = |source: &str| {
        let source = source.split("#[cfg(test)]").next().unwrap_or_default();
        let lines = source.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("//"));
        lines.collect::<Vec<_>>().join("\n")
    };
    let tables = keccak256(include_bytes!(concat!(env!("OUT_DIR"), "/ens_tables.rs"))).to_string();
    let all: Vec<String> = modules.chain(SOURCES).map(code).chain([tables]).collect();
    let now = (REVISION, hex::encode(&keccak256(all.join("\n"))[..8]));
    assert_eq!(
        now,
        (2, "fe1bef207d16395c".into()),
        "could a run now end otherwise than in the last release? Then raise REVISION. If not, only the fingerprint here is new"
    );
}

#[test]
fn names_the_pinned_versions() {
    let manifest = include_str!("../../../../Cargo.toml");
    assert!(manifest.contains(&format!("deno_core = {{ version = \"={DENO_CORE}\"")));
    assert!(manifest.contains(&format!("oxc = {{ version = \"={OXC}\"")));
    assert!(manifest.contains(&format!("libm = \"={LIBM}\"")));
    assert!(manifest.contains(&format!("features = [\"{BACKEND}\"")));
    let lock = include_str!("../../../../Cargo.lock");
    assert!(lock.contains(&format!("name = \"v8x\"\nversion = \"{V8X}\"")));
    assert!(lock.contains(&format!("name = \"alloy-dyn-abi\"\nversion = \"{DYN_ABI}\"")));
    assert_eq!(lock.matches("name = \"alloy-dyn-abi\"").count(), 1);
}
