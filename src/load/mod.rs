//! Load control: how much work the operator takes on. The pipeline asks one `Budget`, which has these parts:
//!
//! - `control`: begins runs while each `resource` has room for another one;
//! - `reports`: the runs that a quorum can check, by each attester's `speed`;
//! - `room`: the operations that the chain can include;
//! - `byte_limit`: the size of batches that a sequencer includes;
//! - [`costs`]: keeps expensive workflows from occupying all processors;
//! - `sponsors`: the workflows that their paymasters pay for;
//! - `visits`: how many unchanged workflows the scheduler visits;
//! - `backlog`: the slots that are skipped when planning falls behind.

pub(crate) mod backlog;
pub(crate) mod budget;
pub(crate) mod byte_limit;
pub(crate) mod control;
pub mod costs;
pub(crate) mod reports;
pub(crate) mod resource;
pub(crate) mod room;
mod speed;
pub(crate) mod sponsors;
pub(crate) mod visits;
