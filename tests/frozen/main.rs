//! The bytecode of the deployed contracts is frozen. `scripts/abi.sh --check` compares `abi/` with the sources.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod scripts;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use alloy::primitives::{B256, Bytes, keccak256};
use serde::Deserialize;

const FROZEN: &str = include_str!("../../contracts/frozen.txt");

/// The artifacts whose code may change.
const EXEMPT: &[&str] = &[
    // ERC-4337's contract. Only its interface is in `abi/`.
    "EntryPoint",
    // Overrides for `eth_call`, which are never deployed.
    "CallEach",
    "CallMeter",
    "CallSequence",
    "CallsInOrder",
    "DryRun",
    "ItemMeter",
    "RegistryScan",
    "RunMeter",
    "SubmitProbe",
    // For tests and the devnet.
    "DemoOracle",
    "DemoPool",
    "DemoToken",
    "DemoUpkeep",
    "DemoVault",
    "DevnetAVSDirectory",
    "DevnetAllocationManager",
    "DevnetDelegationManager",
    "DevnetOthentic",
    "DevnetRewardsCoordinator",
    "DevnetStrategy",
    "Mischief",
    "OccurrenceCounter",
];

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Artifact {
    bytecode: Bytes,
    deployed_bytecode: Bytes,
}

/// The hashes of the creation code and of the runtime code, by contract.
type Hashes = BTreeMap<String, [B256; 2]>;

fn frozen() -> Hashes {
    let lines = FROZEN.lines().filter(|line| !line.starts_with('#'));
    let entries = lines.map(|line| match line.split(' ').collect::<Vec<_>>()[..] {
        [name, creation, runtime] => (name.to_owned(), [creation.parse().unwrap(), runtime.parse().unwrap()]),
        _ => panic!("contracts/frozen.txt: expected a name and two hashes: {line}"),
    });
    entries.collect()
}

fn built() -> Hashes {
    let mut hashes = Hashes::new();
    for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("abi")).unwrap() {
        let path = entry.unwrap().path();
        let Some(name) = path.file_name().unwrap().to_str().unwrap().strip_suffix(".json") else { continue };
        if !EXEMPT.contains(&name) {
            let artifact: Artifact = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
            hashes.insert(name.to_owned(), [keccak256(artifact.bytecode), keccak256(artifact.deployed_bytecode)]);
        }
    }
    hashes
}

#[test]
fn deployed_contracts_keep_their_bytecode() {
    let built = built();
    for (name, hashes) in frozen() {
        assert_eq!(built.get(&name), Some(&hashes), "{name} is frozen: revert the change to its source or settings");
    }
}

#[test]
fn every_artifact_is_frozen_or_exempt() {
    let frozen = frozen();
    let unlisted: Vec<String> = built().into_keys().filter(|name| !frozen.contains_key(name)).collect();
    assert!(unlisted.is_empty(), "add {unlisted:?} to contracts/frozen.txt, or to EXEMPT if no network deploys them");
}
