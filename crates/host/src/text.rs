//! Reads text in common encodings: UTF-8 with or without a byte order mark, and UTF-16, which Windows tools write.

use std::io::{Error, ErrorKind, Read, Result};
use std::path::Path;

use encoding_rs::UTF_8;

use crate::limited::{MAX_FILE_BYTES, read_limited, read_limited_from};

/// What [`lossy`] puts in place of bytes that are not text.
pub const UNDECODED: char = char::REPLACEMENT_CHARACTER;

/// Reads a file as text.
///
/// # Errors
/// When it cannot be read, is larger than [`MAX_FILE_BYTES`], or is not text.
pub fn read(path: &Path) -> Result<String> {
    of(&read_limited(path, MAX_FILE_BYTES)?)
}

/// Reads the rest of a reader as text.
///
/// # Errors
/// As [`read`].
pub fn read_from(from: impl Read) -> Result<String> {
    of(&read_limited_from(from, MAX_FILE_BYTES)?)
}

/// Decodes bytes as text, without the byte order mark.
///
/// # Errors
/// When the bytes are not text.
pub fn of(bytes: &[u8]) -> Result<String> {
    let (text, _, is_malformed) = UTF_8.decode(bytes);
    if is_malformed {
        return Err(Error::new(ErrorKind::InvalidData, "it is not UTF-8 text: save it as UTF-8"));
    }
    Ok(text.into_owned())
}

/// Like [`of`], for a file of which only some parts are needed. Bytes that are not text become [`UNDECODED`].
#[must_use]
pub fn lossy(bytes: &[u8]) -> String {
    UTF_8.decode(bytes).0.into_owned()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn text_is_read_with_any_byte_order_mark_or_none() {
        let text = "name = 'Zürich'\r\n";
        let units = |bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
            std::iter::once(0xfeff).chain(text.encode_utf16()).flat_map(bytes).collect()
        };
        for bytes in [
            text.as_bytes().to_vec(),
            format!("\u{feff}{text}").into_bytes(),
            units(u16::to_le_bytes),
            units(u16::to_be_bytes),
        ] {
            assert_eq!(of(&bytes).unwrap(), text);
        }
        assert!(of(b"Z\xfcrich").unwrap_err().to_string().contains("UTF-8"));
        assert!(of(&[0xff, 0xfe, 0x00, 0xd8]).is_err());
        assert_eq!(lossy(b"Z\xfcrich;5"), format!("Z{UNDECODED}rich;5"));
    }
}
