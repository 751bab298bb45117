//! Reads text in common encodings: UTF-8 with or without a byte order mark, and UTF-16, which Windows tools write.

use std::io::{Error, ErrorKind, Read, Result};
use std::path::Path;

/// Reads a file as text.
///
/// # Errors
/// When it cannot be read or is not text.
pub fn read(path: &Path) -> Result<String> {
    of(&std::fs::read(path)?)
}

/// Reads the rest of a reader as text.
///
/// # Errors
/// As [`read`].
pub fn read_from(mut from: impl Read) -> Result<String> {
    let mut bytes = Vec::new();
    from.read_to_end(&mut bytes)?;
    of(&bytes)
}

/// Decodes bytes as text, without the byte order mark.
///
/// # Errors
/// When the bytes are not text.
pub fn of(bytes: &[u8]) -> Result<String> {
    let wrong = |what| Error::new(ErrorKind::InvalidData, what);
    let from: fn([u8; 2]) -> u16 = match bytes {
        [0xff, 0xfe, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] => u16::from_be_bytes,
        _ => {
            let text = str::from_utf8(bytes).map_err(|_| wrong("it is not UTF-8 text: save it as UTF-8"))?;
            return Ok(text.trim_prefix('\u{feff}').to_owned());
        }
    };
    let units: Vec<u16> = bytes.as_chunks::<2>().0.iter().skip(1).map(|pair| from(*pair)).collect();
    String::from_utf16(&units).map_err(|_| wrong("it is broken UTF-16: save it as UTF-8"))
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
        assert!(of(&[0xff, 0xfe, 0x00, 0xd8]).unwrap_err().to_string().contains("broken UTF-16"));
    }
}
