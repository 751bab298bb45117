//! Merges the sources of a configuration into one tree.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::ops::Range;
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
            // Only a flag sets a list's element.
            let has_flagged_element = self.origins.range(keys_in_list(&key)).next().is_some();
            if self.origins.get(&key) == Some(&Origin::Flag) || has_flagged_element {
                continue;
            }
            let text = value.into_string().map_err(|_| ConfigError::NotText { name })?;
            self.set_text(&key, text, &origin)?;
        }
        Ok(self)
    }

    /// Adds flags: dotted keys and their values. A list's element is `peers.0`, or `peers[0]` as errors write it.
    ///
    /// # Errors
    /// When a key is invalid.
    pub fn overrides(&mut self, overrides: &[(String, String)]) -> Result<&mut Self, ConfigError> {
        for (key, text) in overrides {
            let key = key.replace('[', ".").replace(']', "");
            self.set_text(&key, text.clone(), &Origin::Flag)?;
        }
        Ok(self)
    }

    /// Sets one value that was given as text.
    fn set_text(&mut self, key: &str, text: String, origin: &Origin) -> Result<(), ConfigError> {
        match toml_value(&text) {
            None => self.set(key, Value::String(text), origin)?,
            Some(toml::Value::Table(table)) => self.set_table(key, table, &|_| origin.clone())?,
            Some(value) => {
                let key = self.insert(key, to_json(value), origin)?;
                self.ambiguous.insert(key, text);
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
        self.insert(key, value, origin)?;
        Ok(())
    }

    /// Sets a value, and returns its key as errors write it. A flag may lead into a list: `peers.0` becomes `peers[0]`.
    fn insert(&mut self, key: &str, value: Value, origin: &Origin) -> Result<String, ConfigError> {
        // First, so that the errors below cannot show a private key either.
        exposed::typed(key);
        register_secrets(&value);
        if key.split('.').any(str::is_empty) {
            return Err(ConfigError::Malformed { key: key.to_owned(), origin: origin.clone() });
        }
        let mut levels = key.split('.');
        let mut walked = levels.next().unwrap_or_default().to_owned();
        let mut place = self.tree.entry(walked.as_str()).or_insert_with(|| Value::Object(Map::new()));
        for level in levels {
            place = match place {
                Value::Object(table) => {
                    walked.push('.');
                    walked.push_str(level);
                    table.entry(level).or_insert_with(|| Value::Object(Map::new()))
                }
                Value::Array(list) if *origin == Origin::Flag => {
                    let length = list.len();
                    let Some(index) = level.parse::<usize>().ok().filter(|index| *index < length) else {
                        let key = key.to_owned();
                        let origin = origin.clone();
                        return Err(ConfigError::NoElement { key, origin, list: walked, length });
                    };
                    walked = format!("{walked}[{index}]");
                    &mut list[index]
                }
                _ => {
                    // A file's list has one origin for all its elements.
                    let outermost = walked.split('[').next().unwrap_or_default();
                    let parent_origin = self.origins.get(&walked).or(self.origins.get(outermost));
                    let parent_origin = Box::new(parent_origin.cloned().unwrap_or(Origin::Default));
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
        let has_origin = self.origins.contains_key(&walked);
        let is_existing_table = place.as_object().is_some_and(|table| has_origin || !table.is_empty());
        if is_existing_table && value.as_object().is_some_and(Map::is_empty) {
            return Ok(walked);
        }
        *place = value;
        for below in [keys_in_table(&walked), keys_in_list(&walked)] {
            self.origins.extract_if(below.clone(), |_, _| true).for_each(drop);
            self.ambiguous.extract_if(below, |_, _| true).for_each(drop);
        }
        self.origins.insert(walked.clone(), origin.clone());
        self.ambiguous.remove(&walked);
        Ok(walked)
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

/// The keys that begin with `key.`, because `/` is the character after `.`.
fn keys_in_table(key: &str) -> Range<String> {
    format!("{key}.")..format!("{key}/")
}

/// The keys that begin with `key[`, because the backslash is the character after `[`.
fn keys_in_list(key: &str) -> Range<String> {
    format!("{key}[")..format!("{key}\\")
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
