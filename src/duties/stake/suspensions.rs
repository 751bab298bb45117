//! Computes the performer suspensions that this operator votes for, as messages of a round.

use std::sync::Arc;

use alloy::primitives::B256;
use ditto_chain::{Rpc, RpcError};
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_stake::bindings::handler::InternalTaskHandler::PerformerRest;
use ditto_stake::{Domain, Message};

use crate::observe::performances::Performances;

/// Turns that a performer loses on average, whatever the network's size: several times as many as it takes to notice.
const LOST_TURNS: u64 = 16;
/// The longest suspension after its message expires, in seconds: a day less than the contract allows from its start.
const MAX_SECONDS: u64 = 6 * 24 * 3_600;
/// Most suspensions that are certified in a round. Each is a transaction.
const MAX_PER_ROUND: usize = 4;

/// Judges the performers by this operator's verdicts on their proposals.
#[derive(Clone, Debug)]
pub struct Suspensions {
    pub performances: Arc<Performances>,
    /// Length of a slot.
    pub slot_seconds: u64,
}

impl Suspensions {
    /// The suspensions that the contract does not have at `block`, for members of the set in force there. All operators
    /// that want one in the same round compute the same bytes.
    ///
    /// # Errors
    /// When there is no answer, or the contract reverts.
    pub async fn messages(
        &self,
        chain: &Rpc,
        domain: &Domain,
        block: B256,
        set: &OperatorSet,
        valid_until: u64,
    ) -> Result<Vec<Message>, RpcError> {
        let mut messages = Vec::new();
        for operator in self.performances.bad() {
            if messages.len() >= MAX_PER_ROUND {
                break;
            }
            let found = set.members.iter().find(|member| member.controller == operator && member.power > 0);
            let Some(member) = found else { continue };
            let until = valid_until.saturating_add(self.suspension_seconds(set, member));
            let message = Message::Rest(PerformerRest { operator, until, validUntil: valid_until });
            if !message.is_done(chain, domain, block).await? {
                tracing::info!(%operator, until, "voting to suspend performer: most proposals rejected");
                messages.push(message);
            }
        }
        Ok(messages)
    }

    /// The seconds in which the member would have [`LOST_TURNS`] turns. Its share of the slots as first performer equals its
    /// share of the power.
    fn suspension_seconds(&self, set: &OperatorSet, member: &Member) -> u64 {
        let slots = u128::from(LOST_TURNS).saturating_mul(set.total_power) / member.power.max(1);
        u64::try_from(slots).unwrap_or(u64::MAX).saturating_mul(self.slot_seconds).min(MAX_SECONDS)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::{Address, Bytes};
    use alloy::sol_types::SolValue;
    use ditto_fixtures::{controller, operator_set};
    use ditto_protocol::verdict::{Reason, Verdict, VerdictVector};
    use serde_json::{Value, json};

    use super::*;
    use crate::duties::stake::scripted::{Script, node};

    /// An `InternalTaskHandler` with these operators suspended; without a list, one that reverts.
    struct Handler(Option<Vec<(Address, u64)>>);

    impl Script for Handler {
        fn answer(&mut self, _: &str, _: &Value) -> Result<Value, &'static str> {
            let resting = self.0.as_ref().ok_or("execution reverted")?;
            Ok(json!(Bytes::from(resting.abi_encode())))
        }
    }

    #[tokio::test]
    async fn a_suspension_costs_every_bad_performer_the_same_number_of_turns() {
        let rests = Suspensions { performances: Arc::default(), slot_seconds: 12 };
        let set = operator_set(&[1, 1, 2, 1_000_000, 0]);
        for slot in 0..5 {
            // The fifth is jailed, the sixth no member.
            for performer in [0, 2, 3, 4, 5] {
                let verdicts = VerdictVector(vec![Verdict::Reject(Reason::OtherOperation)]);
                rests.performances.judged(controller(performer), slot, &verdicts);
            }
        }
        let (chain, script) = node(1, Handler(Some(vec![(controller(0), 9)])));
        let domain = Domain { chain_id: 1, handler: Address::repeat_byte(7) };
        let wanted = async |set: &OperatorSet| {
            let messages = rests.messages(&chain, &domain, B256::ZERO, set, 1_000).await?;
            let rest = |message: &Message| match message {
                Message::Rest(rest) => (rest.operator, rest.until),
                other => panic!("{other:?}"),
            };
            Ok::<_, RpcError>(messages.iter().map(rest).collect::<Vec<_>>())
        };
        // The first is already suspended. The others: a turn in nearly each slot, and in one of half a million.
        let (often, seldom) = ((controller(3), 1_000 + 16 * 12), (controller(2), 1_000 + MAX_SECONDS));
        assert_eq!(wanted(&set).await.unwrap(), [seldom, often]);
        let four = operator_set(&[1; 4]);
        assert_eq!(wanted(&four).await.unwrap()[0], (controller(2), 1_000 + 16 * 4 * 12));
        script.lock().unwrap().0 = None;
        assert!(wanted(&set).await.is_err());
    }
}
