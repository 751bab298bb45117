//! Reads JSON values together with their paths. Errors name the field and never quote its content, because the file
//! may be a key that was passed by mistake.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_config::address::{AddressError, parse_address};
use serde::Deserialize;
use serde_json::value::RawValue;

/// Why a document is not a task or a vote.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FormatError {
    #[error("it is not JSON: {0}")]
    Syntax(#[from] serde_json::Error),
    #[error("it is larger than {} MiB, the limit for tasks and votes", super::MAX_FILE_BYTES >> 20)]
    TooLarge,
    #[error(transparent)]
    Encoding(std::io::Error),
    #[error("it is empty")]
    Empty,
    #[error("`{0}` is missing")]
    Missing(String),
    #[error("`{0}` and `{1}` name the same field with different values: remove one")]
    Ambiguous(String, String),
    #[error("{} must be {expected}", if path.is_empty() { "it".into() } else { format!("`{path}`") })]
    Value { path: String, expected: String },
}

/// A value that is still text, so that numbers of 256 bits keep their digits.
#[derive(Clone)]
pub(super) struct Field<'a> {
    path: String,
    raw: &'a RawValue,
}

impl<'a> Field<'a> {
    pub(super) fn new(path: impl Into<String>, raw: &'a RawValue) -> Self {
        Self { path: path.into(), raw }
    }

    pub(super) fn path(&self) -> &str {
        &self.path
    }

    pub(super) fn must_be(&self, expected: impl Into<String>) -> FormatError {
        FormatError::Value { path: self.path.clone(), expected: expected.into() }
    }

    pub(super) fn parse<T: Deserialize<'a>>(&self) -> Option<T> {
        serde_json::from_str(self.raw.get()).ok()
    }

    pub(super) fn object(&self) -> Result<Object<'a>, FormatError> {
        let members = self.parse().ok_or_else(|| self.must_be("a JSON object"))?;
        Ok(Object::new(&self.path, members))
    }

    pub(super) fn string(&self) -> Result<String, FormatError> {
        self.parse().ok_or_else(|| self.must_be("a string"))
    }

    pub(super) fn boolean(&self) -> Result<bool, FormatError> {
        self.scalar().parse().map_err(|_| self.must_be("true or false"))
    }

    /// A number, or a string with a decimal or `0x` number.
    pub(super) fn number<T: TryFrom<U256>>(&self) -> Result<T, FormatError> {
        let text = self.scalar();
        let (digits, radix) = text.strip_prefix("0x").map_or((text.as_str(), 10), |digits| (digits, 16));
        let is_number = !digits.is_empty() && digits.chars().all(|digit| digit.is_digit(radix));
        let number = if is_number { U256::from_str_radix(digits, radix.into()).ok() } else { None };
        number.and_then(|number| T::try_from(number).ok()).ok_or_else(|| {
            self.must_be(format!("a whole number from 0 to 2^{} - 1, in decimal or with 0x", 8 * size_of::<T>()))
        })
    }

    pub(super) fn bytes(&self) -> Result<Bytes, FormatError> {
        let text = self.scalar();
        let bytes = if text.starts_with("0x") { text.parse().ok() } else { None };
        bytes.ok_or_else(|| self.must_be("a string of 0x and an even number of hexadecimal digits"))
    }

    pub(super) fn hash(&self) -> Result<B256, FormatError> {
        B256::try_from(&self.bytes()?[..]).map_err(|_| self.must_be("32 bytes"))
    }

    pub(super) fn address(&self) -> Result<Address, FormatError> {
        parse_address(&self.scalar()).map_err(|error| match error {
            AddressError::Malformed => self.must_be("an address: 0x and 40 hexadecimal digits"),
            AddressError::Mistyped(_) => self.must_be("an address with a valid checksum: look for a typing error"),
        })
    }

    /// A string's content, or any other value's JSON.
    fn scalar(&self) -> String {
        self.parse::<String>().map_or_else(|| self.raw.get().to_owned(), |text| text.trim().to_owned())
    }
}

pub(super) struct Object<'a> {
    prefix: String,
    members: BTreeMap<String, &'a RawValue>,
}

impl<'a> Object<'a> {
    pub(super) fn new(path: &str, members: BTreeMap<String, &'a RawValue>) -> Self {
        Self { prefix: if path.is_empty() { String::new() } else { format!("{path}.") }, members }
    }

    /// The member with one of these names. `null` counts as absent.
    pub(super) fn optional(&self, names: &[&str]) -> Result<Option<Field<'a>>, FormatError> {
        let mut found = names.iter().filter_map(|name| {
            let raw = self.members.get(*name).filter(|raw| raw.get() != "null")?;
            Some(Field::new(format!("{}{name}", self.prefix), raw))
        });
        let Some(first) = found.next() else { return Ok(None) };
        match found.find(|other| other.scalar() != first.scalar()) {
            Some(other) => Err(FormatError::Ambiguous(first.path, other.path)),
            None => Ok(Some(first)),
        }
    }

    pub(super) fn required(&self, names: &[&str]) -> Result<Field<'a>, FormatError> {
        self.optional(names)?.ok_or_else(|| FormatError::Missing(format!("{}{}", self.prefix, names[0])))
    }
}
