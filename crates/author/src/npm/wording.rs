//! Renders diagnostics for a dapp's users, who have no commands.

use ditto_evaluator::Diagnostic;

/// The diagnostics with the remedies for a dapp, each once.
pub(super) fn for_dapp(diagnostics: impl IntoIterator<Item = Diagnostic>) -> Vec<Diagnostic> {
    let mut all = Vec::new();
    for found in diagnostics {
        let found = found.for_dapp();
        if !all.contains(&found) {
            all.push(found);
        }
    }
    all
}

/// The diagnostic as a sentence.
pub(super) fn sentence(diagnostic: &Diagnostic) -> String {
    let mut text = diagnostic.to_string().replace('\n', ". ");
    // A finding in a line begins with the file's name, which keeps its case.
    let is_located = diagnostic.values.contains_key("line");
    if !is_located && let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    if !text.ends_with(['.', '?']) {
        text.push('.');
    }
    text
}

#[cfg(test)]
mod tests {
    use ditto_evaluator::{Code, Join};

    use super::*;

    #[test]
    fn a_dapp_gets_sentences_without_commands() {
        let paused = Code::Paused.error("it is paused").command(Join::Colon, "`workflow resume 5` resumes it");
        let twin = Code::Duplicate
            .warning("both will act")
            .command(Join::Sentence, "Run `workflow cancel 5`")
            .without_commands(Join::Sentence, "Cancel it");
        let located = Code::CodeMistake.warning("workflow.ts:2: is it in the manifest?").with("line", 2);
        let shown = for_dapp([paused.clone(), paused, twin, located]);
        assert_eq!(
            shown.iter().map(sentence).collect::<Vec<_>>(),
            ["It is paused.", "Both will act. Cancel it.", "workflow.ts:2: is it in the manifest?"]
        );
    }
}
