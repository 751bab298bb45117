//! Suggests a correction if one follows from the wrong value. The errors of parsers are written for
//! programmers.

use serde_json::Value;

use super::duration::duration_seconds;

/// Typographic quotation marks, as word processors and chats insert them.
const TYPOGRAPHIC: [char; 8] =
    ['\u{201c}', '\u{201d}', '\u{201e}', '\u{201f}', '\u{2018}', '\u{2019}', '\u{ab}', '\u{bb}'];

/// Advice for a line that is not TOML. It names a character's position, and never quotes the line.
pub(super) fn for_line(line: &str) -> Option<String> {
    if line.trim_start().starts_with("```") {
        return Some("this line belongs to the web page that it was copied from: leave it out".into());
    }
    let value = line.split('#').next().unwrap_or(line);
    if has_large_number(value) {
        return Some("write numbers with so many digits, and hexadecimal ones, in quotation marks".into());
    }
    let (column, strange) = (1..).zip(value.chars()).find(|(_, c)| TYPOGRAPHIC.contains(c) || is_odd_space(*c))?;
    Some(if TYPOGRAPHIC.contains(&strange) {
        format!("the quotation mark in column {column} is a typographic one: write \" or '")
    } else {
        format!(
            "the space in column {column} is not a plain space (U+{:04X}), probably copied from a web page: type it again",
            u32::from(strange)
        )
    })
}

/// Whether the line has an unquoted number that is too large for TOML.
fn has_large_number(line: &str) -> bool {
    let unquoted = line.split(['"', '\'']).step_by(2);
    let words = unquoted.flat_map(|text| text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_'));
    words.filter(|word| word.starts_with(|c: char| c.is_ascii_digit())).any(|word| {
        let number = word.replace('_', "");
        match number.strip_prefix("0x") {
            Some(digits) => i64::from_str_radix(digits, 16).is_err(),
            None => {
                number.parse::<u128>().map_or(number.len() > 38, |number| number > u128::from(i64::MAX.unsigned_abs()))
            }
        }
    })
}

fn is_odd_space(c: char) -> bool {
    !c.is_ascii() && (c.is_whitespace() || matches!(c, '\u{200b}' | '\u{2060}' | '\u{feff}'))
}

/// Advice for a wrong value of `key`, which may end with an entry's index: `p2p.bootstrap[0]`.
pub(super) fn for_value(key: &str, value: &Value, message: &str) -> Option<String> {
    let text = value.as_str()?.trim();
    if key.starts_with("p2p.") && !text.starts_with('/') {
        return multiaddr(text).map(|address| format!("write {address}"));
    }
    if message.contains("socket address") {
        let port = text.rsplit(':').next().filter(|port| port.parse::<u16>().is_ok())?;
        return Some(format!("write an IP address and a port, such as 127.0.0.1:{port}"));
    }
    if message.contains("expected u") {
        return whole_number(key, text);
    }
    let digits = text.strip_prefix("0x")?;
    let is_address = digits.len() != 40 && digits.len() < 56 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_address.then(|| format!("an address has 40 digits after 0x, and this one {}", digits.len()))
}

/// The chains of the presets, and their ids.
const CHAINS: [(&str, u64); 6] =
    [("mainnet", 1), ("ethereum", 1), ("optimism", 10), ("polygon", 137), ("base", 8_453), ("arbitrum", 42_161)];

/// Advice for a text in the place of a whole number.
fn whole_number(key: &str, text: &str) -> Option<String> {
    if text.parse::<u64>().is_ok() {
        return Some("write the number without quotation marks".into());
    }
    let chain = CHAINS.iter().find(|(name, _)| key.ends_with("chain") && text.eq_ignore_ascii_case(name));
    if let Some((_, id)) = chain {
        return Some(format!("write the chain's id: {id}"));
    }
    let seconds = duration_seconds(text)?;
    if key.ends_with("_ms") {
        Some(format!("write milliseconds: {}", seconds.checked_mul(1_000)?))
    } else if key.ends_with("seconds") || key == "interval" {
        Some(format!("write seconds: {seconds}"))
    } else {
        None
    }
}

/// Converts `192.0.2.1:9100` and `node.example:9100` into libp2p's form.
fn multiaddr(text: &str) -> Option<String> {
    if let Ok(address) = text.parse::<std::net::SocketAddr>() {
        let family = if address.is_ipv4() { "ip4" } else { "ip6" };
        return Some(format!("/{family}/{}/tcp/{}", address.ip(), address.port()));
    }
    let (host, port) = text.rsplit_once(':')?;
    let is_name =
        !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-'));
    (is_name && port.parse::<u16>().is_ok()).then(|| format!("/dns4/{host}/tcp/{port}"))
}
