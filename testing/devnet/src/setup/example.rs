//! The kinds of workflow that the devnet's accounts publish.

/// The kind of a workflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Example {
    /// Makes a payment.
    RecurringTransfer,
    /// Rebalances a vault when an oracle is below a floor, which is always so in the devnet.
    ThresholdRebalance,
    /// Never ends in even slots and throws in odd ones.
    Hostile,
    /// Makes payments until the deposit is used up, after about this many operations.
    RunsDry(u64),
}

impl Example {
    /// The kind of the workflow with this index. Half of them are of each kind, with all triggers.
    #[must_use]
    pub fn of(index: u64) -> Self {
        if (index + index / 8).is_multiple_of(2) { Self::RecurringTransfer } else { Self::ThresholdRebalance }
    }

    /// Whether its due occurrences must execute.
    #[must_use]
    pub fn is_counted(self) -> bool {
        matches!(self, Self::RecurringTransfer | Self::ThresholdRebalance)
    }

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::RecurringTransfer => "recurring-transfer",
            Self::ThresholdRebalance => "threshold-rebalance",
            Self::Hostile => "hostile",
            Self::RunsDry(_) => "runs-dry",
        }
    }

    #[must_use]
    pub fn code(self) -> &'static str {
        match self {
            Self::RecurringTransfer | Self::RunsDry(_) => {
                include_str!("../../../../workflows/examples/recurring-transfer.ts")
            }
            Self::ThresholdRebalance => include_str!("../../../../workflows/examples/threshold-rebalance.ts"),
            Self::Hostile => include_str!("hostile.ts"),
        }
    }
}
