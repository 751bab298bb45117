//! Parses the addresses in flags.

use alloy::primitives::Address;

use crate::trial::hazards::mistyped;

/// Parses an address and verifies its checksum.
///
/// # Errors
/// Describes the expected format.
pub(crate) fn address(text: &str) -> Result<Address, String> {
    if let Some(problem) = mistyped(text) {
        return Err(problem);
    }
    text.parse().map_err(|_| "write an address: 0x and 40 hexadecimal digits".to_owned())
}

/// Parses a recipient strictly, because funds sent to a mistyped address are lost.
pub(crate) fn recipient(text: &str) -> Result<Address, String> {
    let address = address(text)?;
    if address.is_zero() {
        return Err("nobody has the key of the zero address".into());
    }
    Ok(address)
}
