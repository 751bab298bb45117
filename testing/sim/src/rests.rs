//! Who rests from performing: a stand-in for the rounds in which operators certify that, and for the contract.
//!
//! The opinions are the product's ([`ditto_operator::observe::performances`]). Here they are counted every second, instead of signed
//! and sent. Liars always want everybody to rest.

use alloy::primitives::Address;
use ditto_protocol::wire::decode_batch;

use crate::chain::Deed;
use crate::os::{self, BEGINNING, SECOND};
use crate::world::World;

/// The number of slots for which a performer rests.
const SLOTS: u64 = 12;
/// Blocks after which every operator's pin shows a rest, also when the last ones were replaced.
const SETTLED: u64 = 4;

/// An operator's number, and the performers that it thinks bad.
pub type Opinion = (usize, Vec<Address>);

impl World {
    fn controller(&self, at: usize) -> Address {
        Address::from(self.nodes[at].role.address())
    }

    /// Lets those members rest whom more than two thirds of the power think bad.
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
        let has_to_rest = |at: &usize| {
            let accused = self.controller(*at);
            let wants = |(at, bad): &&Opinion| self.nodes[*at].liar.is_some() || bad.contains(&accused);
            let signed: u64 = opinions.iter().filter(wants).map(|(at, _)| power(at)).sum();
            let waits = self.chain.deeds.iter().any(|deed| matches!(deed, Deed::Rest(who, _) if *who == accused));
            power(at) > 0 && 3 * signed > 2 * total && !waits && !latest.state.rests(accused, now)
        };
        let resting: Vec<usize> = (1..self.nodes.len()).filter(has_to_rest).collect();
        let until = now + SLOTS * self.chain.terms.network.slot_seconds;
        for at in resting {
            self.witness.note(format_args!("{at} shall rest"));
            if self.nodes[at].liar.is_none() && !self.nodes[at].misled {
                self.witness.breaks(format!("(5) operator {at} is honest, and its node was true, and it has to rest"));
            }
            self.nodes[at].rested = true;
            self.chain.deeds.push(Deed::Rest(self.controller(at), until));
        }
    }

    /// Checks that a proposal is not by somebody who rests, as long as there are enough others.
    pub fn performs(&mut self, from: usize, proposal: &[u8]) {
        let Ok(batch) = decode_batch(proposal) else { return };
        let (own, pin) = (self.controller(from), self.chain.pin(batch.proposal.slot));
        let before = self.chain.blocks.iter().rev().find(|block| block.number + SETTLED <= pin.number);
        let rests = |who: Address| {
            before.is_some_and(|before| before.state.rests(who, before.time)) && pin.state.rests(who, pin.time)
        };
        let members = pin.state.sets.last().into_iter().flat_map(|set| &set.members);
        let performs = |who| !pin.state.rests(who, pin.time) && !pin.state.is_jailed(who);
        let others = members.filter(|member| performs(member.controller)).count();
        if rests(own) && others >= self.chain.terms.network.ranks {
            let slot = batch.proposal.slot;
            self.witness.breaks(format!("(5) operator {from} proposes in slot {slot}, and has to rest"));
        }
    }
}
