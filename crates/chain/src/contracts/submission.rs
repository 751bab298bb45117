//! Decodes the calls that have submitted batches to an AttestationCenter.

use alloy::primitives::{Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};

use crate::contracts::bindings::attestation_center::AttestationCenter::{Batch, Certificate, Proposal, submitCall};

/// Up to release 1.0.0-rc.3, the contract also has `submitWithScheme`, and anybody can call it.
const WITH_SCHEME: [u8; 4] = alloy::hex!("f4c9114f");

/// Whether the data begins with the selector of a submission. The proposal follows it directly.
#[must_use]
pub fn is_submission(data: &[u8]) -> bool {
    data.starts_with(&submitCall::SELECTOR) || data.starts_with(&WITH_SCHEME)
}

/// The submission at the beginning of the data; `None` if there is no valid one.
#[must_use]
pub fn decode_submission(data: &[u8]) -> Option<submitCall> {
    let Some(arguments) = data.strip_prefix(&WITH_SCHEME) else { return submitCall::abi_decode(data).ok() };
    let (proposal, signature, batch, _scheme, certificate) =
        <(Proposal, Bytes, Batch, U256, Bytes)>::abi_decode_params(arguments).ok()?;
    let certificate = Certificate::abi_decode(&certificate).ok()?;
    Some(submitCall { proposal, performerSignature: signature, batch, certificate })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::{B256, keccak256};

    use super::*;

    const RELEASED_ABI: &str = include_str!("../../../../tests/released/7fdf426e/abi.txt");

    fn submission() -> submitCall {
        let tasks = vec![B256::repeat_byte(3)];
        submitCall {
            proposal: Proposal { slot: 7, ..Proposal::abi_decode(&[0; 8 * 32]).unwrap() },
            performerSignature: Bytes::from_static(&[1; 65]),
            batch: (tasks, 2, Vec::new(), Vec::new(), Vec::new(), Bytes::from_static(&[4; 64])).into(),
            certificate: Certificate { signers: Bytes::from_static(&[0b111]), signature: [B256::repeat_byte(5); 4] },
        }
    }

    #[test]
    fn a_call_with_a_scheme_is_the_same_submission() {
        let signature = RELEASED_ABI.split_whitespace().find(|word| word.starts_with("submitWithScheme(")).unwrap();
        let submitCall { proposal, performerSignature: performer, batch, certificate } = submission();
        let arguments = (proposal, performer, batch, U256::ZERO, Bytes::from(certificate.abi_encode()));
        let with_scheme = [&keccak256(signature)[..4], &arguments.abi_encode_params()].concat();
        for data in [with_scheme, submission().abi_encode()] {
            assert!(is_submission(&data) && !is_submission(&data[1..]));
            assert_eq!(decode_submission(&data), Some(submission()));
            assert_eq!(decode_submission(&data[..data.len() / 2]), None);
        }
    }
}
