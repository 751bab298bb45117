//! The aggregator's command, `submit`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::PathBuf;

use alloy::primitives::{Address, Bytes, U256};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::exposed::shown;
use ditto_tx::sender::{Intent, Sender};
use futures::{StreamExt, TryStreamExt, stream};

use super::options::{PrivateKey, TaskOptions};
use crate::center::{Center, CenterError};
use crate::certificate::Certificate;
use crate::files::{TaskFile, VoteEntry, read_votes};
use crate::message::Verdict;
use crate::quorum::{Operator, Rules, Tally};

/// Operators that are read at once. More would only queue behind the endpoint's connection limit.
const CONCURRENT_READS: usize = 8;

#[derive(Args)]
pub(super) struct SubmitOptions {
    /// Files with one vote or a list of votes
    #[arg(value_name = "VOTES", required = true)]
    votes: Vec<PathBuf>,
    #[command(flatten)]
    task: TaskOptions,
    /// JSON-RPC endpoint of the AttestationCenter's chain
    #[arg(long, value_name = "URL", env = "DITTO_OTHENTIC_RPC", hide_env_values = true)]
    rpc: String,
    /// Submit only this verdict. Default: the one with a quorum, and approval if both have one
    #[arg(long)]
    verdict: Option<Verdict>,
    /// The sender in the dry run. Default: the address of `--key`, or else an attester's
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address, conflicts_with = "key")]
    from: Option<Address>,
    /// The sender's ECDSA key: a keystore, or 64 hexadecimal digits in a file of mode 600
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// File with the keystore's password. Default: ask for it
    #[arg(long, value_name = "FILE", requires = "key")]
    password_file: Option<PathBuf>,
    /// Send the transaction if the dry run succeeds, and wait for its receipt
    #[arg(long, requires = "key", conflicts_with = "from")]
    send: bool,
}

pub(super) async fn submit(options: SubmitOptions) -> anyhow::Result<()> {
    let (TaskFile { task, signature, .. }, deployment) = options.task.read()?;
    let signature = signature.with_context(|| {
        format!("{}: `signature` is missing: add the performer's signature", shown(&options.task.task))
    })?;
    let entries = read_votes(&options.votes)?;
    let key = options.key.map(|file| PrivateKey::load(&file, options.password_file.as_deref())).transpose()?;
    let signer = key.map(|key| key.signer);

    let center = Center::connect(options.rpc.into(), deployment).await?;
    let rules = center.rules(task.definition).await?;
    let operators = read_attesters(&center, &entries).await?;

    report(&format!("Task {} on chain {}\n", task.hash(), deployment.chain_id))?;
    let mut tally = Tally::new(&rules, deployment, &task);
    count(&mut tally, &entries, &operators)?;
    let certificate = choose(&tally, &rules, options.verdict)?;

    let attester = operators.iter().find(|(_, operator)| certificate.votes.contains_key(&operator.id));
    let from = signer.as_ref().map(PrivateKeySigner::address).or(options.from);
    let from = from.or(attester.map(|(address, _)| *address)).unwrap_or_default();
    let data = certificate.call_data(&task, &signature);
    center.dry_run(from, &data).await?;
    report(&format!("The dry run from {from} succeeds."))?;

    if options.send
        && let Some(signer) = signer
    {
        return send(&center, signer, deployment.address, data).await;
    }
    println!("Call data: {data}\nNothing was sent. To send it, pass `--send` and `--key FILE`.");
    Ok(())
}

/// Prints a line while the outcome is still open. If the reader has ended, as `head` does, `println!` would exit with 0
/// although there may be no quorum and nothing was sent.
fn report(line: &str) -> anyhow::Result<()> {
    match writeln!(io::stdout(), "{line}") {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written.context("cannot write to standard output, so nothing was sent"),
    }
}

/// The active operators among the votes' attesters.
async fn read_attesters(center: &Center, entries: &[VoteEntry]) -> Result<BTreeMap<Address, Operator>, CenterError> {
    let attesters: BTreeSet<_> = entries.iter().flat_map(|entry| &entry.vote).map(|vote| vote.attester).collect();
    stream::iter(attesters)
        .map(|address| async move { center.operator(address).await.map(|found| Some((address, found?))) })
        .buffer_unordered(CONCURRENT_READS)
        .try_filter_map(|found| async move { Ok(found) })
        .try_collect()
        .await
}

/// Adds the votes to the tally, and prints a line for each.
fn count(tally: &mut Tally<'_>, entries: &[VoteEntry], operators: &BTreeMap<Address, Operator>) -> anyhow::Result<()> {
    for VoteEntry { origin, vote } in entries {
        let vote = match vote {
            Ok(vote) => vote,
            Err(error) => {
                report(&format!("invalid  {origin}: {error}"))?;
                continue;
            }
        };
        let attester = vote.attester;
        let verdict = vote.verdict;
        match tally.add(vote, operators.get(&attester).copied()) {
            Ok(Operator { id, power, .. }) => {
                report(&format!("{:<9}{origin}: {attester}, operator {id}, power {power}", verdict.to_string()))?;
                if tally.has_vote(id, verdict.opposite()) {
                    report(&format!(
                        "warning  operator {id} signed both verdicts. Keep both votes: they prove double attestation"
                    ))?;
                }
            }
            Err(reason) => report(&format!("invalid  {origin}: {attester}: {reason}"))?,
        }
    }
    Ok(())
}

/// Prints each verdict's power, and returns the certificate to submit.
fn choose(tally: &Tally<'_>, rules: &Rules, only: Option<Verdict>) -> anyhow::Result<Certificate> {
    // Approval comes first. Both can have a quorum, and a rejection blocks the task for good.
    let verdicts = [Verdict::Approve, Verdict::Reject];
    report("")?;
    for verdict in verdicts {
        let (_, power) = tally.certificate(verdict);
        let required = rules.required(verdict);
        let total = rules.total_power;
        report(&format!("Power to {verdict}: {power} of {total}; the quorum is {required}."))?;
    }
    if rules.max_attesters > 0 {
        let limit = rules.max_attesters;
        report(&format!("The task definition allows {limit} attesters, so only the most powerful count."))?;
    }
    let mut allowed = verdicts.into_iter().filter(|verdict| only.is_none_or(|only| only == *verdict));
    let Some(certificate) = allowed.find_map(|verdict| tally.quorum(verdict)) else {
        let wanted = only.map_or_default(|verdict| format!(" to {verdict}"));
        bail!("there is no quorum{wanted}, so nothing was sent: collect more valid votes");
    };
    let ids: Vec<_> = certificate.votes.keys().map(U256::to_string).collect();
    report(&format!("Verdict: {}, by operators {}.", certificate.verdict, ids.join(", ")))?;
    if certificate.verdict == Verdict::Reject {
        report("A submitted rejection is final: the task can never be approved.")?;
    }
    Ok(certificate)
}

async fn send(center: &Center, signer: PrivateKeySigner, to: Address, data: Bytes) -> anyhow::Result<()> {
    let sender = Sender::new(center.rpc.clone(), signer, center.base_fee()).await?;
    let intent = Intent { what: "submitTask".into(), to, value: U256::ZERO, data };
    let gas = sender.estimate(&intent).await.map_err(CenterError::from_submission)?;
    let receipt = sender.send(&intent, gas).await?;
    println!("Sent: transaction {} used {} gas.", receipt.transaction_hash, receipt.gas_used);
    Ok(())
}
