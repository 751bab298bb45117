//! Decides which peers may speak on the peer-to-peer network, and proves this node's own identity.
//!
//! Operators prove their consensus key (BLS), the stand-alone aggregator its submitter key (ECDSA). Both binaries
//! use the same rule: [`SetAdmission`] admits a consensus key that is in an accepted operator set with power left,
//! and the network's configured submitter. The component that follows the chain replaces the [`AcceptedSets`]; call
//! [`crate::Network::recheck`] afterwards, which disconnects operators that left.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use parking_lot::RwLock;
use tokio_util::sync::CancellationToken;

use crate::{Admission, Claim, ClaimKind, Identity, Network, Refusal, Role};
use ditto_protocol::bls::{PublicKey, Purpose, SecretKey, Signature};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::proposal::recover;

/// The operator sets under which certificates are valid: the current one, and the previous one during its grace
/// period. Cheap to clone; clones share their content.
#[derive(Clone, Debug, Default)]
pub struct AcceptedSets(Arc<RwLock<Arc<Accepted>>>);

/// A snapshot of the accepted sets.
#[derive(Debug, Default)]
pub struct Accepted {
    sets: Vec<Arc<OperatorSet>>,
    /// Keyed by compressed public key, so that a lookup costs no curve operation.
    keys: HashMap<[u8; 96], (Address, PublicKey)>,
    /// Delegated signers and their controllers: these operators may act as standby for the aggregator.
    signers: HashMap<Address, Address>,
}

impl AcceptedSets {
    /// Starts empty: only the submitter is admitted.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Replaces the sets, the current one first. Returns whether members, powers or ids changed.
    pub fn replace(&self, sets: Vec<Arc<OperatorSet>>) -> bool {
        let old = self.get();
        let same = old.sets.len() == sets.len() && old.sets.iter().zip(&sets).all(|(a, b)| same_set(a, b));
        if same && old.sets.iter().zip(&sets).all(|(a, b)| a.resting() == b.resting()) {
            return false;
        }
        let mut keys = HashMap::new();
        let mut signers = HashMap::new();
        // The current set comes last and wins where a member is in both.
        for member in sets.iter().rev().flat_map(|set| &set.members).filter(|member| member.power > 0) {
            keys.insert(member.key.to_bytes(), (member.controller, member.key));
            signers.insert(member.signer, member.controller);
        }
        *self.0.write() = Arc::new(Accepted { sets, keys, signers });
        !same
    }

    #[must_use]
    pub fn get(&self) -> Arc<Accepted> {
        self.0.read().clone()
    }
}

impl Accepted {
    /// The current set; `None` until it has been read.
    #[must_use]
    pub fn current(&self) -> Option<&Arc<OperatorSet>> {
        self.sets.first()
    }

    /// An accepted set by its id.
    #[must_use]
    pub fn set(&self, id: u32) -> Option<&Arc<OperatorSet>> {
        self.sets.iter().find(|set| set.id == id)
    }

    /// A member as messages name it: by the id of its set, and its index there.
    #[must_use]
    pub fn member(&self, set: u32, index: u32) -> Option<&Member> {
        self.set(set)?.members.get(usize::try_from(index).ok()?)
    }
}

fn same_set(a: &Arc<OperatorSet>, b: &Arc<OperatorSet>) -> bool {
    // A set's members never change; jailing changes their power.
    Arc::ptr_eq(a, b)
        || (a.id == b.id
            && a.members.len() == b.members.len()
            && a.members.iter().zip(&b.members).all(|(a, b)| a.power == b.power && a.signer == b.signer))
}

/// The keys that are admitted as the aggregator.
#[derive(Clone)]
struct Aggregators(Arc<dyn Fn() -> Vec<Address> + Send + Sync>);

impl Aggregators {
    fn current(&self) -> Vec<Address> {
        self.0()
    }
}

impl std::fmt::Debug for Aggregators {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.current().fmt(f)
    }
}

/// Admits the operators of the accepted sets (as [`Role::Operator`] with the controller's address) and the submitter.
#[derive(Clone, Debug)]
pub struct SetAdmission {
    sets: AcceptedSets,
    aggregators: Aggregators,
    /// The admitted operators, by controller address; `None` admits every registered operator.
    whitelist: Option<Arc<HashSet<Address>>>,
}

impl SetAdmission {
    /// Admits members of these sets, and this submitter ([`ditto_protocol::network::NetworkConfig::aggregator`]).
    #[must_use]
    pub fn new(sets: AcceptedSets, submitter: Address) -> Self {
        Self { sets, aggregators: Aggregators(Arc::new(move || vec![submitter])), whitelist: None }
    }

    /// Admits members of these sets, and the network's current and announced aggregators.
    #[must_use]
    pub fn following(sets: AcceptedSets, rules: NetworkConfig, clock: SlotClock) -> Self {
        let aggregators = move || rules.aggregators(clock.current().unwrap_or_default());
        Self { sets, aggregators: Aggregators(Arc::new(aggregators)), whitelist: None }
    }

    /// Disconnects each aggregator whose term has ended, until `stop`. Its key may have been stolen.
    pub fn enforce_handovers(self, network: Network, stop: CancellationToken) {
        let mut admitted = self.aggregators.current();
        tokio::spawn(stop.run_until_cancelled_owned(async move {
            loop {
                tokio::time::sleep(Duration::from_secs(1)).await;
                let current = self.aggregators.current();
                if current != admitted {
                    admitted = current;
                    network.recheck();
                }
            }
        }));
    }

    /// Restricts operators to governance's whitelist; without a list the network is permissionless.
    #[must_use]
    pub fn among(mut self, whitelist: Option<Vec<Address>>) -> Self {
        self.whitelist = whitelist.map(|listed| Arc::new(listed.into_iter().collect()));
        self
    }

    fn check_whitelist(&self, controller: Address) -> Result<(), Refusal> {
        let listed = self.whitelist.as_ref().is_none_or(|listed| listed.contains(&controller));
        if listed { Ok(()) } else { Err(Refusal::NotWhitelisted) }
    }

    fn admit_operator(&self, claim: &Claim) -> Result<Role, Refusal> {
        let bytes: [u8; 96] = claim.key.as_slice().try_into().map_err(|_| Refusal::Malformed)?;
        let (controller, key) = *self.sets.get().keys.get(&bytes).ok_or(Refusal::UnknownKey)?;
        self.check_whitelist(controller)?;
        let signature: &[u8; 96] = claim.signature.as_slice().try_into().map_err(|_| Refusal::BadSignature)?;
        let signed = Signature::from_bytes(signature).is_some_and(|s| s.verify(&key, &claim.binding, Purpose::Peer));
        if signed { Ok(Role::Operator(controller.into_array())) } else { Err(Refusal::BadSignature) }
    }

    fn admit_submitter(&self, claim: &Claim) -> Result<Role, Refusal> {
        let address = Address::try_from(claim.key.as_slice()).map_err(|_| Refusal::Malformed)?;
        let role = if self.aggregators.current().contains(&address) {
            Role::Aggregator(address.into_array())
        } else {
            // An operator's delegated signer may submit when the aggregator fails to.
            let controller = *self.sets.get().signers.get(&address).ok_or(Refusal::UnknownKey)?;
            self.check_whitelist(controller)?;
            Role::Standby(address.into_array())
        };
        let signature: &[u8; 65] = claim.signature.as_slice().try_into().map_err(|_| Refusal::BadSignature)?;
        if recover(signature, B256::from(claim.binding)) != Some(address) {
            return Err(Refusal::BadSignature);
        }
        Ok(role)
    }
}

impl Admission for SetAdmission {
    fn admit(&self, claim: &Claim) -> Result<Role, Refusal> {
        match claim.kind {
            ClaimKind::Consensus => self.admit_operator(claim),
            ClaimKind::Submitter => self.admit_submitter(claim),
        }
    }
}

/// An operator, identified by its consensus key.
#[derive(Clone, Debug)]
pub struct ConsensusIdentity(SecretKey);

impl ConsensusIdentity {
    #[must_use]
    pub fn new(key: SecretKey) -> Self {
        Self(key)
    }
}

impl Identity for ConsensusIdentity {
    fn consensus_key(&self) -> Vec<u8> {
        self.0.public().to_bytes().to_vec()
    }

    fn sign_binding(&self, digest: [u8; 32]) -> Vec<u8> {
        self.0.sign(&digest, Purpose::Peer).to_bytes().to_vec()
    }
}

/// The aggregator, identified by its submitter key: the claim names the key's address.
#[derive(Clone, Debug)]
pub struct SubmitterIdentity(PrivateKeySigner);

impl SubmitterIdentity {
    #[must_use]
    pub fn new(signer: PrivateKeySigner) -> Self {
        Self(signer)
    }
}

impl Identity for SubmitterIdentity {
    fn kind(&self) -> ClaimKind {
        ClaimKind::Submitter
    }

    fn consensus_key(&self) -> Vec<u8> {
        self.0.address().to_vec()
    }

    fn sign_binding(&self, digest: [u8; 32]) -> Vec<u8> {
        // Signing with an in-memory key does not fail; peers would refuse an empty signature.
        self.0.sign_hash_sync(&digest.into()).map_or_default(|signature| signature.as_bytes().to_vec())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    const DIGEST: [u8; 32] = [5; 32];

    fn secret(seed: u8) -> SecretKey {
        SecretKey::derive(&[seed; 32]).unwrap()
    }

    fn set(id: u32, seeds: &[(u8, u128)]) -> Arc<OperatorSet> {
        let members = seeds.iter().map(|(seed, power)| Member {
            controller: Address::with_last_byte(*seed),
            signer: Address::with_last_byte(*seed),
            power: *power,
            key: secret(*seed).public(),
        });
        Arc::new(OperatorSet::new(id, members.collect(), B256::ZERO))
    }

    fn claim(identity: &dyn Identity) -> Claim {
        Claim {
            kind: identity.kind(),
            key: identity.consensus_key(),
            binding: DIGEST,
            signature: identity.sign_binding(DIGEST),
        }
    }

    #[test]
    fn a_delegated_signer_is_a_standby_and_a_whitelist_admits_only_listed_operators() {
        let (submitter, signer) = (PrivateKeySigner::random(), PrivateKeySigner::random());
        let member = |seed: u8, signer: Address| Member {
            controller: Address::with_last_byte(seed),
            signer,
            power: 5,
            key: secret(seed).public(),
        };
        let members = vec![member(1, signer.address()), member(2, Address::with_last_byte(2))];
        let sets = AcceptedSets::new();
        sets.replace(vec![Arc::new(OperatorSet::new(1, members, B256::ZERO))]);
        let open = SetAdmission::new(sets.clone(), submitter.address());
        let standby = claim(&SubmitterIdentity::new(signer.clone()));
        assert_eq!(open.admit(&standby), Ok(Role::Standby(signer.address().into_array())));
        let mut forged = standby.clone();
        forged.signature = SubmitterIdentity::new(submitter.clone()).sign_binding(DIGEST);
        assert_eq!(open.admit(&forged), Err(Refusal::BadSignature));
        let unknown = claim(&SubmitterIdentity::new(PrivateKeySigner::random()));
        assert_eq!(open.admit(&unknown), Err(Refusal::UnknownKey));

        let listed = open.clone().among(Some(vec![Address::with_last_byte(2)]));
        let (first, second) = (claim(&ConsensusIdentity::new(secret(1))), claim(&ConsensusIdentity::new(secret(2))));
        assert!(
            open.admit(&first).is_ok() && open.admit(&second).is_ok(),
            "without a whitelist every operator is admitted"
        );
        assert_eq!(listed.admit(&first), Err(Refusal::NotWhitelisted));
        assert!(listed.admit(&second).is_ok());
        assert_eq!(listed.admit(&standby), Err(Refusal::NotWhitelisted), "its operator is not on the whitelist");
        assert!(
            listed.admit(&claim(&SubmitterIdentity::new(submitter))).is_ok(),
            "the network's aggregator needs no whitelist"
        );
        assert!(open.among(None).admit(&first).is_ok());
    }

    #[test]
    fn only_members_with_power_and_the_submitter_are_admitted() {
        let submitter = PrivateKeySigner::random();
        let sets = AcceptedSets::new();
        let admission = SetAdmission::new(sets.clone(), submitter.address());
        let operator = claim(&ConsensusIdentity::new(secret(1)));
        assert_eq!(admission.admit(&operator), Err(Refusal::UnknownKey), "no set is known yet");

        assert!(sets.replace(vec![set(2, &[(1, 5), (2, 0)]), set(1, &[(3, 5)])]));
        assert!(
            !sets.replace(vec![set(2, &[(1, 5), (2, 0)]), set(1, &[(3, 5)])]),
            "the members with power stay the same"
        );
        let suspended = set(2, &[(1, 5), (2, 0)]).with_resting(&[(Address::with_last_byte(1), 9)].into());
        assert!(!sets.replace(vec![Arc::new(suspended), set(1, &[(3, 5)])]), "a suspended performer stays admitted");
        assert_eq!(sets.get().current().unwrap().resting().get(&0), Some(&9));
        assert_eq!(admission.admit(&operator), Ok(Role::Operator(Address::with_last_byte(1).into_array())));
        let previous = claim(&ConsensusIdentity::new(secret(3)));
        assert!(admission.admit(&previous).is_ok(), "the previous set counts during its grace time");
        for unknown in [2, 4] {
            let unknown = claim(&ConsensusIdentity::new(secret(unknown)));
            assert_eq!(admission.admit(&unknown), Err(Refusal::UnknownKey), "the operator is jailed, or in no set");
        }
        let stolen = Claim { binding: [6; 32], ..operator };
        assert_eq!(admission.admit(&stolen), Err(Refusal::BadSignature), "the signature is for another connection");

        let own = claim(&SubmitterIdentity::new(submitter.clone()));
        assert_eq!(admission.admit(&own), Ok(Role::Aggregator(submitter.address().into_array())));
        let other = claim(&SubmitterIdentity::new(PrivateKeySigner::random()));
        assert_eq!(admission.admit(&other), Err(Refusal::UnknownKey));
        let forged = Claim { key: submitter.address().to_vec(), ..other };
        assert_eq!(admission.admit(&forged), Err(Refusal::BadSignature));
    }
}
