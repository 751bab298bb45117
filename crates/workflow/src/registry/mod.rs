//! Follows the registry: reads its events up to a slot's pin, and fetches each code once.
//!
//! Publications carry their block's time: a workflow is due in a slot only if it was in the registry at that slot's
//! pin, no matter when the operator learned of it.
//!
//! The events are not trusted to be complete: `audit` compares the result with the contract's state.

pub mod crossing;
mod crossing_option;
pub mod declared;
pub mod due_slots;
mod feeds;
pub mod options;
mod published;
mod takeover;
pub mod triggers;
mod wait;

pub use declared::{DeclaredError, declared_calls};
pub use published::{Publication, Workflow};
pub use takeover::{events_start, takeover_of_events};
pub use triggers::calendar::{declared_rules, local_time, zone_correction};
pub use triggers::{PublishedTrigger, Trigger, TriggerError};
pub use wait::Wait;

cfg_select! {
    not(target_family = "wasm") => {
        mod audit;
        mod codes;
        mod history;
        mod probe;
        mod running;
        mod store;
        mod sync;

        use std::sync::Arc;

        use alloy::primitives::Address;
        use ditto_chain::Pager;
        use ditto_protocol::task::WorkflowId;

        use audit::Audit;
        use published::Published;

        pub use codes::{CodeError, Codes};
        pub use probe::FirstEvents;
        pub use running::Code;
    }
    _ => {}
}

/// Number of consecutive reverted operations after which a workflow is suspended until it is published again. Each
/// costs its account gas. One is not enough, because for example a swap that came too late may succeed the next
/// time.
pub const REVERTS: usize = 5;

/// The state of following the registry.
#[cfg(not(target_family = "wasm"))]
pub struct Registry {
    address: Address,
    first_block: u64,
    pager: Pager,
    /// The rest of a long history, after an error.
    history: Option<history::History>,
    audit: Audit,
    published: Published,
    store: Option<store::EventStore>,
    codes: Arc<Codes>,
}

#[cfg(not(target_family = "wasm"))]
impl Registry {
    /// The registry at this address, created in or after `first_block`.
    #[must_use]
    pub fn new(address: Address, first_block: u64) -> Self {
        Self {
            address,
            first_block,
            pager: Pager::default().greedy(),
            history: None,
            audit: Audit::default(),
            published: Published::default(),
            store: None,
            codes: Arc::new(Codes::new(address)),
        }
    }

    /// The workflows that are published and not cancelled at the synced block.
    pub fn workflows(&self) -> impl Iterator<Item = &Arc<Workflow>> {
        self.published.workflows()
    }

    /// One of [`Self::workflows`].
    #[must_use]
    pub fn workflow(&self, id: WorkflowId) -> Option<&Arc<Workflow>> {
        self.published.get(id)
    }

    /// The workflows that were published or cancelled since the last call. `None` if any may have been: at first, and
    /// after a reorganisation.
    pub fn take_changes(&mut self) -> Option<Vec<WorkflowId>> {
        self.published.changed.replace(Vec::new())
    }
}

#[cfg(test)]
mod tests;
