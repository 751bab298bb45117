//! Load control: how much work the operator takes on. The pipeline asks one `Budget`, which has these parts:
//!
//! - [`quota`]: the number of occurrences that it attempts in a slot, derived from its measured capacity;
//! - [`offers`]: the quotas of the other operators, so that a quorum attempts the same occurrences;
//! - [`room`]: the operations that the chain can include;
//! - [`control`]: starts occurrences while there is time and room;
//! - [`costs`]: keeps expensive workflows from occupying all processors;
//! - `sponsors`: the workflows that their paymasters pay for;
//! - `visits`: how many unchanged workflows the scheduler visits.

pub(crate) mod budget;
mod capacity;
pub mod control;
pub mod costs;
pub mod offers;
pub mod quota;
pub mod room;
pub(crate) mod sponsors;
pub(crate) mod visits;
