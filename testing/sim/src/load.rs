//! Overload: the same network with increasingly more workflows than its machines can sustain.
//!
//! Executions per slot must not fall when more is due, and no workflow may starve.

use std::collections::BTreeSet;
use std::process::{Command, ExitCode, Output};

use rayon::prelude::*;

use crate::chain::Executed;
use crate::plan::Setting;
use crate::workflows;

/// The workflows of each run, how many times slower the fourth machine is, and the pin lag in seconds. The first number
/// is about twice the machines' capacity. With the longer lag operators work ahead, and a workflow can execute only in
/// every third slot.
const RUNS: [(u64, u64, u64); 7] =
    [(240, 1, 1), (600, 1, 1), (1_200, 1, 1), (600, 8, 1), (400, 1, 3), (1_200, 1, 3), (2_400, 1, 3)];
/// Warm-up slots before the count begins.
const FIRST: u64 = 4;
/// The least share of the best rate that every network must reach, in percent; and with a slow machine, because the
/// next performer proposes later when the slow one is elected.
const LEAST_PERCENT: f64 = 90.0;
const LEAST_PERCENT_SLOW: f64 = 80.0;

/// The result of a run under load.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Throughput {
    /// Successful operations, by slot.
    pub slots: Vec<usize>,
    /// The workflows that succeeded at least once.
    pub served: usize,
}

impl Throughput {
    /// Counts the successful operations in the slots from `first` on.
    #[must_use]
    pub fn of(executed: &[Executed], first: u64, slots: u64) -> Self {
        let counted = first + FIRST..first + slots;
        let well = || executed.iter().filter(|executed| executed.success && counted.contains(&executed.slot));
        let in_slot = |slot| well().filter(|executed| executed.slot == slot).count();
        let served: BTreeSet<u64> = well().map(Executed::workflow).collect();
        Self { slots: counted.clone().map(in_slot).collect(), served: served.len() }
    }

    /// Successful operations per slot.
    #[must_use]
    pub fn rate(&self) -> f64 {
        self.slots.iter().sum::<usize>() as f64 / self.slots.len().max(1) as f64
    }
}

/// Runs all networks, each in its own process, and compares them.
///
/// # Errors
/// When a process cannot be started.
pub fn compare(seed: u64) -> anyhow::Result<ExitCode> {
    let program = std::env::current_exe()?;
    let run = |(workflows, slower, lag): &(u64, u64, u64)| {
        let [seed, workflows, slower, lag] = [seed, *workflows, *slower, *lag].map(|number| number.to_string());
        Command::new(&program)
            .args(["--seed", &seed, "--workflows", &workflows, "--slower", &slower, "--pin-lag", &lag])
            .output()
    };
    let runs: Vec<Output> = RUNS.par_iter().map(run).collect::<Result<_, _>>()?;
    let outputs: Vec<String> = runs.iter().map(|run| String::from_utf8_lossy(&run.stdout).into_owned()).collect();
    let throughput: Vec<(f64, u64)> = outputs.iter().map(|outputs| numbers(outputs).unwrap_or_default()).collect();
    // Operators that cannot work ahead are not measured against those that can.
    let best = |lag: u64| {
        let rates = RUNS.iter().zip(&throughput).filter(|((_, _, other), _)| *other <= lag);
        rates.map(|(_, (rate, _))| *rate).fold(0.0, f64::max)
    };
    let mut well = best(1) > 0.0;
    println!("workflows  machines  pin lag  due in a slot  done in a slot  served");
    for (((workflows, slower, lag), (rate, served)), (run, outputs)) in
        RUNS.iter().zip(&throughput).zip(runs.iter().zip(outputs))
    {
        let machines = if *slower == 1 { "equal".to_owned() } else { format!("one 1/{slower}") };
        println!("{workflows:>9} {machines:>9} {lag:>6} s {:>14.0} {rate:>15.1} {served:>7}", due(*workflows));
        let least = if *slower == 1 { LEAST_PERCENT } else { LEAST_PERCENT_SLOW };
        if !run.status.success() || rate * 100.0 < best(*lag) * least {
            well = false;
            println!("less than {least} % of the best, or broken:\n{outputs}{}", String::from_utf8_lossy(&run.stderr));
        }
    }
    Ok(if well { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The rate and the number of served workflows that a run prints.
fn numbers(output: &str) -> Option<(f64, u64)> {
    let mut numbers = output.lines().find_map(|line| line.strip_prefix("carried "))?.split(' ');
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

/// How many workflows are due in a slot on average.
fn due(workflows: u64) -> f64 {
    (1..=workflows).map(|id| 1.0 / workflows::every(id) as f64).sum()
}

/// The settings of a run under load: no faults, and machines with a limited capacity.
#[must_use]
pub fn setting(seed: u64, workflows: u64, slower: u64) -> Setting {
    Setting { workflows, slots: 22, slower: vec![1, 1, 1, slower], ..Setting::calm(seed) }
}
