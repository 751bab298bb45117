//! Text that somebody else wrote: a contract, a workflow, an endpoint or a peer. It stays text wherever it is shown.

use std::fmt;

/// Other people's text. `Display` renders it as one line for a terminal or a log.
///
/// Every rendering except CSV replaces control characters, and those that change the writing direction.
#[derive(Debug, Clone, Copy)]
pub struct Untrusted<T>(pub T);

impl<T: fmt::Display> Untrusted<T> {
    /// One line of at most `limit` characters. A cut is marked.
    #[must_use]
    pub fn shortened(&self, limit: usize) -> String {
        let line = self.to_string();
        if line.chars().count() <= limit {
            return line;
        }
        line.chars().take(limit.saturating_sub(1)).chain(['…']).collect()
    }

    /// For a terminal, with its line breaks and tabs.
    #[must_use]
    pub fn multiline(&self) -> String {
        let text = self.0.to_string();
        text.chars().map(|c| if matches!(c, '\n' | '\t') { c } else { printable(c) }).collect()
    }

    /// For an element's content or a quoted attribute.
    #[must_use]
    pub fn html(&self) -> String {
        with_entities(&self.to_string()).replace('"', "&quot;").replace('\'', "&#39;")
    }

    /// A cell that a spreadsheet does not evaluate as a formula. The CSV writer still has to quote it.
    #[must_use]
    pub fn csv(&self) -> String {
        let cell = self.0.to_string();
        let is_formula = cell.trim_start().starts_with(['=', '+', '-', '@']) || cell.starts_with(['\t', '\r']);
        if is_formula { format!("'{cell}") } else { cell }
    }

    /// Without Slack's mentions and labelled links. The message must turn off the other markup with `mrkdwn`.
    #[must_use]
    pub fn slack(&self) -> String {
        with_entities(&self.multiline())
    }

    /// Without Discord's markup. The message must turn off mentions with `allowed_mentions`.
    #[must_use]
    pub fn discord(&self) -> String {
        let mut escaped = String::new();
        for c in self.multiline().chars() {
            let starts_line = escaped.is_empty() || escaped.ends_with('\n');
            if matches!(c, '\\' | '[' | '<' | '*' | '_' | '~' | '|' | '`')
                || (starts_line && matches!(c, '#' | '>' | '-'))
            {
                escaped.push('\\');
            }
            escaped.push(c);
        }
        escaped
    }
}

impl<T: fmt::Display> fmt::Display for Untrusted<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line: String = self.0.to_string().chars().map(printable).collect();
        f.pad(&line)
    }
}

fn printable(c: char) -> char {
    match c {
        '\n' | '\r' | '\t' => ' ',
        '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => char::REPLACEMENT_CHARACTER,
        c if c.is_control() => char::REPLACEMENT_CHARACTER,
        c => c,
    }
}

fn with_entities(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_gets_no_control_characters() {
        let text = Untrusted("no \u{1b}[2J\u{202e}price\nso");
        assert_eq!(text.to_string(), "no \u{fffd}[2J\u{fffd}price so");
        assert_eq!(text.multiline(), "no \u{fffd}[2J\u{fffd}price\nso");
        assert_eq!(format!("{:<4}|", Untrusted("a\n")), "a   |");
    }

    #[test]
    fn a_cut_is_marked_and_within_the_limit() {
        assert_eq!(Untrusted("äöü").shortened(3), "äöü");
        assert_eq!(Untrusted("äöüß").shortened(3), "äö…");
    }

    #[test]
    fn markup_stays_text() {
        let page = Untrusted(r#"<script>alert("1")</script> & 'so on'"#).html();
        assert_eq!(page, "&lt;script&gt;alert(&quot;1&quot;)&lt;/script&gt; &amp; &#39;so on&#39;");
        let chat = Untrusted(r"<!channel> \[here](https://a.example) *now*");
        assert_eq!(chat.slack(), r"&lt;!channel&gt; \[here](https://a.example) *now*");
        assert_eq!(chat.discord(), r"\<!channel> \\\[here](https://a.example) \*now\*");
    }

    #[test]
    fn a_cell_is_no_formula() {
        for formula in ["=1+1", " +1", "-1", "@SUM(A1)", "\t1"] {
            assert_eq!(Untrusted(formula).csv(), format!("'{formula}"));
        }
        assert_eq!(Untrusted("a=1\nb").csv(), "a=1\nb");
    }
}
