//! Shared by the stages' tests: keys, sets, batches, and votes with valid signatures.
#![allow(clippy::unwrap_used, missing_docs)]

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use alloy::signers::local::PrivateKeySigner;
use ditto_fixtures::signer_key;
pub use ditto_fixtures::{SLOT, controller, domain, network, secret};
use ditto_protocol::bls::{Purpose, Signature};
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::ProposedBatch;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::Task;
use ditto_protocol::verdict::VerdictVector;
use ditto_protocol::wire::Vote;
use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};

use crate::batch::Batch;

pub fn signer(index: usize) -> PrivateKeySigner {
    PrivateKeySigner::from_bytes(&signer_key(index)).unwrap()
}

pub fn operator_set(powers: &[u128]) -> Arc<OperatorSet> {
    Arc::new(ditto_fixtures::operator_set(powers))
}

/// All operators by power; approval takes two thirds and rejection one third.
pub fn electorate(set: &OperatorSet) -> Electorate {
    Electorate::new(set, &TaskRule::default(), SLOT)
}

pub fn task(workflow: u64) -> Task {
    ditto_fixtures::task(workflow, SLOT)
}

/// A proposal of one batch, signed by the member with this index.
pub fn propose(performer: usize, tasks: Vec<Task>) -> ProposedBatch {
    ditto_fixtures::propose(&domain(), &signer_key(performer), SLOT, tasks)
}

pub fn batch(performer: usize, tasks: u64) -> Arc<Batch> {
    let proposed = propose(performer, (1..=tasks).map(task).collect());
    let id = proposed.check(&domain()).unwrap();
    Arc::new(Batch::new(&domain(), id, proposed, now_ms()))
}

/// The time in the middle of the slot.
pub fn now_ms() -> u64 {
    ditto_fixtures::middle_of(SLOT)
}

pub fn vote(batch: &Batch, attester: usize, verdicts: &[u8]) -> Vote {
    let verdicts = VerdictVector::from_bytes(verdicts).unwrap();
    let digest = batch.digest(&domain(), &verdicts);
    Vote {
        batch: batch.id,
        set_id: 1,
        attester: u32::try_from(attester).unwrap(),
        signature: secret(attester).sign(&digest.0, Purpose::Vote).to_bytes(),
        verdicts,
    }
}

/// The sum of these signatures.
pub fn sum(parts: &[Signature]) -> Signature {
    let mut sum = blst_sum(parts[0]);
    parts[1..].iter().for_each(|part| sum.add_signature(&raw(*part), false).unwrap());
    Signature::from_bytes(&sum.to_signature().serialize()).unwrap()
}

fn raw(signature: Signature) -> blst::min_sig::Signature {
    blst::min_sig::Signature::deserialize(&signature.to_bytes()).unwrap()
}

fn blst_sum(signature: Signature) -> blst::min_sig::AggregateSignature {
    blst::min_sig::AggregateSignature::from_signature(&raw(signature))
}

/// The negative of a signature: the sum of both is zero.
pub fn negative(signature: Signature) -> Signature {
    // The second half of an uncompressed point is y, which is below the field's modulus.
    let mut point: blst::blst_p1_affine = raw(signature).into();
    // SAFETY: the point lives through the call.
    unsafe { blst::blst_fp_cneg(&mut point.y, &point.y, true) };
    Signature::from_bytes(&blst::min_sig::Signature::from(point).serialize()).unwrap()
}

/// Counts the metrics of one test by name, independent of other tests in the process. It counts only in the thread
/// that uses it: `metrics::with_local_recorder`.
#[derive(Default)]
pub struct Counters(Mutex<HashMap<String, Arc<AtomicU64>>>);

impl Counters {
    pub fn of(&self, name: &str) -> u64 {
        self.0.lock().unwrap().get(name).map_or(0, |counter| counter.load(Ordering::Relaxed))
    }
}

impl Recorder for Counters {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        Counter::from_arc(self.0.lock().unwrap().entry(key.name().to_owned()).or_default().clone())
    }
    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }
    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}
