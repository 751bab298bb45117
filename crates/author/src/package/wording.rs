//! Adapts the command line's messages for a dapp's users, who have no commands.

/// How messages begin to name a command or a flag.
const COMMANDS: [&str; 3] = ["`--", "`ditto-operator ", "`workflow "];

/// A message without the clauses that name commands, unless it has nothing else.
pub(super) fn without_commands(message: &str) -> String {
    let kept = message.lines().flat_map(|line| line.split(". ")).filter_map(|sentence| {
        let Some(command) = COMMANDS.iter().filter_map(|command| sentence.find(command)).min() else {
            return Some(sentence);
        };
        ["; ", ": "].iter().filter_map(|mark| sentence[..command].rfind(mark)).max().map(|end| &sentence[..end])
    });
    let kept = Vec::from_iter(kept).join(". ");
    if kept.is_empty() { message } else { &kept }
        .replace("workflow.toml", "the manifest")
        .replace("a [[", "a `")
        .replace("]] table", "` entry")
}

/// The messages as sentences, each once.
pub(super) fn sentences(messages: impl IntoIterator<Item = String>) -> Vec<String> {
    let mut all = Vec::new();
    for message in messages {
        let mut text = without_commands(&message);
        // A file's name keeps its case.
        let is_word = text.split(' ').next().is_some_and(|word| !word.contains('.'));
        if let Some(first) = text.get_mut(..1).filter(|_| is_word) {
            first.make_ascii_uppercase();
        }
        if !text.ends_with(['.', '?']) {
            text.push('.');
        }
        if !all.contains(&text) {
            all.push(text);
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_for_the_command_line_is_left_out() {
        for (message, expected) in [
            ("it is paused: `workflow resume 5` resumes it", "It is paused."),
            (
                "it continues with the saved state 1.5; `--reset-state` clears it",
                "It continues with the saved state 1.5.",
            ),
            ("both act. To prevent that, `workflow cancel 5` first. Or wait", "Both act. Or wait."),
            ("a run fails: no funds\n`ditto-operator workflow run` shows more", "A run fails: no funds."),
            ("workflow.ts:2: is it in workflow.toml?", "workflow.ts:2: is it in the manifest?"),
            ("é `--only` a flag", "é `--only` a flag."),
        ] {
            assert_eq!(sentences([message.to_owned(), message.to_owned()]), [expected]);
        }
    }
}
