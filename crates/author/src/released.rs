//! The released paths of this crate's items (docs/design/compatibility.md). The layers themselves are private.

/// The time of a block, in Unix seconds; `None` if it cannot be read.
pub async fn time_of(rpc: &ditto_chain::Rpc, block: u64) -> Option<u64> {
    crate::chain::block::timestamp(rpc, block).await.ok()
}

/// When a workflow was published, in Unix seconds; `None` if it cannot be read.
pub async fn publication_time(
    network: &crate::chain::network::Network,
    found: &crate::chain::published::Found,
) -> Option<u64> {
    crate::chain::published::published_at(network, found).await.ok()
}

pub mod document {
    pub use crate::model::document::{
        Elsewhere, Import, ImportError, ImportedJob, MAX_DOCUMENT, Options, TriggerKind, any_of, chains,
        declared_steps, import, parse, single_trigger, word,
    };
    pub mod signature {
        pub use crate::model::document::signature::{Structs, error, event, function};
    }
}

pub mod workflow {
    pub use crate::commands::{WorkflowCommand, act};
    pub mod account {
        pub use crate::chain::account::NewAccount;
        pub use crate::commands::account::{AccountCommand, NewOptions, PrepareOptions, SendOptions};
    }
    pub mod amount {
        pub use crate::model::amount::{Amount, AmountError, with_unit};
    }
    pub mod build {
        pub use crate::commands::build::{BuildOptions, run};
        pub use crate::model::project::EDITION;
        pub use crate::trial::compile::{Built, build};
    }
    pub mod check {
        pub use crate::commands::check::{CheckOptions, Finding, Status, run};
    }
    pub mod curators {
        pub mod announce {
            pub use crate::commands::curate::{CurateOptions, run};
        }
        pub mod following {
            pub use crate::chain::following::{Announced, Following, content, fetch, fill, policy_in_force};
        }
        pub mod show {
            pub use crate::commands::curated::{CuratedOptions, Publication, run};
        }
        pub mod signing {
            pub use crate::chain::curators::signing::{before, begin, terms};
        }
    }
    pub mod export {
        pub use crate::send::options::SigningFlags;
    }
    pub mod feeds {
        pub use crate::chain::feed_status::FeedStatus;
        pub use crate::chain::feeds::FeedFlags;
        pub mod command {
            pub use crate::commands::feed::{FeedOptions, run};
        }
    }
    pub mod import {
        pub use crate::commands::import::{ImportOptions, run};
    }
    pub mod manifest {
        pub use crate::model::manifest::{
            AfterReverts, AllowTable, BudgetTable, EarlierTable, FollowTable, Form, Instant, Manifest, OnFailure,
            PolicyTable, TriggerTable, session_of,
        };
        pub use crate::model::payments::PaymentsTable;
    }
    pub mod nodes {
        pub use crate::chain::block::Block;
        pub use crate::chain::nodes::{At, BlockFlag, DEVNET, RpcFlag, apply, blocks, connect, contracts, url_for};
    }
    pub mod project {
        pub use crate::model::project::{Declared, MANIFEST, Project};
    }
    pub mod publication {
        pub use crate::model::manifest::{ManifestError, function};
        pub use crate::model::project::{MAX_CODE, declared};
        pub use crate::model::publication::{
            Beside, MAX_ARGS, MAX_POLICY, args, policy, policy_so_far, privileged, published_args, triggers, window,
        };
    }
    pub mod publish {
        pub use crate::commands::publish::run;
        pub use crate::send::options::PublishOptions;
    }
    pub mod replay {
        pub use crate::commands::replay::{ReplayOptions, run};
    }
    pub mod report {
        pub use crate::trial::report::{
            CallReport, ChainBlock, Cost, EventReport, Problem, ReadReport, RunReport, StateChange, Trial, Used,
            Verdict, calls, events, of_calls, read, target,
        };
    }
    pub mod run {
        pub use crate::commands::run::run;
        pub use crate::trial::simulation::RunOptions;
    }
    pub mod scaffold {
        pub use crate::commands::scaffold::{NewOptions, new};
    }
    pub mod watch {
        pub use self::{inspect as look, published as standing};
        pub mod attempt {
            pub use crate::chain::published::code;
            pub use crate::model::outcome::Attempt;
            pub use crate::model::restored::{policy, text_or_calls};
            pub use crate::trial::attempt::attempt;
        }
        pub mod chosen {
            pub use crate::chain::chosen::Chosen;
        }
        pub mod closing {
            pub use crate::send::closing::{Closing, sharing};
        }
        pub mod executions {
            pub use crate::chain::executions::{Ended, Execution, Operations, occurrences};
        }
        pub mod follow {
            pub use crate::commands::watch::{WatchOptions, run};
        }
        pub mod inspect {
            pub use crate::chain::inspect::{Next, Standing, WorkflowStatus, all, at, one};
        }
        pub mod list {
            pub use crate::chain::index::{Publication, published};
            pub use crate::commands::list::{ListOptions, Listed, run};
            pub use crate::trial::listing::{Line, executed, lines};
        }
        pub mod logs {
            pub use crate::chain::logs::{Found, logs};
        }
        pub mod nearby {
            pub use crate::chain::nearby::Nearby;
        }
        pub mod network {
            pub use crate::chain::locate::{Announced, NetworkFlags, announced_for, follows_second_edition};
            pub use crate::chain::network::Network;
        }
        pub mod operator {
            pub use crate::chain::operator::runs;
        }
        pub mod overdue {
            use std::collections::BTreeMap;

            use ditto_protocol::task::WorkflowId;

            pub use self::OverdueCheck as Look;
            use crate::chain::inspect::WorkflowStatus;
            use crate::chain::network::Network;
            use crate::chain::nodes::RpcFlag;
            use crate::model::decoder::Decoder;
            pub use crate::released::time_of;
            use crate::trial::assessment::{self, Scope, assess};
            use crate::trial::attempt;
            pub use crate::trial::overdue::patience;

            /// The data for checking an overdue workflow.
            pub struct OverdueCheck<'a> {
                /// The network.
                pub network: &'a Network,
                /// Endpoints of other chains.
                pub nodes: &'a [RpcFlag],
                /// The longest time until a run is in a block, in seconds.
                pub patience: u64,
                /// The time of publication, in Unix seconds.
                pub published: u64,
            }

            /// The results of earlier checks, by workflow.
            #[derive(Debug, Default)]
            pub struct Memory(BTreeMap<WorkflowId, assessment::Memory>);

            impl Memory {
                /// The missed run, if one is known.
                pub async fn missed(&mut self, check: &OverdueCheck<'_>, status: &WorkflowStatus) -> Option<String> {
                    let OverdueCheck { network, nodes, patience, .. } = *check;
                    let scope = Scope {
                        network,
                        decoder: &Decoder::standard(),
                        nodes,
                        patience,
                        script: Some(attempt::for_assessment),
                    };
                    let assessment = assess(&scope, status, self.0.entry(status.found.id).or_default()).await;
                    assessment.overdue.map(|overdue| overdue.after_name().to_string())
                }
            }
        }
        pub mod pause {
            pub use crate::commands::pause::{PauseOptions, ResumeOptions, pause, resume};
        }
        pub mod published {
            pub use crate::chain::published::{Found, NEVER, Past, find, surrounded, times};
        }
        pub mod recent {
            pub use crate::chain::recent::{block, event};
            pub use crate::released::publication_time as published;
        }
        pub mod session {
            pub use crate::model::session::{ENDS_SOON, NEVER, Opening, in_words};
        }
        pub mod state {
            pub use crate::model::state::State;
        }
        pub mod status {
            pub use crate::commands::status::{StatusOptions, run};
            pub use crate::trial::status::{Status, look};
        }
        pub mod stop {
            pub use crate::commands::sending::OwnerFlags;
            pub use crate::commands::stop::{CancelOptions, RevokeOptions, cancel, revoke};
        }
        pub mod trouble {
            pub use crate::model::trouble::{Kind, Message, Open};
        }
        pub mod withdraw {
            pub use crate::commands::withdraw::{WithdrawOptions, withdraw};
            pub use crate::send::stopping::{withdrawToCall, withdrawToReturn};
        }
    }
}
