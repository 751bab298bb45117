//! Renamed keys. A released name stays valid for ever, in every source, with a warning. A name that was never
//! valid, but that people try, is an error that suggests the right one.

/// A renamed key, or a renamed table with everything below it; `*` stands for one level, such as a chain's id.
struct Rename {
    old: &'static str,
    new: &'static str,
    /// Whether a release accepted the old name.
    was_released: bool,
}

const RENAMES: &[Rename] = &[
    // Flags of the operator in earlier documents; they are still flags.
    Rename { old: "node_url", new: "chains.<chain id>.rpc", was_released: false },
    Rename { old: "contract_addr", new: "chains.<chain id>.contracts.attestation_center", was_released: false },
    // Keys of the tests' own configuration.
    #[cfg(test)]
    Rename { old: "chains.*.lag", new: "chains.*.pin_lag", was_released: true },
    #[cfg(test)]
    Rename { old: "ballot", new: "vote", was_released: true },
];

/// The current name of a key whose old name is still valid.
pub(super) fn current_name(key: &str) -> Option<String> {
    RENAMES.iter().filter(|rename| rename.was_released).find_map(|rename| apply_rename(key, rename))
}

/// The current name of a key whose old name is an error.
pub(super) fn suggested_name(key: &str) -> Option<String> {
    RENAMES.iter().filter(|rename| !rename.was_released).find_map(|rename| apply_rename(key, rename))
}

fn apply_rename(key: &str, rename: &Rename) -> Option<String> {
    let mut levels = key.split('.');
    let mut kept = Vec::new();
    for pattern in rename.old.split('.') {
        match levels.next()? {
            level if pattern == "*" => kept.push(level),
            level if pattern == level => {}
            _ => return None,
        }
    }
    let mut kept = kept.into_iter();
    let now = rename.new.split('.').map(|level| if level == "*" { kept.next().unwrap_or(level) } else { level });
    Some(now.chain(levels).collect::<Vec<_>>().join("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renamed_key_is_found_by_its_old_name_alone() {
        assert_eq!(current_name("chains.8453.lag").as_deref(), Some("chains.8453.pin_lag"));
        assert_eq!(current_name("ballot.queue").as_deref(), Some("vote.queue"));
        for other in
            ["chains.8453.poll", "chains.lag", "chains.8453.pin_lag", "ballots.queue", "vote.ballot", "node_url"]
        {
            assert_eq!(current_name(other), None, "{other}");
        }
        assert_eq!(suggested_name("node_url").as_deref(), Some("chains.<chain id>.rpc"));
        assert_eq!(suggested_name("p2p.node_url"), None);
        assert_eq!(suggested_name("ballot"), None, "the old name now belongs to another key");
    }
}
