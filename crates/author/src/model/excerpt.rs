//! Renders an excerpt of the author's file, with carets under the location.

use std::ops::Range;

use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};

/// Longer lines are cut.
const WIDTH: usize = 110;

/// The lines around `line` (from 1), with `columns` underlined (in characters, from 0), or the whole line from its
/// first word to its end. Empty when the file has no such line.
#[must_use]
pub(crate) fn excerpt(file: &str, source: &str, line: u32, columns: Option<Range<usize>>) -> String {
    let lines: Vec<&str> = source.lines().collect();
    let Some(at) = (line as usize).checked_sub(1).filter(|at| *at < lines.len()) else { return String::new() };
    let first = at.saturating_sub(1);
    let last = (at + 1).min(lines.len() - 1);
    let text = lines[at];
    let shown = lines[first..=last].join("\n");
    let byte = |column| text.char_indices().nth(column).map_or(text.len(), |(index, _)| index);
    let whole = text.trim_end().len() - text.trim().len()..text.trim_end().len();
    let mark = columns.map(|columns| byte(columns.start)..byte(columns.end)).filter(|mark| mark.start < text.len());
    let mark = mark.unwrap_or(whole);
    let before = if first < at { lines[first].len() + 1 } else { 0 };
    let mark = AnnotationKind::Primary.span(before + mark.start..before + mark.end);
    let snippet = Snippet::source(&shown).path(file).line_start(first + 1).fold(false).annotation(mark);
    Renderer::plain().term_width(WIDTH).render(&[Group::with_level(Level::ERROR).element(snippet)]) + "\n"
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_line_is_underlined_between_its_neighbours() {
        let shown = excerpt("workflow.ts", "one\ntwo\n  throw 1;\nfour\nfive", 3, None);
        assert!(shown.starts_with(" --> workflow.ts:3:3\n"), "{shown}");
        assert!(
            shown.contains("2 | two\n3 |   throw 1;\n  |   ^^^^^^^^\n4 | four\n") && !shown.contains("five"),
            "{shown}"
        );
        assert_eq!([2, 0].map(|line| excerpt("a.ts", "x", line, None)), ["", ""], "the line does not exist");
    }

    #[test]
    fn a_long_line_is_cut_around_the_underlined_part() {
        let shown = excerpt("a.ts", &format!("\t{}yz{}", "é".repeat(300), "x".repeat(300)), 1, Some(301..303));
        assert!(shown.lines().all(|line| line.chars().count() < 120), "{shown}");
        let column = |wanted| shown.lines().find_map(|line| line.chars().position(|c| c == wanted)).unwrap();
        assert_eq!(column('y'), column('^'), "{shown}");
    }

    proptest! {
        #[test]
        fn any_source_and_line(source: String, line: u32, from in 0usize..50, width in 0usize..50) {
            let _shown = excerpt("a.ts", &source, line, None);
            let _shown = excerpt("a.ts", &source, line % 8, Some(from..from + width));
        }
    }
}
