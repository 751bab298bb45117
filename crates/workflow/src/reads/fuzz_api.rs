//! The conversion of endpoints' results, for the fuzz targets.

use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::Read;

/// The result's canonical JSON; `None` when it does not have the read's format.
#[must_use]
pub fn canonical(read: &Read, pin: &Pin, result: &str) -> Option<String> {
    super::answer::canonical(read, pin, result)
}
