//! Renders an excerpt of the author's file, with carets under the location.

use std::ops::Range;

/// Maximum number of columns of source that are shown; longer lines are cut.
const WIDTH: usize = 110;
/// The columns that are shown before the mark, if the beginning of a long line is cut off.
const BEFORE: usize = 30;
/// Replacement for a tab, so that the caret appears in the right column.
const TAB: &str = "    ";

/// The lines around `line` (from 1), with `columns` underlined (in characters, from 0), or the whole line from its
/// first word to its end. Empty when the file has no such line.
#[must_use]
pub(crate) fn excerpt(file: &str, source: &str, line: u32, columns: Option<Range<usize>>) -> String {
    let lines: Vec<&str> = source.lines().collect();
    let Some(at) = (line as usize).checked_sub(1).filter(|at| *at < lines.len()) else { return String::new() };
    let (first, last) = (at.saturating_sub(1), (at + 1).min(lines.len() - 1));
    let gutter = (last + 1).to_string().len();
    let column = columns.as_ref().map_or_else(String::new, |columns| format!(":{}", columns.start + 1));
    let mut shown = format!("{:gutter$}--> {file}:{line}{column}\n", "");
    for (index, text) in lines.iter().enumerate().take(last + 1).skip(first) {
        let (mark, text) = (columns.as_ref().map(|columns| widened(text, columns)), text.replace('\t', TAB));
        let beyond = |mark: &Range<usize>| mark.end > WIDTH && mark.start > BEFORE && mark.start < text.chars().count();
        let from = mark.as_ref().filter(|mark| index == at && beyond(mark)).map_or(0, |mark| mark.start - BEFORE);
        let mark = mark.map(|mark| mark.start.saturating_sub(from)..mark.end.saturating_sub(from));
        let cut = if from > 0 { "…" } else { "" };
        let goes_on = text.trim_end().chars().count() > from + WIDTH;
        let rest = text.chars().skip(from + cut.chars().count());
        let mut text: String = cut.chars().chain(rest).take(WIDTH - usize::from(goes_on)).collect();
        if goes_on {
            text.push('…');
        }
        let text = text.trim_end();
        shown.push_str(format!("{:>gutter$} | {text}", index + 1).trim_end());
        shown.push('\n');
        if index == at {
            let width = text.chars().count();
            let whole = text.chars().take_while(|c| c.is_whitespace()).count()..width;
            // Columns that are cut off cannot be underlined.
            let mark = mark.filter(|mark| mark.start < width).unwrap_or(whole);
            let (indent, width) = (mark.start, mark.end.min(width).saturating_sub(mark.start).max(1));
            shown.push_str(&format!("{:gutter$} | {:indent$}{}\n", "", "", "^".repeat(width)));
        }
    }
    shown
}

/// The columns after tabs are replaced.
fn widened(text: &str, columns: &Range<usize>) -> Range<usize> {
    let wide = |end: usize| text.chars().take(end).map(|c| if c == '\t' { TAB.len() } else { 1 }).sum();
    wide(columns.start)..wide(columns.end)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_line_is_underlined_between_its_neighbours() {
        let source = "one\ntwo\n  throw new Error(\"x\");\nfour\nfive";
        assert_eq!(
            excerpt("workflow.ts", source, 3, None),
            " --> workflow.ts:3\n2 | two\n3 |   throw new Error(\"x\");\n  |   ^^^^^^^^^^^^^^^^^^^^^\n4 | four\n"
        );
        assert_eq!(excerpt("a.ts", "\tx", 1, None), " --> a.ts:1\n1 |     x\n  |     ^\n");
        assert_eq!(excerpt("a.ts", "x", 2, None), "", "the line does not exist");
        assert_eq!(excerpt("a.ts", "x", 0, None), "");
    }

    #[test]
    fn a_part_of_the_line_is_underlined_where_it_is_known() {
        assert_eq!(excerpt("a.ts", "\tx yy", 1, Some(3..5)), " --> a.ts:1:4\n1 |     x yy\n  |       ^^\n");
        let long = format!("{}yz{}", "x".repeat(300), "x".repeat(300));
        let shown = excerpt("a.ts", &long, 1, Some(300..302));
        assert!(shown.lines().all(|line| line.chars().count() < 120), "{shown}");
        let [_, text, mark] = shown.lines().collect::<Vec<_>>()[..] else { panic!("{shown}") };
        let position = text.chars().position(|c| c == 'y');
        assert_eq!((position, mark.chars().position(|c| c == '^')), (Some(34), Some(34)), "{shown}");
        assert!(text.contains("…x") && text.ends_with("x…") && mark.ends_with("^^"), "{shown}");
    }

    proptest! {
        #[test]
        fn any_source_and_line(source: String, line: u32, from in 0usize..50, width in 0usize..50) {
            let _shown = excerpt("a.ts", &source, line, None);
            let _shown = excerpt("a.ts", &source, line % 8, Some(from..from + width));
        }
    }
}
