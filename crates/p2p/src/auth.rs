//! Binds a consensus key to a connection, so that each side knows who its peer is.
//!
//! noise and QUIC already prove both peer ids. The signature covers both of them, network, chain and kind, so a
//! claim is valid only between these two peers. Its receiver cannot reuse it elsewhere, not even with the sender's
//! libp2p key.

use std::fmt;

use libp2p::PeerId;
use ssz::Decode;
use ssz_derive::{Decode, Encode};
use ssz_types::VariableList;
use ssz_types::typenum::{U64, U256};

use ditto_protocol::wire::{WireError, unversioned, versioned};

/// Largest claim: version, fixed part, realm, key and signature.
pub(super) const MAX_CLAIM_BYTES: usize = 1 + 21 + MAX_NETWORK_NAME + 2 * 256;
pub(super) const MAX_NETWORK_NAME: usize = 64;

/// An encoded claim. Realm and chain are included in clear text only to give a clear error on a mismatch.
#[derive(Encode, Decode)]
struct ClaimMessage {
    kind: u8,
    chain_id: u64,
    realm: VariableList<u8, U64>,
    key: VariableList<u8, U256>,
    signature: VariableList<u8, U256>,
}

/// The type of a peer's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ClaimKind {
    /// An operator's consensus key (BLS).
    Consensus,
    /// The ECDSA key of a node that submits and does not vote: the aggregator.
    Submitter,
}

impl ClaimKind {
    fn code(self) -> u8 {
        match self {
            Self::Consensus => 1,
            Self::Submitter => 2,
        }
    }

    fn from_code(code: u8) -> Option<Self> {
        [Self::Consensus, Self::Submitter].into_iter().find(|kind| kind.code() == code)
    }
}

/// A peer's claimed identity with its proof. The binding is computed from local knowledge (our network and chain,
/// the connection's peer ids), never taken from the peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    pub kind: ClaimKind,
    /// The public key: 96 bytes (compressed G2) for a consensus key; the peer's [`Identity::consensus_key`].
    pub key: Vec<u8>,
    /// The digest that the signature must cover ([`binding_digest`]).
    pub binding: [u8; 32],
    pub signature: Vec<u8>,
}

/// The role of an admitted peer, with the address of the operator or submitter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    Operator([u8; 20]),
    /// The stand-alone aggregator.
    Aggregator([u8; 20]),
    /// An operator that acts as standby for the aggregator: it collects the same votes.
    Standby([u8; 20]),
}

impl Role {
    /// The operator's or submitter's address.
    #[must_use]
    pub fn address(&self) -> [u8; 20] {
        match self {
            Self::Operator(address) | Self::Aggregator(address) | Self::Standby(address) => *address,
        }
    }

    #[must_use]
    pub fn is_aggregator(&self) -> bool {
        matches!(self, Self::Aggregator(_))
    }

    /// Whether it collects votes.
    #[must_use]
    pub fn collects(&self) -> bool {
        matches!(self, Self::Aggregator(_) | Self::Standby(_))
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, address) = match self {
            Self::Operator(address) => ("operator", address),
            Self::Aggregator(address) => ("aggregator", address),
            Self::Standby(address) => ("standby", address),
        };
        write!(f, "{name} {}", alloy::primitives::Address::from(*address))
    }
}

/// Why a peer is not admitted. Sent to the peer as one byte, so that its log can suggest a fix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Refusal {
    /// Not registered, or not in a current operator set.
    #[error("the key is in no current operator set: it is not registered, or has no power yet")]
    UnknownKey,
    /// Registered, but this network admits only operators on governance's whitelist.
    #[error("the operator is not on the network's whitelist")]
    NotWhitelisted,
    /// The signature does not bind this key to this connection, network and chain.
    #[error("the signature does not bind the key to this connection's peer ids, network and chain")]
    BadSignature,
    /// The peer belongs to another network or chain.
    #[error(
        "the peer is on another network, or has other rules of this one: compare `network_id` in /status; `config check` prints this node's, \
         and `doctor` names the rule that differs"
    )]
    WrongNetwork,
    /// The claim cannot be decoded.
    #[error("the claim is malformed; the peer may run another version")]
    Malformed,
    /// The operator is temporarily banned.
    #[error("the operator is banned for now")]
    Banned,
    /// No free slot, or too many claims at once; try again.
    #[error("too busy, or no free peer slot")]
    Busy,
    /// An unknown code, from a newer version.
    #[error("refused for a reason this version does not know")]
    Other,
}

const ACCEPTED: u8 = 0;

impl Refusal {
    fn code(self) -> u8 {
        match self {
            Self::UnknownKey => 1,
            Self::NotWhitelisted => 2,
            Self::BadSignature => 3,
            Self::WrongNetwork => 4,
            Self::Malformed => 5,
            Self::Banned => 6,
            Self::Busy => 7,
            Self::Other => 255,
        }
    }

    /// A label from a fixed set.
    pub(super) fn label(self) -> &'static str {
        self.into()
    }
}

/// Encodes the answer to a claim as one byte.
pub(super) fn encode_answer(answer: Result<(), Refusal>) -> Vec<u8> {
    vec![answer.map_or_else(Refusal::code, |()| ACCEPTED)]
}

pub(super) fn decode_answer(bytes: &[u8]) -> Result<(), Refusal> {
    match bytes {
        [ACCEPTED] => Ok(()),
        [1] => Err(Refusal::UnknownKey),
        [2] => Err(Refusal::NotWhitelisted),
        [3] => Err(Refusal::BadSignature),
        [4] => Err(Refusal::WrongNetwork),
        [5] => Err(Refusal::Malformed),
        [6] => Err(Refusal::Banned),
        [7] => Err(Refusal::Busy),
        _ => Err(Refusal::Other),
    }
}

/// Decides which peers to admit. Implemented by the embedding node, which knows the operator set. Called on a blocking
/// thread for every authentication, and for every connected peer at a recheck. Look the key up before verifying the
/// signature, so that unknown keys cost nothing.
pub trait Admission: Send + Sync + 'static {
    /// The role of the peer that holds this key and signed this binding, or why it is refused.
    fn admit(&self, claim: &Claim) -> Result<Role, Refusal>;
}

/// Proves this node's identity. Called on a blocking thread for every new peer; the key never leaves the
/// implementation.
pub trait Identity: Send + Sync {
    /// The key's type; operators keep the default.
    fn kind(&self) -> ClaimKind {
        ClaimKind::Consensus
    }
    /// The public key by which peers know this node.
    fn consensus_key(&self) -> Vec<u8>;
    /// Signs the digest with the key.
    fn sign_binding(&self, digest: [u8; 32]) -> Vec<u8>;
    /// Signs the keccak256 hash of a message; `None` if the key is unavailable. A remote key overrides this.
    fn sign_message(&self, message: &[u8]) -> Option<Vec<u8>> {
        Some(self.sign_binding(alloy::primitives::keccak256(message).0))
    }
    /// Whether signing needs another machine. Such a key is not tried at the start.
    fn is_remote(&self) -> bool {
        false
    }
}

/// The network and chain for which a claim is valid.
#[derive(Clone, Debug)]
pub(super) struct Realm {
    pub network: String,
    pub chain_id: u64,
}

/// The two ends of a connection, from the claim's point of view.
#[derive(Clone, Copy, Debug)]
pub struct Ends<'a> {
    /// The peer that makes the claim.
    pub from: &'a PeerId,
    /// The peer that checks the claim.
    pub to: &'a PeerId,
}

/// keccak256 of domain, network, chain, both peer ids and kind. Variable parts are length-prefixed, so no two
/// inputs share an encoding.
#[must_use]
pub fn binding_digest(network: &str, chain_id: u64, ends: Ends<'_>, kind: ClaimKind) -> [u8; 32] {
    alloy::primitives::keccak256(binding_message(network, chain_id, ends, kind)).0
}

fn binding_message(network: &str, chain_id: u64, ends: Ends<'_>, kind: ClaimKind) -> Vec<u8> {
    let mut bytes = Realm { network: network.to_owned(), chain_id }.bound_message(b"DITTO-V02-PEER", ends);
    bytes.push(kind.code());
    bytes
}

impl Realm {
    pub(crate) fn is_valid(&self) -> bool {
        !self.network.is_empty() && self.network.len() <= MAX_NETWORK_NAME
    }

    /// The beginning of a signed message that is valid only in this realm and between these peers.
    pub(crate) fn bound_message(&self, domain: &[u8], ends: Ends<'_>) -> Vec<u8> {
        let mut bytes = domain.to_vec();
        bytes.extend_from_slice(&(self.network.len() as u64).to_be_bytes());
        bytes.extend_from_slice(self.network.as_bytes());
        bytes.extend_from_slice(&self.chain_id.to_be_bytes());
        for peer in [ends.from, ends.to].map(|peer| peer.to_bytes()) {
            bytes.extend_from_slice(&(peer.len() as u64).to_be_bytes());
            bytes.extend_from_slice(&peer);
        }
        bytes
    }

    /// Makes and encodes this identity's claim. `None` without a key and a signature of valid sizes.
    pub(crate) fn own_claim(&self, ends: Ends<'_>, identity: &dyn Identity) -> Option<Vec<u8>> {
        let kind = identity.kind();
        let key = identity.consensus_key();
        let binding = binding_message(&self.network, self.chain_id, ends, kind);
        let message = ClaimMessage {
            kind: kind.code(),
            chain_id: self.chain_id,
            realm: VariableList::new(self.network.as_bytes().to_vec()).ok()?,
            key: VariableList::new(key).ok().filter(|key| !key.is_empty())?,
            signature: VariableList::new(identity.sign_message(&binding)?).ok()?,
        };
        Some(versioned(&message))
    }

    /// The realm that a claim names. `None` if the claim is malformed, or for another chain.
    pub(crate) fn claimed_realm(&self, bytes: &[u8]) -> Option<String> {
        let message = ClaimMessage::from_ssz_bytes(unversioned(bytes).ok()?).ok()?;
        let realm = String::from_utf8(message.realm.to_vec()).ok()?;
        (message.chain_id == self.chain_id && !realm.contains(char::is_control)).then_some(realm)
    }

    /// Decodes a claim received over a connection between these (proven) peer ids. Comparing network and chain
    /// gives a clear error; the signature covers them anyway.
    pub(crate) fn read_claim(&self, ends: Ends<'_>, bytes: &[u8]) -> Result<Claim, Refusal> {
        let read = |bytes| -> Result<_, WireError> { Ok(ClaimMessage::from_ssz_bytes(unversioned(bytes)?)?) };
        let message = read(bytes).map_err(|_| Refusal::Malformed)?;
        let kind = ClaimKind::from_code(message.kind).ok_or(Refusal::Malformed)?;
        if message.key.is_empty() {
            return Err(Refusal::Malformed);
        }
        if message.chain_id != self.chain_id || *message.realm != *self.network.as_bytes() {
            return Err(Refusal::WrongNetwork);
        }
        let binding = binding_digest(&self.network, self.chain_id, ends, kind);
        Ok(Claim { kind, key: message.key.into(), binding, signature: message.signature.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    struct Key;
    impl Identity for Key {
        fn consensus_key(&self) -> Vec<u8> {
            vec![7; 96]
        }
        fn sign_binding(&self, digest: [u8; 32]) -> Vec<u8> {
            digest.to_vec()
        }
    }

    fn realm(network: &str, chain_id: u64) -> Realm {
        Realm { network: network.into(), chain_id }
    }

    #[test]
    fn a_claim_is_good_between_two_peers_on_one_network() {
        let (one, two, three, home) = (PeerId::random(), PeerId::random(), PeerId::random(), realm("test", 1));
        let ends = Ends { from: &one, to: &two };
        let bytes = home.own_claim(ends, &Key).unwrap();
        let claim = home.read_claim(ends, &bytes).unwrap();
        assert_eq!((claim.kind, claim.key.len(), &claim.signature[..]), (ClaimKind::Consensus, 96, &claim.binding[..]));
        // With another sender or receiver, or sent back, the same bytes no longer match the signed binding.
        for (from, to) in [(&three, &two), (&one, &three), (&two, &one)] {
            let stolen = home.read_claim(Ends { from, to }, &bytes).unwrap();
            assert_ne!(&stolen.signature[..], &stolen.binding[..]);
        }
        assert_eq!(realm("test", 2).read_claim(ends, &bytes), Err(Refusal::WrongNetwork));
        assert_eq!(realm("best", 1).read_claim(ends, &bytes), Err(Refusal::WrongNetwork));
        assert_eq!(
            realm("best", 1).claimed_realm(&bytes).as_deref(),
            Some("test"),
            "so that the difference can be explained"
        );
        assert_eq!(realm("test", 2).claimed_realm(&bytes), None);
    }

    #[test]
    fn every_part_of_the_binding_counts() {
        let (a, b, c) = (PeerId::random(), PeerId::random(), PeerId::random());
        let ends = |from, to| Ends { from, to };
        let all = [
            binding_digest("n", 1, ends(&a, &b), ClaimKind::Consensus),
            binding_digest("m", 1, ends(&a, &b), ClaimKind::Consensus),
            binding_digest("n", 2, ends(&a, &b), ClaimKind::Consensus),
            binding_digest("n", 1, ends(&c, &b), ClaimKind::Consensus),
            binding_digest("n", 1, ends(&a, &c), ClaimKind::Consensus),
            binding_digest("n", 1, ends(&b, &a), ClaimKind::Consensus),
            binding_digest("n", 1, ends(&a, &b), ClaimKind::Submitter),
        ];
        assert_eq!(all.iter().collect::<std::collections::HashSet<_>>().len(), all.len());
    }

    #[test]
    fn a_key_or_signature_of_invalid_size_produces_no_claim() {
        struct Sized(usize, usize);
        impl Identity for Sized {
            fn consensus_key(&self) -> Vec<u8> {
                vec![7; self.0]
            }
            fn sign_binding(&self, _: [u8; 32]) -> Vec<u8> {
                vec![7; self.1]
            }
        }
        let (peer, home) = (PeerId::random(), realm(&"n".repeat(MAX_NETWORK_NAME), 1));
        let claimed = |key, signature| home.own_claim(Ends { from: &peer, to: &peer }, &Sized(key, signature));
        assert_eq!(claimed(256, 256).unwrap().len(), MAX_CLAIM_BYTES);
        assert!(claimed(0, 96).is_none() && claimed(257, 96).is_none() && claimed(96, 257).is_none());
    }

    #[test]
    fn answers_survive_the_wire() {
        use Refusal::*;
        for refusal in [UnknownKey, NotWhitelisted, BadSignature, WrongNetwork, Malformed, Banned, Busy, Other] {
            assert_eq!(decode_answer(&encode_answer(Err(refusal))), Err(refusal));
        }
        assert_eq!(decode_answer(&encode_answer(Ok(()))), Ok(()));
        assert_eq!(decode_answer(&[]), Err(Other));
    }

    proptest! {
        #[test]
        fn hostile_claims_are_refused_quietly(mut bytes in proptest::collection::vec(any::<u8>(), 0..1200)) {
            let peer = PeerId::random();
            if let Some(version) = bytes.first_mut() {
                *version = ditto_protocol::wire::VERSION;
            }
            let ends = Ends { from: &peer, to: &peer };
            prop_assert!(realm("test", 1).read_claim(ends, &bytes).is_err());
        }

        #[test]
        fn a_cut_or_padded_claim_is_not_the_claim(cut in 0usize..400, pad in 1usize..9) {
            let (peer, home) = (PeerId::random(), realm("test", 1));
            let ends = Ends { from: &peer, to: &peer };
            let bytes = home.own_claim(ends, &Key).unwrap();
            let claim = home.read_claim(ends, &bytes);
            prop_assert!(claim.is_ok());
            // The signature comes last, so cutting or padding changes the signature, which no check accepts.
            prop_assert_ne!(&home.read_claim(ends, &bytes[..cut % bytes.len()]), &claim);
            prop_assert_ne!(&home.read_claim(ends, &[bytes, vec![0; pad]].concat()), &claim);
        }
    }
}
