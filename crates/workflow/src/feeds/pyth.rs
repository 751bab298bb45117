//! Pyth's price updates: a Merkle root in a signed Wormhole message, and prices with their proofs. The checks are those of
//! Pyth's contracts (`PythAccumulator.sol`, `ReceiverMessages.sol`).

use alloy::primitives::{Address, B256, b256, keccak256};
use ditto_protocol::proposal::recover;

use super::{Content, Invalid, Reader, Value};

/// A price applies this long after its time, so that it can reach all operators before they plan with it.
pub const DELAY_SECONDS: u64 = 5;

/// Magic, version 1.0, no further header, and the update type "Wormhole Merkle".
const HEADER: &[u8; 8] = b"PNAU\x01\0\0\0";
/// Pythnet's chain id in Wormhole.
const EMITTER_CHAIN: u16 = 26;
/// The emitters of Pyth's routers and of Pythnet's accumulator. Wormhole's guardians sign anybody's messages.
const EMITTERS: [B256; 2] = [
    B256::new(*b"PythnetPythnetPythnetPythnetPyth"),
    b256!("e101faedac5851e32b9b23b5f9411a8c2bac4aae3ed4dd7b811dd1a72ea4aa71"),
];
/// Pyth's Merkle trees use the first 20 bytes of keccak256.
const NODE_BYTES: usize = 20;
const NOT_AN_UPDATE: Invalid = Invalid::Malformed("it is not a Pyth update of version 1");

/// A Pyth price, and who must sign it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pyth {
    /// The price feed's id.
    pub id: B256,
    pub signers: Vec<Address>,
    pub threshold: u8,
    /// The index of the signers' set. Nobody signs it, but Pyth's contract refuses an update with a wrong one.
    pub signer_set: u32,
    /// Runs use the first price at or after a multiple of this time.
    pub every_seconds: u64,
}

/// A price of `price * 10^expo`, with Pyth's field names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Price {
    pub id: B256,
    pub price: i64,
    pub conf: u64,
    pub expo: i32,
    pub publish_time: u64,
    pub prev_publish_time: u64,
    pub ema_price: i64,
    pub ema_conf: u64,
}

impl Pyth {
    /// Verifies an update, and removes its other prices and unsigned additions.
    pub(super) fn verify(&self, update: &[u8]) -> Result<Value, Invalid> {
        let mut reader = Reader(update);
        let magic_and_major = reader.bytes(5)?;
        let _minor = reader.u8()?;
        let extra_header_bytes = reader.u8()?;
        if !HEADER.starts_with(magic_and_major) {
            return Err(NOT_AN_UPDATE);
        }
        let _extra_header = reader.bytes(extra_header_bytes.into())?;
        let update_type = reader.u8()?;
        if update_type != 0 {
            return Err(NOT_AN_UPDATE);
        }
        let start = reader.0;
        let root = self.signed_root(reader.sized()?)?;
        let signed = reader.since(start);
        for _ in 0..reader.u8()? {
            let start = reader.0;
            let message = reader.sized()?;
            let depth = reader.u8()?;
            let proof = reader.bytes(usize::from(depth) * NODE_BYTES)?;
            let Some(price) = decode_price(message)?.filter(|price| price.id == self.id) else { continue };
            if !is_proven(message, proof, root) {
                return Err(Invalid::Proof);
            }
            // Only one update has `prev_publish_time < t <= publish_time`. The period is empty if no such t is a multiple.
            let after =
                |time: u64| (time - time % self.every_seconds).saturating_add(self.every_seconds + DELAY_SECONDS);
            let from = after(price.prev_publish_time);
            let until = after(price.publish_time);
            let bytes = [&HEADER[..], signed, &[1], reader.since(start)].concat().into();
            return Ok(Value { from, until, content: Content::Price(price), bytes });
        }
        Err(Invalid::OtherPrice)
    }

    /// The Merkle root in a Wormhole message.
    fn signed_root<'a>(&self, message: &'a [u8]) -> Result<&'a [u8], Invalid> {
        let mut reader = Reader(message);
        let version = reader.u8()?;
        let set = u32::from_be_bytes(reader.array()?);
        let count = reader.u8()?;
        if version != 1 {
            return Err(Invalid::Malformed("its signed message is not of version 1"));
        }
        if set != self.signer_set {
            return Err(Invalid::SignerSet { found: set, declared: self.signer_set });
        }
        if count < self.threshold {
            return Err(Invalid::Threshold { found: count, threshold: self.threshold });
        }
        let signatures = (0..count).map(|_| Ok((reader.u8()?, reader.array::<65>()?)));
        let signatures = signatures.collect::<Result<Vec<_>, Invalid>>()?;
        let digest = keccak256(keccak256(reader.0));
        let _time_and_nonce = reader.bytes(8)?;
        let chain = reader.array()?;
        let emitter = reader.array()?;
        if u16::from_be_bytes(chain) != EMITTER_CHAIN || !EMITTERS.contains(&B256::new(emitter)) {
            return Err(Invalid::Emitter);
        }
        let _sequence_and_level = reader.bytes(9)?;
        let magic = reader.bytes(5)?;
        let _slot_and_ring = reader.bytes(12)?;
        if magic != b"AUWV\0" {
            return Err(Invalid::Malformed("its signed message has no Merkle root"));
        }
        let mut previous = None;
        for (index, mut signature) in signatures {
            signature[64] = signature[64].saturating_add(27);
            let is_ascending = previous < Some(index);
            let signer = self.signers.get(usize::from(index));
            if !is_ascending || signer.is_none_or(|signer| recover(&signature, digest) != Some(*signer)) {
                return Err(Invalid::Signature(index));
            }
            previous = Some(index);
        }
        reader.bytes(NODE_BYTES)
    }
}

/// Decodes a price message. `None` for another type of message.
fn decode_price(message: &[u8]) -> Result<Option<Price>, Invalid> {
    let mut reader = Reader(message);
    if reader.u8()? != 0 {
        return Ok(None);
    }
    Ok(Some(Price {
        id: B256::new(reader.array()?),
        price: i64::from_be_bytes(reader.array()?),
        conf: reader.u64()?,
        expo: i32::from_be_bytes(reader.array()?),
        publish_time: reader.u64()?,
        prev_publish_time: reader.u64()?,
        ema_price: i64::from_be_bytes(reader.array()?),
        ema_conf: reader.u64()?,
    }))
}

fn is_proven(message: &[u8], proof: &[u8], root: &[u8]) -> bool {
    let parent = |node: B256, sibling: &[u8]| {
        let node = &node[..NODE_BYTES];
        keccak256([&[1][..], node.min(sibling), node.max(sibling)].concat())
    };
    proof.chunks(NODE_BYTES).fold(keccak256([&[0][..], message].concat()), parent).starts_with(root)
}
