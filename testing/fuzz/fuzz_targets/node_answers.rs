#![no_main]
use ditto_fuzz::{seeds, targets::node_answers};

libfuzzer_sys::fuzz_target!(init: seeds("node_answers", node_answers::examples), |data: &[u8]| node_answers::run(data));
