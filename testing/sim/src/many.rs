//! Runs many seeds, each in its own process, so that no run affects the next, and a run that hangs can be killed.

use std::collections::BTreeMap;
use std::io::Read;
use std::ops::Range;
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

/// The longest time for a seed, even on a slow machine.
const LONGEST: Duration = Duration::from_secs(120);
/// Pause between two checks for ended processes.
const POLL: Duration = Duration::from_millis(5);

struct Running {
    seed: u64,
    child: Child,
    since: Instant,
}

/// Runs the seeds with these further arguments, and prints the results.
///
/// # Errors
/// When a process cannot be started.
pub fn run(seeds: Range<u64>, jobs: usize, twice: u64, arguments: &[String]) -> anyhow::Result<ExitCode> {
    let (began, program) = (Instant::now(), std::env::current_exe()?);
    let again = seeds.start..seeds.start.saturating_add(twice).min(seeds.end);
    let mut waiting = seeds.clone().chain(again.clone());
    let (mut running, mut digests, mut failed) = (Vec::<Running>::new(), BTreeMap::<u64, String>::new(), Vec::new());
    let (mut executed, mut more) = (0u64, true);
    while more || !running.is_empty() {
        while more && running.len() < jobs.max(1) {
            let Some(seed) = waiting.next() else {
                more = false;
                break;
            };
            let child = Command::new(&program)
                .args(["--seed", &seed.to_string()])
                .args(arguments)
                .stdout(Stdio::piped())
                .stderr(Stdio::inherit())
                .spawn()?;
            running.push(Running { seed, child, since: Instant::now() });
        }
        let ended = running.extract_if(.., |one| {
            let over = one.since.elapsed() > LONGEST;
            if over {
                // The process may have ended already.
                one.child.kill().ok();
            }
            over || !matches!(one.child.try_wait(), Ok(None))
        });
        let ended: Vec<Running> = ended.collect();
        if ended.is_empty() {
            std::thread::sleep(POLL);
        }
        for Running { seed, mut child, .. } in ended {
            let mut text = String::new();
            if let Some(mut output) = child.stdout.take() {
                output.read_to_string(&mut text)?;
            }
            let well = child.wait()?.success();
            let last = text.lines().last().unwrap_or_default().to_owned();
            executed += last.split(' ').nth(2).and_then(|count| count.parse::<u64>().ok()).unwrap_or_default();
            let before = digests.insert(seed, last.clone());
            let differs = before.is_some_and(|before| before != last);
            if differs {
                println!("seed {seed} gave two different runs");
            }
            if !well || differs {
                println!(
                    "{}\n  replay it: {} --seed {seed} --log {}",
                    text.trim_end(),
                    program.display(),
                    arguments.join(" ")
                );
                failed.push(seed);
            }
        }
    }
    if let Some(first) = failed.iter().min() {
        println!("seed {first}, shrunk:\n{}", crate::shrink::shrink(&crate::plan::Setting::of(*first), arguments)?);
    }
    let seconds = began.elapsed().as_secs_f64();
    println!(
        "{} seeds in {seconds:.0} s: {executed} operations executed, {} seeds compared with a second run, {} failed",
        digests.len(),
        again.end - again.start,
        failed.len()
    );
    Ok(if failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
