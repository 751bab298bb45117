//! Messages to the last stage.

use std::sync::Arc;

use ditto_tx::Fees;

use crate::flight::Payload;
use crate::situation::Situation;

/// The action to take at a block.
#[derive(Clone, Debug)]
pub enum Order {
    /// Poll the transaction in flight.
    Look(Arc<Situation>),
    /// Run workflows, checked at this block and with these fees.
    Run(Arc<Situation>, Payload, Fees),
    /// Arrange or begin an epoch, or activate this executor.
    Call(Arc<Situation>, Payload),
}
