//! Checks votes and counts them by the AttestationCenter's rules, without network access.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, U256};

use crate::bls::{MessagePoint, PointError, PublicKey, Signature};
use crate::certificate::Certificate;
use crate::message::{Deployment, Task, Verdict};

/// The rules of one task definition.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rules {
    /// The power from which the quorums are computed.
    pub total_power: U256,
    pub minimum_power: U256,
    /// The ids that may attest. Empty: all.
    pub restricted: Vec<U256>,
    /// Zero: no limit.
    pub max_attesters: usize,
}

impl Rules {
    /// The least power that is a quorum. The contract rounds down.
    pub(crate) fn required(&self, verdict: Verdict) -> U256 {
        let thirds = if verdict.is_approved() { 2 } else { 1 };
        self.total_power.saturating_mul(U256::from(thirds)) / U256::from(3)
    }
}

/// An active operator.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Operator {
    pub id: U256,
    pub power: U256,
    pub key: Result<PublicKey, PointError>,
}

/// An unchecked vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Vote {
    pub attester: Address,
    pub verdict: Verdict,
    pub signature: Signature,
    /// The task, chain and contract that the vote names. They only explain a signature that does not match.
    pub task_hash: Option<B256>,
    pub chain_id: Option<u64>,
    pub center: Option<Address>,
}

/// Why a vote does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum InvalidVote {
    #[error("the address is not an active operator; an attester with a separate signing key votes with `--operator`")]
    NotAnOperator,
    #[error("the operator's registered key is invalid: {0}")]
    Key(PointError),
    #[error("the vote is for another task, {0}")]
    OtherTask(B256),
    #[error("the vote is for chain {0}")]
    OtherChain(u64),
    #[error("the vote is for the AttestationCenter {0}")]
    OtherCenter(Address),
    #[error("the signature is for the opposite of `isApproved`")]
    OppositeVerdict,
    #[error("the signature does not match the operator's registered key and this task")]
    Signature,
    #[error("the task definition is restricted to other attesters")]
    Restricted,
    #[error("the operator's power of {power} is below the task definition's minimum of {minimum}")]
    BelowMinimum { power: U256, minimum: U256 },
    #[error("it repeats an earlier vote")]
    Duplicate,
}

/// The valid votes on one task.
pub(crate) struct Tally<'a> {
    rules: &'a Rules,
    center: Deployment,
    task_hash: B256,
    approval: MessagePoint,
    rejection: MessagePoint,
    /// Power and signature, by verdict and operator id.
    votes: BTreeMap<(Verdict, U256), (U256, Signature)>,
}

impl<'a> Tally<'a> {
    pub(crate) fn new(rules: &'a Rules, center: Deployment, task: &Task) -> Self {
        let [approval, rejection] = [Verdict::Approve, Verdict::Reject].map(|verdict| task.vote_point(center, verdict));
        Self { rules, center, task_hash: task.hash(), approval, rejection, votes: BTreeMap::new() }
    }

    /// Counts a valid vote, and returns its operator. An invalid vote changes nothing, so a forgery cannot displace
    /// the operator's real vote.
    pub(crate) fn add(&mut self, vote: &Vote, operator: Option<Operator>) -> Result<Operator, InvalidVote> {
        let operator = operator.ok_or(InvalidVote::NotAnOperator)?;
        let key = operator.key.map_err(InvalidVote::Key)?;
        if !key.verify(self.point(vote.verdict), &vote.signature) {
            return Err(self.diagnose(vote, &key));
        }
        if !self.rules.restricted.is_empty() && !self.rules.restricted.contains(&operator.id) {
            return Err(InvalidVote::Restricted);
        }
        if operator.power < self.rules.minimum_power {
            return Err(InvalidVote::BelowMinimum { power: operator.power, minimum: self.rules.minimum_power });
        }
        match self.votes.insert((vote.verdict, operator.id), (operator.power, vote.signature)) {
            Some(_) => Err(InvalidVote::Duplicate),
            None => Ok(operator),
        }
    }

    pub(crate) fn has_vote(&self, id: U256, verdict: Verdict) -> bool {
        self.votes.contains_key(&(verdict, id))
    }

    /// The strongest certificate for a verdict, and its power. It includes votes beyond the quorum, because only listed
    /// attesters are paid.
    pub(crate) fn certificate(&self, verdict: Verdict) -> (Certificate, U256) {
        let mut votes: Vec<_> = self.votes.iter().filter(|((voted, _), _)| *voted == verdict).collect();
        if self.rules.max_attesters > 0 {
            votes.sort_by_key(|(_, (power, _))| std::cmp::Reverse(*power));
            votes.truncate(self.rules.max_attesters);
        }
        let power = votes.iter().fold(U256::ZERO, |sum, (_, (power, _))| sum.saturating_add(*power));
        let votes = votes.into_iter().map(|((_, id), (_, signature))| (*id, *signature)).collect();
        (Certificate { verdict, votes }, power)
    }

    /// The certificate for a verdict, if it has a quorum.
    pub(crate) fn quorum(&self, verdict: Verdict) -> Option<Certificate> {
        let (certificate, power) = self.certificate(verdict);
        (!certificate.votes.is_empty() && power >= self.rules.required(verdict)).then_some(certificate)
    }

    fn point(&self, verdict: Verdict) -> &MessagePoint {
        if verdict.is_approved() { &self.approval } else { &self.rejection }
    }

    fn diagnose(&self, vote: &Vote, key: &PublicKey) -> InvalidVote {
        match *vote {
            Vote { task_hash: Some(hash), .. } if hash != self.task_hash => InvalidVote::OtherTask(hash),
            Vote { chain_id: Some(chain), .. } if chain != self.center.chain_id => InvalidVote::OtherChain(chain),
            Vote { center: Some(center), .. } if center != self.center.address => InvalidVote::OtherCenter(center),
            _ if key.verify(self.point(vote.verdict.opposite()), &vote.signature) => InvalidVote::OppositeVerdict,
            _ => InvalidVote::Signature,
        }
    }
}

#[cfg(test)]
mod tests;
