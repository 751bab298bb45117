//! `ditto-operator journal …`: creates, checks and moves the signing journal. The operator must not be running.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context;
use clap::Subcommand;
use ditto_daemon::store::StoreIdentity;
use ditto_daemon::{owner, write_atomically_with};
use ditto_host::exposed::shown;
use ditto_host::{read_limited, read_limited_from, text};
use ditto_keys::keystore::FileError;
use ditto_protocol::clock::{Clock, Slot, SystemClock};

use super::leaving::other_chains;
use crate::config::{OperatorConfig, make_state_dir};
use crate::keyring::Keys;
use crate::slashing_protection::Journal;
use crate::slashing_protection::interchange::{self, Elsewhere, Exporting};

/// The largest export that is imported. It has room for 2,000 verdicts in each slot that a journal remembers.
const MAX_IMPORT_BYTES: u64 = 4 << 30;

/// Commands for the journal.
#[derive(Clone, Debug, Subcommand)]
pub enum JournalCommand {
    /// Create the journal, for a consensus key that signs nowhere else. It signs from the next slots on
    Init {
        /// First move the existing journal away, because it is lost or cannot be trusted
        #[arg(long)]
        replace: bool,
    },
    /// Check whether the journal can be used for signing
    Check,
    /// Print all signatures that the journal remembers, as JSON
    Export {
        /// Write to this file, which must not exist
        #[arg(long)]
        to: Option<PathBuf>,
        /// Retire this journal, because the key moves to another server: it never signs again
        #[arg(long)]
        retire: bool,
    },
    /// Merge an exported journal into this one. Signatures in either one stay binding
    Import {
        /// File to read; `-` for standard input
        from: PathBuf,
        /// Let a retired journal sign again with its own export, if the server that it moved to is lost or never
        /// started
        #[arg(long)]
        signs_nowhere_else: bool,
    },
}

/// Creates the journal in a state directory that never had one. It does not replace a lost or exported journal.
///
/// # Errors
/// When the directory cannot be written, or had a journal before.
pub fn init_if_new(config: &OperatorConfig) -> anyhow::Result<()> {
    let path = Journal::path(&config.state_dir);
    if !path.exists() {
        make_state_dir(config)?;
        let floor = Journal::init(&config.state_dir, &identity(config)?, current_slot(config))?;
        tracing::warn!(floor, "created {}: this consensus key must sign nowhere else", shown(&path));
    }
    Ok(())
}

fn identity(config: &OperatorConfig) -> anyhow::Result<StoreIdentity> {
    let key = Keys::consensus(config)?.public();
    Ok(Journal::identity(&config.network.name, config.network.target_chain, &key))
}

pub(super) fn current_slot(config: &OperatorConfig) -> Slot {
    config.network.schedule().slot_at_ms(SystemClock.now_ms()).unwrap_or_default()
}

/// Writes the journal to a file or standard output. The journal retires only after the export is on disk, or can be
/// exported again, so it is never lost in between.
fn export(exporting: &Exporting, to: Option<&Path>, retire: bool) -> anyhow::Result<()> {
    if let Some(to) = to {
        export_to_file(exporting, to, retire)?;
        println!("{} verdicts and {} proposals", exporting.verdicts, exporting.proposals);
        if !retire {
            println!("This journal goes on signing. If the key moves to another server, export it with --retire");
        }
        return Ok(());
    }
    // A reader of standard output may use the journal at once, so this one must have stopped signing by then.
    if retire {
        exporting.retire()?;
    }
    let mut out = std::io::stdout().lock();
    exporting.write(&mut out).and_then(|()| sync_stdout(&out)).with_context(|| {
        let again = "The journal is retired and has lost nothing: run `journal export` again";
        format!("the export to standard output is incomplete. {}", if retire { again } else { "Run it again" })
    })
}

/// Writes a new, private file. With `retire`, it gets its final name only after the journal has stopped signing.
fn export_to_file(exporting: &Exporting, to: &Path, retire: bool) -> Result<(), FileError> {
    if to.exists() {
        return Err(FileError::Exists(to.to_owned()));
    }
    let directory = owner::directory_of(to);
    let name = to.file_name().unwrap_or_default().to_string_lossy();
    let draft = directory.join(format!(".{name}.{}.new", std::process::id()));
    let install = |draft: &Path| {
        if retire {
            exporting.retire().map_err(std::io::Error::other)?;
        }
        std::fs::hard_link(draft, to)
    };
    let written = owner::create_dir_all(directory, 0o700)
        .and_then(|()| write_atomically_with(&draft, 0o600, |file| exporting.write(file), install));
    written.map_err(|cause| match cause.kind() {
        ErrorKind::AlreadyExists => FileError::Exists(to.to_owned()),
        _ => FileError::Write { path: to.to_owned(), cause },
    })
}

/// Reads an export from a file, or from standard input for `-`.
fn read_export(from: &Path) -> std::io::Result<String> {
    let bytes = if from.as_os_str() == "-" {
        read_limited_from(std::io::stdin(), MAX_IMPORT_BYTES)?
    } else {
        read_limited(from, MAX_IMPORT_BYTES)?
    };
    text::of(&bytes)
}

/// Syncs standard output if it is a file. Other outputs, such as pipes, cannot be synced.
fn sync_stdout(out: &std::io::StdoutLock<'_>) -> std::io::Result<()> {
    match rustix::fs::fsync(out) {
        Err(rustix::io::Errno::INVAL | rustix::io::Errno::NOTSUP | rustix::io::Errno::ROFS) | Ok(()) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Runs the command.
///
/// # Errors
/// Names the problem and the fix.
pub fn act(config: &OperatorConfig, what: &JournalCommand) -> anyhow::Result<()> {
    let identity = identity(config)?;
    let directory = &config.state_dir;
    let path = Journal::path(directory);
    let now = current_slot(config);
    match what {
        JournalCommand::Init { replace: false } => {
            make_state_dir(config)?;
            let floor = Journal::init(directory, &identity, now)?;
            println!("created {}; it signs from slot {floor} on", shown(&path));
        }
        JournalCommand::Init { replace: true } => {
            let seconds = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
            let (floor, moved) = Journal::replace(directory, &identity, now, seconds)?;
            for old in moved {
                println!("moved away: {}", shown(&old));
            }
            println!("created {}; it signs from slot {floor} on", shown(&path));
        }
        JournalCommand::Check => {
            // There is no endpoint here, so the clock's slot also stands for the latest block's.
            Journal::open(directory, &identity, &config.journal, now)?.update_time(now, now)?;
            println!("{} is good", shown(&path));
        }
        JournalCommand::Export { to, retire } => {
            let exporting = Exporting::open(directory, &identity)?;
            export(&exporting, to.as_deref(), *retire)?;
            if *retire {
                eprintln!("{}", other_chains(config));
            }
        }
        JournalCommand::Import { from, signs_nowhere_else } => {
            let text = read_export(from).with_context(|| format!("cannot read {}", shown(from)))?;
            let elsewhere = if *signs_nowhere_else { Elsewhere::Nobody } else { Elsewhere::Possible };
            let read = interchange::parse(&text)?;
            make_state_dir(config)?;
            let imported = interchange::import(directory, &identity, &read, elsewhere)?;
            println!(
                "{} verdicts and {} proposals brought in; slots before {} are not signed for",
                imported.verdicts, imported.proposals, imported.floor
            );
            let old = (read.verdicts.len() - imported.verdicts) + (read.proposals.len() - imported.proposals);
            if old > 0 {
                println!("{old} more are of earlier slots: nothing is signed for those again, so they are not needed");
            }
            println!(
                "The server that this comes from must never sign again: `journal export --retire` makes sure of it there"
            );
            if imported.sealed > 0 {
                println!(
                    "{} occurrences were approved differently in the two journals: no further verdict on them is signed",
                    imported.sealed
                );
            }
        }
    }
    Ok(())
}
