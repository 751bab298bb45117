//! Finds other workflows of the account that may be an earlier version of the published one: a script that was changed
//! and given a new name. Its author would pay twice.
//!
//! [`super::twins`] finds those that certainly do the same.

use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_workflow::policy;

use crate::chain::index::Publication;
use crate::chain::local_names::LocalNames;
use crate::chain::network::Network;
use crate::chain::{inspect, published};
use crate::model::sentence;
use crate::send::fingerprint::Fingerprint;
use crate::send::onchain;
use crate::send::plan::Target;
use crate::system::PROGRAM;

/// Maximum number of candidates that are read, the newest first.
const MAX_CANDIDATES: usize = 20;

/// Describes the running workflows that resemble the wanted one, except those already reported.
pub(crate) async fn warnings(
    network: &Network,
    wanted: &Target,
    others: &[Publication],
    names: &LocalNames,
    reported: &[u64],
) -> Vec<Diagnostic> {
    let own = policy::read(&wanted.policy).ok();
    let fingerprint = Fingerprint::new(&wanted.workflow, &wanted.code, own.as_ref());
    // The same code for another recipient was published on purpose.
    let candidates = others
        .iter()
        .rev()
        .filter(|other| other.workflow.codeHash != wanted.code_hash && !reported.contains(&other.id));
    let mut messages = Vec::new();
    for other in candidates.take(MAX_CANDIDATES) {
        // `list` reports workflows that cannot be read.
        let Ok(found) = onchain::with_session(network, other).await else { continue };
        let Ok(code) = published::code(network, &found).await else { continue };
        let Some(shared) = fingerprint.shared(&Fingerprint::new(&found.workflow, &code, found.policy.as_ref())) else {
            continue;
        };
        let name = names.name(&found);
        if inspect::may_run(network, &found).await {
            messages.push(describe(other.id, name.as_deref(), &shared, &network.flags));
        }
    }
    messages
}

fn describe(id: u64, name: Option<&str>, shared: &[&str], flags: &str) -> Diagnostic {
    let shared = sentence::list(shared.iter().copied().map(str::to_owned).collect());
    let (named, position) = match name {
        Some(name) => (format!(" ({name})"), format!("under the name `{name}`")),
        None => (String::new(), "under its name".to_owned()),
    };
    let message = format!(
        "workflow {id}{named} of this account still runs, and may do the same: it {shared}. If this is its next version, both \
         will pay"
    );
    Code::Duplicate
        .warning(message)
        .with("workflow", id)
        .command(Join::Colon, format!("publish this one {position}, or run `{PROGRAM} cancel {id}{flags}`"))
        .without_commands(Join::Colon, format!("publish this one {position}, or cancel the other"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hint_names_the_similarities_and_the_fix() {
        let text = describe(5, Some("salary"), &["allows the same calls", "names the same addresses"], "").to_string();
        assert!(text.contains("workflow 5 (salary)") && text.contains("under the name `salary`"), "{text}");
        assert!(text.contains("it allows the same calls and names the same addresses"), "{text}");
    }
}
