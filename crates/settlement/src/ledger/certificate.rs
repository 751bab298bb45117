//! Reads and writes certificates in the ledger.
//!
//! A task has one certificate at a time. Another one replaces it only if the chain refused it because its signers
//! lost power: votes of others may then decide the same tasks, together or in parts. The first certificate is
//! deleted, because some of its tasks would otherwise have two; the tasks that only it decided return to the
//! batch's open ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::primitives::Bytes;
use ditto_daemon::store::{WriteTransaction, redb};
use ditto_protocol::bls::Signature;
use ditto_protocol::verdict::VerdictVector;

use super::record::{BatchRecord, CertificateRecord, TaskRecord, TaskState};
use super::table::{BATCHES, TASKS, batch_key, batch_record, encode, open_tasks, put_batch, task_key};
use super::{Ledger, LedgerError, TaskTransition};
use crate::batch::{Batch, Certified, PartId};

/// The result of recording a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Recorded {
    /// It is the first for these tasks.
    First(Vec<TaskTransition>),
    /// It replaced one whose signers lost their power. These tasks had no certificate before.
    Anew(Vec<TaskTransition>),
    /// Not recorded: the batch has ended, or its tasks have a certificate that may still succeed.
    Repeated,
}

/// What a new certificate changed among its batch's tasks.
struct Assignment {
    /// The changed tasks, each with its former part.
    tasks: Vec<(u16, TaskRecord)>,
    /// The tasks that now have their first certificate.
    decided: Vec<TaskTransition>,
    /// Whether it took over a task that had been certified before.
    is_replacement: bool,
}

impl Ledger {
    /// Records a certificate, before it is sent anywhere.
    ///
    /// The certificate of part 0 becomes the batch's own. The certificate of another part gets its own entry, which
    /// takes over the tasks that it decides; the other tasks stay with the batch.
    ///
    /// # Errors
    /// When it is not on the disk.
    pub async fn certify(&self, certified: &Certified) -> Result<Recorded, LedgerError> {
        let id = certified.id();
        let certificate = to_record(certified);
        let change = move |tx: &WriteTransaction| store_and_assign_tasks(tx, id, &certificate);
        let Some(assignment) = self.writer.write(change).await? else { return Ok(Recorded::Repeated) };
        let mut index = self.index();
        for (before, task) in assignment.tasks.iter().filter(|(before, task)| *before != task.part) {
            let part = |part: u16| PartId { part, ..id };
            let Some(nonce) = certified.batch.nonces().nth(usize::from(task.place)) else { continue };
            index.remove(part(*before), task.place);
            index.add(part(task.part), certified.batch.valid_until(), task.place, nonce);
        }
        Ok(if assignment.is_replacement {
            Recorded::Anew(assignment.decided)
        } else {
            Recorded::First(assignment.decided)
        })
    }

    /// Records that the chain refused this certificate because its signers lost power: others may replace it,
    /// unless it is sent after all.
    ///
    /// # Errors
    /// When the change is not on the disk.
    pub async fn lost_power(&self, certified: &Certified) -> Result<(), LedgerError> {
        let id = certified.id();
        let certificate = to_record(certified);
        let change = move |tx: &WriteTransaction| match batch_record(tx, id)? {
            Some(record) if record.certificate.as_ref() == Some(&certificate) => {
                put_batch(tx, id, &BatchRecord { powerless: true, ..record })
            }
            _ => Ok(()),
        };
        Ok(self.writer.write(change).await?)
    }
}

/// Stores a certificate and assigns it the tasks that it decides. `None` when it may take none of them.
fn store_and_assign_tasks(
    tx: &WriteTransaction,
    id: PartId,
    new: &CertificateRecord,
) -> Result<Option<Assignment>, redb::Error> {
    let tasks = open_tasks(tx, id.batch)?;
    let affected_parts = tasks.iter().filter(|task| new.decides(task.place)).map(|task| task.part);
    let mut records: BTreeMap<u16, BatchRecord> = BTreeMap::new();
    for part in affected_parts.chain([0, id.part]).collect::<BTreeSet<u16>>() {
        if let Some(record) = batch_record(tx, PartId { part, ..id })? {
            records.insert(part, record);
        }
    }
    // A part's certificate, and whether its signers lost power.
    let part_certificate =
        |part: u16| records.get(&part).and_then(|record| Some((record.certificate.as_ref()?, record.powerless)));
    // The same for the certificate that decides a task now, if any.
    let task_certificate =
        |task: &TaskRecord| part_certificate(task.part).filter(|(current, _)| current.decides(task.place));
    // The new certificate takes over the tasks that it decides, unless they have one that may still succeed.
    let takes_over =
        |task: &TaskRecord| new.decides(task.place) && task_certificate(task).is_none_or(|(_, powerless)| powerless);
    let taken: BTreeSet<u16> = tasks.iter().filter(|task| takes_over(task)).map(|task| task.place).collect();
    // A part keeps a certificate that may still succeed, and the same certificate is not recorded twice.
    let keeps_certificate = part_certificate(id.part).is_some_and(|(current, powerless)| !powerless || current == new);
    if keeps_certificate || taken.is_empty() {
        return Ok(None);
    }
    // The parts of a batch differ only in the fields that are reset below, so any of them serves as a template.
    let Some(record) = records.values().next() else { return Ok(None) };

    // Parts that lose their certificate. Tasks that no certificate decides any more return to the batch, which is
    // part 0.
    let displaced_parts =
        tasks.iter().filter(|task| takes_over(task) && task_certificate(task).is_some()).map(|task| task.part);
    let cleared_parts: BTreeSet<u16> = displaced_parts.chain([id.part]).collect();
    let uncertified =
        BatchRecord { certificate: None, powerless: false, submission: None, notes: BTreeMap::new(), ..record.clone() };
    let is_replacement = tasks.iter().any(|task| taken.contains(&task.place) && task.state != TaskState::Proposed);
    let mut assignment = Assignment { tasks: Vec::new(), decided: Vec::new(), is_replacement };
    let mut base_has_tasks = false;
    let mut table = tx.open_table(TASKS)?;
    for before in tasks {
        let mut task = before.clone();
        if taken.contains(&task.place) {
            task.part = id.part;
            if task.state == TaskState::Proposed {
                task.state = TaskState::Certified;
                assignment.decided.push(TaskTransition {
                    slot: task.slot,
                    task: task.occurrence,
                    state: task.state.clone(),
                });
            }
        } else if cleared_parts.contains(&task.part) {
            task.part = 0;
        }
        base_has_tasks |= task.part == 0;
        if task != before {
            table.insert(task_key(id.batch, task.place).as_slice(), encode(&task).as_slice())?;
            assignment.tasks.push((before.part, task));
        }
    }
    for part in cleared_parts.iter().filter(|part| **part != id.part) {
        tx.open_table(BATCHES)?.remove(batch_key(PartId { part: *part, ..id }).as_slice())?;
    }
    let base = PartId::from(id.batch);
    // Part 0 keeps a record only while it has open tasks.
    if id != base {
        if !base_has_tasks {
            tx.open_table(BATCHES)?.remove(batch_key(base).as_slice())?;
        } else if cleared_parts.contains(&0) || !records.contains_key(&0) {
            put_batch(tx, base, &uncertified)?;
        }
    }
    put_batch(tx, id, &BatchRecord { certificate: Some(new.clone()), ..uncertified })?;
    Ok(Some(assignment))
}

fn to_record(certified: &Certified) -> CertificateRecord {
    let narrow = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
    CertificateRecord {
        verdicts: certified.verdicts.bytes().into(),
        signers: certified.signers.iter().map(|signer| narrow(*signer)).collect(),
        members: narrow(certified.members),
        signature: Bytes::copy_from_slice(&certified.signature.to_bytes()),
    }
}

pub(super) fn restore(batch: &Arc<Batch>, part: u16, record: &CertificateRecord) -> Result<Certified, LedgerError> {
    let broken = |what: &str| LedgerError::Record(format!("the certificate of batch {} has {what}", batch.id));
    let signature: &[u8; 96] = record.signature.as_ref().try_into().map_err(|_| broken("a signature of wrong size"))?;
    let widen = |n: u32| usize::try_from(n).unwrap_or(usize::MAX);
    Ok(Certified {
        batch: batch.clone(),
        part,
        verdicts: VerdictVector::from_bytes(&record.verdicts).ok_or_else(|| broken("an unknown verdict"))?,
        signers: record.signers.iter().copied().map(widen).collect(),
        members: widen(record.members),
        signature: Signature::from_bytes(signature)
            .ok_or_else(|| broken("a signature that is not a point of the curve"))?,
    })
}
