//! `ditto-sim`: a whole network in one thread, from one seed.
//!
//! Operators and aggregator run the product's own pipelines and stores. Everything around them is simulated: the
//! network ([`net`]), the chains ([`chain`]), the sandbox ([`scripts`]) and the operating system ([`os`]).
//! The seed determines all faults ([`plan`]), the authors' actions ([`story`], [`jobs`]) and everything else, so equal
//! seeds give equal runs. [`invariants`] checks the protocol, and [`verdict`] compares the executions with the reference
//! model.
//!
//! ```text
//! ditto-sim --seeds 200            runs the seeds 1 to 200, each in its own process
//! ditto-sim --seed 17 --log        replays one seed and prints its events; RUST_LOG adds the nodes' logs
//! ditto-sim --seed 17 --shrink     prints the shortest story in which that seed still fails
//! ditto-sim --case 193             runs one of the fixed networks in cases/
//! ```

mod age;
mod aggregator;
mod authors;
mod burst;
mod cases;
mod chain;
mod courier;
mod editions;
mod endpoint;
mod executions;
mod fixture;
mod full_chain;
mod invariants;
mod jobs;
mod liar;
mod link;
mod load;
mod machine;
mod many;
mod net;
mod operator;
mod os;
mod plan;
mod prices;
mod random;
mod round_trips;
mod run;
mod scripts;
mod sessions;
mod shrink;
mod story;
mod suspensions;
mod verdict;
mod workflows;
mod world;

use std::fmt;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::builder::PossibleValuesParser;
use clap::{ArgGroup, Parser};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

/// The operator's allocator, which is faster than that of libc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs simulated networks and checks the invariants.
#[derive(Parser)]
#[command(group(ArgGroup::new("network").args(["seed", "case"])))]
struct Options {
    /// Run this one seed.
    #[arg(long, conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Run this fixed network.
    #[arg(long, value_parser = PossibleValuesParser::new(cases::names()))]
    #[arg(conflicts_with_all = ["seeds", "overload", "full_chain", "workflows", "scenario", "burst", "count_round_trips"])]
    case: Option<String>,
    /// The number of seeds to run.
    #[arg(long, default_value_t = 1)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    from: u64,
    /// The number of seeds that run at the same time.
    #[arg(long, default_value_t = std::thread::available_parallelism().map_or(1, usize::from))]
    jobs: usize,
    /// Run this many seeds twice, and compare the runs.
    #[arg(long, default_value_t = 5)]
    twice: u64,
    /// Run the seed's network without faults, with this many workflows, on machines of a limited capacity.
    #[arg(long, requires = "seed")]
    workflows: Option<u64>,
    /// With `--workflows`, one of the machines is this many times slower than the others.
    #[arg(long, requires = "workflows", default_value_t = 1)]
    slower: u64,
    /// With `--workflows`, all operators ask the same chain node, as in the devnet.
    #[arg(long, requires = "workflows")]
    one_node: bool,
    /// With `--workflows`, the seconds between a slot's pin and its start. With 1, operators cannot work ahead.
    #[arg(long, requires = "workflows", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=4))]
    pin_lag: u64,
    /// With `--workflows`, the round trip to the endpoints, in milliseconds.
    #[arg(long, requires = "workflows", default_value_t = 0)]
    round_trip: u64,
    /// Compare such networks with increasing numbers of workflows.
    #[arg(long, conflicts_with_all = ["seed", "seeds"])]
    overload: bool,
    /// Run the seed's network without faults, on a chain that includes less than is due.
    #[arg(long, requires = "seed", conflicts_with = "workflows")]
    scenario: Option<plan::Scenario>,
    /// Run and compare all such scenarios.
    #[arg(long, conflicts_with_all = ["seed", "seeds", "overload"])]
    full_chain: bool,
    /// Wake this many stop-losses at once, behind remote endpoints, and print how many slots they took.
    ///
    /// `by_slot` counts the sales by the slot of their proposal, and `by_inclusion` by that of their block. The total of
    /// executed operations includes those of a list that runs beside them.
    #[arg(long, requires = "seed", conflicts_with_all = ["workflows", "scenario", "count_round_trips", "shrink"])]
    burst: Option<u64>,
    /// With `--burst`, what wakes them.
    #[arg(long, requires = "burst", default_value = "condition")]
    trigger: plan::Trigger,
    /// The same as `--trigger event`.
    #[arg(long, requires = "burst", conflicts_with = "trigger")]
    by_event: bool,
    /// With `--burst`, make them due again in each of this many slots.
    #[arg(long, requires = "burst")]
    steady: Option<u64>,
    /// With `--burst`, the number of equal operators.
    #[arg(long, requires = "burst", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=8))]
    operators: u8,
    /// With `--burst`, the runs that each operator makes in a slot, such as 20,60,60,0. With 0, it is down.
    #[arg(long, requires = "burst", conflicts_with = "operators", value_delimiter = ',', num_args = 1..=8)]
    speeds: Vec<u64>,
    /// With `--speeds`, the time of a check of triggers, in percent of that of a run.
    #[arg(long, requires = "speeds", default_value_t = 1)]
    check_percent: u64,
    /// With `--speeds`, the last operator reports that it can check this many runs in each slot.
    #[arg(long, requires = "speeds")]
    false_report: Option<u32>,
    /// With `--burst`, the length of a slot. From 12 on, it has one block.
    #[arg(long, requires = "burst", default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=60))]
    slot_seconds: u64,
    /// With `--burst`, the slots for which operations are valid.
    #[arg(long, requires = "burst", default_value_t = plan::VALIDITY_SLOTS)]
    validity: u64,
    /// With `--burst`, the requests per second that each node's provider allows.
    #[arg(long, requires = "burst", value_parser = clap::value_parser!(u32).range(1..))]
    rate: Option<u32>,
    /// With `--burst`, let the sequencer skip transactions above this many compressed bytes, and add a call of 8 KiB.
    #[arg(long, requires = "burst")]
    data_limit: Option<usize>,
    /// With `--burst`, add this many milliseconds to the first operator's round trips. `--rate` then limits it alone.
    #[arg(long, requires = "burst")]
    first_remote: Option<u64>,
    /// Run one workflow behind remote endpoints, and print the consecutive round trips that each of its batches took.
    #[arg(long, requires = "seed", conflicts_with_all = ["workflows", "scenario", "shrink"])]
    count_round_trips: Option<round_trips::Cause>,
    /// Let operators accept answers without the proof of their block, to see what that proof prevents.
    #[arg(long, requires = "network", conflicts_with = "shrink")]
    unproved_state: bool,
    /// Print the events of the seed.
    #[arg(long, requires = "network")]
    log: bool,
    /// Leave out as many of the seed's faults and steps as possible while it still fails, and print the rest.
    #[arg(long, requires = "network", conflicts_with_all = ["log", "omit", "workflows", "scenario"])]
    shrink: bool,
    /// Leave out the seed's faults and steps with these numbers, as `--shrink` prints them.
    #[arg(long, requires = "network", value_delimiter = ',')]
    omit: Vec<usize>,
}

impl Options {
    /// The network of this seed that the options ask for.
    fn setting(&self, seed: u64) -> plan::Setting {
        if let Some(workflows) = self.workflows {
            return plan::Setting {
                one_node: self.one_node,
                pin_lag: self.pin_lag,
                distance: link::Distance { round_trip_ms: self.round_trip, late_blocks: 0 },
                ..load::setting(seed, workflows, self.slower)
            };
        }
        match (self.scenario, self.count_round_trips, self.burst) {
            (Some(scenario), ..) => scenario.setting(seed),
            (_, Some(cause), _) => cause.setting(seed),
            (.., Some(stop_losses)) => self.burst(seed, stop_losses),
            (None, None, None) => plan::Setting::of(seed),
        }
    }

    fn burst(&self, seed: u64, stop_losses: u64) -> plan::Setting {
        let network = plan::Setting {
            operators: self.speeds.len().max(self.operators.into()),
            speeds: self.speeds.clone(),
            liars: Vec::from_iter(self.false_report.map(|runs| (self.speeds.len(), liar::Lie::Reporting(runs)))),
            check_percent: self.check_percent,
            validity_slots: self.validity,
            remote_operator: self.first_remote.map(|round_trip_ms| (1, round_trip_ms)),
            ..plan::Setting::calm(seed)
        };
        let burst = plan::Burst {
            stop_losses,
            trigger: if self.by_event { plan::Trigger::Event } else { self.trigger },
            steady_slots: self.steady,
            slot_seconds: self.slot_seconds,
            rate: self.rate,
            data_limit: self.data_limit,
        };
        burst.setting(network)
    }
}

/// Writes the simulated time and the node before each line of a node's log.
struct SimTimer;

impl FormatTime for SimTimer {
    fn format_time(&self, writer: &mut Writer<'_>) -> fmt::Result {
        write!(writer, "{:>12.6} [{}]", os::now() as f64 / 1e9, os::node())
    }
}

fn main() -> anyhow::Result<ExitCode> {
    let options = Options::parse();
    if options.overload {
        return load::compare(options.from);
    }
    if options.full_chain {
        return full_chain::compare(options.from);
    }
    let (setting, flag, name) = match (&options.case, options.seed) {
        (Some(name), _) => (cases::load(name)?, "--case", name.clone()),
        (None, Some(seed)) => (options.setting(seed), "--seed", seed.to_string()),
        (None, None) => return many::run(options.from..options.from + options.seeds, options.jobs, options.twice),
    };
    if options.shrink {
        let story = shrink::shrink(&setting, [flag, &name])?;
        println!("{story}");
        return Ok(ExitCode::from(u8::from(shrink::kind_of(&story).is_some())));
    }
    // Not in the simulation's thread, where its hash tables would change the order of all later ones.
    if options.log {
        tracing_subscriber::fmt()
            .with_ansi(false)
            .with_timer(SimTimer)
            .with_env_filter(EnvFilter::from_default_env())
            .init();
    }
    let setting = plan::Setting { unproved_state: options.unproved_state, ..setting.without(&options.omit) };
    os::seed(setting.seed);
    ditto_daemon::threads::do_without();
    // Hash tables are ordered by random numbers that each thread draws at its start, so the whole simulation runs
    // in a new thread.
    let running = std::thread::Builder::new().stack_size(64 << 20).spawn(move || one(&setting, &options))?;
    running.join().map_err(|_| anyhow::anyhow!("the simulation panicked"))?
}

fn one(setting: &plan::Setting, options: &Options) -> anyhow::Result<ExitCode> {
    // The product's parallel work also runs in this thread.
    rayon::ThreadPoolBuilder::new().num_threads(1).use_current_thread().build_global()?;
    let (seed, log) = (setting.seed, options.log);
    if log {
        println!("{setting:?}");
    }
    let directory = scratch(seed);
    let report = run::run(setting, &directory, log);
    // The directory is in memory, and only this process uses it.
    std::fs::remove_dir_all(&directory).ok();
    let report = report?;
    if !report.broken.is_empty() {
        println!("{}", setting.tell());
    }
    for execution in &report.executions {
        println!("{:>7}   s  {}", execution.time - os::BEGINNING, executions::describe(execution));
    }
    for what in &report.broken {
        println!("  BROKEN: {what}");
    }
    if options.workflows.is_some() {
        println!("carried {:.1} {} {:?}", report.throughput.rate(), report.throughput.served, report.throughput.slots);
    }
    if setting.counts_round_trips {
        let counts: Vec<u64> = report.submissions.iter().copied().map(round_trips::count).collect();
        println!("round trips: {counts:?}");
    }
    println!("seed {seed}: {} executed, {:016x}", report.executed, report.digest);
    Ok(if report.broken.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The directory for a run's stores: in memory if possible.
fn scratch(seed: u64) -> PathBuf {
    let memory = PathBuf::from("/dev/shm");
    let directory = if memory.is_dir() { memory } else { std::env::temp_dir() };
    directory.join(format!("ditto-sim-{}-{seed}", std::process::id()))
}
