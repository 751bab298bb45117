//! Runs many seeds, each in its own process, so that no run affects the next, and a run that hangs can be killed.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use crate::plan::Setting;

/// The most processor time for a seed, even on a slow machine. It ends a seed that loops.
const PROCESSOR_SECONDS: libc::rlim_t = 120;
/// Ends a seed that is deadlocked. On a busy machine, a seed can wait minutes for the processor.
const LONGEST: Duration = Duration::from_secs(1_200);
/// Pause between two checks for ended processes.
const POLL: Duration = Duration::from_millis(5);

struct Running {
    seed: u64,
    child: Child,
    since: Instant,
}

fn start(program: &Path, seed: u64) -> io::Result<Child> {
    let mut command = Command::new(program);
    command.args(["--seed", &seed.to_string()]).stdout(Stdio::piped()).stderr(Stdio::inherit());
    // SAFETY: between `fork` and `exec`, the function only makes a system call.
    unsafe { command.pre_exec(limit_processor_time) };
    command.spawn()
}

fn limit_processor_time() -> io::Result<()> {
    let limit = libc::rlimit { rlim_cur: PROCESSOR_SECONDS, rlim_max: PROCESSOR_SECONDS };
    // SAFETY: the pointer refers to a value that outlives the call.
    if unsafe { libc::setrlimit(libc::RLIMIT_CPU, &limit) } == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

/// Runs the seeds, and prints the results.
///
/// # Errors
/// When a process cannot be started.
pub fn run(seeds: Range<u64>, jobs: usize, twice: u64) -> anyhow::Result<ExitCode> {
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
            let child = start(&program, seed)?;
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
                println!("{}\n  replay it: {} --seed {seed} --log", text.trim_end(), program.display());
                failed.push(seed);
            }
        }
    }
    if let Some(first) = failed.iter().min() {
        let story = crate::shrink::shrink(&Setting::of(*first), ["--seed", &first.to_string()])?;
        println!("seed {first}, shrunk:\n{story}");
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
