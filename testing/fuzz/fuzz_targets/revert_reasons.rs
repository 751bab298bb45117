#![no_main]
use ditto_fuzz::{seeds, targets::revert_reasons};

libfuzzer_sys::fuzz_target!(init: seeds("revert_reasons", revert_reasons::examples), |data: &[u8]| revert_reasons::run(data));
