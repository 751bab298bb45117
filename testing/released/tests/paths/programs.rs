//! What users of a release rely on, besides its paths.

use std::fs;
use std::path::Path;

use ditto_author::workflow::manifest::Manifest;
use ditto_operator::pipeline::engines::Engines;
use ditto_protocol::edition::Edition;
use ditto_protocol::internal::EDITIONS;
use ditto_sandbox::Limits;

#[test]
fn a_manifest_is_built_from_another_one() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/f9175a91/state/workflow/workflow.toml");
    let other = Manifest::load(Path::new(file), &[]).unwrap().value;
    let interval = Some(60);
    let manifest = Manifest { interval, ..other };
    assert_eq!((manifest.name.as_str(), manifest.interval), ("workflow", Some(60)));
}

#[test]
fn the_array_of_editions_has_the_first_five() {
    assert_eq!(Edition::ALL, [Edition::One, Edition::Two, Edition::Three, Edition::Four, Edition::Five]);
}

/// Operators refuse each other's proposals if these differ.
#[test]
fn the_released_editions_keep_their_engine_ids() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/9974996a/engine-ids.txt");
    let released = fs::read_to_string(file).unwrap();
    let engines = Engines::with(&Limits::default());
    let current: String = EDITIONS.iter().map(|edition| format!("{edition:?} {}\n", engines.of(*edition))).collect();
    assert!(current.starts_with(&released), "{current}");
}
