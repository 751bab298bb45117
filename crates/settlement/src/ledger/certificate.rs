//! Reads and writes certificates in the ledger.
//!
//! A task has one certificate at a time. Another one replaces it only if the chain refused it because its signers
//! lost power: votes of others may then decide the same tasks, together or in parts. The first certificate is
//! deleted, because some of its tasks would otherwise have two; the tasks that only it decided return to the
//! batch's open ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::primitives::Bytes;
use ditto_protocol::bls::Signature;
use ditto_protocol::verdict::VerdictVector;
use ditto_runtime::store::{WriteTransaction, redb};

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

/// The changed tasks, each with its former part, and those that now have their first certificate.
struct Seated {
    tasks: Vec<(u16, TaskRecord)>,
    decided: Vec<TaskTransition>,
    renewed: bool,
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
        let (id, certificate) = (certified.id(), record(certified));
        let change = move |tx: &WriteTransaction| seat(tx, id, &certificate);
        let Some(seated) = self.writer.write(change).await? else { return Ok(Recorded::Repeated) };
        let mut index = self.index();
        for (before, task) in seated.tasks.iter().filter(|(before, task)| *before != task.part) {
            let part = |part: u16| PartId { part, ..id };
            let Some(nonce) = certified.batch.nonces().nth(usize::from(task.place)) else { continue };
            index.remove(part(*before), task.place);
            index.add(part(task.part), certified.batch.valid_until(), task.place, nonce);
        }
        Ok(if seated.renewed { Recorded::Anew(seated.decided) } else { Recorded::First(seated.decided) })
    }

    /// Records that the chain refused this certificate because its signers lost power: others may replace it,
    /// unless it is sent after all.
    ///
    /// # Errors
    /// When the change is not on the disk.
    pub async fn lost_power(&self, certified: &Certified) -> Result<(), LedgerError> {
        let (id, certificate) = (certified.id(), record(certified));
        let change = move |tx: &WriteTransaction| match batch_record(tx, id)? {
            Some(line) if line.certificate.as_ref() == Some(&certificate) => {
                put_batch(tx, id, &BatchRecord { powerless: true, ..line })
            }
            _ => Ok(()),
        };
        Ok(self.writer.write(change).await?)
    }
}

/// Stores a certificate and assigns it the tasks that it decides. `None` when it may take none of them.
fn seat(tx: &WriteTransaction, id: PartId, new: &CertificateRecord) -> Result<Option<Seated>, redb::Error> {
    let tasks = open_tasks(tx, id.batch)?;
    let concerned = tasks.iter().filter(|task| new.decides(task.place)).map(|task| task.part);
    let mut lines: BTreeMap<u16, BatchRecord> = BTreeMap::new();
    for part in concerned.chain([0, id.part]).collect::<BTreeSet<u16>>() {
        if let Some(line) = batch_record(tx, PartId { part, ..id })? {
            lines.insert(part, line);
        }
    }
    let word = |part: u16| lines.get(&part).and_then(|line| Some((line.certificate.as_ref()?, line.powerless)));
    // The certificate that has a task, if any, and whether another may take it.
    let held = |task: &TaskRecord| word(task.part).filter(|(own, _)| own.decides(task.place));
    let goes = |task: &TaskRecord| new.decides(task.place) && held(task).is_none_or(|(_, powerless)| powerless);
    let taken: BTreeSet<u16> = tasks.iter().filter(|task| goes(task)).map(|task| task.place).collect();
    let stays = word(id.part).is_some_and(|(own, powerless)| !powerless || own == new);
    let Some(line) = lines.values().next().filter(|_| !stays && !taken.is_empty()) else { return Ok(None) };

    // Parts that lose their certificate. Tasks that no certificate decides any more return to the batch, which is
    // part 0.
    let robbed = tasks.iter().filter(|task| goes(task) && held(task).is_some()).map(|task| task.part);
    let gone: BTreeSet<u16> = robbed.chain([id.part]).collect();
    let bare =
        BatchRecord { certificate: None, powerless: false, submission: None, notes: BTreeMap::new(), ..line.clone() };
    let renewed = tasks.iter().any(|task| taken.contains(&task.place) && task.state != TaskState::Proposed);
    let mut seated = Seated { tasks: Vec::new(), decided: Vec::new(), renewed };
    let mut waits = false;
    let mut table = tx.open_table(TASKS)?;
    for before in tasks {
        let mut task = before.clone();
        if taken.contains(&task.place) {
            task.part = id.part;
            if task.state == TaskState::Proposed {
                task.state = TaskState::Certified;
                seated.decided.push(TaskTransition {
                    slot: task.slot,
                    task: task.occurrence,
                    state: task.state.clone(),
                });
            }
        } else if gone.contains(&task.part) {
            task.part = 0;
        }
        waits |= task.part == 0;
        if task != before {
            table.insert(task_key(id.batch, task.place).as_slice(), encode(&task).as_slice())?;
            seated.tasks.push((before.part, task));
        }
    }
    for part in gone.iter().filter(|part| **part != id.part) {
        tx.open_table(BATCHES)?.remove(batch_key(PartId { part: *part, ..id }).as_slice())?;
    }
    let base = PartId::from(id.batch);
    if id != base && !waits {
        tx.open_table(BATCHES)?.remove(batch_key(base).as_slice())?;
    } else if id != base && (gone.contains(&0) || !lines.contains_key(&0)) {
        put_batch(tx, base, &bare)?;
    }
    put_batch(tx, id, &BatchRecord { certificate: Some(new.clone()), ..bare })?;
    Ok(Some(seated))
}

fn record(certified: &Certified) -> CertificateRecord {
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
