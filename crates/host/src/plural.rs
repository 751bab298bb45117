//! Plurals in messages.

/// A number with its noun, such as `1 read` or `2 reads`.
#[must_use]
pub fn counted(number: usize, thing: &str) -> String {
    format!("{number} {thing}{}", if number == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_is_singular() {
        assert_eq!([0, 1, 2].map(|number| counted(number, "read")), ["0 reads", "1 read", "2 reads"]);
    }
}
