//! An overloaded operator's announcement of how many occurrences it can attempt in a slot.

use ssz::Decode;
use ssz_derive::{Decode, Encode};

use super::{WireError, unversioned, versioned};
use crate::clock::Slot;

/// The version and the four fields.
pub const OFFER_BYTES: usize = 1 + 8 + 4 + 4 + 4;

/// An offer has no signature: its author sends it to each of its peers, and it is never forwarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Offer {
    pub slot: Slot,
    /// The author, by its index in an operator set.
    pub set_id: u32,
    pub member: u32,
    /// The number of occurrences, or [`Offer::UNLIMITED`].
    pub quota: u32,
}

impl Offer {
    /// The quota of an operator that has time for everything again.
    pub const UNLIMITED: u32 = u32::MAX;

    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        versioned(self)
    }

    /// Decodes an offer.
    ///
    /// # Errors
    /// When the bytes have another version or length.
    pub fn decode(bytes: &[u8]) -> Result<Self, WireError> {
        Ok(Self::from_ssz_bytes(unversioned(bytes)?)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offer_is_its_fields_in_little_endian_and_nothing_more() {
        let offer = Offer { slot: 0x0102, set_id: 4, member: 5, quota: 0x0607 };
        let bytes: [u8; OFFER_BYTES] = [3, 2, 1, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 5, 0, 0, 0, 7, 6, 0, 0];
        assert_eq!((offer.encode().as_slice(), Offer::decode(&bytes)), (&bytes[..], Ok(offer)));
        assert!((0..OFFER_BYTES).all(|length| Offer::decode(&bytes[..length]).is_err()));
        assert!(Offer::decode(&[&bytes[..], &[0]].concat()).is_err());
    }
}
