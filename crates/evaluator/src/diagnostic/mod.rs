//! What the tools report about a workflow. Logic reads a diagnostic's code and severity, and only views read its text.

mod code;

use std::fmt;

use serde::ser::{Serialize, SerializeStruct, Serializer};
use serde_json::{Map, Value};

pub use self::code::Code;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// It needs no attention, like an ordinary wait.
    Note,
    /// It may be a mistake, or become a problem.
    Warning,
    /// It prevents a run or a publication.
    Error,
}

/// The punctuation between a message and its remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Join {
    Colon,
    Semicolon,
    Sentence,
    Line,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Remedy {
    join: Join,
    text: String,
}

/// A finding. `Display` and `Serialize` render it for the command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    pub code: Code,
    pub severity: Severity,
    /// What was found, without the remedy.
    pub message: String,
    /// The facts in the message, for programs. Amounts are decimal strings.
    pub values: Map<String, Value>,
    on_command_line: Option<Remedy>,
    in_dapp: Option<Remedy>,
}

impl Diagnostic {
    #[must_use]
    pub fn new(severity: Severity, code: Code, message: impl Into<String>) -> Self {
        Self { code, severity, message: message.into(), values: Map::new(), on_command_line: None, in_dapp: None }
    }

    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.values.insert(name.to_owned(), value.into());
        self
    }

    /// Adds a remedy for every view.
    #[must_use]
    pub fn remedy(self, join: Join, text: impl Into<String>) -> Self {
        let text = text.into();
        self.command(join, text.clone()).without_commands(join, text)
    }

    /// Adds a remedy that needs the command line.
    #[must_use]
    pub fn command(self, join: Join, text: impl Into<String>) -> Self {
        Self { on_command_line: Some(Remedy { join, text: text.into() }), ..self }
    }

    /// Adds the remedy that a dapp's user gets in place of a command.
    #[must_use]
    pub fn without_commands(self, join: Join, text: impl Into<String>) -> Self {
        Self { in_dapp: Some(Remedy { join, text: text.into() }), ..self }
    }

    /// The same finding for a view without commands.
    #[must_use]
    pub fn for_dapp(self) -> Self {
        Self { on_command_line: self.in_dapp.clone(), ..self }
    }

    #[must_use]
    pub fn with_severity(self, severity: Severity) -> Self {
        Self { severity, ..self }
    }

    /// Puts words before the message.
    #[must_use]
    pub fn prefixed(self, prefix: &str) -> Self {
        Self { message: format!("{prefix}{}", self.message), ..self }
    }

    #[must_use]
    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }
}

impl Code {
    #[must_use]
    pub fn note(self, message: impl Into<String>) -> Diagnostic {
        Diagnostic::new(Severity::Note, self, message)
    }

    #[must_use]
    pub fn warning(self, message: impl Into<String>) -> Diagnostic {
        Diagnostic::new(Severity::Warning, self, message)
    }

    #[must_use]
    pub fn error(self, message: impl Into<String>) -> Diagnostic {
        Diagnostic::new(Severity::Error, self, message)
    }

    /// A warning for each message.
    #[must_use]
    pub fn warnings(self, messages: impl IntoIterator<Item = impl Into<String>>) -> Vec<Diagnostic> {
        messages.into_iter().map(|message| self.warning(message)).collect()
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        let Some(Remedy { join, text }) = &self.on_command_line else { return Ok(()) };
        let punctuation = match join {
            Join::Colon => ": ",
            Join::Semicolon => "; ",
            Join::Sentence => ". ",
            Join::Line => "\n",
        };
        write!(f, "{punctuation}{text}")
    }
}

impl std::error::Error for Diagnostic {}

impl Serialize for Diagnostic {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("Diagnostic", 5)?;
        fields.serialize_field("code", self.code.name())?;
        fields.serialize_field("severity", &self.severity)?;
        fields.serialize_field("message", &self.message)?;
        fields.serialize_field("remedy", &self.on_command_line.as_ref().map(|remedy| &remedy.text))?;
        fields.serialize_field("values", &self.values)?;
        fields.end()
    }
}

/// Renders diagnostics for the JSON fields that hold strings.
pub fn rendered<'a>(diagnostics: impl IntoIterator<Item = &'a Diagnostic>) -> Vec<String> {
    diagnostics.into_iter().map(ToString::to_string).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_view_gets_its_own_remedy() {
        let paused = Code::Paused.error("it is paused").with("workflow", 5).command(Join::Colon, "`workflow resume 5`");
        assert_eq!(paused.to_string(), "it is paused: `workflow resume 5`");
        assert_eq!(paused.clone().for_dapp().to_string(), "it is paused");
        let paused = paused.without_commands(Join::Sentence, "Resume it");
        assert_eq!(
            json!(paused.for_dapp()),
            json!({ "code": "paused", "severity": "error", "message": "it is paused", "remedy": "Resume it", "values": { "workflow": 5 } })
        );
    }
}
