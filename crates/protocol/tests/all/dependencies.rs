//! The protocol crate depends on no networking, async runtime or RPC client.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

#[test]
fn the_example_of_the_documentation_holds() {
    crate::certificate::main().unwrap();
}

/// Reads `Cargo.lock`, which also lists what only tests need.
#[test]
fn the_protocol_needs_no_network_and_no_runtime() {
    let lock = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../Cargo.lock")).unwrap();
    let quoted = |line: &str| line.split('"').nth(1).map(|text| text.split(' ').next().unwrap().to_owned());
    let mut needs: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for package in lock.split("[[package]]").skip(1) {
        let name = package.lines().find(|line| line.starts_with("name = ")).and_then(quoted).unwrap();
        // Several versions of a package count as one.
        needs
            .entry(name)
            .or_default()
            .extend(package.lines().filter(|line| line.starts_with(" \"")).filter_map(quoted));
    }
    let mut found = BTreeSet::new();
    let mut left = vec!["ditto-protocol".to_owned()];
    while let Some(name) = left.pop() {
        if found.insert(name.clone()) {
            left.extend(needs[&name].iter().cloned());
        }
    }
    assert!(found.contains("blst"), "{found:?}");
    for unwanted in ["tokio", "libp2p", "reqwest", "hyper", "alloy", "ditto-config"] {
        assert!(!found.contains(unwanted), "ditto-protocol depends on {unwanted}");
    }
}

/// The fixtures' keys are public, so only the crates in `testing/` may link them.
#[test]
fn only_tests_use_the_fixtures() {
    const TESTING: [&str; 2] = ["ditto-fixtures", "ditto-harness"];
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut folders = vec![root.clone(), root.join("aggregator")];
    folders.extend(std::fs::read_dir(root.join("crates")).unwrap().map(|entry| entry.unwrap().path()));
    let mut users = 0;
    for manifest in folders.iter().filter_map(|folder| std::fs::read_to_string(folder.join("Cargo.toml")).ok()) {
        for section in manifest.split("\n[").filter(|section| TESTING.iter().any(|name| section.contains(name))) {
            let uses_none = ["workspace", "profile"].iter().any(|start| section.starts_with(start));
            assert!(section.starts_with("dev-dependencies]") || uses_none, "[{section}");
            users += usize::from(section.starts_with("dev"));
        }
    }
    assert!(users > 0);
}
