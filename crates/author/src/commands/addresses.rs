//! Parses the addresses in flags.

use alloy::primitives::Address;
use ditto_config::address::parse_address;

/// Parses a recipient strictly, because funds sent to a mistyped address are lost.
pub(crate) fn recipient(text: &str) -> Result<Address, String> {
    let address = parse_address(text).map_err(|error| error.to_string())?;
    if address.is_zero() {
        return Err("nobody has the key of the zero address".into());
    }
    Ok(address)
}
