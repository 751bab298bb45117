//! Certifies the operator sets that follow from the stake on L1, with the other operators.
//!
//! Time is divided into *rounds*, whose numbers and times are the same for all operators. In each of them
//!
//! 1. [`rounds`] reads L1 and the target chain, each at the block that belongs to the round, and computes what is to
//!    be certified (`ditto_stake`);
//! 2. [`Certify`] signs it with the consensus key, gossips the votes, and counts those of the others;
//! 3. [`Commit`] sends what a quorum certified. The members take turns: the first one of a round sends at once, the next
//!    one only if the chain does not have it some seconds later, and so on.
//!
//! The same members certify for L1 ([`OnL1`]) that it slashes whom the target chain has convicted ([`Convictions`]), and pays
//! those whose stake the operators work with ([`Stakers`]).
//!
//! An operator without `[stake]` in its configuration has none of this, and does not get the votes. The stages do not
//! look into a message, so whatever else operators have to certify among themselves can take the same way, such as who rests
//! from performing ([`Rests`]).
//! Reasons: `docs/decisions/0017-power-follows-stake.md`.

mod abstention;
mod certify;
mod commit;
mod convictions;
mod early;
mod earnings;
mod feed;
mod on_l1;
mod report;
mod rests;
mod rounds;
#[cfg(test)]
mod scripted;
mod stakers;
mod verdicts;

use std::sync::Arc;

use ditto_chain::Rpc;
use ditto_protocol::clock::Clock;
use ditto_runtime::stage::StageConfig;
use ditto_settlement::tx::Account;

use crate::config::StakeConfig;

pub use abstention::Abstention;
pub use certify::{Certify, Input, Planned};
pub use commit::{Commit, Due};
pub use convictions::Convictions;
pub use earnings::Earnings;
pub use feed::Feed;
pub use on_l1::OnL1;
pub use report::{Report, describe};
pub use rests::Rests;
pub(crate) use rounds::own_key;
pub use rounds::{Reader, rounds};
pub use stakers::Stakers;
pub use verdicts::{NoVerdicts, Verdicts};

/// Room for a vote on each of a round's messages by every member of a large set. A vote that finds none is sent again.
pub const CERTIFY: StageConfig = StageConfig::waiting(1_024, 1);
/// A round has few messages. While a transaction waits for its block, those of some more rounds fit; what is dropped is
/// certified again.
pub const COMMIT: StageConfig = StageConfig::dropping(16, 1);

/// What [`crate::node`] creates for this room.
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
