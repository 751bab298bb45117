//! Puts untrusted text into an HTML page.

use std::fmt;

use ditto_host::Untrusted;

/// Formats a value as HTML text, in a template or in a string.
pub(crate) struct Text<T>(pub T);

impl<T: fmt::Display> fmt::Display for Text<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Untrusted(&self.0).html())
    }
}

impl<T: fmt::Display> maud::ToHtml for Text<T> {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push_already_escaped(&self.to_string());
    }
}
