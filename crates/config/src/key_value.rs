//! Parses the arguments of flags such as `--set`.

/// Splits `KEY=VALUE` at the first equals sign.
///
/// # Errors
/// When there is none.
pub fn parse_key_value(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').ok_or("write KEY=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}
