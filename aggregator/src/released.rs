//! The modules and names that this crate had when the pipeline was part of it, for programs that use them.

pub use ditto_settlement::{
    ask, bans, batch, claims, confirm, evidence, governance, report, signer_selection as choice,
};

pub mod aggregate {
    pub use ditto_settlement::aggregate::Aggregate;
    pub use ditto_settlement::claims::Claims;
}

pub mod collect {
    pub use ditto_settlement::collect::{
        AdmissionError, Collect, NoRoom, ProposalRejection, Screening, Unfit, contradict, listen,
    };
    pub use ditto_settlement::votes::{
        Contradiction as Suspicion, RequestedParts as Asked, ScreenedVote as Ballot, SignedStatement as Said,
        VoteOrigin as Came, VoteRejection as Unwanted,
    };
}

pub mod ledger {
    pub use ditto_settlement::ledger::TaskTransition as Moved;
    pub use ditto_settlement::ledger::{
        BatchRecord, CertificateRecord, Ledger, LedgerError, Recorded, TaskRecord, TaskState, TaskTransition,
        Unfinished, identity, list, path,
    };
}

pub mod pipeline {
    pub use ditto_settlement::pipeline::Deps as Surroundings;
    pub use ditto_settlement::pipeline::{Deps, start};
}

pub mod service {
    pub use ditto_settlement::service::Deps as Means;
    pub use ditto_settlement::service::{Checks, Deps, Service, ServiceError};
}

pub mod submit {
    pub use ditto_settlement::submit::{
        AtHead, Backlog, ContractDeadline, Hindrance, InFlight, NoTurn, Order, RightOfWay, Submit, SubmitError, Watch,
        call, gas,
    };
    pub use ditto_settlement::tx::{
        Account, Broadcast, Fees, NodeReply as Handed, RelayError, Seen, Signed, Stage, Submission, TxResult,
    };
}

pub mod verify {
    pub use ditto_settlement::verify::{
        ContestedBatch, Job, ReadyGroup, Sender, SharedVotePool, Tally, UnverifiedVotes, Verified, Verify,
        VerifyOutput, bisect, gossiped_votes, timer,
    };
    pub use ditto_settlement::verify::{
        ContestedBatch as Contested, Job as Due, ReadyGroup as Ripe, SharedVotePool as Gathering, VerifyOutput as Made,
        bisect as blame,
    };
    pub use ditto_settlement::votes::SplitRequest as Question;

    pub mod hearsay {
        pub use ditto_settlement::verify::UnverifiedVotes as Rumour;
        pub use ditto_settlement::verify::gossiped_votes::{Allowance, CHECKS, GossipedVotes as Hearsay, SWEEP_MS};
    }
}

pub mod votes {
    pub use ditto_settlement::vote_metrics::{checked, count, count_many, count_split, describe, group};
    pub use ditto_settlement::votes::{
        Contradiction, RequestedParts, ScreenedVote, SignedStatement, SplitRequest, VoteOrigin, VoteRejection,
    };
}

/// Released signatures, which are exported at their old paths.
pub(crate) mod wrappers {
    use alloy::signers::local::PrivateKeySigner;
    use ditto_chain::Clients;
    use ditto_core::telemetry::Metrics;
    use tokio_util::sync::CancellationToken;

    use crate::config::AggregatorConfig;
    use crate::node::{StartError, run_with_signer};

    /// As [`run_with_signer`], with a local key.
    pub async fn run(
        config: AggregatorConfig,
        clients: Clients,
        key: PrivateKeySigner,
        metrics: Metrics,
        stop: CancellationToken,
    ) -> Result<bool, StartError> {
        run_with_signer(config, clients, key.into(), metrics, stop).await
    }
}

/// Every public item of release 0.1. One that is gone does not compile.
#[cfg(test)]
#[allow(unused_imports)]
mod paths {
    use crate::aggregate::{Aggregate, Claims};
    use crate::ask::{Ask, signed};
    use crate::bans::Bans;
    use crate::batch::{Batch, Certified, PartId};
    use crate::choice::cheapest;
    use crate::collect::{
        Asked, Ballot, Came, Collect, NoRoom, Said, Screening, Suspicion, Unfit, Unwanted, contradict, listen,
    };
    use crate::config::{
        AggregatorConfig, CollectionConfig, ENV_FILE, ENV_PREFIX, EvidenceConfig, KeyError, KeysConfig, LedgerConfig,
        StagesConfig, StandbyConfig, SubmissionConfig, Tuning, VerificationConfig,
    };
    use crate::confirm::{Confirm, Watched};
    use crate::evidence::{
        Consent, Evidence, Fault, Header, Kept, Listed, Rejection, SignedProposal, SignedVote, Store, StoreError,
        Unproven,
    };
    use crate::governance::{Following, Governance, follow};
    use crate::ledger::{
        BatchRecord, CertificateRecord, Ledger, LedgerError, Moved, Recorded, TaskRecord, TaskState, Unfinished,
        identity,
    };
    use crate::node::{StartError, run};
    use crate::pipeline::{Surroundings, start};
    use crate::report::{Last, Report, describe_all, log_slots};
    use crate::service::{Checks, Means, Service, ServiceError};
    use crate::status::Vitals;
    use crate::submit::call::{GAS_CAP, gas_limit, is_done, lost_power, reason, required_gas, submit};
    use crate::submit::{
        Account, ContractDeadline, Fees, Handed, Hindrance, InFlight, NoTurn, Order, RightOfWay, Seen, Signed, Stage,
        Submission, Submit, TxResult, Watch,
    };
    use crate::verify::blame::{Candidates, Found, Sorted, certificate, sift, sort};
    use crate::verify::hearsay::{Allowance, CHECKS, Hearsay, Rumour, SWEEP_MS};
    use crate::verify::{Contested, Due, Gathering, Job, Made, Question, Ripe, Sender, Tally, Verified, Verify, timer};
    use crate::votes::{checked, count, count_many, count_split, describe, group};
}
