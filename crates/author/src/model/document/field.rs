//! A value in a document together with its path, which every error names.

use alloy::primitives::Address;
use serde_json::Value;

use crate::model::document::values::{self, SHOWN};

/// Why a document cannot be imported.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{problem}", if path.is_empty() { String::new() } else { format!("`{path}`: ") })]
pub struct ImportError {
    /// Path of the value, such as `workflow.triggers[1].params.schedule`; empty for the document as a whole.
    pub path: String,
    /// The problem and its fix.
    pub problem: String,
}

impl ImportError {
    pub(crate) fn new(path: impl Into<String>, problem: impl Into<String>) -> Self {
        Self { path: path.into(), problem: problem.into() }
    }
}

/// A value at a path.
#[derive(Clone, Debug)]
pub(crate) struct Field<'a> {
    value: &'a Value,
    path: String,
}

impl<'a> Field<'a> {
    pub(crate) fn root(value: &'a Value) -> Self {
        Self::named(value, "")
    }

    /// A value with this path.
    pub(crate) fn named(value: &'a Value, path: &str) -> Self {
        Self { value, path: path.to_owned() }
    }

    pub(crate) fn value(&self) -> &'a Value {
        self.value
    }

    pub(crate) fn path(&self) -> &str {
        &self.path
    }

    pub(crate) fn wrong(&self, problem: impl Into<String>) -> ImportError {
        ImportError::new(self.path.clone(), problem)
    }

    fn expected(&self, wanted: &str) -> ImportError {
        self.wrong(values::expected(wanted, self.value))
    }

    fn child_path(&self, name: &str) -> String {
        if self.path.is_empty() { name.to_owned() } else { format!("{}.{name}", self.path) }
    }

    /// The value under this key, unless it is missing or null.
    pub(crate) fn optional(&self, name: &str) -> Option<Field<'a>> {
        let value = self.value.get(name).filter(|value| !value.is_null())?;
        Some(Field { value, path: self.child_path(name) })
    }

    pub(crate) fn required(&self, name: &str) -> Result<Field<'a>, ImportError> {
        if !self.value.is_object() {
            return Err(self.expected("an object"));
        }
        self.optional(name).ok_or_else(|| ImportError::new(self.child_path(name), "it is missing"))
    }

    /// Checks that the value is an object with no other keys than these: a misspelled filter would match
    /// everything.
    pub(crate) fn allow_keys(&self, keys: &[&str]) -> Result<(), ImportError> {
        let Some(object) = self.value.as_object() else { return Err(self.expected("an object")) };
        match object.keys().find(|key| !keys.contains(&key.as_str())) {
            None => Ok(()),
            Some(other) => {
                let key: String = other.chars().take(SHOWN).collect();
                Err(ImportError::new(
                    self.child_path(&key),
                    format!("this key is unknown here; known keys are {}", keys.join(", ")),
                ))
            }
        }
    }

    /// The entries of an object.
    pub(crate) fn entries(&self) -> Result<impl Iterator<Item = (&'a str, Field<'a>)> + use<'a, '_>, ImportError> {
        let object = self.value.as_object().ok_or_else(|| self.expected("an object"))?;
        Ok(object.iter().map(|(key, value)| (key.as_str(), Field { value, path: self.child_path(key) })))
    }

    /// The items of a list.
    pub(crate) fn items(&self) -> Result<impl ExactSizeIterator<Item = Field<'a>> + use<'a>, ImportError> {
        let list = self.value.as_array().ok_or_else(|| self.expected("a list"))?;
        let path = self.path.clone();
        let item = move |(index, value)| Field { value, path: format!("{path}[{index}]") };
        Ok(list.iter().enumerate().map(item))
    }

    pub(crate) fn text(&self) -> Result<&'a str, ImportError> {
        self.value.as_str().ok_or_else(|| self.expected("a text"))
    }

    /// A whole number above zero. Also accepts text, because some tools write numbers as text.
    pub(crate) fn positive(&self) -> Result<u64, ImportError> {
        let number = match self.value {
            Value::Number(number) => number.as_u64(),
            Value::String(text) if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) => {
                text.parse().ok()
            }
            _ => None,
        };
        number.filter(|number| *number > 0).ok_or_else(|| self.expected("a whole number above zero and below 2^64"))
    }

    pub(crate) fn address(&self) -> Result<Address, ImportError> {
        values::address(self.value).map_err(|problem| self.wrong(problem))
    }
}
