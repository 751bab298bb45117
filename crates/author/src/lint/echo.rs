//! Finds workflows that trigger themselves: a run emits an event that makes the next run due, which pays again.

use alloy::dyn_abi::DynSolType;
use alloy::primitives::{Address, Log};
use alloy::sol_types::{SolCall, SolValue};
use ditto_evaluator::{Code, Diagnostic};
use ditto_sandbox_api::Call;
use ditto_workflow::registry::triggers::EventFilter;

use crate::chain::rehearsal::TRANSFER;
use crate::chain::run_report::{self, EventReport};
use crate::model::decoder::Decoder;
use crate::model::erc20::transferCall;
use crate::model::manifest::Manifest;
use crate::model::publication;

/// The events of a run that make the workflow due again; empty if something else has to happen, too. If the calls could
/// not be tried, its transfers of tokens stand for the `emitted` events.
#[must_use]
pub(crate) fn own_events(
    manifest: &Manifest,
    calls: &[Call],
    emitted: &[EventReport],
    decoder: &Decoder,
) -> Vec<EventReport> {
    let transfer = |call: &Call| {
        let transferCall { to, amount } = transferCall::abi_decode(&call.data).ok()?;
        let topics = vec![TRANSFER, manifest.account?.into_word(), to.into_word()];
        Some(Log::new_unchecked(call.to.into(), topics, amount.abi_encode().into()))
    };
    let transfers = run_report::events(&Vec::from_iter(calls.iter().filter_map(transfer)), decoder);
    let emitted = if emitted.is_empty() { &transfers } else { emitted };
    let matching = |filter: EventFilter| -> Vec<&EventReport> {
        // Calls on the target chain emit nothing on another one.
        if filter.chain_id != manifest.target_chain {
            return Vec::new();
        }
        emitted.iter().filter(|event| filter.matches(event.address, &event.topics)).collect()
    };
    let found: Vec<Vec<&EventReport>> = publication::event_filters(manifest).map(matching).collect();
    if !manifest.any_event && found.iter().any(Vec::is_empty) {
        return Vec::new();
    }
    found.into_iter().flatten().cloned().collect()
}

/// The warning for these events of the workflow's own. It is a risk unless a `count` ends the repetition.
#[must_use]
pub(crate) fn warning(manifest: &Manifest, own: &[EventReport], decoder: &Decoder) -> Option<Diagnostic> {
    let first = own.first()?;
    let event = first.decoded.clone().unwrap_or_else(|| "an event".to_owned());
    let remedy = receiver(manifest, own, decoder).map_or_else(
        || {
            "Narrow the trigger's `filter` so that it leaves the workflow's own events out, which works for indexed parameters \
             only; or have the code skip them and return nothing when no other is left"
                .to_owned()
        },
        |(name, account)| {
            format!(
                "To act only on what others send, add event.filter = {{ {name} = \"{account}\" }} to the trigger; or have the \
                 code skip the workflow's own events"
            )
        },
    );
    let code = if manifest.limiting_count().is_some() { Code::Repeats } else { Code::TriggersItself };
    Some(code.warning(format!(
        "it triggers itself: a run emits {event} of {}, and that event makes the next run due. So it pays again and again. \
         {remedy}. `count` limits how often it can happen",
        first.address
    )))
}

/// The indexed address parameter that equals the account in third-party events but not in the workflow's own, such as a
/// payment's recipient. `None` if the trigger already has a filter.
fn receiver(manifest: &Manifest, own: &[EventReport], decoder: &Decoder) -> Option<(String, Address)> {
    let account = manifest.account?;
    if publication::event_filters(manifest).any(|filter| !filter.topics.is_empty()) {
        return None;
    }
    let indexed = decoder.indexed(*own.first()?.topics.first()?);
    let mut positions = indexed.into_iter().enumerate().filter(|(_, (_, kind))| *kind == DynSolType::Address);
    positions.find_map(|(at, (name, _))| {
        let is_other = own.iter().all(|event| event.topics.get(at + 1).is_some_and(|one| *one != account.into_word()));
        (is_other && !name.is_empty()).then_some((name, account))
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{B256, Bytes, address, keccak256};

    use super::*;
    use crate::fixtures::{GOOD, load};

    const ACCOUNT: Address = address!("00000000000000000000000000000000000000aa");
    const TOKEN: Address = address!("0000000000000000000000000000000000000002");

    fn triggered(by: &str) -> Manifest {
        load(&GOOD.replace("cron = \"0 * * * *\"", by)).unwrap()
    }

    fn on_transfer(filter: &str) -> String {
        format!(
            "event = {{ signature = \"Transfer(address indexed from, address indexed to, uint256 value)\", contractAddress = \
             \"{TOKEN}\", chainId = 31337{filter} }}"
        )
    }

    fn transfer(from: Address, to: Address) -> EventReport {
        let topics: Vec<B256> = vec![keccak256("Transfer(address,address,uint256)"), from.into_word(), to.into_word()];
        EventReport { address: TOKEN, topics, data: Bytes::from(vec![0; 32]), decoded: Some("Transfer(…)".into()) }
    }

    fn found(manifest: &Manifest, emitted: &[EventReport]) -> Option<Diagnostic> {
        warning(manifest, &own_events(manifest, &[], emitted, &Decoder::default()), &Decoder::gather(manifest, ""))
    }

    fn warning_for(manifest: &Manifest, emitted: &[EventReport]) -> Option<String> {
        found(manifest, emitted).map(|warning| warning.message)
    }

    #[test]
    fn only_an_endless_repetition_is_a_risk() {
        let paid = [transfer(ACCOUNT, Address::repeat_byte(7))];
        let is_risk = |count| found(&Manifest { count, ..triggered(&on_transfer("")) }, &paid).unwrap().code.is_risk();
        assert_eq!([None, Some(3)].map(is_risk), [true, false]);
    }

    #[test]
    fn a_self_triggering_payment_is_reported_with_the_fix() {
        let paid = [transfer(ACCOUNT, Address::repeat_byte(7))];
        let loops = warning_for(&triggered(&on_transfer("")), &paid).unwrap();
        assert!(loops.contains("triggers itself") && loops.contains(&format!("{{ to = \"{ACCOUNT}\" }}")), "{loops}");
        // The proposed filter ends it.
        assert_eq!(warning_for(&triggered(&on_transfer(&format!(", filter = {{ to = \"{ACCOUNT}\" }}"))), &paid), None);
        let own =
            warning_for(&triggered(&on_transfer(&format!(", filter = {{ from = \"{ACCOUNT}\" }}"))), &paid).unwrap();
        assert!(own.contains("Narrow the trigger's `filter`"), "{own}");
        assert_eq!(warning_for(&triggered("every = 1"), &paid), None);
        assert_eq!(
            warning_for(&triggered(&on_transfer("").replace("000002", "000003")), &paid),
            None,
            "another contract"
        );
    }

    #[test]
    fn a_workflow_that_also_waits_for_others_does_not_trigger_itself() {
        let approval = on_transfer("").replace("Transfer(", "Approval(");
        let both = format!("{}\n[[triggers]]\n{approval}", on_transfer(""));
        let paid = [transfer(ACCOUNT, Address::repeat_byte(7))];
        assert_eq!(warning_for(&triggered(&both), &paid), None);
        let any = Manifest { any_event: true, ..triggered(&both) };
        assert!(warning_for(&any, &paid).is_some());
    }
}
