//! Starts child processes, each with a log, and ends them by their pids.
//!
//! The kernel kills a child when the devnet dies, so nothing is left behind even if the devnet is killed. This is
//! tied to the *thread* that starts the child: children must be started on the main thread.

use std::fs::File;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::Duration;

use anyhow::{Context, bail};
use rustix::process::{Pid, Signal, kill_process, nice, set_parent_process_death_signal};

/// Time for a child to end by itself.
const GRACE: Duration = Duration::from_secs(8);
/// Most bytes of a log that are shown when its process fails.
const TAIL: usize = 3_000;
/// The step of `nice` with which a thread gets a ninth of another's share.
const LOW: i32 = 10;

/// A running child.
#[derive(Debug)]
pub struct Process {
    name: String,
    child: Child,
    log: PathBuf,
    ended: bool,
    /// Its command line.
    program: PathBuf,
    args: Vec<String>,
}

impl Process {
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Whether it is still running.
    pub fn runs(&mut self) -> bool {
        if !self.ended {
            self.ended = !matches!(self.child.try_wait(), Ok(None));
        }
        !self.ended
    }

    fn signal(&mut self, signal: Signal) {
        // An ended child keeps its pid until it is reaped, so this cannot signal another process.
        if self.runs()
            && let Some(pid) = Pid::from_raw(self.child.id().cast_signed())
            && let Err(error) = kill_process(pid, signal)
        {
            tracing::debug!(name = self.name, %error, "could not signal");
        }
    }
}

/// All children of a run. Dropping it kills them.
#[derive(Debug, Default)]
pub struct Children {
    all: Vec<Process>,
    /// Children whose names begin like this have a low priority.
    low: Option<&'static str>,
}

impl Children {
    /// Lowers the priority of later children whose names have this prefix.
    pub fn give_way(&mut self, beginning: &'static str) {
        self.low = Some(beginning);
    }

    fn is_low(&self, name: &str) -> bool {
        self.low.is_some_and(|beginning| name.starts_with(beginning))
    }

    /// Starts a child whose output goes to `log`.
    ///
    /// # Errors
    /// When it cannot be started, naming the program.
    pub fn start(&mut self, name: &str, program: &Path, args: &[&str], log: &Path) -> anyhow::Result<()> {
        let output = File::create(log).with_context(|| format!("cannot write the log {}", log.display()))?;
        let child = spawn(name, program, args, output, self.is_low(name))?;
        let (log, program) = (log.to_owned(), program.to_owned());
        let args = args.iter().map(|arg| (*arg).to_owned()).collect();
        self.all.push(Process { name: name.to_owned(), child, log, ended: false, program, args });
        Ok(())
    }

    /// Restarts an ended child with the same command line; its log continues.
    ///
    /// # Errors
    /// When it was never started, is still running, or cannot be started.
    pub fn restart(&mut self, name: &str) -> anyhow::Result<()> {
        let is_low = self.is_low(name);
        let Some(process) = self.get(name) else { bail!("{name} was not started") };
        anyhow::ensure!(!process.runs(), "{name} still runs");
        let log = &process.log;
        let output = File::options().append(true).open(log);
        let output = output.with_context(|| format!("cannot append to the log {}", log.display()))?;
        let args: Vec<&str> = process.args.iter().map(String::as_str).collect();
        process.child = spawn(name, &process.program, &args, output, is_low)?;
        process.ended = false;
        Ok(())
    }

    /// Waits for the end of a killed child.
    pub fn reap(&mut self, name: &str) {
        if let Some(process) = self.get(name)
            && !process.ended
        {
            // A killed child ends immediately.
            process.ended = process.child.wait().is_ok();
        }
    }

    pub fn get(&mut self, name: &str) -> Option<&mut Process> {
        self.all.iter_mut().find(|process| process.name == name)
    }

    /// The pids and names of the running children.
    pub fn pids(&self) -> impl Iterator<Item = (u32, &str)> {
        self.all.iter().filter(|process| !process.ended).map(|process| (process.pid(), process.name.as_str()))
    }

    /// Kills a child immediately, like a power cut.
    pub fn kill(&mut self, name: &str) {
        if let Some(process) = self.get(name) {
            process.signal(Signal::KILL);
        }
    }

    /// Fails when one of these children has ended by itself.
    ///
    /// # Errors
    /// Names the child and shows the end of its log.
    pub fn all_run<'a>(&mut self, names: impl IntoIterator<Item = &'a str>) -> anyhow::Result<()> {
        for name in names {
            if let Some(process) = self.get(name)
                && !process.runs()
            {
                bail!("{name} has ended by itself.\n{}", self.tail(name));
            }
        }
        Ok(())
    }

    /// The end of a child's log.
    pub fn tail(&mut self, name: &str) -> String {
        let Some(process) = self.get(name) else { return format!("{name} was not started") };
        let path = process.log.display().to_string();
        let bytes = std::fs::read(&process.log).unwrap_or_default();
        let end = String::from_utf8_lossy(&bytes[bytes.len().saturating_sub(TAIL)..]).into_owned();
        format!("The end of {path}:\n{}", end.trim_end())
    }

    /// Ends all children: first the nodes, in parallel, then the chain, which was started first.
    pub async fn end(&mut self) {
        let first = self.all.len().min(1);
        let (chain, nodes) = self.all.split_at_mut(first);
        end(nodes).await;
        end(chain).await;
        self.all.clear();
    }
}

fn spawn(name: &str, program: &Path, args: &[&str], output: File, is_low: bool) -> anyhow::Result<Child> {
    let errors = output.try_clone().context("cannot share a log file")?;
    let mut command = crate::environment::command(program);
    // A separate process group: Ctrl-C in the terminal reaches only the devnet, which then ends its children in
    // order.
    command.args(args).stdin(Stdio::null()).stdout(output).stderr(errors).process_group(0);
    // SAFETY: between fork and exec only one system call is made, which neither allocates nor locks.
    unsafe { command.pre_exec(|| Ok(set_parent_process_death_signal(Some(Signal::KILL))?)) };
    if is_low {
        // SAFETY: as above, with two system calls.
        unsafe { command.pre_exec(|| Ok(nice(LOW).map(drop)?)) };
    }
    command.spawn().with_context(|| format!("cannot start {} ({name})", program.display()))
}

async fn end(processes: &mut [Process]) {
    for process in processes.iter_mut() {
        process.signal(Signal::TERM);
    }
    let deadline = tokio::time::Instant::now() + GRACE;
    while processes.iter_mut().any(Process::runs) && tokio::time::Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    for process in processes {
        if process.runs() {
            tracing::warn!(name = process.name, "did not end in time and is killed");
            process.signal(Signal::KILL);
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        if !self.ended {
            // Reaps it; a killed child ends immediately.
            self.child.wait().ok();
        }
    }
}
