//! Measures where the time goes: CPU time of the processes, according to the kernel, and time at the nodes' stages,
//! according to their metrics.

use std::collections::{BTreeMap, HashMap};
use std::iter::successors;
use std::time::Instant;

use serde::Serialize;

use super::scrape::Scraper;
use crate::nodes::Nodes;
use crate::process::Children;

/// The time of a run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Time {
    /// Available CPU seconds of all processors during the counted slots.
    pub processor_seconds: f64,
    /// CPU seconds by process, including its child processes: an operator's sandbox has many.
    pub by_process: BTreeMap<String, f64>,
    /// The work of the nodes' stages since the start, summed by stage name.
    pub by_stage: BTreeMap<String, StageTime>,
}

/// The work of a stage.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct StageTime {
    /// Handled items.
    pub items: f64,
    /// Total seconds that they waited.
    pub waited_seconds: f64,
    /// Total seconds that handling them took, including waits for others.
    pub served_seconds: f64,
}

impl Time {
    /// The time since `began`.
    #[must_use]
    pub fn since(began: &CpuSnapshot, children: &Children) -> Self {
        let (now, processors) =
            (CpuSnapshot::now(children), std::thread::available_parallelism().map_or(1, usize::from));
        let spent = |(name, used): (String, f64)| {
            // A process that was killed in between started again at zero.
            let before = began.used.get(&name).copied().filter(|before| *before <= used).unwrap_or_default();
            (name, used - before)
        };
        Self {
            processor_seconds: (now.at - began.at).as_secs_f64() * processors as f64,
            by_process: now.used.into_iter().map(spent).collect(),
            by_stage: BTreeMap::new(),
        }
    }

    /// The part of the processors' time that all processes used.
    #[must_use]
    pub fn busy(&self) -> f64 {
        self.by_process.values().sum::<f64>() / self.processor_seconds.max(f64::MIN_POSITIVE)
    }

    /// Adds the times of the nodes' stages.
    #[must_use]
    pub fn with_stages(mut self, scraper: &Scraper, nodes: &Nodes) -> Self {
        for heard in nodes.all().filter_map(|node| scraper.of(&node.name)) {
            let mut add = |metric: &str, to: fn(&mut StageTime) -> &mut f64| {
                for (stage, sum) in heard.metrics.sums(metric, "stage") {
                    *to(self.by_stage.entry(stage).or_default()) += sum;
                }
            };
            add("ditto_stage_service_seconds_count", |stage| &mut stage.items);
            add("ditto_stage_wait_seconds_sum", |stage| &mut stage.waited_seconds);
            add("ditto_stage_service_seconds_sum", |stage| &mut stage.served_seconds);
        }
        self
    }
}

/// CPU time used by the devnet's processes up to a moment.
#[derive(Clone, Debug)]
pub struct CpuSnapshot {
    at: Instant,
    used: BTreeMap<String, f64>,
}

impl CpuSnapshot {
    /// Measures it now.
    #[must_use]
    pub fn now(children: &Children) -> Self {
        let mut all = HashMap::new();
        for entry in std::fs::read_dir("/proc").into_iter().flatten().flatten() {
            let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse().ok()) else { continue };
            // The parent's counters include processes that have ended.
            let text = std::fs::read_to_string(entry.path().join("stat")).unwrap_or_default();
            all.extend(ProcessStat::read(&text).map(|used| (pid, used)));
        }
        Self { at: Instant::now(), used: by_root(&all, &children.pids().collect()) }
    }
}

/// The kernel's data of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ProcessStat {
    parent: u32,
    /// Hundredths of a second: its own, plus those of its ended children.
    ticks: u64,
}

impl ProcessStat {
    fn read(stat: &str) -> Option<Self> {
        // The second field is the program's name, which may contain spaces. The fourth is the parent, and 14 to 17
        // are times.
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        let ticks = fields.get(11..15)?.iter().map(|field| field.parse::<u64>().ok()).sum::<Option<u64>>()?;
        Some(Self { parent: fields.get(1)?.parse().ok()?, ticks })
    }
}

/// Our processes have fewer ancestors. The limit guards against cycles, when processes start and end during the
/// read.
const ANCESTORS: usize = 32;

/// CPU seconds of these processes, each including its descendants.
fn by_root(all: &HashMap<u32, ProcessStat>, roots: &HashMap<u32, &str>) -> BTreeMap<String, f64> {
    let mut sums: BTreeMap<&str, u64> = roots.values().map(|name| (*name, 0)).collect();
    for (pid, used) in all {
        let mut line = successors(Some(*pid), |pid| all.get(pid).map(|used| used.parent)).take(ANCESTORS);
        if let Some(name) = line.find_map(|pid| roots.get(&pid)) {
            *sums.entry(name).or_default() += used.ticks;
        }
    }
    sums.into_iter().map(|(name, ticks)| (name.to_owned(), ticks as f64 / 100.0)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cpu_time_includes_descendants() {
        let stat = "42 (a) b (c) S 7 2 3 4 5 6 7 8 9 10 100 20 3 1 0 0";
        assert_eq!(ProcessStat::read(stat), Some(ProcessStat { parent: 7, ticks: 124 }));
        assert_eq!(ProcessStat::read("42 (cut"), None);
        let of = |parent, ticks| ProcessStat { parent, ticks };
        let all = HashMap::from([
            (1, of(0, 900)),
            (7, of(1, 50)),
            (42, of(7, 124)),
            (43, of(42, 26)),
            (8, of(1, 5)),
            (50, of(51, 1)),
            (51, of(50, 1)),
        ]);
        let used = by_root(&all, &HashMap::from([(7, "operator-0"), (9, "gone")]));
        assert_eq!(used, BTreeMap::from([("gone".to_owned(), 0.0), ("operator-0".to_owned(), 2.0)]));
    }
}
