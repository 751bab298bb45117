//! The warning that lists the workflows on which the operator abstains, because their events have gaps.

use std::collections::BTreeSet;

use ditto_chain::RpcError;

use super::watches::Watches;

/// Most workflows that a warning names.
const NAMED: usize = 5;

/// `None` if no trigger has a gap. `error` is the error of the backfill's last request.
pub(super) fn warning(watches: &Watches, chain: u64, error: Option<&RpcError>) -> Option<String> {
    let mut pruned = BTreeSet::new();
    let mut searching = BTreeSet::new();
    let mut blocks = 0;
    for ((workflow, _), watch) in watches.incomplete() {
        let gaps = &watch.known.gaps;
        if gaps.iter().any(|gap| gap.is_pruned) {
            pruned.insert(workflow);
        } else {
            searching.insert(workflow);
            blocks = gaps.iter().map(|gap| gap.to - gap.after).sum::<u64>().max(blocks);
        }
    }
    let mut causes = Vec::new();
    if !searching.is_empty() {
        causes.push(format!(
            "on {} until {blocks} more blocks of chain {chain} are searched for events",
            named(&searching)
        ));
    }
    if !pruned.is_empty() {
        causes.push(format!(
            "on {}, because the endpoint of chain {chain} has pruned the logs of their events",
            named(&pruned)
        ));
    }
    if causes.is_empty() {
        return None;
    }
    let error = error.map_or_default(|error| format!(" ({error})"));
    Some(format!("this operator abstains {}{error}", causes.join(", and ")))
}

fn named(workflows: &BTreeSet<u64>) -> String {
    let ids = workflows.iter().take(NAMED).map(u64::to_string).collect::<Vec<_>>().join(", ");
    match workflows.len() {
        1 => format!("workflow {ids}"),
        count if count <= NAMED => format!("workflows {ids}"),
        count => format!("workflows {ids} and {} more", count - NAMED),
    }
}
