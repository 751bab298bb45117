//! Fills the templates of new workflows.

/// Replaces each `@KEY@` by its value. Values are not searched again, so a user's text stays as it is.
pub(crate) fn fill(template: &str, values: &[(&str, String)]) -> String {
    let mut filled = String::new();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('@') {
        let placeholder =
            values.iter().find_map(|(key, value)| Some((value.as_str(), after.strip_prefix(key)?.strip_prefix('@')?)));
        let (text, after) = placeholder.unwrap_or(("@", after));
        filled.push_str(before);
        filled.push_str(text);
        rest = after;
    }
    filled + rest
}

/// A text as a string of TOML.
pub(crate) fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn any_text_stays_text(text in r#"(@NAME@|["'\\\n#]|.){0,12}"#) {
            let values = [("TEXT", quoted(&text)), ("NAME", "\"x\"".to_owned())];
            let table: toml::Table = fill("text = @TEXT@\nname = @NAME@ # a@b", &values).parse().unwrap();
            prop_assert_eq!(table["text"].as_str(), Some(text.as_str()));
            prop_assert_eq!(table["name"].as_str(), Some("x"));
        }
    }
}
