//! The peer list that nodes exchange: admitted peers and their addresses. A request without a list checks whether a
//! connection is alive.

use libp2p::{Multiaddr, PeerId};
use ssz::{Decode, Encode};
use ssz_derive::{Decode, Encode};
use ssz_types::VariableList;
use ssz_types::typenum::{U8, U64, U128, Unsigned};

use super::address::dialable;
use super::address_book::MAX_ADDRESSES;
use ditto_protocol::wire::{VERSION, unversioned, versioned};

/// Largest answer; peers that do not fit are left out.
pub(super) const MAX_LIST_BYTES: usize = 64 * 1024;

/// Most peers in one answer.
type MaxPeers = U128;
/// Longest address that is shared, in bytes.
type Address = VariableList<u8, U128>;

/// An encoded peer.
#[derive(Encode, Decode)]
struct PeerMessage {
    id: VariableList<u8, U64>,
    addresses: VariableList<Address, U8>,
}

const _: () = assert!(MAX_ADDRESSES == U8::USIZE);

/// The request's kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Question {
    /// Checks that the peer is alive.
    Alive,
    /// Asks for the peers that it knows.
    PeerList,
}

impl Question {
    pub(crate) fn encode(self) -> Vec<u8> {
        match self {
            Self::Alive => vec![VERSION, 0],
            Self::PeerList => vec![VERSION, 1],
        }
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        match bytes {
            [VERSION, 0] => Some(Self::Alive),
            [VERSION, 1] => Some(Self::PeerList),
            _ => None,
        }
    }
}

/// Known peers and their addresses.
pub(super) type List = Vec<(PeerId, Vec<Multiaddr>)>;

/// Encodes an answer of at most [`MAX_LIST_BYTES`].
pub(super) fn encode<'a>(peers: impl Iterator<Item = (&'a PeerId, &'a [Multiaddr])>) -> Vec<u8> {
    let mut room = MAX_LIST_BYTES - 1;
    let messages = peers.filter_map(|(peer, addresses)| {
        let addresses = addresses.iter().filter_map(|address| Address::new(address.to_vec()).ok());
        let addresses = VariableList::new(addresses.take(MAX_ADDRESSES).collect()).ok()?;
        Some(PeerMessage { id: VariableList::new(peer.to_bytes()).ok()?, addresses })
    });
    let mut fitting = Vec::new();
    for message in messages.take(MaxPeers::USIZE) {
        let length = ssz::BYTES_PER_LENGTH_OFFSET + message.ssz_bytes_len();
        if length > room {
            break;
        }
        room -= length;
        fitting.push(message);
    }
    versioned(&fitting)
}

/// Decodes an answer; `None` when it is malformed. Drops addresses that must not be dialled.
pub(super) fn decode(bytes: &[u8], loopback: bool) -> Option<List> {
    let messages = VariableList::<PeerMessage, MaxPeers>::from_ssz_bytes(unversioned(bytes).ok()?).ok()?;
    let read = |message: &PeerMessage| {
        let addresses = message.addresses.iter().map(|address| Multiaddr::try_from(address.to_vec()));
        let addresses: Vec<_> = addresses.collect::<Result<_, _>>().ok()?;
        let dialable = addresses.into_iter().filter(|address| dialable(address, loopback));
        Some((PeerId::from_bytes(&message.id).ok()?, dialable.collect()))
    };
    messages.iter().map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_list_survives_the_wire_and_undialable_addresses_do_not() {
        let good: Multiaddr = "/ip4/1.2.3.4/tcp/9100".parse().unwrap();
        let local: Multiaddr = "/ip4/127.0.0.1/udp/9100/quic-v1".parse().unwrap();
        let peers = [(PeerId::random(), vec![good.clone(), local.clone()]), (PeerId::random(), vec![])];
        let bytes = encode(peers.iter().map(|(peer, addresses)| (peer, &addresses[..])));
        assert_eq!(decode(&bytes, true).unwrap(), peers);
        assert_eq!(decode(&bytes, false).unwrap()[0].1, vec![good]);
        assert_eq!(decode(&[], true), None);
        assert_eq!(Question::decode(&Question::PeerList.encode()), Some(Question::PeerList));
        assert_eq!(Question::decode(&Question::Alive.encode()), Some(Question::Alive));
    }

    #[test]
    fn a_list_is_bounded() {
        let address: Multiaddr = format!("/dns4/{}/tcp/9100", "a".repeat(100)).parse().unwrap();
        let peers: Vec<_> = (0..1000).map(|_| (PeerId::random(), vec![address.clone(); 20])).collect();
        let bytes = encode(peers.iter().map(|(peer, addresses)| (peer, &addresses[..])));
        assert!(bytes.len() <= MAX_LIST_BYTES);
        let list = decode(&bytes, true).unwrap();
        assert!(!list.is_empty() && list.len() <= MaxPeers::USIZE);
    }

    proptest! {
        #[test]
        fn hostile_lists_are_read_within_bounds(bytes in proptest::collection::vec(any::<u8>(), 0..2000)) {
            if let Some(list) = decode(&[vec![VERSION], bytes].concat(), true) {
                prop_assert!(list.len() <= MaxPeers::USIZE);
                prop_assert!(list.iter().all(|(_, addresses)| addresses.len() <= MAX_ADDRESSES));
            }
        }
    }
}
