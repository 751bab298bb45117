//! Determines until when a leaving operator's votes count: for `doctor`, `status` and `deregister`.
//!
//! Sets are frozen. Its votes count until a set without it takes over, and are accepted for the grace time after that.

use std::sync::Arc;

use alloy::primitives::Address;
use chrono::DateTime;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{ContractsConfig, Head, Rpc, RpcError, SetError, SetReader, TakesOver};
use ditto_protocol::bls::PublicKey;
use ditto_protocol::operators::Member;

use super::executor::{follow_heads, latest_head};
use crate::config::OperatorConfig;
use crate::membership::target_chain;

/// Reminds an operator who moves or leaves that a command acts on one instance.
pub(crate) fn other_chains(config: &OperatorConfig) -> String {
    format!(
        "This covers only chain {}. Repeat it for each other chain of this operator; `ditto-operator instance list` shows them.",
        config.network.target_chain
    )
}

/// OBLS at a block.
pub struct OblsView<'a> {
    pub rpc: &'a Rpc,
    pub obls: Address,
    pub sets: &'a SetReader,
    pub head: &'a Head,
}

/// The progress of an operator's exit.
#[derive(Clone, Debug)]
pub enum Leaving {
    /// There is no set without it yet.
    Counted,
    /// A set without it exists, and is not in force yet.
    Replaced { set: u32, next: u32, from: TakesOver, until: String },
    /// It is not in the set in force, and the previous set is still accepted.
    Accepted { set: u32, current: u32, until: String },
    /// It is in no accepted set.
    Over { current: u32 },
}

impl Leaving {
    /// What to do with the running operator.
    #[must_use]
    pub fn advice(&self) -> &'static str {
        match self {
            Self::Counted => "Let it run until then; `ditto-operator doctor` says when the service can be stopped.",
            Self::Replaced { .. } => "Let it run until both have passed; then stop the service.",
            Self::Accepted { .. } => "Let it run until then; then stop the service.",
            Self::Over { .. } => {
                "Stop the service, and keep keys and journal. With stake on L1, check `stake status` first."
            }
        }
    }
}

impl std::fmt::Display for Leaving {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Counted => f.write_str("it is counted until an operator set without it takes over"),
            Self::Replaced { set, next, from, until } => write!(
                f,
                "the operator is not in set {next}, which takes over at {from}; set {set} is accepted until {until} after that"
            ),
            Self::Accepted { set, current, until } => {
                write!(f, "it left with operator set {current}; set {set}, which has it, is accepted until {until}")
            }
            Self::Over { current } => {
                write!(f, "it left with operator set {current}, and no set that is accepted has it")
            }
        }
    }
}

/// An operator's power in an operator set.
#[derive(Clone, Copy, Debug)]
pub struct SetPower {
    pub id: u32,
    pub total: u128,
    pub own: u128,
}

/// The remaining membership of a deregistered operator.
#[derive(Clone, Debug)]
pub struct Former {
    pub controller: Address,
    /// Its power in the set in force.
    pub set: SetPower,
    pub leaving: Leaving,
}

impl Former {
    /// Searches the sets at the latest block for an operator that OBLS no longer has. `None`: it is in no set either.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn find(config: &OperatorConfig, is_own: impl Fn(&Member) -> bool) -> anyhow::Result<Option<Self>> {
        let (rpc, ContractsConfig { obls, .. }) = target_chain(config)?;
        let rpc = Arc::new(rpc);
        let (heads, _following) = follow_heads(rpc.clone(), &config.chains[&config.network.target_chain]).await?;
        let head = latest_head(&heads)?;
        let sets = SetReader::new(rpc.clone(), obls, config.network.settling());
        let view = OblsView { rpc: &rpc, obls, sets: &sets, head: &head };
        let set = match sets.current(&head).await {
            Ok(set) => set,
            Err(SetError::Rpc(error)) => return Err(error.into()),
            // Without a set, nobody is counted.
            Err(_) => return Ok(None),
        };
        let (controller, power, leaving) = match set.members.iter().find(|member| is_own(member)) {
            Some(member) => {
                let replaced = view.replaced(&member.key, set.id).await?;
                (member.controller, member.power, replaced.unwrap_or(Leaving::Counted))
            }
            None => match view.exit_progress(is_own, set.id).await? {
                Some((controller, leaving)) => (controller, 0, leaving),
                None => return Ok(None),
            },
        };
        Ok(Some(Self { controller, set: SetPower { id: set.id, total: set.total_power, own: power }, leaving }))
    }
}

impl OblsView<'_> {
    /// Whether the newest set is not in force yet, and does not contain this key of a member of set `current`.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn replaced(&self, own: &PublicKey, current: u32) -> Result<Option<Leaving>, RpcError> {
        let newest = self.rpc.call(self.obls, &OBLS::currentSetIdCall {}, self.head.hash).await?;
        if newest <= current {
            return Ok(None);
        }
        // If it cannot be read now, the next check reads it.
        let Ok(next) = self.sets.set(newest, self.head.hash).await else { return Ok(None) };
        if next.by_key(own).is_some() {
            return Ok(None);
        }
        let info = self.rpc.call(self.obls, &OBLS::setOfCall { setId: newest }, self.head.hash).await?;
        let from = self.sets.takes_over(newest, info.createdAtBlock, self.head).await?;
        let until = self.accepted_until(current).await?;
        Ok(Some(Leaving::Replaced { set: current, next: newest, from, until }))
    }

    /// The controller and exit progress of an operator that was in the previous set.
    pub(crate) async fn exit_progress(
        &self,
        is_own: impl Fn(&Member) -> bool,
        current: u32,
    ) -> Result<Option<(Address, Leaving)>, RpcError> {
        let Some(previous) = current.checked_sub(1).filter(|id| *id > 0) else { return Ok(None) };
        let set = match self.sets.set(previous, self.head.hash).await {
            Ok(set) => set,
            Err(SetError::Rpc(error)) => return Err(error),
            // An invalid set counts nobody.
            Err(_) => return Ok(None),
        };
        let Some(member) = set.members.iter().find(|member| is_own(member)) else { return Ok(None) };
        let is_accepted = self.rpc.call(self.obls, &OBLS::isAcceptedCall { setId: previous }, self.head.hash).await?;
        let leaving = if is_accepted {
            Leaving::Accepted { set: previous, current, until: self.accepted_until(previous).await? }
        } else {
            Leaving::Over { current }
        };
        Ok(Some((member.controller, leaving)))
    }

    /// The time until which the contract accepts signatures of a superseded set.
    async fn accepted_until(&self, set: u32) -> Result<String, RpcError> {
        let info = self.rpc.call(self.obls, &OBLS::setOfCall { setId: set }, self.head.hash).await?;
        let grace = self.rpc.call(self.obls, &OBLS::graceSecondsCall {}, self.head.hash).await?;
        Ok(clock(info.supersededAt.saturating_add(grace)))
    }
}

/// Formats a chain timestamp for display.
#[must_use]
pub fn clock(seconds: u64) -> String {
    let at = i64::try_from(seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
    at.map_or_else(|| seconds.to_string(), |at| at.format("%Y-%m-%d %H:%M UTC").to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_formatted_for_display() {
        assert_eq!(clock(1_700_000_000), "2023-11-14 22:13 UTC");
    }
}
