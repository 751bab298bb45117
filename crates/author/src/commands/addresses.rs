//! Parses the addresses in flags.

use alloy::primitives::Address;

use crate::model::checksum::checked_address;

/// Parses a recipient strictly, because funds sent to a mistyped address are lost.
pub(crate) fn recipient(text: &str) -> Result<Address, String> {
    let address = checked_address(text)?;
    if address.is_zero() {
        return Err("nobody has the key of the zero address".into());
    }
    Ok(address)
}
