//! The decoders of peers' messages, callable without a connection, for the fuzz targets outside this crate. Not
//! part of the public interface.

use futures::executor::block_on;
use futures::io::Cursor;
use libp2p::{Multiaddr, PeerId};

use super::auth::{self, Realm};
use super::{Claim, Ends, Identity, Refusal, VoteReceipt, VoteRefusal, codec, copy_proof, peers, vote};

/// Decodes a frame of at most `max` bytes.
#[must_use]
pub fn frame(bytes: &[u8], max: usize) -> Option<Vec<u8>> {
    block_on(codec::read_frame(&mut Cursor::new(bytes), max)).ok()
}

/// Encodes a frame.
#[must_use]
pub fn frame_of(bytes: &[u8]) -> Vec<u8> {
    let mut io = Cursor::new(Vec::new());
    // Writing to memory, within the limit, does not fail.
    block_on(codec::write_frame(&mut io, bytes.len(), bytes)).ok();
    io.into_inner()
}

/// Decodes a claim, as if received between these peers.
///
/// # Errors
/// Why the claim is refused.
pub fn claim(network: &str, chain_id: u64, ends: Ends<'_>, bytes: &[u8]) -> Result<Claim, Refusal> {
    Realm { network: network.to_owned(), chain_id }.read_claim(ends, bytes)
}

/// Encodes the claim that one peer sends to another.
#[must_use]
pub fn claim_of(network: &str, chain_id: u64, ends: Ends<'_>, identity: &dyn Identity) -> Vec<u8> {
    Realm { network: network.to_owned(), chain_id }.own_claim(ends, identity).unwrap_or_default()
}

/// Decodes the answer to a claim, and encodes it again.
pub fn admission(bytes: &[u8]) -> (Result<(), Refusal>, Vec<u8>) {
    let answer = auth::decode_answer(bytes);
    (answer, auth::encode_answer(answer))
}

/// Decodes the answer to a vote, and encodes it again.
pub fn receipt(bytes: &[u8]) -> (Result<VoteReceipt, VoteRefusal>, Vec<u8>) {
    let answer = vote::decode(bytes);
    (answer, vote::encode(answer))
}

/// Decodes a liveness or peer list request, and encodes it again.
#[must_use]
pub fn question(bytes: &[u8]) -> Option<Vec<u8>> {
    peers::Question::decode(bytes).map(peers::Question::encode)
}

/// Decodes a request of the check for copies, and encodes it again.
#[must_use]
pub fn copy_request(bytes: &[u8]) -> Option<Vec<u8>> {
    copy_proof::Request::decode(bytes).map(|request| request.encode())
}

/// Decodes a peer list.
#[must_use]
pub fn peer_list(bytes: &[u8], loopback: bool) -> Option<Vec<(PeerId, Vec<Multiaddr>)>> {
    peers::decode(bytes, loopback)
}

/// Encodes a peer list.
#[must_use]
pub fn peer_list_of(list: &[(PeerId, Vec<Multiaddr>)]) -> Vec<u8> {
    peers::encode(list.iter().map(|(peer, addresses)| (peer, addresses.as_slice())))
}
