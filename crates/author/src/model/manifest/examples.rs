//! The examples use shorthands, and must publish the same as when they are written out.

#![allow(clippy::unwrap_used)]

use std::path::Path;

use alloy::primitives::{hex, keccak256};
use alloy::sol_types::SolValue;

use crate::model::limits;
use crate::model::project::Project;
use crate::model::publication::{self, Beside};

/// In each line, a manifest and the fingerprint of its form without shorthands, which release 1.0.0-rc.2 reads.
const FINGERPRINTS: &str = "src/model/manifest/examples.txt";

/// Covers the triggers, the policy, the limits on the chain and the arguments.
fn fingerprint(path: &Path) -> String {
    // One example reads Base.
    let endpoints = [("chains.8453.rpc".to_owned(), "[]".to_owned())];
    let manifest = Project::open(path, &endpoints).unwrap().manifest;
    let triggers = publication::triggers(&manifest).unwrap();
    let parts = [
        Vec::from_iter(triggers.into_iter().flat_map(|trigger| [vec![trigger.kind], trigger.data].concat())),
        publication::policy(&manifest).unwrap().abi_encode(),
        limits::explicit(&manifest).unwrap().map_or_default(|limits| limits.encoded.abi_encode()),
        publication::published_args(&manifest, Beside::default()).unwrap().into_bytes(),
    ];
    hex::encode(&keccak256(parts.concat())[..8])
}

#[test]
fn the_examples_publish_what_their_long_forms_do() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let expected = std::fs::read_to_string(root.join(FINGERPRINTS)).unwrap();
    let files = expected.lines().map(|line| line.split_once(' ').unwrap().0);
    let found = files.map(|file| format!("{file} {}\n", fingerprint(&root.join("../../workflows").join(file))));
    let found = String::from_iter(found);
    assert!(found == expected, "if an example is meant to change, write this into {FINGERPRINTS}:\n{found}");
}
