//! Released names and signatures of items that have changed (docs/design/compatibility.md).

use alloy_core::primitives::{Address, U256};

#[cfg(not(target_family = "wasm"))]
use crate::committee::{Electorate, Eligibility};
use crate::userop::nonce_keys;

// Released, before Kernel's layout.
#[doc(hidden)]
#[must_use]
pub fn lane_keys(module: Address, lane: u32) -> [U256; 2] {
    let [common, nexus_key, _] = nonce_keys(module, lane);
    [common, nexus_key]
}

#[cfg(not(target_family = "wasm"))]
impl Electorate {
    #[doc(hidden)]
    #[must_use]
    pub fn standing(&self, member: usize) -> Eligibility {
        self.eligibility(member)
    }
}
