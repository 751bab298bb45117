//! `--measure-workers`: how the processor time for idle scripts divides between one operator and its workers.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use ditto_protocol::clock::{SlotClock, SystemClock};

use crate::observe::time::{CpuSnapshot, Time};
use crate::options::Options;
use crate::process::Children;
use crate::{anvil, directory, nodes, setup};

const WORKERS: [usize; 4] = [1, 2, 4, 8];
/// The targets: the most that a worker may have of its even share, and the operator of the total.
const MOST_OF_EVEN: f64 = 1.25;
const MOST_OF_TOTAL: f64 = 0.1;
/// Workers keep up if they answer this part of the scripts. The operator always runs a few itself.
const ANSWERED_PERCENT: u64 = 98;
/// Most slots until new workers keep up.
const WARM_UP_SLOTS: u32 = 12;
/// Samples are taken at this part of a slot, in thousandths, between the work for two slots.
const SAMPLE_PERMILLE: u64 = 950;

/// Prints a row for each number of workers, and returns whether all meet the targets.
///
/// # Errors
/// When the network cannot be started, or the workers do not keep up.
pub async fn show(options: &Options, scripts: u64) -> anyhow::Result<bool> {
    let (dir, keep_dir) = directory::prepare(options)?;
    let mut children = Children::default();
    let met = measure(options, scripts, &dir, &mut children).await;
    children.end().await;
    let met = met.with_context(|| format!("configurations and logs are in {}", dir.display()))?;
    if !keep_dir {
        std::fs::remove_dir_all(&dir)?;
    }
    Ok(met)
}

async fn measure(options: &Options, scripts: u64, dir: &Path, children: &mut Children) -> anyhow::Result<bool> {
    let chain = anvil::start(children, options.anvil.as_deref(), dir).await?;
    chain.set_block_gas(options.block_gas).await?;
    let mut table = super::broker(children, dir, "broker")?;
    // All workers share this machine's processors.
    table.insert("deadline_percent".into(), 75.into());
    let options = Options { operators: 1, workers: vec![table], log: "info".into(), ..options.clone() };
    let mut network = setup::prepare(chain, &options).await?;
    super::publish(&mut network, scripts, |_| None).await?;
    let nodes = nodes::start(children, &options, dir, &network, None)?;
    let (operator, clock) = (&nodes.operators[0], SlotClock::new(network.config.schedule(), Arc::new(SystemClock)));
    let idle_after = async |slot: u64| {
        tokio::time::sleep(clock.until(slot, options.slot_seconds * SAMPLE_PERMILLE)).await;
        super::runs(operator, "idle").await
    };
    println!(
        "| Workers | Runs per slot | Workers, µs per run | Busiest ÷ even share | Operator, µs per run | Operator's part | Broker, µs per run |"
    );
    let (mut names, mut met) = (Vec::new(), true);
    for count in WORKERS {
        for number in names.len()..count {
            names.push(super::start(children, &options, dir, &format!("worker-{number}"), operator, &[])?.name);
        }
        nodes::ready(children, &nodes, Duration::from_secs(options.ready_seconds)).await?;
        let mut slot = clock.current().unwrap_or_default();
        let mut before = idle_after(slot).await;
        for waited in 0.. {
            slot += 1;
            ensure!(waited < WARM_UP_SLOTS, "{count} workers do not keep up: raise --slot-seconds");
            let have_joined =
                super::page(operator, "/metrics").await.contains(&format!("ditto_workers_available {count}\n"));
            let earlier = std::mem::replace(&mut before, idle_after(slot).await);
            if have_joined && before.saturating_sub(earlier) * 100 >= scripts * ANSWERED_PERCENT {
                break;
            }
        }
        let began = CpuSnapshot::now(children);
        let runs = idle_after(slot + options.slots).await.saturating_sub(before);
        let seconds = Time::since(&began, children).by_process;
        let per_run = |name: &str| seconds.get(name).copied().unwrap_or_default() * 1e6 / runs as f64;
        let each = || names.iter().map(|name| per_run(name));
        let (all, own, broker) = (each().sum::<f64>(), per_run(&operator.name), per_run("broker"));
        let (busiest, part) = (each().fold(0.0, f64::max) * count as f64 / all, own / (own + all));
        println!(
            "| {count} | {} | {all:.0} | {busiest:.2} | {own:.1} | {:.1}% | {broker:.1} |",
            runs / options.slots,
            part * 100.0
        );
        met &= busiest <= MOST_OF_EVEN && part <= MOST_OF_TOTAL;
    }
    Ok(met)
}
