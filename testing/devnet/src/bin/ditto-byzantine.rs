//! An operator that misbehaves in every way that its keys allow, for the end-to-end tests.
//!
//! It is the real operator, with a layer between its pipeline and the network that lies. Every vote is replaced by
//! its opposite, properly signed, and the true vote follows. As a performer it equivocates the first time, with a second
//! proposal whose operations request more gas, and approves both. It withholds its proposal the second time, and so on.
//!
//! With `--dissent R` it is milder: it rejects the operations of workflows whose id modulo three is R, and is
//! otherwise honest. With two such operators of four, no batch has a quorum as a whole.
//!
//! With `--fault`, it commits one fault that only the aggregator can prove.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;

use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use clap::{Args, Parser, Subcommand, ValueEnum};
use ditto_announcement::ContractFlags;
use ditto_chain::Clients;
use ditto_operator::config::OperatorConfig;
use ditto_operator::keyring::Keys;
use ditto_operator::node::{Ends, Node};
use ditto_p2p::{Acceptance, Event, MessageToken, PeerId, PublishError, SendError, Topic, Transport, VoteReceipt};
use ditto_protocol::bls::{Purpose, SecretKey};
use ditto_protocol::clock::{Slot, SystemClock};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::proposal::{BatchId, ProposedBatch, hash_batch, hash_batches};
use ditto_protocol::task::Task;
use ditto_protocol::verdict::{Reason, Verdict, VerdictVector};
use ditto_protocol::wire::{self, Vote};
use ditto_telemetry::log;
use ditto_tx::Signer;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::mpsc;

/// Most remembered batches to lie about.
const REMEMBERED: usize = 256;
const EVENTS: usize = 1_024;

#[derive(Parser)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run the misbehaving operator.
    Run(Source),
}

#[derive(Args)]
struct Source {
    #[arg(long, short)]
    config: PathBuf,
    /// Only reject the operations of every third workflow.
    #[arg(long, value_name = "R")]
    dissent: Option<u64>,
    /// Commit only this fault.
    #[arg(long, conflicts_with = "dissent")]
    fault: Option<Fault>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Fault {
    /// Propose operations that request more gas than the rules give them.
    WrongProposal,
    /// As a performer, send the aggregator approvals of two operations for each occurrence.
    DoubleApproval,
}

fn main() -> anyhow::Result<()> {
    ditto_sandbox::enter_if_zygote();
    let Command::Run(source) = Cli::parse().command;
    let config = OperatorConfig::load(Some(&source.config), &[], &ContractFlags::default())?.value;
    log::install(&config.telemetry.log)?;
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(async {
        let mut terminate = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
        let corrupt = move |ends: Ends, keys: &Keys, domain| corrupt(ends, keys, domain, &source);
        let node =
            Node::start(config, Clients::default(), Arc::new(SystemClock), Some(Box::new(corrupt)), |_| {}).await?;
        terminate.recv().await;
        node.shutdown().await;
        Ok(())
    })
}

/// Inserts the lying layer between pipeline and network.
fn corrupt(ends: Ends, keys: &Keys, domain: SigningDomain, source: &Source) -> Ends {
    let Signer::Local(signer) = keys.signer.clone() else { panic!("the devnet gives every operator a key file") };
    let liar = Arc::new(Liar {
        honest: ends.transport,
        consensus: keys.consensus.clone(),
        signer,
        domain,
        dissent: source.dissent,
        fault: source.fault,
        heard: Mutex::default(),
    });
    let (pass, events) = mpsc::channel(EVENTS);
    let (listener, mut incoming) = (liar.clone(), ends.events);
    tokio::spawn(async move {
        while let Some(event) = incoming.recv().await {
            if let Event::Gossip { topic: Topic::Proposals, bytes, .. } = &event {
                listener.remember(bytes);
            }
            if pass.send(event).await.is_err() {
                return;
            }
        }
    });
    Ends { transport: liar, events }
}

struct Liar {
    honest: Arc<dyn Transport>,
    consensus: SecretKey,
    signer: Arc<PrivateKeySigner>,
    domain: SigningDomain,
    /// Set for an operator that only dissents.
    dissent: Option<u64>,
    fault: Option<Fault>,
    heard: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    batches: HashMap<BatchId, ProposedBatch>,
    order: VecDeque<BatchId>,
    /// Slots in which this operator performed.
    performed: BTreeSet<Slot>,
}

impl Liar {
    fn remember(&self, bytes: &[u8]) {
        let Ok(batch) = wire::decode_batch(bytes) else { return };
        let id = batch.id(&self.domain);
        let mut heard = self.heard.lock();
        if heard.batches.insert(id, batch).is_none() {
            heard.order.push_back(id);
        }
        if heard.order.len() > REMEMBERED
            && let Some(oldest) = heard.order.pop_front()
        {
            heard.batches.remove(&oldest);
        }
    }

    /// The opposite of the vote, properly signed; the vote itself when its batch is unknown.
    fn lie(&self, bytes: Vec<u8>) -> Vec<u8> {
        if self.fault.is_some() {
            return bytes;
        }
        let lied = || {
            let vote = Vote::decode(&bytes).ok()?;
            let heard = self.heard.lock();
            let batch = heard.batches.get(&vote.batch)?;
            let falsify = |(task, verdict): (&Task, &Verdict)| match (self.dissent, verdict) {
                (Some(remainder), verdict) if task.occurrence.workflow % 3 != remainder => *verdict,
                // Abstentions outside a part must stay, or it would contradict itself.
                (Some(_), Verdict::Abstain) => Verdict::Abstain,
                (_, Verdict::Approve) => Verdict::Reject(Reason::OtherOperation),
                (_, Verdict::Reject(_) | Verdict::Abstain) => Verdict::Approve,
            };
            let verdicts = VerdictVector(batch.tasks.iter().zip(&vote.verdicts.0).map(falsify).collect());
            let digest = self.domain.verdict_digest(vote.batch.proposal, &batch.tasks, &verdicts);
            let signature = self.consensus.sign(&digest, Purpose::Vote).to_bytes();
            Vote { verdicts, signature, ..vote }.encode().ok()
        };
        lied().unwrap_or(bytes)
    }

    /// If this vote is on a proposal that it has made twice, the same vote on the other one.
    fn twin_vote(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        let vote = Vote::decode(bytes).ok()?;
        let heard = self.heard.lock();
        let batch = heard.batches.get(&vote.batch).filter(|batch| batch.proposal.performer == self.signer.address())?;
        let twin = wire::decode_batch(&self.equivocation(batch)?).ok()?;
        let id = Some(twin.id(&self.domain)).filter(|id| heard.batches.contains_key(id))?;
        let digest = self.domain.verdict_digest(id.proposal, &twin.tasks, &vote.verdicts);
        Vote { batch: id, signature: self.consensus.sign(&digest, Purpose::Vote).to_bytes(), ..vote }.encode().ok()
    }

    /// A second proposal for the same slot.
    fn equivocation(&self, batch: &ProposedBatch) -> Option<Vec<u8>> {
        let mut other = batch.clone();
        for task in &mut other.tasks {
            task.op.call_gas += 1;
        }
        let at = usize::from(other.index);
        *other.batch_hashes.get_mut(at)? = hash_batch(&self.domain, &other.tasks);
        other.proposal.tasks = hash_batches(&other.batch_hashes);
        let digest = self.domain.proposal_digest(&other.proposal);
        other.signature = self.signer.sign_hash_sync(&digest).ok()?.as_bytes();
        wire::encode_batch(&other).ok()
    }

    async fn misperform(&self, bytes: Vec<u8>) -> Result<(), PublishError> {
        self.remember(&bytes);
        if self.dissent.is_some() {
            return self.honest.publish(Topic::Proposals, bytes).await;
        }
        let Ok(batch) = wire::decode_batch(&bytes) else { return Ok(()) };
        if self.fault == Some(Fault::WrongProposal) {
            return self.honest.publish(Topic::Proposals, self.equivocation(&batch).unwrap_or(bytes)).await;
        }
        let turn = {
            let mut heard = self.heard.lock();
            heard.performed.insert(batch.proposal.slot);
            heard.performed.len()
        };
        if turn % 2 == 0 {
            tracing::info!(slot = batch.proposal.slot, "withholding");
            return Ok(());
        }
        tracing::info!(slot = batch.proposal.slot, "equivocating");
        if let Some(other) = self.equivocation(&batch) {
            self.remember(&other);
            self.honest.publish(Topic::Proposals, other).await?;
        }
        self.honest.publish(Topic::Proposals, bytes).await
    }
}

impl Transport for Liar {
    fn publish(&self, topic: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
        match topic {
            Topic::Proposals => Box::pin(self.misperform(bytes)),
            Topic::Votes => self.honest.publish(topic, self.lie(bytes)),
            Topic::Splits | Topic::Internal | Topic::Feeds | Topic::Reports => self.honest.publish(topic, bytes),
        }
    }

    fn send_vote(&self, bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(async move {
            if let Some(twin) = self.twin_vote(&bytes) {
                // Gossip reaches the operators, which report the fault.
                for vote in [&twin, &bytes].into_iter().filter(|_| self.fault.is_none()) {
                    self.honest.publish(Topic::Votes, vote.clone()).await.ok();
                }
                self.honest.send_vote(twin).await.ok();
                return self.honest.send_vote(bytes).await;
            }
            let lied = self.honest.send_vote(self.lie(bytes.clone())).await;
            if self.dissent.is_none() && self.fault.is_none() {
                // Two contradictory votes in its name: a provable fault.
                self.honest.send_vote(bytes).await.ok();
            }
            lied
        })
    }

    fn send_vote_to(&self, aggregator: [u8; 20], bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        self.honest.send_vote_to(aggregator, self.lie(bytes))
    }

    fn report(&self, token: MessageToken, verdict: Acceptance) {
        self.honest.report(token, verdict);
    }

    fn ban(&self, peer: PeerId, length: std::time::Duration, reason: &'static str) {
        self.honest.ban(peer, length, reason);
    }
}
