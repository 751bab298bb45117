//! Released names and signatures of items that have changed (docs/promises.md).

use crate::committee::Electorate;
use crate::committee::Eligibility;

impl Electorate {
    #[doc(hidden)]
    #[must_use]
    pub fn standing(&self, member: usize) -> Eligibility {
        self.eligibility(member)
    }
}
