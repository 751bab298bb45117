//! Reads messages that a peer sends before and after its admission: frames, claims, answers, requests, lists of
//! peers.
use std::sync::LazyLock;

use ditto_p2p::{Ends, Identity, Keypair, Multiaddr, PeerId, fuzz_api};
use ditto_protocol::wire::VERSION;

const NETWORK: (&str, u64) = ("fuzz", 31337);
/// The largest requests and responses of all protocols have about this size.
const MAX_FRAME: usize = 64 << 10;

/// A fixed peer, so that findings can be reproduced.
static PEER: LazyLock<PeerId> = LazyLock::new(|| {
    let key = Keypair::ed25519_from_bytes([7; 32]).expect("32 bytes are a key");
    key.public().to_peer_id()
});

/// The connection for which claims are read.
fn ends() -> Ends<'static> {
    Ends { from: &PEER, to: &PEER }
}

struct Key;

impl Identity for Key {
    fn consensus_key(&self) -> Vec<u8> {
        vec![7; 96]
    }
    fn sign_binding(&self, digest: [u8; 32]) -> Vec<u8> {
        [digest, digest, digest].concat()
    }
}

pub(super) fn examples() -> Vec<Vec<u8>> {
    let address: Multiaddr = "/ip4/10.1.2.3/tcp/9000".parse().expect("a multiaddress");
    let quic: Multiaddr = "/dns4/example.org/udp/9000/quic-v1".parse().expect("a multiaddress");
    let list = [(*PEER, vec![address.clone(), quic]), (*PEER, vec![address])];
    vec![
        [&[0][..], &fuzz_api::frame_of(b"some bytes")].concat(),
        [&[1][..], &fuzz_api::claim_of(NETWORK.0, NETWORK.1, ends(), &Key)].concat(),
        vec![2, 3],
        vec![3, 1],
        vec![4, 3, 1],
        [&[5][..], &fuzz_api::peer_list_of(&list)].concat(),
        [&[6, VERSION, 1][..], &[7; 32], &36_u32.to_le_bytes(), &PEER.to_bytes()].concat(),
        [&[6, VERSION, 2][..], &[12_u32, 50, 50].map(u32::to_le_bytes).concat(), &PEER.to_bytes(), &[7; 96]].concat(),
    ]
}

pub(super) fn run(data: &[u8]) {
    let Some((kind, bytes)) = data.split_first() else { return };
    match kind {
        0 => {
            if let Some(frame) = fuzz_api::frame(bytes, MAX_FRAME) {
                assert!(frame.len() <= MAX_FRAME);
                assert!(bytes.starts_with(&fuzz_api::frame_of(&frame)));
            }
        }
        1 => {
            if let Ok(claim) = fuzz_api::claim(NETWORK.0, NETWORK.1, ends(), bytes) {
                // Only a claim for this network, chain and peer is accepted, and its binding is the digest computed
                // here.
                let expected = ditto_p2p::binding_digest(NETWORK.0, NETWORK.1, ends(), claim.kind);
                assert_eq!(claim.binding, expected);
                assert!(!claim.key.is_empty() && claim.key.len() <= 256 && claim.signature.len() <= 256);
                let other = fuzz_api::claim(NETWORK.0, NETWORK.1 + 1, ends(), bytes);
                assert!(other.is_err(), "the claim is valid for two chains");
            }
        }
        2 => {
            let (answer, again) = fuzz_api::admission(bytes);
            assert_eq!(fuzz_api::admission(&again).0, answer);
        }
        3 => {
            let (answer, again) = fuzz_api::receipt(bytes);
            assert_eq!(fuzz_api::receipt(&again).0, answer);
        }
        4 => assert!(fuzz_api::question(bytes).is_none_or(|again| again == bytes)),
        5 => {
            let Some(list) = fuzz_api::peer_list(bytes, false) else { return };
            assert!(list.len() <= 128 && list.iter().all(|(_, addresses)| addresses.len() <= 64));
            let again = fuzz_api::peer_list_of(&list);
            assert_eq!(fuzz_api::peer_list(&again, false), Some(list));
        }
        6 => {
            let Some(again) = fuzz_api::copy_request(bytes) else { return };
            assert_eq!(fuzz_api::copy_request(&again), Some(again));
        }
        _ => {}
    }
}
