//! Writes the tables for ENS names (`src/engine/ens/tables.rs`) from the data of ENSIP-15, which the crate
//! `ens-normalize-rs` ships.
//!
//! The sandbox does not call that crate: it parses 3 MB of JSON on first use, which every forked run would repeat, and
//! its error texts would change the outcomes that operators compare.

mod ens;

use std::error::Error;
use std::path::Path;
use std::process::ExitCode;
use std::{env, fs};

use ditto_crate_sources::Package;
// Only its files are read.
use ens_normalize_rs as _;

const SPEC: &str = "src/static_data/spec.json";
const NORMAL_FORMS: &str = "src/static_data/nf.json";

/// Unicode 17, as in `@adraffy/ens-normalize` 1.11.1, which viem uses.
const ENSIP_15: Package = Package {
    name: "ens-normalize-rs",
    version: "0.2.0",
    paths: &[SPEC, NORMAL_FORMS],
    sha256: "f8ebaee0210b1df9322b4c5ddda829217b6402a8b1505a8f70fa34ba8b57f53a",
};

fn main() -> ExitCode {
    match build() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn build() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=build");
    let root = ENSIP_15.locate()?;
    let spec = serde_json::from_slice(&fs::read(root.join(SPEC))?)?;
    let forms = serde_json::from_slice(&fs::read(root.join(NORMAL_FORMS))?)?;
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("ens_tables.rs"), ens::tables(&spec, &forms))?)
}
