//! The messages with which a process proves to another one, through a common peer, that it has the same consensus key.
//!
//! The signature covers the network, the chain, both peer ids and the verifier's challenge. So the peer that relays it can
//! neither forge it nor use it again, and a process that serves another chain with the same key proves nothing.

use ditto_protocol::wire::VERSION;
use libp2p::{Multiaddr, PeerId};
use ssz::{Decode, Encode};
use ssz_derive::{Decode, Encode};
use ssz_types::VariableList;
use ssz_types::typenum::{U64, U128, U256, Unsigned};

use crate::address::{dialable, ip_address};
use crate::auth::{Ends, Realm};

/// Differs from the domain of claims, so that a proof admits nobody.
const DOMAIN: &[u8] = b"DITTO-V02-COPY";
/// The largest request is a proof: version, kind, three offsets and their lists.
pub(super) const MAX_REQUEST_BYTES: usize =
    2 + 3 * ssz::BYTES_PER_LENGTH_OFFSET + U64::USIZE + U128::USIZE + U256::USIZE;
/// The largest response is a signature.
pub(super) const MAX_RESPONSE_BYTES: usize = U256::USIZE;

const CHALLENGE: u8 = 0;
const SIGN: u8 = 1;
const PROOF: u8 = 2;

/// Random bytes that make a signature fresh.
pub(super) type Challenge = [u8; 32];

/// A request of the common peer. It sends them in this order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// Asks the verifier for a new challenge.
    Challenge,
    /// Asks the copy to sign that challenge.
    Sign { verifier: PeerId, challenge: Challenge },
    /// Gives the verifier that signature. The address is unverified, and is only used in the operator's log.
    Proof { copy: PeerId, address: Multiaddr, signature: Vec<u8> },
}

#[derive(Encode, Decode)]
struct SignMessage {
    challenge: Challenge,
    verifier: VariableList<u8, U64>,
}

#[derive(Encode, Decode)]
struct ProofMessage {
    copy: VariableList<u8, U64>,
    address: VariableList<u8, U128>,
    signature: VariableList<u8, U256>,
}

impl Request {
    /// A part above its limit is sent empty.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        match self {
            Self::Challenge => bytes.push(CHALLENGE),
            Self::Sign { verifier, challenge } => {
                bytes.push(SIGN);
                SignMessage { challenge: *challenge, verifier: bounded(verifier.to_bytes()) }.ssz_append(&mut bytes);
            }
            Self::Proof { copy, address, signature } => {
                bytes.push(PROOF);
                let message = ProofMessage {
                    copy: bounded(copy.to_bytes()),
                    address: bounded(address.to_vec()),
                    signature: bounded(signature.clone()),
                };
                message.ssz_append(&mut bytes);
            }
        }
        bytes
    }

    /// `None` if the request is malformed.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        match bytes {
            [VERSION, CHALLENGE] => Some(Self::Challenge),
            [VERSION, SIGN, message @ ..] => {
                let message = SignMessage::from_ssz_bytes(message).ok()?;
                let verifier = PeerId::from_bytes(&message.verifier).ok()?;
                Some(Self::Sign { verifier, challenge: message.challenge })
            }
            [VERSION, PROOF, message @ ..] => {
                let message = ProofMessage::from_ssz_bytes(message).ok()?;
                let copy = PeerId::from_bytes(&message.copy).ok()?;
                let mut address = Multiaddr::try_from(message.address.to_vec()).ok()?;
                // A DNS name would put a peer's text into the log.
                if ip_address(&address).is_none() || !dialable(&address, true) {
                    address = Multiaddr::empty();
                }
                Some(Self::Proof { copy, address, signature: message.signature.into() })
            }
            _ => None,
        }
    }
}

fn bounded<N: Unsigned>(bytes: Vec<u8>) -> VariableList<u8, N> {
    VariableList::new(bytes).unwrap_or_default()
}

/// What the process `ends.from` signs for the verifier `ends.to`.
pub(super) fn message(realm: &Realm, ends: Ends<'_>, challenge: &Challenge) -> Vec<u8> {
    let mut bytes = realm.bound_message(DOMAIN, ends);
    bytes.extend_from_slice(challenge);
    bytes
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::collections::HashSet;

    use proptest::prelude::*;

    use super::*;

    fn proof(address: &str, signature: Vec<u8>) -> Request {
        Request::Proof { copy: PeerId::random(), address: address.parse().unwrap(), signature }
    }

    #[test]
    fn every_part_of_the_message_counts() {
        let [a, b, c] = [(); 3].map(|()| PeerId::random());
        let signed = |network: &str, chain_id, from, to, challenge| {
            message(&Realm { network: network.into(), chain_id }, Ends { from, to }, &[challenge; 32])
        };
        let all = [
            signed("n", 1, &a, &b, 0),
            signed("m", 1, &a, &b, 0),
            signed("n", 2, &a, &b, 0),
            signed("n", 1, &c, &b, 0),
            signed("n", 1, &a, &c, 0),
            signed("n", 1, &b, &a, 0),
            signed("n", 1, &a, &b, 1),
        ];
        assert_eq!(all.iter().collect::<HashSet<_>>().len(), all.len());
    }

    #[test]
    fn a_proof_names_only_an_ip_address() {
        let bytes = proof("/dns4/a.example/tcp/1", vec![1; 96]).encode();
        assert_matches!(Request::decode(&bytes), Some(Request::Proof { address, .. }) if address.is_empty());
    }

    proptest! {
        #[test]
        fn requests_survive_the_wire(challenge: Challenge, signature in prop::collection::vec(any::<u8>(), 0..=256)) {
            let sign = Request::Sign { verifier: PeerId::random(), challenge };
            for request in [Request::Challenge, sign, proof("/ip6/2001:db8::1/udp/9100/quic-v1", signature)] {
                let bytes = request.encode();
                prop_assert!(bytes.len() <= MAX_REQUEST_BYTES);
                prop_assert_eq!(Request::decode(&bytes), Some(request));
            }
        }
    }
}
