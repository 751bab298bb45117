#![no_main]
use ditto_fuzz::{seeds, targets::stake_vote};

libfuzzer_sys::fuzz_target!(init: seeds("stake_vote", stake_vote::examples), |data: &[u8]| stake_vote::run(data));
