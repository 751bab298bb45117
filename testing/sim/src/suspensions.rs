//! Suspension of performers: a stand-in for the rounds in which operators certify it, and for the contract.
//!
//! The opinions are the product's ([`ditto_operator::observe::performances`]). Here they are counted every second,
//! instead of signed and sent. Liars always vote to suspend every operator.

use std::collections::BTreeSet;

use alloy::primitives::Address;
use ditto_protocol::consent::Proposal;
use ditto_protocol::election::performers;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::wire::decode_batch;

use crate::chain::AdminAction;
use crate::os::{self, BEGINNING, SECOND};
use crate::world::World;

/// The length of a suspension, in slots.
const SLOTS: u64 = 12;
/// Blocks after which every operator's pin shows a suspension, even after a reorganisation.
const SETTLED: u64 = 4;

/// An operator's number, and the performers that it votes to suspend.
pub type Opinion = (usize, Vec<Address>);

impl World {
    fn controller(&self, at: usize) -> Address {
        Address::from(self.nodes[at].role.address())
    }

    /// The number of slots in which a node proposed as the first one drawn. Later ranks do not count towards a suspension.
    pub fn first_rank_turns(&self, at: usize) -> usize {
        let first_drawn =
            |proposal: &Proposal| {
                let set = self.chain.latest().state.set(proposal.setId)?;
                let seed = self.chain.blocks.iter().find(|block| block.number == set.created.0 + 2)?.hash;
                let members =
                    set.members.clone().into_iter().map(|crate::chain::Member { controller, signer, power, key }| {
                        Member { controller, signer, power: power.into(), key }
                    });
                let drawn = performers(&OperatorSet::new(proposal.setId, members.collect(), seed), proposal.slot, 1);
                set.members.get(*drawn.first()?).map(|member| (member.controller, member.signer))
            };
        let proposals = self.checker.batches.values().map(|batch| &batch.proposal);
        let own = proposals.filter(|proposal| first_drawn(proposal) == Some((self.controller(at), proposal.performer)));
        own.map(|proposal| proposal.slot).collect::<BTreeSet<_>>().len()
    }

    /// Suspends the members that more than two thirds of the power vote against.
    pub fn judge(&mut self, opinions: &[Opinion]) {
        let latest = self.chain.latest();
        let Some(set) = latest.state.sets.last() else { return };
        let now = BEGINNING + os::now() / SECOND;
        let power = |at: &usize| {
            let own = self.controller(*at);
            let member = set.members.iter().find(|member| member.controller == own);
            member.filter(|_| !latest.state.is_jailed(own)).map_or(0, |member| member.power)
        };
        let total: u64 = set.members.iter().map(|member| member.power).sum();
        let must_be_suspended = |at: &usize| {
            let accused = self.controller(*at);
            let wants = |(at, bad): &&Opinion| self.nodes[*at].liar.is_some() || bad.contains(&accused);
            let signed: u64 = opinions.iter().filter(wants).map(|(at, _)| power(at)).sum();
            let waits = self
                .chain
                .actions
                .iter()
                .any(|action| matches!(action, AdminAction::Suspend(who, _) if *who == accused));
            power(at) > 0 && 3 * signed > 2 * total && !waits && !latest.state.is_suspended(accused, now)
        };
        let suspended: Vec<usize> = (1..self.nodes.len()).filter(must_be_suspended).collect();
        let until = now + SLOTS * self.chain.terms.network.slot_seconds;
        for at in suspended {
            self.checker.note(format_args!("{at} is to be suspended"));
            if self.nodes[at].liar.is_none() && !self.nodes[at].misled {
                self.checker.violation(format!(
                    "(5) operator {at} is suspended, although it is honest and its node was correct"
                ));
            }
            self.nodes[at].was_suspended = true;
            self.chain.actions.push(AdminAction::Suspend(self.controller(at), until));
        }
    }

    /// Checks that a proposal is not by a suspended performer, as long as there are enough others.
    pub fn performs(&mut self, from: usize, proposal: &[u8]) {
        let Ok(batch) = decode_batch(proposal) else { return };
        let (own, pin) = (self.controller(from), self.chain.pin(batch.proposal.slot));
        let before = self.chain.blocks.iter().rev().find(|block| block.number + SETTLED <= pin.number);
        let is_suspended = |who: Address| {
            before.is_some_and(|before| before.state.is_suspended(who, before.time))
                && pin.state.is_suspended(who, pin.time)
        };
        let members = pin.state.sets.last().into_iter().flat_map(|set| &set.members);
        let performs = |who| !pin.state.is_suspended(who, pin.time) && !pin.state.is_jailed(who);
        let others = members.filter(|member| performs(member.controller)).count();
        if is_suspended(own) && others >= self.chain.terms.network.ranks {
            let slot = batch.proposal.slot;
            self.checker.violation(format!("(5) operator {from} proposes in slot {slot} while suspended"));
        }
    }
}
