//! Renders `config show`. People save its output as a configuration, so it sets no value whose notice may still be running.

use ditto_config::Origin;
use ditto_config::show::{Shown, as_json, as_toml};
use serde_json::Value;

use super::Announcement;
use super::guarded::is_guarded;

const UNCONFIRMED: &str = "\
# The announcement is less than seven days old, and a short search did not find the one before it.
# These values may not be in force yet. An endpoint with old state and logs confirms them.
";

pub(super) fn render(shown: Vec<Shown>, announcement: Option<&Announcement>, is_json: bool) -> String {
    let without_history = announcement.filter(|announcement| announcement.lacks_history());
    let is_unconfirmed = |shown: &Shown| {
        let needs_notice = |announcement: &Announcement| {
            is_guarded(&shown.key, announcement.chain)
                || matches!(shown.key.as_str(), "stake.governance" | "stake.chain")
        };
        matches!(shown.origin, Origin::Contract(_)) && without_history.is_some_and(needs_notice)
    };
    if is_json {
        let mut list = as_json(&shown);
        for (index, _) in shown.iter().enumerate().filter(|(_, shown)| is_unconfirmed(shown)) {
            list[index]["unconfirmed"] = Value::take(&mut list[index]["value"]);
        }
        return format!("{list:#}\n");
    }
    let (unconfirmed, confirmed): (Vec<Shown>, Vec<Shown>) = shown.into_iter().partition(is_unconfirmed);
    let heading = if unconfirmed.is_empty() { "" } else { UNCONFIRMED };
    let lines = unconfirmed.iter().map(|Shown { key, value, .. }| format!("# unconfirmed: {key} = {value}\n"));
    [as_toml(&confirmed), heading.to_owned()].into_iter().chain(lines).collect()
}
