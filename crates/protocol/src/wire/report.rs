//! An attester's report of how many of a slot's runs it can check in time.

use ssz::Decode;
use ssz_derive::{Decode, Encode};

use super::{WireError, unversioned, versioned};
use crate::clock::Slot;

/// The version and the three fields.
pub const REPORT_BYTES: usize = 1 + 8 + 4 + 8;

/// A report has no signature: its author sends it to each of its peers, and it is never forwarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Report {
    pub slot: Slot,
    pub runs: u32,
    /// A random number, because gossip delivers equal messages only once.
    pub salt: u64,
}

impl Report {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        versioned(self)
    }

    /// Decodes a report.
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
    fn a_report_is_its_fields_in_little_endian_and_nothing_more() {
        let report = Report { slot: 0x0102, runs: 0x0405, salt: 6 };
        let bytes: [u8; REPORT_BYTES] = [3, 2, 1, 0, 0, 0, 0, 0, 0, 5, 4, 0, 0, 6, 0, 0, 0, 0, 0, 0, 0];
        assert_eq!((report.encode().as_slice(), Report::decode(&bytes)), (&bytes[..], Ok(report)));
        assert!((0..REPORT_BYTES).all(|length| Report::decode(&bytes[..length]).is_err()));
        assert!(Report::decode(&[&bytes[..], &[0]].concat()).is_err());
    }
}
