//! Merges the sources of a configuration into one tree.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::Path;

use ditto_host::{exposed, text};
use serde::Serialize;
use serde_json::{Map, Value};
use toml::de::{DeTable, DeValue};

use super::redact::excerpt;
use super::{ConfigError, Origin, redacted, remedy};

/// The sources of a configuration. Later ones override earlier ones, except that flags always override the
/// environment.
#[derive(Default)]
pub struct Layers {
    // JSON values, because their reader accepts the numeric keys of a table (`[chains.31337]`) as numbers, and
    // TOML's does not.
    pub tree: Map<String, Value>,
    /// The source of each value, by dotted key.
    pub origins: BTreeMap<String, Origin>,
    /// The original text of the values from environment or flags that were read as something other than text.
    pub(super) ambiguous: BTreeMap<String, String>,
    /// Variables that are not configuration.
    ignored: BTreeSet<String>,
}

impl Layers {
    /// No sources: all values are defaults.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a TOML file.
    ///
    /// # Errors
    /// When it cannot be read, is too large or is not TOML.
    pub fn file(&mut self, path: &Path) -> Result<&mut Self, ConfigError> {
        let text = text::read(path);
        let text = text.map_err(|cause| ConfigError::Unreadable { path: path.to_owned(), cause })?;
        self.text(path, &text)
    }

    /// Adds TOML text; errors name `path` as its source.
    ///
    /// # Errors
    /// When it is not TOML.
    pub fn text(&mut self, path: &Path, text: &str) -> Result<&mut Self, ConfigError> {
        let table: toml::Table = text.parse().map_err(|error| syntax_error(path, text, &error))?;
        let mut lines = BTreeMap::new();
        if let Ok(spanned) = DeTable::parse(text) {
            let line_ends: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();
            key_lines("", spanned.get_ref(), &line_ends, &mut lines);
        }
        let path = path.to_owned();
        self.set_table("", table, &|key| Origin::File { path: path.clone(), line: lines.get(key).copied() })?;
        Ok(self)
    }

    /// Ignores variables with the prefix that are not configuration, such as the one that names the file.
    pub fn ignore(&mut self, names: &[&str]) -> &mut Self {
        self.ignored.extend(names.iter().map(|&name| name.to_owned()));
        self
    }

    /// Adds those environment variables that begin with `prefix`.
    ///
    /// # Errors
    /// When a variable is not text, or names no key.
    pub fn environment(
        &mut self,
        prefix: &str,
        variables: impl IntoIterator<Item = (OsString, OsString)>,
    ) -> Result<&mut Self, ConfigError> {
        let mut found = BTreeMap::new();
        for (name, value) in variables {
            let Some(name) = name.to_str() else { continue };
            let Some(key) = name.strip_prefix(prefix).filter(|key| !key.is_empty()) else { continue };
            if !self.ignored.contains(name) {
                found.insert(key.to_lowercase().replace("__", "."), (name.to_owned(), value));
            }
        }
        // Read the variables that name a secret's location first, then all that do not hold a secret.
        let mut secrets = self.secret_variables();
        secrets.extend(
            found.iter().filter(|(key, _)| names_secret(key)).filter_map(|(_, (_, v))| v.to_str().map(str::to_owned)),
        );
        for (key, (name, value)) in found {
            if secrets.contains(&name) {
                continue;
            }
            let origin = Origin::Environment(name.clone());
            if self.origins.get(&key) == Some(&Origin::Flag) {
                continue;
            }
            let text = value.into_string().map_err(|_| ConfigError::NotText { name })?;
            self.set_text(&key, text, &origin)?;
        }
        Ok(self)
    }

    /// Adds flags: dotted keys and their values.
    ///
    /// # Errors
    /// When a key is invalid.
    pub fn overrides(&mut self, overrides: &[(String, String)]) -> Result<&mut Self, ConfigError> {
        for (key, text) in overrides {
            self.set_text(key, text.clone(), &Origin::Flag)?;
        }
        Ok(self)
    }

    /// Sets one value that was given as text.
    fn set_text(&mut self, key: &str, text: String, origin: &Origin) -> Result<(), ConfigError> {
        match toml_value(&text) {
            None => self.set(key, Value::String(text), origin)?,
            Some(toml::Value::Table(table)) => self.set_table(key, table, &|_| origin.clone())?,
            Some(value) => {
                self.set(key, to_json(value), origin)?;
                self.ambiguous.insert(key.to_owned(), text);
            }
        }
        Ok(())
    }

    /// Adds the defaults of the table `at` below all other sources, value by value. So a table without defaults of
    /// its own, such as a stage's, may set only some keys.
    ///
    /// # Errors
    /// When a key is invalid, which never happens for our own structs.
    pub fn defaults(&mut self, at: &str, defaults: &impl Serialize) -> Result<&mut Self, ConfigError> {
        // Numbers and names always serialize.
        let mut pending = vec![(at.to_owned(), serde_json::to_value(defaults).unwrap_or_default())];
        while let Some((key, value)) = pending.pop() {
            match value {
                Value::Object(table) => {
                    pending.extend(table.into_iter().map(|(name, value)| (format!("{key}.{name}"), value)))
                }
                value => self.set_if_absent(&key, value, &Origin::Default)?,
            }
        }
        Ok(self)
    }

    /// Sets a value unless another source has set it.
    pub fn set_if_absent(&mut self, key: &str, value: Value, origin: &Origin) -> Result<(), ConfigError> {
        let mut at = &self.tree;
        let mut levels = key.split('.').peekable();
        while let Some(level) = levels.next() {
            match at.get(level) {
                None => return self.set(key, value, origin),
                Some(Value::Object(table)) if levels.peek().is_some() => at = table,
                // Already set; or there is a value in the place of a table, which the reader reports.
                Some(_) => return Ok(()),
            }
        }
        Ok(())
    }

    fn set_table(&mut self, at: &str, table: toml::Table, origin: &dyn Fn(&str) -> Origin) -> Result<(), ConfigError> {
        if table.is_empty() && !at.is_empty() {
            return self.set(at, Value::Object(Map::new()), &origin(at));
        }
        for (name, value) in table {
            let key = if at.is_empty() { name } else { format!("{at}.{name}") };
            match value {
                toml::Value::Table(table) => self.set_table(&key, table, origin)?,
                value => self.set(&key, to_json(value), &origin(&key))?,
            }
        }
        Ok(())
    }

    pub fn set(&mut self, key: &str, value: Value, origin: &Origin) -> Result<(), ConfigError> {
        // First, so that the errors below cannot show a private key either.
        exposed::typed(key);
        register_secrets(&value);
        let mut levels: Vec<&str> = key.split('.').collect();
        let last = levels.pop().unwrap_or_default();
        if last.is_empty() || levels.contains(&"") {
            return Err(ConfigError::Malformed { key: key.to_owned(), origin: origin.clone() });
        }
        let mut table = &mut self.tree;
        let mut walked = String::new();
        for level in levels {
            if !walked.is_empty() {
                walked.push('.');
            }
            walked.push_str(level);
            let below = table.entry(level).or_insert_with(|| Value::Object(Map::new()));
            table = match below {
                Value::Object(table) => table,
                _ => {
                    let parent_origin = Box::new(self.origins.get(&walked).cloned().unwrap_or(Origin::Default));
                    return Err(ConfigError::NotATable {
                        key: key.to_owned(),
                        origin: origin.clone(),
                        parent: walked,
                        parent_origin,
                    });
                }
            };
        }
        // An empty table does not change an existing one.
        if value.as_object().is_some_and(Map::is_empty) && table.get(last).is_some_and(Value::is_object) {
            return Ok(());
        }
        table.insert(last.to_owned(), value);
        // These are the keys that begin with `key.`, because `/` is the character after `.`.
        let below = format!("{key}.")..format!("{key}/");
        self.origins.extract_if(below, |_, _| true).for_each(drop);
        self.origins.insert(key.to_owned(), origin.clone());
        self.ambiguous.remove(key);
        Ok(())
    }

    /// The value of a key.
    pub fn get(&self, key: &str) -> Option<&Value> {
        let mut levels = key.split('.');
        let first = self.tree.get(levels.next()?)?;
        levels.try_fold(first, |value, level| value.get(level))
    }

    /// The variables that keys called `env` name, because they hold secrets.
    fn secret_variables(&self) -> BTreeSet<String> {
        let names = |key: &String| self.get(key)?.as_str().map(str::to_owned);
        self.origins.keys().filter(|key| names_secret(key)).filter_map(names).collect()
    }
}

/// The value of a dotted key in a tree.
pub(super) fn value_at<'a>(tree: &'a Value, key: &str) -> Option<&'a Value> {
    key.split('.').try_fold(tree, |value, level| value.get(level))
}

/// Describes a syntax error in TOML without quoting the file.
fn syntax_error(path: &Path, text: &str, error: &toml::de::Error) -> ConfigError {
    let at = error.span().map_or(0, |span| span.start.min(text.len()));
    let before = text.get(..at).unwrap_or_default();
    let (line, column) = position(before);
    let written = text.lines().nth(line - 1);
    let remedy = written.and_then(remedy::for_line).map_or_default(|remedy| format!("; {remedy}"));
    ConfigError::Syntax {
        path: path.to_owned(),
        line,
        column,
        excerpt: written.and_then(excerpt),
        message: redacted(error.message()) + &remedy,
    }
}

/// Line and column after a text, from 1.
fn position(before: &str) -> (usize, usize) {
    let line = before.bytes().filter(|byte| *byte == b'\n').count() + 1;
    let column = before.rsplit('\n').next().map_or(0, |last| last.chars().count()) + 1;
    (line, column)
}

/// The line of each value's key. `line_ends` has the offsets of the text's line breaks.
fn key_lines(at: &str, table: &DeTable<'_>, line_ends: &[usize], lines: &mut BTreeMap<String, usize>) {
    for (name, value) in table {
        let key = if at.is_empty() { name.get_ref().to_string() } else { format!("{at}.{}", name.get_ref()) };
        match value.get_ref() {
            DeValue::Table(table) if !table.is_empty() => key_lines(&key, table, line_ends, lines),
            _ => {
                let lines_before = line_ends.partition_point(|end| *end < name.span().start);
                lines.insert(key, lines_before + 1);
            }
        }
    }
}

/// Registers text that looks like a private key, so that no message shows it.
fn register_secrets(value: &Value) {
    match value {
        Value::String(text) => exposed::typed(text),
        Value::Array(values) => {
            for value in values {
                register_secrets(value);
            }
        }
        Value::Object(table) => {
            for value in table.values() {
                register_secrets(value);
            }
        }
        _ => {}
    }
}

fn names_secret(key: &str) -> bool {
    key == "env" || key.ends_with(".env")
}

/// Parses a text as a TOML value, if it is one.
fn toml_value(text: &str) -> Option<toml::Value> {
    // A value alone is not a TOML document, and text with a line break could add a second key.
    if text.contains('\n') {
        return None;
    }
    format!("value = {text}").parse::<toml::Table>().ok()?.remove("value")
}

fn to_json(value: toml::Value) -> Value {
    match value {
        toml::Value::String(text) => Value::String(text),
        toml::Value::Integer(number) => Value::from(number),
        // TOML has infinities and NaN, JSON does not; none of our fields allows them.
        toml::Value::Float(number) => Value::from(number),
        toml::Value::Boolean(truth) => Value::Bool(truth),
        toml::Value::Datetime(when) => Value::String(when.to_string()),
        toml::Value::Array(values) => values.into_iter().map(to_json).collect(),
        toml::Value::Table(table) => {
            Value::Object(table.into_iter().map(|(key, value)| (key, to_json(value))).collect())
        }
    }
}
