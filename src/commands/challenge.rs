//! `ditto-operator challenge`: lists and exports proofs of operators' faults, and sends one to the chain.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::Address;
use anstream::println;
use anyhow::{Context, anyhow, bail, ensure};
use clap::Args;
use ditto_chain::{Request, Rpc};
use ditto_host::Untrusted;
use ditto_host::terminal::{BOLD, DIM};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_settlement::evidence::{Kind, Record, RecordFile, export, paths_in, record_paths};
use ditto_settlement::{Answer, Challenger, Reason, SlasherClient};
use ditto_stake::bindings::challenges::ChallengeManager::{ChallengeManagerErrors as Refusal, convictionOfCall};
use ditto_stake::convictions::ProofStatus;
use serde_json::{Value, json};

use super::connect_target;
use crate::config::OperatorConfig;
use crate::transactions::{Call, Caller, ContractView, SendFlags, already, block_on, carry_out, refused};

const HONEST: &str = "which an honest operator with a faulty endpoint can cause too";
const BOUNTY: &str = "L1 pays any bounty for contradictory votes to the first who sends them with `--l1`.";
const PENALTY_STEPS: &str =
    "unless governance refuses the conviction in time, the operators take its penalty on L1, without a bounty";

/// Which fault, and whether to send.
#[derive(Args)]
pub struct ChallengeOptions {
    /// The record to prove, as the list names it, or any other file with one, such as a published proof. A directory's
    /// records are listed, by default this node's; with `--send`, the first one that convicts of double signing is proved.
    file: Option<PathBuf>,
    /// Prove the record to the Slasher on L1, which takes the stake without a conviction on the target chain.
    #[arg(long, requires = "file")]
    l1: bool,
    /// Copy this node's proofs whose operations have expired into this directory, for publication.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["file", "send"])]
    export: Option<PathBuf>,
    #[command(flatten)]
    sending: SendFlags,
}

/// The `ChallengeManager` at the latest block, with the clients to call it.
struct ChallengeClient {
    challenger: Challenger,
    view: ContractView,
}

/// A file in a list.
struct Row<'a> {
    path: &'a Path,
    file: RecordFile,
    /// According to the operator set, where that is known.
    operator: Option<Address>,
    state: &'static str,
    why: String,
}

/// Lists or exports the recorded faults, or proves one.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn act(options: &ChallengeOptions, config: &OperatorConfig) -> anyhow::Result<()> {
    let flags = &options.sending;
    let given_directory = options.file.as_ref().filter(|path| path.is_dir());
    let paths = match given_directory {
        Some(directory) => paths_in(directory).with_context(|| directory.display().to_string())?,
        None => record_paths(&config.state_dir),
    };
    if let Some(directory) = &options.export {
        ensure!(config.state_dir.is_dir(), "`state_dir`: there is no directory {}", config.state_dir.display());
        let files = paths.iter().map(|path| RecordFile::read(path));
        let exported = export(files, directory, &config.network, SystemClock.now_ms() / 1_000)?;
        println!("{}", if flags.json { serde_json::to_string_pretty(&exported)? } else { exported.to_string() });
        return Ok(());
    }
    let file = match &options.file {
        Some(file) if given_directory.is_none() => {
            // The list names files without their directories.
            Some(paths.iter().find(|path| path.file_name() == Some(file.as_os_str())).unwrap_or(file))
        }
        _ => None,
    };
    if let Some(file) = file {
        ensure!(file.exists(), "there is no file {}", file.display());
    }
    block_on(async {
        if options.l1 {
            return slash(file.context("`--l1` needs a file, not a directory")?, flags, config).await;
        }
        let client = ChallengeClient::find(config).await?;
        match file {
            Some(file) => client.prove(file, flags, config).await,
            None if flags.send => match client.first_double_signing(&paths).await {
                Some(file) => client.prove(file, flags, config).await,
                None => already(flags, "no record would convict anybody of double signing", &json!([])),
            },
            None => client.list(&paths, flags.json, given_directory.unwrap_or(&config.state_dir)).await,
        }
    })
}

/// The file's record, if its signatures are valid and show a fault.
fn proven_record(file: &RecordFile) -> anyhow::Result<&Record> {
    let record = file.record.as_ref().map_err(|error| anyhow!("{}: {error}", file.name))?;
    file.proven.with_context(|| format!("{} proves nothing", file.name))?;
    Ok(record)
}

/// Shows a proof's transaction, and sends it if requested. Checking a proof needs no key.
async fn submit(flags: &SendFlags, view: &ContractView, config: &OperatorConfig, call: Call<'_>) -> anyhow::Result<()> {
    let key = match config.keys.open_signer() {
        Ok(key) => key,
        Err(error) if flags.send => return Err(error.context("name any funded key with `--set keys.signer.file=FILE`")),
        Err(error) => {
            let trial = view.rpc.ask(Request::call(view.address, &call.data, view.block())).await;
            trial.map_err(|error| refused(error, call.name))?;
            let data = alloy::hex::encode_prefixed(&call.data);
            if flags.json {
                let report = json!({ "chain": view.rpc.chain(), "call": call.name, "to": view.address, "value": "0", "data": data });
                println!("{}", serde_json::to_string_pretty(&report)?);
            } else {
                println!("The contract accepts this proof. Sending it would {}.", call.what);
                println!("To send it, add `--send` and name any funded key with `--set keys.signer.file=FILE`.");
                println!("{DIM}No key was read: {error:#}{DIM:#}");
            }
            return Ok(());
        }
    };
    carry_out(flags, view, &Caller { address: key.address(), key: Some(key), role: "signer" }, call).await
}

/// Shows or sends a record's proof to L1.
async fn slash(file: &Path, flags: &SendFlags, config: &OperatorConfig) -> anyhow::Result<()> {
    let file = RecordFile::read(file);
    let record = proven_record(&file)?;
    if matches!(record.kind(), Kind::Dissent | Kind::Rejected) {
        bail!("L1 cannot verify {}: send it without `--l1`, and the operators take the penalty to L1", file.name);
    }
    if record.kind() == Kind::DoubleProposal {
        let text = "L1 takes no stake for these two proposals; without `--l1`, they jail the operator";
        return already(flags, text, &json!({ "slashes": false }));
    }
    let stake = config.stake.as_ref().context("`--l1` needs an endpoint of L1: add `--set stake.rpc=URL`")?;
    let l1 = Arc::new(Rpc::new(stake.chain, &stake.l1(&config.chains).context("`stake.rpc` is missing")?)?);
    l1.check_chain_ids().await?;
    let (target, contracts) = connect_target(config).await?;
    let proof =
        SlasherClient { l1: l1.clone(), governance: stake.governance }.simulate(record, &target, contracts).await?;
    let proof = proof.with_context(|| format!("{} does not prove double signing in this network", file.name))?;
    match proof.status {
        ProofStatus::Unsupported => bail!("this network has no Slasher on L1; run the command without `--l1`"),
        ProofStatus::Spent => {
            let text = "the fault is slashed already, older than 14 days, or by a key that L1 does not know";
            already(flags, text, &json!({ "slashes": false }))
        }
        ProofStatus::Slashes | ProofStatus::Blocked => {
            let slasher = ContractView::latest(l1, proof.slasher, "Slasher").await?;
            let call = Call {
                what: &format!("slash {} on L1 for double signing; this cannot be undone", proof.operator),
                name: "Slasher.slash",
                data: proof.call.into(),
                next: "Next: the operator is barred, and the others jail it on every target chain. The signer has received any bounty.",
            };
            submit(flags, &slasher, config, call).await
        }
    }
}

impl ChallengeClient {
    async fn find(config: &OperatorConfig) -> anyhow::Result<Self> {
        let (rpc, contracts) = connect_target(config).await?;
        let obls_view = ContractView::obls(rpc.clone(), contracts.obls).await?;
        let found = Challenger::find(rpc.clone(), contracts, obls_view.block()).await?;
        let challenger = found.context("this network convicts nobody: its power source names no ChallengeManager")?;
        let view = ContractView::latest(rpc, challenger.manager, "ChallengeManager").await?;
        Ok(Self { challenger, view })
    }

    /// Simulates the challenge. Returns the contract's answer, and its description for the user.
    async fn simulate(&self, record: &Record) -> anyhow::Result<(Answer, String)> {
        let simulated = self.challenger.simulate(record, self.view.block()).await;
        let (answer, refusal) =
            simulated.with_context(|| format!("cannot check it against operator set {}", record.set_id))?;
        let description = match (&answer, refusal) {
            (Answer::Convicts(_), _) => "would convict".to_owned(),
            (Answer::Convicted(number), _) => format!("covered by conviction {number}"),
            (_, Some(Refusal::NotPunished(_))) => {
                "governance has not enabled a penalty for this fault in its slot".to_owned()
            }
            (_, Some(Refusal::QuorumNotReached(found))) => format!(
                "its quorum has {} of {} of the power, and needs more than two thirds; a jailed signer counts zero",
                found.signedPower, found.totalPower
            ),
            (Answer::Never(Reason::Refused), Some(refusal)) => format!("the contract refuses the proof: {refusal:?}"),
            (Answer::Never(reason), _) => reason.to_string(),
        };
        Ok((answer, description))
    }

    /// The first record that convicts of double signing. The optional penalties can hit honest operators, so their
    /// proofs must be named.
    async fn first_double_signing<'a>(&self, files: &'a [PathBuf]) -> Option<&'a Path> {
        for path in files {
            let file = RecordFile::read(path);
            // A record that is invalid or cannot be checked is skipped. The list shows why.
            if let Ok(record) = proven_record(&file)
                && record.kind().is_double_signing()
                && let Ok((Answer::Convicts(_), _)) = self.simulate(record).await
            {
                return Some(path);
            }
        }
        None
    }

    /// A file's state in the JSON, and in words.
    async fn state(&self, file: &RecordFile) -> anyhow::Result<(&'static str, String)> {
        let (answer, description) = self.simulate(proven_record(file)?).await?;
        let state = match answer {
            Answer::Convicts(_) => "convicts",
            Answer::Convicted(_) => "convicted",
            Answer::Never(_) => "never",
        };
        Ok((state, description))
    }

    async fn row<'a>(&self, path: &'a Path) -> Row<'a> {
        let file = RecordFile::read(path);
        let (state, why) = self.state(&file).await.unwrap_or_else(|error| ("unknown", format!("{error:#}")));
        let operator = match &file.record {
            // `why` reports a record that cannot be checked against its set.
            Ok(record) => Some(self.accused(record).await.unwrap_or(record.operator)),
            Err(_) => None,
        };
        Row { path, file, operator, state, why }
    }

    async fn accused(&self, record: &Record) -> anyhow::Result<Address> {
        Ok(self.challenger.accused(record, self.view.block()).await?.unwrap_or(record.operator))
    }

    async fn list(&self, files: &[PathBuf], as_json: bool, directory: &Path) -> anyhow::Result<()> {
        let mut rows = Vec::new();
        for path in files {
            rows.push(self.row(path).await);
        }
        if as_json {
            let to_json = |Row { path, file, operator, state, why }: &Row<'_>| {
                let record = file.record.as_ref().ok();
                json!({
                    "file": file.name, "path": path, "state": state, "why": why,
                    "operator": operator, "slot": record.map(|record| record.slot), "fault": record.map(Record::label),
                })
            };
            let report = json!({
                "challenge_manager": self.challenger.manager,
                "records": rows.iter().map(to_json).collect::<Vec<Value>>(),
            });
            println!("{}", serde_json::to_string_pretty(&report)?);
            return Ok(());
        }
        if rows.is_empty() {
            println!(
                "{} has no evidence against an operator: no `.json` file. On a node, `ditto-operator doctor` shows whether it was convicted",
                directory.display()
            );
            return Ok(());
        }
        println!("{BOLD}{:>10}  {:<9}  {:<42}  file{BOLD:#}", "slot", "fault", "operator");
        for Row { file, operator, why, .. } in &rows {
            let record = file.record.as_ref().ok();
            let slot = record.map_or_default(|record| record.slot.to_string());
            let fault = record.map_or_default(Record::label);
            let operator = operator.map_or_default(|operator| operator.to_string());
            // Another person may have written the file and its name.
            let name = Untrusted(&file.name);
            let why = Untrusted(why);
            println!("{slot:>10}  {fault:<9}  {operator:<42}  {name}\n{:12}{DIM}{why}{DIM:#}", "");
        }
        if rows.iter().any(|row| row.state == "convicts") {
            println!(
                "\nNext: `ditto-operator challenge FILE` shows the transaction, `--send` sends it. It takes no bond."
            );
            println!("{BOUNTY}");
        }
        Ok(())
    }

    /// Shows or sends a record's proof, unless it has convicted already.
    async fn prove(&self, path: &Path, flags: &SendFlags, config: &OperatorConfig) -> anyhow::Result<()> {
        let file = RecordFile::read(path);
        let record = proven_record(&file)?;
        let (answer, description) = self.simulate(record).await?;
        let operator = self.accused(record).await?;
        match answer {
            Answer::Convicts(data) => {
                let what = match record.kind() {
                    Kind::Dissent => format!("prove that {operator} voted against a quorum, {HONEST}"),
                    Kind::Rejected => format!("prove that a quorum rejected a proposal of {operator}, {HONEST}"),
                    _ => format!("prove that {operator} contradicted itself"),
                };
                let next = if record.kind().is_double_signing() {
                    format!("Next: the operator is jailed, unless the power source is under notice. {BOUNTY}")
                } else {
                    format!("Next: {PENALTY_STEPS}.")
                };
                let call = Call { what: &what, name: "ChallengeManager.challenge", data, next: &next };
                submit(flags, &self.view, config, call).await
            }
            Answer::Convicted(conviction) => self.report(record, operator, conviction, flags).await,
            Answer::Never(_) => bail!("{} convicts nobody: {description}", file.name),
        }
    }

    /// Reports a conviction, and what follows from it.
    async fn report(
        &self,
        record: &Record,
        operator: Address,
        conviction: u64,
        flags: &SendFlags,
    ) -> anyhow::Result<()> {
        let stored = self.view.ask(&convictionOfCall { conviction }).await?;
        let next = match record.kind() {
            _ if stored.refused => "governance has refused that",
            Kind::Dissent | Kind::Rejected => PENALTY_STEPS,
            Kind::DoubleProposal => "L1 takes no stake for that",
            _ => "`--l1` shows whether L1 would slash it",
        };
        let report = json!({ "conviction": conviction, "final_from": stored.finalFrom, "refused": stored.refused });
        already(flags, &format!("{operator} is convicted ({conviction}); {next}"), &report)
    }
}
