//! Styles and layout of the commands' output. `anstream` removes colours in files, in pipes,
//! and with `NO_COLOR`.

use anstyle::AnsiColor;
pub use anstyle::Style;

/// The most important text.
pub const BOLD: Style = Style::new().bold();
/// Secondary text.
pub const DIM: Style = Style::new().dimmed();
/// Good results.
pub const GOOD: Style = AnsiColor::Green.on_default().bold();
/// Warnings.
pub const WARNING: Style = AnsiColor::Yellow.on_default().bold();
/// Errors.
pub const BAD: Style = AnsiColor::Red.on_default().bold();

/// Breaks a text into lines of at most `width` columns, at spaces; a longer word stays whole.
#[must_use]
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    // Addresses, flags and URLs are copied, so they are not broken at hyphens either.
    let options = textwrap::Options::new(width).break_words(false).word_splitter(textwrap::WordSplitter::NoHyphenation);
    let options =
        options.word_separator(textwrap::WordSeparator::AsciiSpace).wrap_algorithm(textwrap::WrapAlgorithm::FirstFit);
    text.lines().flat_map(|paragraph| textwrap::wrap(paragraph, &options)).map(Into::into).collect()
}

/// Like [`wrap`], as one text. All lines but the first are indented by `indent` columns.
#[must_use]
pub fn hanging(text: &str, indent: usize) -> String {
    // 100 columns in total are easy to read, and fit most terminals.
    wrap(text, 100_usize.saturating_sub(indent).max(20)).join(&format!("\n{:indent$}", ""))
}

/// An error with its causes. Many errors already contain their cause, so the chain alone would repeat it.
#[must_use]
pub fn with_causes(error: &anyhow::Error) -> String {
    let mut text = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if text.is_empty() {
            text = cause;
        } else if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_broken_at_spaces() {
        assert_eq!(wrap("one two three", 7), ["one two", "three"]);
        assert_eq!(wrap("unbreakable x", 4), ["unbreakable", "x"]);
        assert_eq!(wrap("a\nb", 9), ["a", "b"]);
        assert_eq!(wrap("", 9), [""; 0]);
        let styled = format!("{BAD}one{BAD:#} {DIM}two{DIM:#} three");
        assert_eq!(wrap(&styled, 7), [format!("{BAD}one{BAD:#} {DIM}two{DIM:#}"), "three".to_owned()]);
        assert_eq!(hanging(&"word ".repeat(30), 10).lines().count(), 2);
    }

    #[test]
    fn a_cause_that_an_error_already_contains_is_printed_once() {
        let error = anyhow::Error::new(std::io::Error::other("disk full")).context("no room: disk full");
        assert_eq!(with_causes(&error.context("cannot write x")), "cannot write x: no room: disk full");
        assert_eq!(with_causes(&anyhow::anyhow!("alone")), "alone");
    }
}
