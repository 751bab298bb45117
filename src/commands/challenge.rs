//! `ditto-operator challenge`: lists other operators' faults that this node has seen, and proves one on chain.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::utils::format_ether;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use anstream::println;
use anyhow::{Context, bail};
use clap::Args;
use ditto_chain::{ContractsConfig, Rpc};
use ditto_settlement::evidence::{self, Evidence, Listed};
use ditto_stake::bindings::challenges::ChallengeManager::{bountyCall, convictionOfCall, freeCall, payBountyCall};
use ditto_stake::convictions::ProofStatus;
use serde_json::{Value, json};

use crate::config::OperatorConfig;
use crate::duties::challenges::{Answer, Challenger, SlasherClient, files};
use crate::transactions::{Call, Caller, ContractView, SendFlags, already, block_on, carry_out};
use ditto_core::terminal::{BOLD, DIM};

/// Which fault, and whether to send.
#[derive(Args)]
pub struct ChallengeOptions {
    /// The record to prove, as the list names it, or any other file with one, such as an aggregator's. Without it, the
    /// records that this node keeps are listed; with `--send`, the first one that convicts is proved.
    file: Option<PathBuf>,
    /// Prove the record to the Slasher on L1, which takes the stake without a conviction on the target chain.
    #[arg(long, requires = "file")]
    l1: bool,
    #[command(flatten)]
    sending: SendFlags,
}

/// The `ChallengeManager` at the latest block, with the clients to call it.
struct ChallengeClient {
    challenger: Challenger,
    view: ContractView,
}

/// Lists the recorded faults, or proves one.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn act(options: &ChallengeOptions, config: &OperatorConfig) -> anyhow::Result<()> {
    let known = files(&config.state_dir);
    block_on(async {
        // The list names files without their directories.
        let file = options
            .file
            .as_ref()
            .map(|file| known.iter().find(|path| path.file_name() == Some(file.as_os_str())).unwrap_or(file));
        if let Some(file) = file.filter(|_| options.l1) {
            return slash(file, &options.sending, config).await;
        }
        let court = ChallengeClient::find(config).await?;
        match file {
            Some(file) => court.prove(file, &options.sending, config).await,
            None if options.sending.send => match court.first(&known).await? {
                Some(file) => court.prove(file, &options.sending, config).await,
                None => already(&options.sending, "no record would convict anybody", &json!([])),
            },
            None => court.list(&known, options.sending.json, &config.state_dir).await,
        }
    })
}

/// Only the contracts of earlier releases pay a bounty on the target chain.
fn reward(bounty: U256) -> String {
    if bounty.is_zero() {
        return "Send contradictory votes with `--l1` first: L1 pays any bounty to the first sender.".to_owned();
    }
    format!("When the conviction is final, the same command has its challenger paid {} ether.", format_ether(bounty))
}

async fn target_chain(config: &OperatorConfig) -> anyhow::Result<(Arc<Rpc>, ContractsConfig)> {
    let target = config.network.target_chain;
    let contracts = config.contracts().context("the target chain names no contracts")?;
    let rpc = Arc::new(Rpc::new(target, config.chains.get(&target).context("the target chain has no table")?)?);
    rpc.check_chain_ids().await?;
    Ok((rpc, contracts))
}

/// Shows or sends a record's proof to L1.
async fn slash(file: &Path, flags: &SendFlags, config: &OperatorConfig) -> anyhow::Result<()> {
    let stake = config.stake.as_ref().context("`--l1` needs `[stake]` in the configuration")?;
    let record = evidence::read(file);
    let evidence = record.evidence.as_ref().map_err(|error| anyhow::anyhow!("{}: {error}", record.file))?;
    record.proven.with_context(|| format!("{} proves nothing", record.file))?;
    let l1 = Arc::new(Rpc::new(stake.chain, &stake.l1(&config.chains).context("`stake.rpc` is missing")?)?);
    l1.check_chain_ids().await?;
    let (target, contracts) = target_chain(config).await?;
    let proof = SlasherClient { l1, governance: stake.governance }.simulate(evidence, &target, contracts).await?;
    let proof = proof.with_context(|| format!("{} does not prove double signing in this network", record.file))?;
    match proof.status {
        ProofStatus::Unsupported => bail!("this network has no Slasher on L1; run the command without `--l1`"),
        ProofStatus::Spent => {
            let text = "the fault is slashed already, older than 14 days, or by a key that L1 does not know";
            already(flags, text, &json!({ "slashes": false }))
        }
        ProofStatus::Slashes | ProofStatus::Blocked => {
            let key = config.keys.open_signer()?;
            let signer = Caller { address: key.address(), key: Some(key), role: "delegated signer" };
            let call = Call {
                what: &format!("slash {} on L1 for double signing; this cannot be undone", evidence.operator),
                name: "Slasher.slash",
                data: proof.call.into(),
                next: "Next: the operator is barred, and the others jail it on every target chain.",
            };
            carry_out(flags, &proof.slasher, &signer, call).await
        }
    }
}

impl ChallengeClient {
    async fn find(config: &OperatorConfig) -> anyhow::Result<Self> {
        let (rpc, contracts) = target_chain(config).await?;
        let now = ContractView::now(rpc.clone(), contracts.obls).await?;
        let found = Challenger::find(rpc.clone(), contracts, now.block()).await?;
        let challenger = found.context("this network convicts nobody: its power source names no ChallengeManager")?;
        let view = ContractView::of(rpc, challenger.manager, "ChallengeManager").await?;
        Ok(Self { challenger, view })
    }

    async fn ask(&self, record: &Listed) -> anyhow::Result<Answer> {
        let evidence = record.evidence.as_ref().map_err(|error| anyhow::anyhow!("{}: {error}", record.file))?;
        record.proven.with_context(|| format!("{} proves nothing", record.file))?;
        Ok(self.challenger.ask(evidence, self.view.block()).await?)
    }

    /// The first record that convicts.
    async fn first<'a>(&self, files: &'a [PathBuf]) -> anyhow::Result<Option<&'a Path>> {
        for file in files {
            if let Ok(Answer::Convicts(_)) = self.ask(&evidence::read(file)).await {
                return Ok(Some(file));
            }
        }
        Ok(None)
    }

    /// The challenger's bounty for the next conviction.
    async fn bounty(&self) -> anyhow::Result<U256> {
        let (bounty, free) = (self.view.ask(&bountyCall {}).await?, self.view.ask(&freeCall {}).await?);
        Ok(free.min(U256::from(bounty)))
    }

    async fn list(&self, files: &[PathBuf], as_json: bool, state_dir: &Path) -> anyhow::Result<()> {
        let bounty = self.bounty().await?;
        let mut records = Vec::new();
        for file in files {
            let record = evidence::read(file);
            let state = match self.ask(&record).await {
                Ok(Answer::Convicts(_)) => ("convicts", "would convict".to_owned()),
                Ok(Answer::Convicted(number)) => ("convicted", format!("covered by conviction {number}")),
                Ok(Answer::Never(reason)) => ("never", reason.to_string()),
                Err(error) => ("unknown", format!("{error:#}")),
            };
            records.push((record, file, state));
        }
        if as_json {
            let one = |(record, path, (state, why)): &(Listed, &PathBuf, (&str, String))| {
                let known = record.evidence.as_ref().ok();
                json!({
                    "file": record.file, "path": path, "state": state, "why": why,
                    "operator": known.map(|known| known.operator), "slot": known.map(|known| known.slot),
                    "fault": known.map(Evidence::label),
                })
            };
            let report = json!({
                "challenge_manager": self.challenger.manager, "bounty_wei": bounty.to_string(),
                "records": records.iter().map(one).collect::<Vec<Value>>(),
            });
            println!("{}", serde_json::to_string_pretty(&report)?);
            return Ok(());
        }
        if records.is_empty() {
            println!(
                "{} has no evidence against an operator. `ditto-operator doctor` shows whether this one was convicted",
                state_dir.display()
            );
            return Ok(());
        }
        println!("{BOLD}{:>10}  {:<9}  {:<42}  file{BOLD:#}", "slot", "fault", "operator");
        for (record, _, (_, why)) in &records {
            let (slot, fault, operator) = match &record.evidence {
                Ok(known) => (known.slot.to_string(), known.label(), known.operator.to_string()),
                Err(_) => Default::default(),
            };
            println!("{slot:>10}  {fault:<9}  {operator:<42}  {}\n{:12}{DIM}{why}{DIM:#}", record.file, "");
        }
        if records.iter().any(|(_, _, (state, _))| *state == "convicts") {
            println!(
                "\nNext: `ditto-operator challenge FILE` shows the transaction, `--send` sends it. It takes no bond."
            );
            println!("{}", reward(bounty));
        }
        Ok(())
    }

    /// Shows or sends a record's next transaction: the proof, or the bounty's payment.
    async fn prove(&self, file: &Path, flags: &SendFlags, config: &OperatorConfig) -> anyhow::Result<()> {
        let record = evidence::read(file);
        let answer = self.ask(&record).await?;
        let key = config.keys.open_signer()?;
        let signer = Caller { address: key.address(), key: Some(key), role: "delegated signer" };
        let operator = record.evidence.map_or(Address::ZERO, |evidence| evidence.operator);
        match answer {
            Answer::Convicts(data) => {
                let call = Call {
                    what: &format!("prove that {operator} contradicted itself"),
                    name: "ChallengeManager.challenge",
                    data,
                    next: &format!("Next: the operator is jailed. {}", reward(self.bounty().await?)),
                };
                carry_out(flags, &self.view, &signer, call).await
            }
            Answer::Convicted(conviction) => {
                let known = self.view.ask(&convictionOfCall { conviction }).await?;
                let report =
                    json!({ "conviction": conviction, "final_from": known.finalFrom, "refused": known.refused });
                let is_final = known.finalFrom <= self.view.time();
                if known.bounty.is_zero() || !is_final || known.challenger != signer.address {
                    return already(
                        flags,
                        &format!("{operator} is convicted ({conviction}); `--l1` shows whether L1 would slash it"),
                        &report,
                    );
                }
                let ether = format_ether(U256::from(known.bounty));
                let call = Call {
                    what: &format!("have {ether} ether paid for conviction {conviction}"),
                    name: "ChallengeManager.payBounty",
                    data: payBountyCall { conviction }.abi_encode(),
                    next: "Next: the delegated signer has it.",
                };
                carry_out(flags, &self.view, &signer, call).await
            }
            Answer::Never(reason) => bail!("{} convicts nobody: {reason}", record.file),
        }
    }
}
