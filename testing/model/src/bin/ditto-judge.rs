//! Reads the history that `tests/client/scenario.py` observed, one record in each line, and lets the model judge it.

use std::error::Error;

use ditto_model::{
    Action, Block, Condition, Effect, Event, Execution, Filter, History, Patience, Schedule, Version, Workflow,
};

const CHAIN: u64 = 1;

fn version(trigger: &str, numbers: &[u64]) -> Option<Version> {
    let mut version = Version::default();
    match (trigger, numbers) {
        ("every", &[slots, phase]) => version.schedule = Some(Schedule::Every { slots, phase }),
        ("event", []) => version.filters.push(Filter { chain: CHAIN, topics: Vec::new() }),
        ("crossing", &[at_least]) => {
            version.condition = Some(Condition { chain: CHAIN, at_least, once_per_crossing: true });
        }
        _ => return None,
    }
    Some(version)
}

/// Adds a record. Executions and empty runs belong to the last workflow.
fn add(history: &mut History, patience: &mut Option<Patience>, line: &str) -> Option<()> {
    let (words, numbers) = line.split_once(':')?;
    let words: Vec<&str> = words.split_whitespace().collect();
    let numbers: Vec<u64> = numbers.split_whitespace().map(|number| number.parse().ok()).collect::<Option<_>>()?;
    match (&words[..], &numbers[..]) {
        (["clock"], &[genesis, slot_seconds, pin_lag]) => {
            (history.genesis, history.slot_seconds, history.pin_lag) = (genesis, slot_seconds, pin_lag);
        }
        (["period"], &[period]) => history.period = period,
        (["patience"], &[from, to, slots]) => {
            *patience = Some(Patience { healthy: from..to, slots, max_age: u64::MAX });
        }
        (["block"], &[time, value, ref events @ ..]) => {
            let events = events.iter().map(|&id| Event { id, topic: 0 }).collect();
            history.chains.entry(CHAIN).or_default().push(Block { time, events, value });
        }
        (&["workflow", name, trigger], &[id, time, late_hours, ref numbers @ ..]) => {
            let version = Version { late_hours, ..version(trigger, numbers)? };
            let actions = vec![(time, Action::Publish { id, version, prepared: time })];
            history.workflows.push(Workflow { name: name.to_owned(), actions, ..Workflow::default() });
        }
        (&["execution", effect], &[id, slot, time, ref events @ ..]) => {
            let effect = match effect {
                "paid" => Effect::Paid,
                "rearmed" => Effect::Rearmed,
                _ => return None,
            };
            let execution = Execution {
                id,
                slot,
                time,
                is_canonical: true,
                effect,
                events: events.into(),
                state: None,
                part: Default::default(),
            };
            history.workflows.last_mut()?.executions.push(execution);
        }
        (["empty"], slots) => history.workflows.last_mut()?.empty_runs.extend(slots),
        _ => return None,
    }
    Some(())
}

fn main() -> Result<(), Box<dyn Error>> {
    let path = std::env::args().nth(1).ok_or("usage: ditto-judge HISTORY")?;
    let (mut history, mut patience) = (History::default(), None);
    for line in std::fs::read_to_string(path)?.lines() {
        add(&mut history, &mut patience, line).ok_or_else(|| format!("invalid record: {line}"))?;
    }
    let patience = patience.ok_or("the history has no patience")?;
    for workflow in &history.workflows {
        history.judge(workflow, &patience).map_err(|violation| format!("{}: {violation:?}", workflow.name))?;
        println!("{}: the model accepts {} executions", workflow.name, workflow.executions.len());
    }
    Ok(())
}
