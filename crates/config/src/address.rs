//! Parses the addresses that people type or paste. Mixed case is a checksum (EIP-55), which must match.

use alloy::primitives::Address;

/// Why a text is not accepted as an address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    #[error("write 0x and 40 hexadecimal digits")]
    Malformed,
    #[error(
        "{0} is mistyped: its capitals are a checksum (EIP-55), and do not match its digits. Copy it again, or write it in \
         lower case if you are sure"
    )]
    Mistyped(String),
}

/// The parser of every flag that takes an address.
///
/// # Errors
/// When the text is no address, or has a wrong checksum.
pub fn parse_address(text: &str) -> Result<Address, AddressError> {
    let address: Address = text.parse().map_err(|_| AddressError::Malformed)?;
    let digits = text.trim_prefix("0x");
    let is_mixed = digits.contains(char::is_lowercase) && digits.contains(char::is_uppercase);
    if is_mixed && !address.to_checksum(None).ends_with(digits) {
        return Err(AddressError::Mistyped(text.to_owned()));
    }
    Ok(address)
}

/// The problem of a text that is `0x` and an address with a wrong checksum. Any other text has none.
#[must_use]
pub fn mistyped(text: &str) -> Option<String> {
    let error = parse_address(text).err().filter(|error| *error != AddressError::Malformed && text.starts_with("0x"));
    error.map(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_mixed_case_is_a_checksum() {
        let digits = "70997970C51812dc3A010C7d01b50e0d17dc79C8";
        for prefix in ["0x", ""] {
            for written in [digits.to_owned(), digits.to_lowercase(), digits.to_uppercase()] {
                assert_eq!(parse_address(&format!("{prefix}{written}")).ok(), digits.parse().ok());
            }
            let wrong = format!("{prefix}{}", digits.replace("C8", "C9"));
            assert_eq!(parse_address(&wrong), Err(AddressError::Mistyped(wrong.clone())));
        }
        assert_eq!(parse_address(&digits[1..]), Err(AddressError::Malformed));
    }
}
