//! Verifies the checksums of addresses (EIP-55).

use alloy::primitives::Address;

/// Reports an address with an invalid EIP-55 checksum.
#[must_use]
pub(crate) fn mistyped(text: &str) -> Option<String> {
    let digits = text.strip_prefix("0x").filter(|digits| digits.len() == 40)?;
    let mixed = digits.contains(|c: char| c.is_ascii_lowercase()) && digits.contains(|c: char| c.is_ascii_uppercase());
    let address: Address = text.parse().ok()?;
    (mixed && address.to_checksum(None) != text).then(|| {
        format!(
            "{text} is mistyped: its capitals are a checksum (EIP-55), and do not match its digits. Copy it again, or write it \
             in lower case if you are sure"
        )
    })
}

/// Parses an address and verifies its checksum.
///
/// # Errors
/// Names a wrong checksum, or describes the expected format.
pub(crate) fn checked_address(text: &str) -> Result<Address, String> {
    match mistyped(text) {
        Some(problem) => Err(problem),
        None => text.parse().map_err(|_| "write 0x and 40 hexadecimal digits".to_owned()),
    }
}
