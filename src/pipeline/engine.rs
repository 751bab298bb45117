//! The identity of the code that decides this operator's results.

use alloy::primitives::{B256, keccak256};
use ditto_protocol::edition::EDITION;
use ditto_sandbox::Limits;
use ditto_workflow::registry::triggers::{CRON_PARSER, TIME_ZONE_DATA};

/// The engine id of an operator whose sandbox has these limits. Operators with different ids ignore each other's proposals.
#[must_use]
pub fn engine_id(limits: &Limits) -> B256 {
    let sandbox = ditto_sandbox::engine_id(limits);
    let schedules = format!("tzdata {TIME_ZONE_DATA} croner {CRON_PARSER}");
    keccak256([sandbox.as_slice(), schedules.as_bytes(), &EDITION.to_be_bytes()].concat())
}
