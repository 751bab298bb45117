//! `workflow import`: converts Ditto workflow documents into normal workflows.
//!
//! Each job becomes a directory with a `workflow.toml` that declares its calls, so that it can be read, changed,
//! checked, run and published. The written workflow is opened again and must give the same bytes as the document.

mod destination;
mod endpoint;
mod fee_cap;
mod payroll;
mod resolver;
mod table;
mod upkeep;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use alloy::primitives::{Address, B256};
use anyhow::{Context, bail};
use clap::{Args, Subcommand};
use ditto_config::address::parse_address;
use ditto_host::counted;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};
use serde::Serialize;
use serde_json::Value;

use self::destination::{Destination, directory_in};
use crate::chain::run_report::{self, CallReport};
use crate::commands::scaffold::{self, Network};
use crate::model::decoder::Decoder;
use crate::model::document::{self, Import, ImportError, ImportedJob, MAX_DOCUMENT, Options};
use crate::model::project::{MANIFEST, Project};
use crate::model::units::bytes;
use crate::model::{describe, publication};
use crate::system::{self, PROGRAM, println};

/// Maximum number of documents in one directory.
const MAX_DOCUMENTS: usize = 1_000;
/// Maximum number of characters of a job's id in its directory's name.
const MAX_NAME: usize = 64;
/// Columns before the text of an entry.
const INDENT: usize = 12;

#[derive(Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true, disable_help_subcommand = true)]
pub(crate) struct ImportOptions {
    #[command(subcommand)]
    importer: Option<Importer>,
    /// Ditto workflow document (JSON), or a directory with such files; or the word `upkeep`, and a contract's address
    #[arg(required = true)]
    pub from: Option<PathBuf>,
    /// With `upkeep`: the contract that has `checkUpkeep` and `performUpkeep`
    #[arg(value_name = "ADDRESS", value_parser = parse_address)]
    pub contract: Option<Address>,
    #[command(flatten)]
    pub upkeep: upkeep::UpkeepFlags,
    /// Directory for the workflows, each in a directory of its own
    #[arg(long, default_value = ".")]
    pub out: PathBuf,
    /// Copy the network's slots and chains from this file, an operator's or aggregator's configuration, and import
    /// the jobs of its target chain. Without it, every job is imported for its own chain
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
    /// Smart account that the workflows act for
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    /// Print the imported content as JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Subcommand)]
enum Importer {
    /// Create a workflow that pays the addresses and amounts in a CSV file on a schedule
    Payroll {
        #[command(flatten)]
        flags: payroll::PayrollFlags,
        #[command(flatten)]
        destination: Destination,
    },
    /// Create a workflow that replaces a Gelato task, for its unchanged resolver
    Resolver {
        #[command(flatten)]
        flags: resolver::ResolverFlags,
        #[command(flatten)]
        destination: Destination,
    },
}

/// A document and its result.
#[derive(Debug, Serialize)]
struct DocumentReport {
    file: PathBuf,
    /// The document's owner: the owner of the account, not the account itself.
    owner: Option<Address>,
    workflows: Vec<JobReport>,
    left_out: Vec<LeftOut>,
    /// Why it was not imported.
    refused: Option<Refusal>,
}

/// A job that became a workflow.
#[derive(Debug, Serialize)]
struct JobReport {
    job: String,
    directory: PathBuf,
    chain: u64,
    /// When it is due, as text. All must hold.
    due: Vec<String>,
    /// Limits on how often and when it runs.
    limits: Option<String>,
    /// Rules that the document does not contain but its own executor applies.
    added: Vec<String>,
    calls: Vec<CallReport>,
    code_hash: B256,
    code_bytes: usize,
}

/// A job that another network executes.
#[derive(Debug, Serialize)]
struct LeftOut {
    job: String,
    chain: u64,
    path: String,
    advice: String,
}

/// Why a document is not imported.
#[derive(Debug, Serialize)]
struct Refusal {
    /// Path of the field; empty for the document as a whole.
    path: String,
    /// The problem and its fix.
    problem: String,
}

impl From<ImportError> for Refusal {
    fn from(error: ImportError) -> Self {
        Self { path: error.path, problem: error.problem }
    }
}

/// Imports, prints the results, and returns whether everything was accepted.
///
/// # Errors
/// When there is nothing to import, or a file cannot be written.
pub(crate) async fn run(options: &ImportOptions) -> anyhow::Result<bool> {
    match &options.importer {
        Some(Importer::Payroll { flags, destination }) => return payroll::run(flags, destination).await.map(|()| true),
        Some(Importer::Resolver { flags, destination }) => {
            return resolver::run(flags, destination).await.map(|()| true);
        }
        None => {}
    }
    let from = options.from.as_deref().context("name a document, or a directory with documents")?;
    if from.as_os_str() == "upkeep" {
        let contract = options
            .contract
            .context("which contract? `workflow import upkeep ADDRESS`. (A document of that name is `./upkeep`)")?;
        return upkeep::run(contract, options).await.map(|()| true);
    }
    if options.contract.is_some() || options.upkeep.are_given() {
        bail!(
            "an address, `--rpc`, `--check-data`, `--log-of`, `--event` and `--max-fee-per-gas` belong to `workflow import upkeep ADDRESS`. \
             Importing a document needs no endpoint: pass `--rpc` to `run` and `publish`"
        );
    }
    let network = options.network.as_deref().map(scaffold::network).transpose()?;
    let mut taken = BTreeSet::new();
    let mut report = Vec::new();
    for file in documents(from)? {
        report.push(import_document(&file, options, network.as_ref(), &mut taken)?);
    }
    let good = report.iter().all(|report| report.refused.is_none());
    if options.json {
        println!("{}", serde_json::to_string_pretty(&serde_json::json!({ "ok": good, "documents": report }))?);
        return Ok(good);
    }
    for document in &report {
        print(document);
    }
    let made: Vec<&JobReport> = report.iter().flat_map(|report| &report.workflows).collect();
    if let Some(first) = made.first() {
        println!("{}, next:", counted(made.len(), "workflow"));
        let directory = first.directory.display();
        println!("  {BOLD}{PROGRAM} check {directory}{BOLD:#}              needs no chain");
        println!("  {BOLD}{PROGRAM} run {directory} --rpc URL{BOLD:#}      tries the calls; nothing is sent");
    }
    Ok(good)
}

/// The file itself, or the directory's documents, ordered by name.
fn documents(from: &Path) -> anyhow::Result<Vec<PathBuf>> {
    if !system::is_dir(from) {
        return Ok(vec![from.to_owned()]);
    }
    let mut files = system::list_dir(from).with_context(|| format!("cannot read {}", from.display()))?;
    files.retain(|path| {
        path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("json")) && system::is_file(path)
    });
    if files.is_empty() {
        bail!("{} has no files *.json; name a document, or the directory that holds them", from.display());
    }
    if files.len() > MAX_DOCUMENTS {
        bail!("{} has {} files *.json; at most {MAX_DOCUMENTS} are imported at once", from.display(), files.len());
    }
    files.sort();
    Ok(files)
}

/// Reads the document, and at most one byte beyond the longest allowed one, so that its reader can refuse it.
fn read(file: &Path) -> anyhow::Result<Vec<u8>> {
    system::read_start(file, MAX_DOCUMENT as u64 + 1).with_context(|| format!("cannot read {}", file.display()))
}

fn import_document(
    file: &Path,
    options: &ImportOptions,
    network: Option<&Network>,
    taken: &mut BTreeSet<String>,
) -> anyhow::Result<DocumentReport> {
    let mut report = DocumentReport {
        file: file.to_owned(),
        owner: None,
        workflows: Vec::new(),
        left_out: Vec::new(),
        refused: None,
    };
    let document = read(file)?;
    let (imports, parsed) = match import_per_chain(&document, network) {
        Ok(imported) => imported,
        Err(error) => {
            report.refused = Some(error.into());
            return Ok(report);
        }
    };
    report.owner = imports.first().map(|(_, import)| import.owner);
    let jobs = parsed["workflow"]["jobs"].as_array().map_or_default(Vec::as_slice);
    let job_index = |id: &str| jobs.iter().position(|job| job["id"] == id).unwrap_or_default();
    let stem = file.file_stem().and_then(|stem| stem.to_str()).unwrap_or("workflow");
    for (chain, import) in &imports {
        for job in &import.jobs {
            let index = job_index(&job.id);
            let name = unique(if jobs.len() == 1 { name(stem) } else { name(&format!("{stem}-{}", job.id)) }, taken);
            let text = table::text(&table::Source {
                name: &name,
                file,
                account: options.account,
                chain: *chain,
                network,
                workflow: &parsed["workflow"],
                job: &jobs[index],
                imported: job,
                owner: import.owner,
            });
            let directory = directory_in(&options.out, &name);
            match write(&directory, &text, job)? {
                Ok(made) => report.workflows.push(JobReport { chain: *chain, added: import.added.clone(), ..made }),
                Err(problem) => {
                    report.refused = Some(Refusal { path: format!("workflow.jobs[{index}]"), problem });
                    return Ok(report);
                }
            }
        }
    }
    if network.is_some() {
        for left in imports.iter().flat_map(|(_, import)| &import.elsewhere) {
            report.left_out.push(LeftOut {
                job: left.id.clone(),
                chain: left.chain_id,
                path: format!("workflow.jobs[{}].chainId", job_index(&left.id)),
                advice: format!("import the document once more, with `--network` of chain {}'s network", left.chain_id),
            });
        }
    }
    Ok(report)
}

/// Imports the document for the network's chain, or else for each chain of its jobs. Also returns its JSON.
fn import_per_chain(document: &[u8], network: Option<&Network>) -> Result<(Vec<(u64, Import)>, Value), ImportError> {
    let chains = match network {
        Some(network) => vec![network.target],
        None => document::chains(document)?,
    };
    let readable = network.map(|network| network.chains.clone());
    let import = |target_chain: u64| {
        let options = Options { target_chain, readable: readable.clone(), split: true };
        document::import(document, &options).map(|import| (target_chain, import))
    };
    // A document without a job is refused for any chain.
    let chains = if chains.is_empty() { vec![1] } else { chains };
    let imports = chains.into_iter().map(import).collect::<Result<Vec<_>, _>>()?;
    Ok((imports, document::parse(document)?))
}

/// Writes the workflow and reopens it. `Ok(Err(…))` is the reason why it cannot be published or differs from the
/// document; its files are then removed.
fn write(directory: &Path, text: &str, job: &ImportedJob) -> anyhow::Result<Result<JobReport, String>> {
    let shown = directory.display();
    if system::exists(directory) && !system::is_empty_dir(directory) {
        let problem =
            format!("{shown} is there already, and not an empty directory: say with `--out` where else to put it");
        return Ok(Err(problem));
    }
    scaffold::write(&directory.join(MANIFEST), text)?;
    let opened = Project::open(directory, &[]).map_err(|error| format!("{error:#}"));
    let made = opened.and_then(|project| check_round_trip(&project, job).map(|()| report(&project, job, directory)));
    if made.is_err() {
        system::remove_dir(directory).with_context(|| format!("cannot remove {shown}"))?;
    }
    Ok(made)
}

/// Checks that the workflow publishes exactly the bytes of the document.
fn check_round_trip(project: &Project, job: &ImportedJob) -> Result<(), String> {
    let manifest = &project.manifest;
    let triggers = publication::triggers(manifest).map_err(|error| error.to_string())?;
    let window = publication::window(manifest).map_err(|error| error.to_string())?;
    let policy = publication::policy(manifest).map_err(|error| error.to_string())?;
    let differs = [
        ("calls", project.code_bytes() != job.code),
        ("triggers", triggers != job.triggers),
        ("events", manifest.any_event != job.any_event),
        ("time of validity", window != (job.valid_after, job.valid_until)),
        ("policy", policy.check(&job.calls, &publication::privileged(manifest)).is_err()),
    ];
    match differs.iter().find(|(_, differs)| *differs) {
        None => Ok(()),
        Some((what, _)) => Err(format!(
            "its {what} did not come out of workflow.toml as they went in; is a variable WORKFLOW_… set? If not, this is a \
             bug of ours: report the document"
        )),
    }
}

fn report(project: &Project, job: &ImportedJob, directory: &Path) -> JobReport {
    let decoder = Decoder::gather(&project.manifest, "");
    JobReport {
        job: job.id.clone(),
        directory: directory.to_owned(),
        chain: project.manifest.target_chain,
        due: describe::triggers(&project.manifest),
        limits: describe::limits(&project.manifest),
        added: Vec::new(),
        calls: run_report::of_calls(&job.calls, &decoder),
        code_hash: job.code_hash,
        code_bytes: job.code.len(),
    }
}

/// Converts a text into a name for a directory and a workflow.
fn name(text: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || matches!(c, '-' | '_') { c } else { '-' };
    let name: String = text.chars().map(plain).take(MAX_NAME).collect();
    let name = name.trim_matches('-');
    if name.is_empty() { "workflow".to_owned() } else { name.to_owned() }
}

/// The name, with a number added if it is already used.
fn unique(name: String, taken: &mut BTreeSet<String>) -> String {
    let numbered = (2_u32..).map(|number| format!("{name}-{number}"));
    let free = std::iter::once(name.clone()).chain(numbered).find(|name| !taken.contains(name)).unwrap_or(name);
    taken.insert(free.clone());
    free
}

fn print(report: &DocumentReport) {
    let file = report.file.display();
    if let Some(owner) = report.owner
        && !report.workflows.is_empty()
    {
        println!("{GOOD}imported{GOOD:#} {file} {DIM}of {owner}{DIM:#}");
    }
    for made in &report.workflows {
        println!("  {BOLD}{}{BOLD:#} {DIM}job {:?}, chain {}{DIM:#}", made.directory.display(), made.job, made.chain);
        for (index, due) in made.due.iter().enumerate() {
            entry(if index == 0 { "due" } else { "and" }, due);
        }
        if let Some(limits) = &made.limits {
            entry("limits", limits);
        }
        for added in &made.added {
            entry("added", added);
        }
        for call in &made.calls {
            entry("call", &crate::chain::run_report::in_words(call));
        }
        entry("code", &format!("{}, hash {}", bytes(made.code_bytes as u64), made.code_hash));
    }
    for left in &report.left_out {
        let text = format!("`{}`: job {:?} executes on chain {}: {}", left.path, left.job, left.chain, left.advice);
        println!("  {WARNING}{:<9}{WARNING:#} {}", "left out", hanging(&text, INDENT));
    }
    if let Some(refused) = &report.refused {
        println!("{BAD}refused{BAD:#} {file}");
        let path = if refused.path.is_empty() { String::new() } else { format!("`{}`: ", refused.path) };
        println!("  {}", hanging(&format!("{path}{}", refused.problem), 2));
    }
    println!();
}

fn entry(name: &str, text: &str) {
    println!("    {DIM}{name:<7}{DIM:#} {}", hanging(text, INDENT));
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn names_are_plain_and_each_is_taken_once() {
        let mut taken = BTreeSet::new();
        let mut named = |text: &str| unique(name(text), &mut taken);
        assert_eq!(named("pay day"), "pay-day");
        assert_eq!(named("pay/day"), "pay-day-2");
        assert_eq!(named("../../etc"), "etc");
        assert_eq!(named(".."), "workflow");
        assert_eq!(named(&"x".repeat(500)).len(), MAX_NAME);
    }

    proptest! {
        #[test]
        fn any_id_gives_a_safe_directory_name(id: String) {
            let name = name(&id);
            prop_assert!(!name.is_empty() && name.len() <= MAX_NAME);
            prop_assert!(name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_'));
        }
    }
}
