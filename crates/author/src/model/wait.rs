//! Describes how long a workflow's triggers wait, and finds those on other chains for which the author must choose that.

use std::collections::BTreeSet;

use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::Chain;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::{Wait, Workflow};

use crate::model::manifest::Manifest;
use crate::model::publication::Validity;
use crate::model::units::grouped;
use crate::model::{due, publication};

/// A workflow with only those parts of a manifest that decide its waits, and whether it sleeps meanwhile. Invalid
/// triggers are reported elsewhere.
pub(crate) fn workflow(manifest: &Manifest) -> Workflow {
    let Manifest { overlap, finality_seconds, confirmation_seconds, .. } = *manifest;
    let triggers = publication::triggers(manifest).unwrap_or_default();
    let crossing = publication::crossing_option(manifest).unwrap_or_default().map(Box::new);
    let options = Options { overlap, finality_seconds, confirmation_seconds, crossing, ..Options::default() };
    Workflow { options: Ok(options), ..due::unpublished(&triggers, Validity::default()) }
}

/// A line for each chain on which its triggers wait, and for each other chain than the target on which they do not.
pub(crate) fn in_words(workflow: &Workflow, target: u64) -> Vec<String> {
    let line = |chain: u64| {
        let Wait { seconds, needs_finality } = workflow.wait(target, chain);
        let wait = match (seconds, needs_finality) {
            (0, _) if chain == target => return None,
            (0, _) => "do not wait, so a reorganisation there can repeat a run".to_owned(),
            (_, true) => format!("wait until a block is finalized, and at least {} seconds", grouped(seconds)),
            (_, false) => format!("wait until a block is {} seconds old", grouped(seconds)),
        };
        Some(format!("its triggers on chain {chain} {wait}"))
    };
    BTreeSet::from_iter(workflow.chains()).into_iter().filter_map(line).collect()
}

/// Reports a trigger on another chain for which no default wait can work, unless the author has chosen one.
pub(crate) fn not_chosen(workflow: &Workflow, target: u64) -> Option<Diagnostic> {
    let chain = workflow.chains_without_default(target).pop_first()?;
    let (cause, choice) = if !workflow.is_serial() {
        ("`overlap` allows no wait", "Remove `overlap`")
    } else if Chain::by_id(chain).is_none() {
        ("the chain's time to finality is unknown", "Write it as `finality_seconds` at the top of the manifest")
    } else {
        (
            "the chain's nodes drop the state that a condition reads before it is final",
            "Trigger on an event, or write a shorter wait as `confirmation_seconds` at the top of the manifest",
        )
    };
    let message = format!(
        "its triggers on chain {chain} do not wait for finality, so a reorganisation there can repeat a run: {cause}"
    );
    let remedy = format!("{choice}, or accept the risk with `confirmation_seconds = 0`");
    Some(Code::WaitNotChosen.warning(message).with("chain", chain).remedy(Join::Sentence, remedy))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::publication::{Beside, published_args};

    const TARGET: u64 = 31_337;
    const EVENT: &str =
        "event = { signature = 'Paid()', contractAddress = '0x0000000000000000000000000000000000000002'";
    const CONDITION: &str =
        "onchain = { abi = 'ready() returns (bool)', target = '0x0000000000000000000000000000000000000002'";

    /// A manifest with these keys, and this trigger on a chain.
    fn manifest(keys: &str, trigger: &str, chain: u64) -> Manifest {
        let text = GOOD.replace("cron = \"0 * * * *\"", &format!("{trigger}, chainId = {chain} }}"));
        let table =
            if chain == TARGET { String::new() } else { format!("[chains.{chain}]\nrpc = ['http://127.0.0.1:1']") };
        let manifest = load(&format!("{keys}\n{text}\n{table}")).unwrap();
        publication::triggers(&manifest).unwrap();
        manifest
    }

    #[test]
    fn the_author_must_choose_only_where_no_default_works() {
        for (keys, trigger, chain, cause) in [
            ("", EVENT, 8_453, None),
            ("", CONDITION, 1, None),
            ("overlap = true", EVENT, TARGET, None),
            ("confirmation_seconds = 10", CONDITION, 8_453, None),
            ("overlap = true\nconfirmation_seconds = 0", EVENT, 1, None),
            ("", CONDITION, 8_453, Some("drop the state")),
            ("", EVENT, 7, Some("is unknown")),
            ("overlap = true", EVENT, 1, Some("`overlap`")),
        ] {
            let found = not_chosen(&workflow(&manifest(keys, trigger, chain)), TARGET);
            assert_eq!(found.is_some(), cause.is_some(), "{keys:?} on chain {chain}");
            assert!(found.zip(cause).is_none_or(|(found, cause)| found.message.contains(cause)), "{cause:?}");
        }
    }

    #[test]
    fn the_default_wait_is_described_like_a_chosen_one() {
        let words = |keys, chain| in_words(&workflow(&manifest(keys, EVENT, chain)), TARGET).join("\n");
        assert!(words("", 8_453).ends_with("finalized, and at least 1,200 seconds"));
        assert!(words("confirmation_seconds = 24", 1).ends_with("is 24 seconds old"));
        assert!(words("finality_seconds = 0", 1).contains("do not wait"));
        assert_eq!(words("", TARGET), "");
    }

    #[test]
    fn a_wait_of_zero_is_published_even_with_overlap() {
        let args = |keys| published_args(&manifest(keys, EVENT, 1), Beside::default());
        let options = Options::read(&args("overlap = true\nconfirmation_seconds = 0").unwrap()).unwrap();
        assert_eq!(options.confirmation_seconds, Some(0));
        assert_eq!(args("overlap = true\nconfirmation_seconds = 1").unwrap_err().key, "confirmation_seconds");
    }
}
