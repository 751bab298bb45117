//! The messages into and out of the submit stage.

use std::sync::Arc;

use ditto_tx::Submission;
use tracing::Span;

use super::SubmitError;
use crate::batch::{Certified, PartId};

/// A message to the stage.
#[derive(Clone, Debug)]
pub enum Order {
    /// Submit this certificate.
    Submit {
        certified: Arc<Certified>,
        /// The attempt's number, from 1.
        attempt: u32,
    },
    /// A stuck transaction: replace it with higher fees, or cancel it if it is too late.
    Replace(InFlight),
    /// A transaction that holds up later ones: cancel it.
    Cancel(InFlight, Obstruction),
    /// None of our transactions will use this nonce, and later ones wait for it: fill it.
    Fill { nonce: u64 },
}

/// Why a valid transaction has to make way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstruction {
    /// An urgent transaction with this tip waits behind it, in wei per gas.
    Outbid { tip: u64 },
    /// A sequencer has skipped it, or another one of this compressed size.
    Skipped { bytes: usize },
}

/// A submission in flight.
#[derive(Clone, Debug)]
pub struct InFlight {
    /// The certificate; `None` when the transaction only fills a nonce gap.
    pub certified: Option<Arc<Certified>>,
    pub submission: Submission,
}

impl InFlight {
    /// The batch that it carries.
    #[must_use]
    pub fn batch(&self) -> Option<PartId> {
        self.certified.as_ref().map(|certified| certified.id())
    }

    /// The context of its log lines.
    #[must_use]
    pub fn span(&self) -> Span {
        self.certified.as_ref().map_or_else(Span::none, |certified| certified.span())
    }
}

/// A message from the stage to the next one.
#[derive(Clone, Debug)]
pub enum Watch {
    /// Watch for its receipt.
    Flight(InFlight),
    /// The certificate was not sent.
    Unsent {
        certified: Arc<Certified>,
        /// The attempt's number.
        attempt: u32,
        /// The reason.
        cause: SubmitError,
    },
}
