//! Scripts whose bytes are part of published workflows or of an edition's results. Any edit, even of a comment or of
//! whitespace, would change the code's hash, so that an unchanged workflow would be published again.

use std::fs;
use std::path::Path;

use alloy::primitives::{B256, b256, keccak256};

const SCRIPTS: [(&str, B256); 8] = [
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
    ("crates/sandbox/src/sdk/3/driver.js", b256!("de570e3d56ad698c59f365950e329b5eee763b0b2bbb27ede0830c8181f52d1e")),
    ("crates/sandbox/src/sdk/3/feeds.js", b256!("404bd944f4e297e4f8cf773b83190ca0681ef41520753cccdc3f754f000f6f78")),
    ("crates/sandbox/src/sdk/3/items.js", b256!("c3e8c9b82835d87331fffbee5f26cd032d3bfb523648bd115e38307821fa69b1")),
    ("crates/sandbox/src/sdk/3/state.js", b256!("e839e42654138c3a78b6c5155221960d65a2605347d9b3c7339a035e276953b3")),
];

#[test]
fn published_scripts_keep_their_bytes() {
    for (name, hash) in SCRIPTS {
        let bytes = fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).unwrap();
        assert_eq!(keccak256(bytes), hash, "{name} is frozen: revert the change");
    }
}
