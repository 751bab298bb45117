//! The engine's identity: operators with different engines must not compare results.
//!
//! The id covers everything that can affect a run's outcome, and nothing else. If a changed log line changed it, a
//! half-upgraded network would approve nothing. The first edition's id is an exception: it includes the crate's
//! version and all sources, and is frozen with them, so that operators of that release can keep voting.

use alloy::primitives::keccak256;

use crate::{edition::Edition, limits::Limits};

/// deno_core's version and backend, pinned exactly in the workspace's Cargo.toml; a test compares.
pub(crate) const DENO_CORE: &str = "0.413.0";
pub(crate) const BACKEND: &str = "quickjs";
/// The crate that provides deno_core's engine; the workspace's Cargo.lock pins it, and a test compares.
pub(crate) const V8X: &str = "149.4.0-rc.4";
/// The TypeScript compiler, pinned in the same way: it determines the engine's input.
pub(crate) const OXC: &str = "0.146.0";
/// The ABI coder of the SDK; the workspace's Cargo.lock pins it, and a test compares.
pub(crate) const DYN_ABI: &str = "1.7.3";
/// The implementation of `Math` functions that are not in hardware; pinned like the compiler.
pub(crate) const LIBM: &str = "0.2.16";

/// Increment this when a run of the second edition could end differently, because of changes to the SDK, its native
/// half, the compiler's checks, the handling of reads, or the counting of output. A test detects changed sources;
/// only a human can tell whether results change.
const REVISION: u32 = 1;
/// The same for the additions in `sdk/3`.
const THIRD_REVISION: u32 = 1;

/// The description of the first edition in its release, without the limits.
const FIRST: &str = "ditto-engine/3\nditto-sandbox 0.1.0\ndeno_core 0.413.0 quickjs 149.4.0-rc.4\noxc 0.146.0\n\
                     dyn-abi 1.7.3\nlibm 0.2.16\nsdk 2\n";
/// Its sources, JavaScript and native.
pub(crate) const FIRST_SOURCES: &str = "\
ditto:native 0xa4fcaf0e9ccc0c807946c781da48ca2588733546c4d73003504e02f5a1fe7ac2
ditto:bytes 0x9ae2bc2fb38f1fa75d83d614654b3b24dad024953758d37fb86272fa7b2a46ac
ditto:abi 0x0b5e551e93c3234d34a4453adcbd6dfda1603dbccccbded6a9f7b009e503ddd1
viem 0xe72aad0d36e3cf94004b048a5bfbf37b02657bf808e2a1a743a81895a582b334
@ditto/workflow 0xb8c6f30cdc22008b344126c868a67df126cf9db2a6d7332961007896f5fd671d
ditto:driver 0xa4c458572a5c31d71f2573c392a7dbb2fea82eccbd95196c281d317cad3a75bd
ditto:lockdown 0x18d701d8cb624cb801ff3d267de707ebf5da5e9543d8c8b4462e993ce31d8807
abi 0xac25742afd14914a7799fa013922d7df4dd9955b0eda6ea75c2324510d5d28ec
abi::signature 0xb837a075362c43b9a580e1511b18aaeb60278a2cdd33e4fb9a2ae42b3e1e2c3f
abi::typed_data 0xa6d87299d89ad01f0975d6fa78b22b44bd50665fc2df2ae5b9dd75b5bd06023c
abi::value 0x2f98d755c7a7e1793743c739381d3ec5a9c25f19813563dcfe591664720c22c5
";

/// The first edition's engine with the default limits.
pub fn engine_id() -> [u8; 32] {
    engine_id_with(&Limits::default())
}

/// The first edition's engine; see [`engine_id_of`].
pub fn engine_id_with(limits: &Limits) -> [u8; 32] {
    engine_id_of(Edition::One, limits)
}

/// The identity of an edition's engine: keccak256 over everything that can affect a run's outcome. That includes
/// our own rules, the versions of engine, compiler, ABI coder and mathematics, and the sandbox's limits. It
/// excludes the wall clock and the log's limits: a timeout leads to an abstention, and logs are not compared.
pub fn engine_id_of(edition: Edition, limits: &Limits) -> [u8; 32] {
    keccak256(description(edition, limits)).0
}

/// The text that is hashed.
fn description(edition: Edition, limits: &Limits) -> String {
    let Limits {
        wall_ms: _,
        memory_bytes,
        reads,
        read_request_bytes,
        read_answer_bytes,
        output_bytes,
        code_bytes,
        code_nesting,
        log_lines: _,
        log_line_bytes: _,
    } = limits;
    let observable = format!(
        "limits memory {memory_bytes} reads {reads} request {read_request_bytes} answer {read_answer_bytes} \
         output {output_bytes} code {code_bytes} nesting {code_nesting}\n"
    );
    match edition {
        Edition::One => format!("{FIRST}{observable}{FIRST_SOURCES}"),
        Edition::Two => format!(
            "ditto-engine edition 2 revision {REVISION}\ndeno_core {DENO_CORE} {BACKEND} {V8X}\noxc {OXC}\n\
             dyn-abi {DYN_ABI}\nlibm {LIBM}\n{observable}"
        ),
        Edition::Three => format!("{}edition 3 revision {THIRD_REVISION}\n", description(Edition::Two, limits)),
    }
}

#[cfg(test)]
mod tests;
