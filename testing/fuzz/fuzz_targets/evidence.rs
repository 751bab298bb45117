#![no_main]
use ditto_fuzz::{seeds, targets::evidence};

libfuzzer_sys::fuzz_target!(init: seeds("evidence", evidence::examples), |data: &[u8]| evidence::run(data));
