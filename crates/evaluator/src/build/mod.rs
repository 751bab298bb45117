//! Turns a script's outcome into the operation that every operator computes.
//!
//! Every field follows from the pin: the nonce lane from the occurrence, the gas from dry runs plus a margin, and the fee
//! from the pin's base fee, all limited by the session's policy. So performer and attesters compute the same operation,
//! and nobody can make it more expensive.
//!
//! | The script returned | The operation has |
//! |---|---|
//! | calls, without events | all of them: `operation` |
//! | calls, for events | the calls for as many events as fit: `events` |
//! | a list | as many items as fit: `items` |
//!
//! The other modules support these three:
//!
//! - `bisection` chooses how many events to try next.
//! - `failures` finds the calls that fail, and whose fault that is.
//! - `false_returns` finds a token that returns `false`.
//! - `trials` tries a list's first items.
//! - `witness` searches for the proof that a failure may be skipped.
//! - `narrowing` isolates a failure that dry runs do not show.
//! - `fee_cap` shrinks an operation at high fees.
//! - `part` records what an operation leaves to the next one.

mod bisection;
mod events;
pub(crate) mod failures;
mod false_returns;
pub(crate) mod fee_cap;
mod items;
mod narrowing;
mod operation;
mod part;
mod session;
pub(crate) mod simulator;
mod trials;
mod witness;

use alloy::primitives::{Address, B256};
use ditto_chain::{ContractsConfig, RpcError};
use ditto_protocol::CertificateCost;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::{Occurrence, Share, Task};
use ditto_protocol::terms::Terms;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::registry::{Workflow, declared_calls};
use ditto_workflow::state::Store;

use self::false_returns::up_to_last_token;
use self::part::Work;
use self::simulator::{Script, Simulator};
use crate::list::List;
use crate::owed::{Owed, Progress};
use crate::refusal::Refusal;
use crate::trailer::Trailer;

/// The values of a slot that price its operations.
#[derive(Clone, Copy, Debug)]
pub struct Pricing {
    pub slot: Slot,
    pub terms: Terms,
    /// The timestamp of the target chain's pin.
    pub timestamp: u64,
    /// The pin's base fee, in wei.
    pub base_fee: u128,
    /// The size of the operator set.
    pub members: usize,
}

/// A due occurrence.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    pub workflow: &'a Workflow,
    pub occurrence: Occurrence,
    /// Whether its code declares its calls. They do not depend on single events, so one operation covers all.
    pub is_declared: bool,
    pub owed: &'a Owed,
}

/// A finished run of a script.
#[derive(Clone, Debug)]
pub struct Ran {
    pub outcome: Outcome,
    /// The hash of its reads and their answers.
    pub reads: B256,
}

/// An operation whose dry runs have passed.
#[derive(Clone, Debug)]
pub struct Built {
    /// The task, still without evidence, signed values and proof.
    pub task: Task,
    /// The certificate's cost, which determines the operation's `preVerificationGas` in a batch.
    pub certificate: CertificateCost,
    /// The gas that the EntryPoint used for it.
    pub gas_used: u64,
    /// The gas that its calls used.
    pub call_gas_used: u64,
    /// Whether its calls' work depends on the gas that is left. They then get all the gas of the policy.
    pub depends_on_gas: bool,
    /// [`Ran::reads`] of the run that returned its calls.
    pub reads: B256,
    pub calls: Vec<Call>,
    /// What it records on the chain about its run.
    pub trailer: Trailer,
}

/// The result of evaluating an occurrence.
#[derive(Clone, Debug)]
pub enum Evaluation {
    Operation(Box<Built>),
    /// The workflow has nothing to do.
    Nothing,
    Refused(Refusal),
    /// The script's run ended for a reason that depends on the machine. Holds the outcome's name.
    Trouble(&'static str),
}

/// Builds the operation of one occurrence.
pub struct Evaluator<'a, C, S> {
    pub chain: &'a C,
    pub script: &'a S,
    pub network: &'a NetworkConfig,
    pub contracts: ContractsConfig,
    pub pricing: Pricing,
    pub run: Run<'a>,
}

/// Why a step has no operation.
enum Failed {
    Refused(Refusal),
    /// A refusal that never ends the run, because a later slot may find the proof that its item can be skipped.
    Unproven(Refusal),
    Nothing,
    Trouble(&'static str),
    Rpc(RpcError),
}

impl From<Refusal> for Failed {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<RpcError> for Failed {
    fn from(error: RpcError) -> Self {
        Self::Rpc(error)
    }
}

/// The outcome of a run that needs no script: it re-arms a crossing, or has declared calls.
#[must_use]
pub fn without_script(code: &[u8], owed: &Owed) -> Option<Outcome> {
    if owed.rearms {
        return Some(Outcome::Calls(Vec::new()));
    }
    let declared = declared_calls(code)?;
    Some(declared.map_or_else(|error| Outcome::BadOutput { message: error.to_string() }, Outcome::Calls))
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// The operation for the outcome of the script's run with all of the occurrence's events.
    ///
    /// # Errors
    /// When the endpoint fails.
    pub async fn evaluate(&self, ran: Ran) -> Result<Evaluation, RpcError> {
        let reads = ran.reads;
        let mut built = self.operation(ran).await;
        if self.must_end(&built) {
            match Box::pin(self.ending(reads)).await {
                // Keep the original result, which is more informative.
                Err(Failed::Refused(_)) => {}
                ending => built = ending,
            }
        }
        into_evaluation(built)
    }

    /// The operation for calls and a trailer that are taken as given, because the script cannot run again.
    ///
    /// # Errors
    /// When the endpoint fails.
    pub async fn rebuild(&self, calls: Vec<Call>, share: Share, trailer: Trailer) -> Result<Evaluation, RpcError> {
        let building = async {
            let session = self.session(false).await?;
            self.permit(&session, &calls)?;
            self.assemble(&session, Work { calls, ..Work::default() }, share, trailer).await
        };
        into_evaluation(building.await)
    }

    /// The number of these calls that would fit one operation, if they have to be atomic.
    ///
    /// # Errors
    /// When the endpoint fails.
    pub async fn fitting(&self, calls: &[Call]) -> Result<usize, RpcError> {
        let mut fits = 0;
        let mut fails = calls.len() + 1;
        while fits + 1 < fails {
            let count = fits.midpoint(fails);
            match self.atomic(calls[..count].to_vec(), B256::ZERO).await {
                Ok(_) => fits = count,
                Err(Failed::Rpc(error)) => return Err(error),
                Err(_) => fails = count,
            }
        }
        Ok(fits)
    }

    async fn operation(&self, ran: Ran) -> Result<Built, Failed> {
        let Run { owed, is_declared, .. } = self.run;
        // Boxed, so that plain runs stay small.
        if owed.progress.is_some() && !owed.logs.is_empty() && !is_declared {
            return Box::pin(self.build_for_events(ran)).await;
        }
        let calls = match ran.outcome {
            Outcome::Calls(calls) if List::is_list(&calls) => {
                return Box::pin(self.build_for_list(calls, 0, ran.reads)).await;
            }
            Outcome::Calls(calls) if calls.is_empty() && owed.logs.is_empty() && !owed.rearms => {
                return Err(Failed::Nothing);
            }
            Outcome::Calls(calls) => calls,
            other => return Err(outcome_failure(&other)),
        };
        self.require_no_items(&calls)?;
        self.atomic(calls, ran.reads).await
    }

    /// The operation with all of these calls, for all events, unless a token returns `false` for one.
    async fn atomic(&self, calls: Vec<Call>, reads: B256) -> Result<Built, Failed> {
        let session = self.session(false).await?;
        let tokens = up_to_last_token(&calls).to_vec();
        let work = Work { calls, events: self.run.owed.logs.len(), reads, ..self.empty_work() };
        let (built, trials) = futures::join!(self.build(&session, work), self.try_tokens(&session, &tokens));
        let built = built?;
        match trials?.returning_false(&tokens, session.gas)? {
            Some((fault, _)) => Err(fault.refusal.into()),
            None => Ok(built),
        }
    }

    /// Fails if plain calls would follow items of the same list.
    fn require_no_items(&self, calls: &[Call]) -> Result<(), Refusal> {
        let has_items = self.progress().is_some_and(|progress| !progress.handled.is_empty());
        if has_items && !self.own_calls(calls).is_empty() { Err(Refusal::ItemsExpected) } else { Ok(()) }
    }

    /// Whether a run that has begun has to end without the rest of its work: its list is gone, or it holds up the next run.
    fn must_end(&self, built: &Result<Built, Failed>) -> bool {
        let Some(progress) = self.progress().filter(|progress| progress.first.is_some()) else { return false };
        match built {
            Err(Failed::Nothing) => progress.has_successor || self.run.owed.logs.is_empty(),
            Err(Failed::Refused(refusal)) => progress.has_successor && !self.holds_back_next_run(refusal),
            _ => false,
        }
    }

    /// Whether a list waits for this refusal although the next run is due. That run would begin with the first item again,
    /// and stop at the same place. A run with events keeps its place when it ends.
    fn holds_back_next_run(&self, refusal: &Refusal) -> bool {
        match refusal.cause() {
            _ if !self.run.owed.logs.is_empty() => false,
            // Only another run has room.
            Refusal::RunLimit { fits_new_run: true, .. } | Refusal::TooManyItems => false,
            Refusal::LacksFunds { .. } | Refusal::TokenStopped { .. } | Refusal::Validation { .. } => true,
            // The open items all fail, and their author does not want to wait for them.
            _ => !(self.skips_failures() && matches!(refusal, Refusal::At { .. })),
        }
    }

    /// The empty operation that ends a run. Its events keep waiting.
    async fn ending(&self, reads: B256) -> Result<Built, Failed> {
        let session = self.session(false).await?;
        self.build(&session, Work { gives_up: true, reads, ..self.empty_work() }).await
    }

    /// Runs the script with `count` of the run's events.
    async fn run_with(&self, start: usize, count: usize) -> Ran {
        let owed = self.run.owed;
        self.script.run(&owed.logs[start..start + count], owed.more || start + count < owed.logs.len()).await
    }

    fn progress(&self) -> Option<&Progress> {
        self.run.owed.progress.as_deref()
    }

    fn account(&self) -> Address {
        self.run.workflow.account
    }

    fn store(&self) -> Store {
        Store { registry: self.contracts.registry, session_key: self.run.workflow.session_key }
    }

    /// The calls without the last one, if that saves the workflow's state.
    fn own_calls<'c>(&self, calls: &'c [Call]) -> &'c [Call] {
        if self.run.workflow.keeps_state() { self.store().split(calls).0 } else { calls }
    }
}

fn into_evaluation(built: Result<Built, Failed>) -> Result<Evaluation, RpcError> {
    Ok(match built {
        Ok(built) => Evaluation::Operation(Box::new(built)),
        Err(Failed::Nothing) => Evaluation::Nothing,
        Err(Failed::Refused(refusal) | Failed::Unproven(refusal)) => Evaluation::Refused(refusal),
        Err(Failed::Trouble(kind)) => Evaluation::Trouble(kind),
        Err(Failed::Rpc(error)) => return Err(error),
    })
}

/// Why an outcome without calls has no operation.
fn outcome_failure(outcome: &Outcome) -> Failed {
    match outcome {
        Outcome::NothingToDo => Failed::Nothing,
        outcome if outcome.trouble() => Failed::Trouble(outcome.kind()),
        outcome => Refusal::Script(outcome.kind()).into(),
    }
}
