//! Finds the tasks of a disputed batch that can be decided, and groups them. Pure functions.
//!
//! One signature covers a whole verdict vector, so attesters who disagree on a single task are in different groups,
//! and none of these may reach a quorum. For each task alone, a quorum may still exist. The verified votes show
//! which tasks have a verdict with a quorum of its own. Tasks whose common supporters are still a quorum form a
//! class. An attester whose verdicts match a class signs that class alone: the same verdicts, with abstentions on
//! all other tasks, which the contract accepts.

use std::collections::{BTreeMap, BTreeSet};

use ditto_protocol::committee::Electorate;
use ditto_protocol::verdict::{Verdict, VerdictVector};

use super::task_set::TaskSet;

/// The supporters of each verdict on each task.
pub type Support = BTreeMap<(usize, Verdict), BTreeSet<usize>>;

/// Tasks that can be decided together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskClass {
    /// The verdicts to sign: abstentions outside the class.
    pub verdicts: VerdictVector,
    /// The members that gave these verdicts on every task of the class.
    pub supporters: BTreeSet<usize>,
}

/// A task with a verdict that has a quorum.
struct DecidableTask {
    index: usize,
    verdict: Verdict,
    supporters: BTreeSet<usize>,
    weight: u128,
}

/// The classes of those `open` tasks that have a quorum of their own. Unless `together` is set, every task is a
/// class of its own.
pub fn classes(
    electorate: &Electorate,
    tasks: usize,
    open: &TaskSet,
    support: &Support,
    together: bool,
) -> Vec<TaskClass> {
    let mut decidable: BTreeMap<usize, DecidableTask> = BTreeMap::new();
    for ((index, verdict), supporters) in support.iter().filter(|((index, _), _)| open.holds(*index)) {
        let weight = electorate.weight_of(supporters);
        let approves = *verdict == Verdict::Approve;
        if *verdict == Verdict::Abstain || !electorate.suffices(approves, weight) {
            continue;
        }
        // Two reasons for a rejection may both have their third: the heavier one is chosen.
        if decidable.get(index).is_none_or(|other| other.weight < weight) {
            decidable.insert(
                *index,
                DecidableTask { index: *index, verdict: *verdict, supporters: supporters.clone(), weight },
            );
        }
    }
    let mut decidable: Vec<DecidableTask> = decidable.into_values().collect();
    decidable.sort_by(|a, b| b.weight.cmp(&a.weight).then(a.index.cmp(&b.index)));
    let mut classes: Vec<TaskClass> = Vec::new();
    for task in decidable {
        let best = if together { best_class(electorate, &classes, &task) } else { None };
        match best {
            Some((at, common)) => {
                classes[at].verdicts.0[task.index] = task.verdict;
                classes[at].supporters = common;
            }
            None => {
                let mut verdicts = VerdictVector(vec![Verdict::Abstain; tasks]);
                verdicts.0[task.index] = task.verdict;
                classes.push(TaskClass { verdicts, supporters: task.supporters });
            }
        }
    }
    classes
}

/// The index of the class that keeps the most weight if this task joins it, and the supporters that both have. On a tie
/// it is the first one. `None` if no class would keep a quorum.
fn best_class(
    electorate: &Electorate,
    classes: &[TaskClass],
    task: &DecidableTask,
) -> Option<(usize, BTreeSet<usize>)> {
    let approves = task.verdict == Verdict::Approve;
    let joinable = classes.iter().enumerate().filter_map(|(at, class)| {
        let common: BTreeSet<usize> = class.supporters.intersection(&task.supporters).copied().collect();
        let weight = electorate.weight_of(&common);
        electorate.suffices(approves || class.verdicts.approves_any(), weight).then_some((weight, at, common))
    });
    joinable.max_by(|a, b| a.0.cmp(&b.0).then(b.1.cmp(&a.1))).map(|(_, at, common)| (at, common))
}

/// Merges single tasks where that loses none of them an honest signer: the very same members support them. `stated`
/// holds the verdicts of everybody who may vote. Approvals and rejections stay separate, because they need
/// different quorums.
pub fn merge_alike(alone: Vec<TaskClass>, stated: &Support) -> Vec<TaskClass> {
    let mut together: Vec<(BTreeSet<usize>, TaskClass)> = Vec::new();
    for class in alone {
        let mut decided = class.verdicts.0.iter().copied().enumerate();
        let Some((index, verdict)) = decided.find(|(_, verdict)| *verdict != Verdict::Abstain) else { continue };
        let stated_by = stated.get(&(index, verdict)).cloned().unwrap_or_default();
        let approves = verdict == Verdict::Approve;
        let same = together
            .iter_mut()
            .find(|(others, merged)| *others == stated_by && merged.verdicts.approves_any() == approves);
        match same {
            Some((_, merged)) => {
                merged.verdicts.0[index] = verdict;
                merged.supporters.extend(class.supporters);
            }
            None => together.push((stated_by, class)),
        }
    }
    together.into_iter().map(|(_, class)| class).collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::testing::{electorate, operator_set};
    use ditto_protocol::quorum::QuorumRule;
    use proptest::prelude::*;

    fn support(stated: &[Vec<u8>]) -> Support {
        let mut support = Support::new();
        for (attester, bytes) in stated.iter().enumerate() {
            for (index, byte) in bytes.iter().enumerate().filter(|(_, byte)| **byte != 255) {
                let verdict = Verdict::from_byte(*byte).unwrap();
                support.entry((index, verdict)).or_default().insert(attester);
            }
        }
        support
    }

    fn split(stated: &[Vec<u8>], together: bool) -> Vec<(Vec<u8>, usize)> {
        let set = operator_set(&vec![1; stated.len()]);
        let tasks = stated[0].len();
        classes(&electorate(&set), tasks, &TaskSet::all(tasks), &support(stated), together)
            .into_iter()
            .map(|class| (class.verdicts.bytes(), class.supporters.len()))
            .collect()
    }

    #[test]
    fn neighbours_of_a_poisonous_task_stay_together() {
        let stated = [vec![0, 0, 0], vec![0, 3, 0], vec![0, 255, 0], vec![0, 0, 0]];
        assert_eq!(
            split(&stated, true),
            [(vec![0, 255, 0], 4)],
            "two of four approve the second task, and one rejects it"
        );
        assert_eq!(split(&stated, false), [(vec![0, 255, 255], 4), (vec![255, 255, 0], 4)]);
    }

    #[test]
    fn tasks_with_different_supporters_are_separated() {
        // Three of four approve each task, and no two tasks have the same three.
        let stated = [vec![0, 0, 3], vec![0, 3, 0], vec![3, 0, 0], vec![0, 0, 0]];
        let parts = split(&stated, true);
        assert_eq!(parts.len(), 3);
        assert!(parts.iter().all(|(_, supporters)| *supporters == 3));
    }

    #[test]
    fn a_third_rejects_for_one_reason_and_the_heavier_reason_wins() {
        let stated = [vec![4], vec![4], vec![4], vec![3], vec![3], vec![255], vec![255], vec![255]];
        assert_eq!(split(&stated, true), [(vec![4], 3)], "three of eight reject for the same reason");
        assert!(split(&[vec![4], vec![3], vec![255], vec![0]], true).is_empty(), "no reason has a third of the votes");
    }

    #[test]
    fn tasks_with_the_same_supporters_merge_but_rejections_and_approvals_do_not() {
        let stated = [vec![0, 0, 0, 3, 3], vec![0, 0, 0, 3, 3], vec![0, 0, 0, 3, 3], vec![0, 0, 3, 255, 255]];
        let (electorate, support) = (electorate(&operator_set(&[1; 4])), support(&stated));
        let alone = classes(&electorate, 5, &TaskSet::all(5), &support, false);
        assert_eq!(alone.len(), 5);
        let parts: Vec<_> = merge_alike(alone, &support).iter().map(|class| class.verdicts.bytes()).collect();
        assert_eq!(parts, [[0, 0, 255, 255, 255], [255, 255, 0, 255, 255], [255, 255, 255, 3, 3]]);
    }

    proptest! {
        #[test]
        fn merging_tasks_loses_no_signer(
            stated in (1usize..8, 1usize..10).prop_flat_map(|(attesters, tasks)| {
                let byte = prop_oneof![6 => Just(0u8), 1 => Just(3u8), 1 => Just(4u8), 1 => Just(255u8)];
                proptest::collection::vec(proptest::collection::vec(byte, tasks), attesters)
            }),
        ) {
            let (electorate, support) = (electorate(&operator_set(&vec![1; stated.len()])), support(&stated));
            let tasks = stated[0].len();
            let alone = classes(&electorate, tasks, &TaskSet::all(tasks), &support, false);
            let parts = merge_alike(alone.clone(), &support);
            let signs = |class: &TaskClass, voice: &[u8]| {
                class.verdicts.bytes().iter().zip(voice).all(|(asked, own)| *asked == 255 || asked == own)
            };
            for class in &alone {
                let decided = TaskSet::decided_by(&class.verdicts);
                let mut holders = parts.iter().filter(|part| TaskSet::decided_by(&part.verdicts).meets(&decided));
                let Some(part) = holders.next() else { panic!("a task is lost") };
                prop_assert!(holders.next().is_none(), "a task in two parts");
                prop_assert_eq!(part.verdicts.approves_any(), class.verdicts.approves_any());
                prop_assert!(stated.iter().all(|voice| signs(class, voice) == signs(part, voice)));
            }
        }

        #[test]
        fn every_task_with_a_quorum_is_in_one_class_and_every_class_has_its_quorum(
            stated in (1usize..8, 1usize..10).prop_flat_map(|(attesters, tasks)| {
                let byte = prop_oneof![6 => Just(0u8), 1 => Just(3u8), 1 => Just(4u8), 1 => Just(255u8)];
                proptest::collection::vec(proptest::collection::vec(byte, tasks), attesters)
            }),
            together: bool,
        ) {
            let (attesters, tasks) = (stated.len() as u128, stated[0].len());
            let rule = QuorumRule::default();
            let mut found = vec![255u8; tasks];
            for (verdicts, supporters) in split(&stated, together) {
                let behind = stated.iter().filter(|voice| voice.iter().zip(&verdicts).all(|(v, c)| *c == 255 || v == c));
                prop_assert_eq!(behind.count(), supporters);
                let decided = verdicts.iter().filter(|byte| **byte != 255).count();
                prop_assert!(decided > 0 && (together || decided == 1));
                let power = supporters as u128;
                let enough = if verdicts.contains(&0) { rule.approves(power, attesters) } else { rule.rejects(power, attesters) };
                prop_assert!(enough);
                for (index, byte) in verdicts.iter().enumerate().filter(|(_, byte)| **byte != 255) {
                    prop_assert_eq!(found[index], 255, "a task in two classes");
                    found[index] = *byte;
                }
            }
            for index in 0..tasks {
                let count = |byte: u8| stated.iter().filter(|voice| voice[index] == byte).count() as u128;
                let own = rule.approves(count(0), attesters) || [3, 4].iter().any(|r| rule.rejects(count(*r), attesters));
                prop_assert_eq!(own, found[index] != 255, "task {} with a quorum of its own is left out, or the other way", index);
            }
        }
    }
}
