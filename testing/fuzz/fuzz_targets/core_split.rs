#![no_main]
use ditto_fuzz::{seeds, targets::core_split};

libfuzzer_sys::fuzz_target!(init: seeds("core_split", core_split::examples), |data: &[u8]| core_split::run(data));
