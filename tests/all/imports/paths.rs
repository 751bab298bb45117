//! Finds the paths in a Rust source file.

pub type Token<'a> = (&'a str, usize);
/// The segments of a path after `crate`, its alias, and its line.
pub type Found = (Vec<String>, Option<String>, usize);

/// The paths in a file: those from the crate's root, or those after the keyword `use`, or the files of test modules.
pub fn paths(text: &str, module: &[String], from: &str) -> Vec<Found> {
    let tokens = tokens(text);
    let word = |at: usize| tokens.get(at).map_or("", |token| token.0);
    let mut found = Vec::new();
    // Modules inside the file, with the depth of their braces.
    let (mut inner, mut depth) = (Vec::<(String, usize)>::new(), 0);
    let mut at = 0;
    while at < tokens.len() {
        if word(at) == "#" && word(at + 1) == "[" {
            let end = closing(&tokens, at + 1);
            let attribute: Vec<&str> = (at..end).map(word).collect();
            let is_test = attribute.contains(&"cfg") && attribute.contains(&"test") && !attribute.contains(&"not");
            if from == "test" && is_test && word(end + 1) == "mod" && word(end + 3) == ";" {
                found.push((vec![word(end + 2).to_owned()], None, 0));
            }
            at = if is_test { item_end(&tokens, end + 1) } else { end + 1 };
            continue;
        }
        match word(at) {
            "mod" if word(at + 2) == "{" => inner.push((word(at + 1).to_owned(), depth)),
            "{" => depth += 1,
            "}" => {
                depth -= 1;
                inner.pop_if(|(_, outside)| *outside == depth);
            }
            "use" if from == "use" => {
                at = tree(&tokens, at + 1, &[], &mut found);
                continue;
            }
            start @ ("crate" | "super")
                if from == "crate" && word(at + 1) == "::" && (at == 0 || word(at - 1) != "::") =>
            {
                let mut base = Vec::new();
                if start == "super" {
                    base = module.iter().cloned().chain(inner.iter().map(|(name, _)| name.clone())).collect();
                    base.pop();
                }
                at = tree(&tokens, at + 2, &base, &mut found);
                continue;
            }
            // A path that may begin with a module of this file's own.
            start
                if from == "crate" && word(at + 1) == "::" && (at == 0 || word(at - 1) != "::") && inner.is_empty() =>
            {
                at = tree(&tokens, if start == "self" { at + 2 } else { at }, module, &mut found);
                continue;
            }
            _ => {}
        }
        at += 1;
    }
    found
}

/// Reads a path, with its groups in braces, and returns the index after it.
fn tree(tokens: &[Token<'_>], mut at: usize, base: &[String], found: &mut Vec<Found>) -> usize {
    let word = |at: usize| tokens.get(at).map_or("", |token| token.0);
    let mut path = base.to_vec();
    loop {
        match word(at) {
            "{" => {
                at += 1;
                while !matches!(word(at), "}" | "") {
                    at = tree(tokens, at, &path, found);
                    at += usize::from(word(at) == ",");
                }
                return at + 1;
            }
            "super" => drop(path.pop()),
            segment => path.push(segment.to_owned()),
        }
        let line = tokens.get(at).map_or(0, |token| token.1);
        at += 1;
        let goes_on = word(at) == "::" && word(at + 1).starts_with(|c: char| c.is_alphanumeric() || "_{*".contains(c));
        if !goes_on {
            let alias = (word(at) == "as").then(|| word(at + 1).to_owned());
            at += if alias.is_some() { 2 } else { 0 };
            found.push((path, alias, line));
            return at;
        }
        at += 1;
    }
}

/// The index of the bracket that closes the one at `at`.
fn closing(tokens: &[Token<'_>], mut at: usize) -> usize {
    let mut depth = 0;
    while let Some((word, _)) = tokens.get(at) {
        match *word {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            break;
        }
        at += 1;
    }
    at
}

/// The index after the item that begins at `at`.
fn item_end(tokens: &[Token<'_>], mut at: usize) -> usize {
    while let Some((word, _)) = tokens.get(at) {
        match *word {
            ";" => return at + 1,
            "}" => return at,
            "{" => {
                let end = closing(tokens, at) + 1;
                // `use a::{b, c};` goes on after its braces.
                return end + usize::from(tokens.get(end).is_some_and(|token| token.0 == ";"));
            }
            "(" | "[" => at = closing(tokens, at) + 1,
            _ => at += 1,
        }
    }
    at
}

/// The words and signs of a source file with their lines, without comments and literals.
pub fn tokens(text: &str) -> Vec<Token<'_>> {
    let mut found = Vec::new();
    let (mut rest, mut line) = (text, 1);
    while let Some(first) = rest.chars().next() {
        if first.is_whitespace() {
            let next = rest.trim_start();
            line += rest[..rest.len() - next.len()].matches('\n').count();
            rest = next;
            continue;
        }
        let word = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
        let raw = rest[word..].trim_start_matches('#');
        let length = if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("/*") {
            rest.find("*/").map_or(rest.len(), |end| end + 2)
        } else if matches!(&rest[..word], "r" | "br" | "cr") && raw.starts_with('"') {
            let hashes = &rest[word..rest.len() - raw.len()];
            let begin = word + hashes.len() + 1;
            let end = format!("\"{hashes}");
            rest[begin..].find(&end).map_or(rest.len(), |at| begin + at + end.len())
        } else if first == '"' {
            quoted(rest, '"')
        } else if first == '\'' {
            // A character, or a lifetime.
            let second = rest[1..].chars().next().unwrap_or(' ');
            if second == '\\' || rest[1 + second.len_utf8()..].starts_with('\'') { quoted(rest, '\'') } else { 1 }
        } else if word > 0 {
            found.push((&rest[..word], line));
            word
        } else if rest.starts_with("::") {
            found.push((&rest[..2], line));
            2
        } else {
            found.push((&rest[..first.len_utf8()], line));
            first.len_utf8()
        };
        line += rest[..length].matches('\n').count();
        rest = &rest[length..];
    }
    found
}

/// The length of a literal in quotes, with its escapes.
fn quoted(text: &str, quote: char) -> usize {
    let mut escaped = false;
    for (at, c) in text.char_indices().skip(1) {
        if c == quote && !escaped {
            return at + 1;
        }
        escaped = c == '\\' && !escaped;
    }
    text.len()
}
