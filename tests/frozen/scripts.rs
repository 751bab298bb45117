//! Scripts whose bytes are part of published workflows. Any edit, even of a comment or of whitespace, would change the
//! code's hash, so that an unchanged workflow would be published again.

use std::fs;
use std::path::Path;

use alloy::primitives::{B256, b256, keccak256};

const SCRIPTS: [(&str, B256); 4] = [
    ("workflows/sdk/grant.js", b256!("fc73895724e4dc73b130d569180deac8376cd7fd0999c748a39ca24704643bd6")),
    (
        "crates/author/src/model/payments/script.ts",
        b256!("810dc9df3819bd8a0a9f245b112bdd3feab1c5b23d5ec43d8d9abf283b21d914"),
    ),
    (
        "crates/author/src/model/payments/packed.ts",
        b256!("3ffb53cd026ba43ffd2b8300e45dfaea4e7d19f56aeffa1a49a6fd5ecc408905"),
    ),
    (
        "crates/author/src/commands/template/resolver.ts",
        b256!("543ec0eaed0763924a873498cf69e39e10529c4af02421989ff3092e68a7b90f"),
    ),
];

#[test]
fn published_scripts_keep_their_bytes() {
    for (name, hash) in SCRIPTS {
        let bytes = fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).unwrap();
        assert_eq!(keccak256(bytes), hash, "{name} is frozen: revert the change");
    }
}
