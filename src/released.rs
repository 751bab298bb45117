//! Released paths of items that have moved or have another name (docs/design/compatibility.md).
//!
//! They exist for programs that use this library; the operator itself does not use them. `testing/released` names each
//! of them.

mod broker;
pub(crate) mod listen;
pub(crate) mod local_signer;
mod methods;

pub use crate::commands::{arguments, check, run, source, top};
pub use crate::duties::attention;
pub use crate::duties::challenges;
pub use crate::duties::stake;
pub use crate::duties::vaults;
pub use crate::load::offers;
pub use crate::load::quota;
pub use crate::observe::agreement;
pub use crate::observe::checks;
pub use crate::observe::checks::{doppelganger as twin, neighbour, no_peers as apart, rules, signer};
pub use crate::observe::income;
pub use crate::observe::metrics;
pub use crate::observe::performances;
pub use crate::observe::slot_stats;
pub use crate::pipeline::gate;
pub use crate::pipeline::gossip;
pub use crate::pipeline::messages;
pub use ditto_author as authors;
pub use ditto_author::workflow;
pub use ditto_workflow::{curated, dry_run, policy, reads, registry};
pub mod activation {
    pub use crate::config::Activation;
    pub use crate::duties::activation::Presence;
}
pub mod attest {
    pub use crate::pipeline::attest::{Cast, Judge, Sign, late_gossip, resend, verdict};
    pub use crate::pipeline::attest::{late_gossip as reveal, resend as sent};
    pub use crate::pipeline::messages::{Ballot, JudgeInput as Item, Judged};
    pub use crate::slashing_protection::{Entry, Journal, JournalError, rollback_guard as since};
    pub mod interchange {
        use std::path::Path;

        use ditto_runtime::store::StoreIdentity;

        pub use crate::slashing_protection::interchange::{
            Elsewhere, Exporting, Imported, Interchange, InterchangeError, Metadata, SignedProposal, SignedVerdicts,
            import, parse,
        };

        /// Everything that the journal remembers. With `retire`, it signs nothing from now on.
        ///
        /// # Errors
        /// When the journal is missing or not trusted, or the operator is running.
        pub fn export(
            state_dir: &Path,
            identity: &StoreIdentity,
            retire: bool,
        ) -> Result<Interchange, InterchangeError> {
            let exporting = Exporting::open(state_dir, identity)?;
            if retire {
                exporting.retire()?;
            }
            Ok(exporting.content)
        }
    }
    pub mod journal_command {
        pub use crate::commands::journal::{JournalCommand, act, init_if_new};
        pub use crate::config::make_state_dir;
    }
}
pub mod author_api {
    pub use crate::config;
    pub use crate::config::AuthorsConfig;
    pub use crate::observe::history::{Recent, recent};
    pub use ditto_author::author_api::{html, page, server};
}
pub mod board {
    pub use crate::observe::slot_stats::{SlotCounts, SlotStats as Board, log_slots};
}
pub mod build {
    pub use crate::pipeline::build::{Build, NoPolicy, Reading, Signed};
    pub use crate::pipeline::messages::LocalResult as Finding;
    pub use ditto_workflow::dry_run::with_margin;
    pub use ditto_workflow::policy;
    pub use ditto_workflow::policy::account;
    pub mod dry_run {
        pub use ditto_workflow::dry_run::{DryRuns, Trial, decode_revert as in_words};
    }
}
pub mod doctor {
    pub use crate::commands::doctor::{DoctorOptions, run};
    pub use ditto_core::doctor::{Finding, Status};
}
pub mod document {
    pub use ditto_author::document::{
        Elsewhere, Import, ImportError, ImportedJob, MAX_DOCUMENT, Options, TriggerKind, chains, declared_steps,
        import, parse, signature, single_trigger, word,
    };
    pub use ditto_workflow::registry::{DeclaredError, declared_calls};
}
pub mod history {
    pub use crate::commands::trace as command;
    pub use crate::observe::history::{
        DROPPED, Event, History, HistoryConfig, Line, Recent, chain, ends, is_ended, recent, trace,
    };
}
pub mod ingest {
    use ditto_protocol::clock::{Slot, SlotClock};
    use ditto_runtime::stage::Outbox;
    use tokio_util::sync::CancellationToken;

    /// Emits every slot at its start, beginning with the next one. A slot that ends before there is room is missed.
    pub async fn slots<T: From<Slot> + Send + 'static>(clock: SlotClock, plan: Outbox<T>, stopping: CancellationToken) {
        let slot_ms = clock.schedule().slot_seconds.saturating_mul(1_000);
        crate::pipeline::plan::emit_slots(clock, move |_| slot_ms, plan, stopping).await;
    }

    pub mod due {
        #[doc(hidden)]
        pub type Checked = (ditto_protocol::task::Occurrence, Option<Candidate>);
        pub use self::{Checked as Looked, TriggerCheck as Look};
        pub use crate::pipeline::in_flight::InFlight as Turns;
        pub use crate::pipeline::plan::due::{
            Candidate, Events, InFlight, Occurrences, Position, REVERTS, TriggerCheck, Unknown,
        };
    }
    pub use crate::pipeline::plan::{
        Admission, Ahead, Checks, Delegation, Finder, Opener, PROPOSED_QUEUE, Plan, QueuedSlot, Scheduler,
        evaluate_proposed, plan_ahead,
    };
    pub use ditto_workflow::registry::{
        CodeError, PublishedTrigger, Registry, Trigger, TriggerError, Workflow, options, triggers,
    };
}
pub mod keys {
    pub use crate::commands::keys::{
        ControllerOptions, GenerateOptions, KeysCommand, SetSignerOptions, act, deregister, generate, register,
        set_active, set_signer,
    };
    pub use crate::transactions::SendFlags;
}
pub mod propose {
    pub use crate::pipeline::messages::ProposeInput as Item;
    pub use crate::pipeline::propose::{OpenSlot, Propose};
}
pub mod simulate {
    pub use crate::pipeline::simulate::{Costs, Done, Reader, Runs, Simulate, Simulated};
    pub use ditto_workflow::reads::{ReadCache, ReadsConfig, SlotReads, prefetch};
}
pub mod slot {
    pub use ditto_workflow::slot::{Chains, begins, seed};

    pub use crate::pipeline::engines::Engines;
    pub use crate::pipeline::messages::{Due, Note, SlotContext};
}
pub mod standby {
    pub use crate::duties::standby::Deps as Means;
    pub use crate::duties::standby::{Deps, Ends, Feed, Heard, Standby, StandbyConfig};
    pub use crate::pipeline::messages::FIRST_STANDBYS as FIRST;
}
pub mod status {
    pub use crate::observe::status::StatusSource as Vitals;
    pub use crate::observe::status::StatusSource;
}
pub mod terminal {
    pub use ditto_core::terminal::with_causes as in_full;
    pub use ditto_core::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging, with_causes, wrap};
}
pub mod costs {
    pub use crate::load::costs::{CostPermit as Leave, Costs};
}
pub mod load_control {
    pub use crate::load::control::{DEFERRED as PUT_OFF, LoadControl, Permit as Place, count_deferred as put_off};
}
pub mod turns {
    pub use crate::pipeline::in_flight::InFlight as Turns;
}
