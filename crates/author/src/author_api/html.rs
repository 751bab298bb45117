//! Escapes untrusted text for an HTML page.

use std::fmt;

/// Formats a value, and replaces characters that have a meaning in HTML.
pub(crate) struct Text<T>(pub T);

impl<T: fmt::Display> fmt::Display for Text<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use fmt::Write;
        struct Escaping<'a, 'b>(&'a mut fmt::Formatter<'b>);
        impl Write for Escaping<'_, '_> {
            fn write_str(&mut self, text: &str) -> fmt::Result {
                for c in text.chars() {
                    match c {
                        '&' => self.0.write_str("&amp;")?,
                        '<' => self.0.write_str("&lt;")?,
                        '>' => self.0.write_str("&gt;")?,
                        '"' => self.0.write_str("&quot;")?,
                        '\'' => self.0.write_str("&#39;")?,
                        // Characters that change the writing direction could disguise a text.
                        '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => self.0.write_char('\u{fffd}')?,
                        c if c.is_control() => self.0.write_char(' ')?,
                        c => self.0.write_char(c)?,
                    }
                }
                Ok(())
            }
        }
        write!(Escaping(f), "{}", self.0)
    }
}

impl<T: fmt::Display> maud::ToHtml for Text<T> {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push_already_escaped(&self.to_string());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn untrusted_markup_is_escaped() {
        let shown = Text(r#"<script>alert("1")</script> & 'so on'"#).to_string();
        assert_eq!(shown, "&lt;script&gt;alert(&quot;1&quot;)&lt;/script&gt; &amp; &#39;so on&#39;");
        assert_eq!(Text("a\u{202e}b\u{1b}c\nd").to_string(), "a\u{fffd}b c d");
        assert_eq!(Text(7).to_string(), "7");
    }
}
