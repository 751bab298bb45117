//! Certifies the operator sets that follow from the stake on L1, with the other operators.
//!
//! Time is divided into *rounds*, whose numbers and times are the same for all operators. In each of them
//!
//! 1. [`rounds`] reads L1 and the target chain, each at the round's block, and computes the messages to certify
//!    (`ditto_stake`);
//! 2. [`Certify`] signs them with the consensus key, gossips the votes, and counts the other operators' votes;
//! 3. [`Commit`] sends the certified messages. The members take turns: the first one of a round sends at once, the next
//!    one only if the chain does not have the message some seconds later, and so on.
//!
//! The same members certify messages for L1 ([`OnL1`]): slashings of convicted operators ([`Convictions`]), and
//! payments to stakers ([`Stakers`]).
//!
//! An operator without `[stake]` in its configuration has none of this, and does not get the votes. The stages do not
//! inspect messages, so operators can certify other decisions in the same way, such as the suspension of performers
//! ([`Suspensions`]).
//! Reasons: `docs/spec/decisions/0017-operators-certify-the-next-operator-set.md`.

mod abstention;
mod certify;
mod commit;
mod convictions;
mod early;
mod earnings;
mod feed;
mod on_l1;
mod report;
mod rounds;
#[cfg(test)]
pub(crate) mod scripted;
mod stakers;
mod suspensions;
mod verdicts;

use std::sync::Arc;

pub use abstention::Abstention;
pub use certify::{Certify, Input, Planned};
pub use commit::{Commit, Due};
pub use convictions::Convictions;
use ditto_chain::Rpc;
use ditto_daemon::stage::StageConfig;
use ditto_protocol::clock::Clock;
use ditto_tx::Account;
pub use earnings::Earnings;
pub use feed::Feed;
pub use on_l1::OnL1;
pub use report::{Report, describe};
pub(crate) use rounds::own_key;
pub use rounds::{Reader, rounds};
pub use stakers::Stakers;
pub use suspensions::Suspensions;
pub use verdicts::{NoVerdicts, Verdicts};

use crate::config::StakeConfig;

/// Holds a vote on each of a round's messages by every member of a large set. A dropped vote is sent again.
pub const CERTIFY: StageConfig = StageConfig::waiting(1_024, 1);
/// A round has few messages. While a transaction waits for its block, those of some more rounds fit; dropped ones are
/// certified again.
pub const COMMIT: StageConfig = StageConfig::dropping(16, 1);

/// The dependencies that [`crate::node`] creates for this module.
pub struct Deps {
    pub config: StakeConfig,
    /// L1's endpoints.
    pub l1: Arc<Rpc>,
    pub clock: Arc<dyn Clock>,
    /// Assigns the nonces of the delegated signer, if other parts of this process send with it, too.
    pub account: Option<Arc<Account>>,
    pub report: Report,
    /// Judges the executors of vaults' workflows, if this operator runs some itself.
    pub verdicts: Option<Verdicts>,
}
