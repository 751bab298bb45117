//! What the last stage is told.

use std::sync::Arc;

use ditto_settlement::tx::Fees;

use crate::flight::Payload;
use crate::situation::Situation;

/// What to do at a block.
#[derive(Clone, Debug)]
pub enum Order {
    /// Look what became of the transaction in flight.
    Look(Arc<Situation>),
    /// Run workflows, checked at this block and with these fees.
    Run(Arc<Situation>, Payload, Fees),
    /// Arrange or begin an epoch, or activate this executor.
    Call(Arc<Situation>, Payload),
}
