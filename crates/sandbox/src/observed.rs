//! The inputs on which an empty run depended.

/// Whether a run's outcome also holds in other slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Observed {
    /// The run returned nothing, and used only its code, `ctx.workflow`, `ctx.account`, `ctx.args`, the list of chains
    /// and the answers to its reads. With the same of those, it returns nothing in any slot. The priority fee is only
    /// visible together with a read of the pinned block.
    ReadsOnly,
    /// Any other run.
    Slot,
}
