//! Decides verdicts: compares a proposed task with this operator's own result.

use alloy::primitives::B256;
use ditto_protocol::task::Task;
use ditto_protocol::userop::UserOperation;
use ditto_protocol::verdict::{Reason, Verdict};

use crate::pipeline::messages::LocalResult;

/// The verdict on a task in a batch of `batch_tasks`, whose size sets the operation's `preVerificationGas`.
///
/// `hash` is the proposed task's userOpHash. `result` is this operator's result, if the occurrence was due and has been
/// simulated. `planned` says whether the occurrence is due in this slot.
pub(super) fn verdict(
    batch_tasks: usize,
    task: &Task,
    hash: B256,
    result: Option<&LocalResult>,
    planned: bool,
) -> Verdict {
    let proposed = task.op.pre_verification_gas;
    if let Some(LocalResult::Operation { task: own, hash: own_hash, certificate, .. }) = result
        && let usual = own.op.pre_verification_gas
        && (proposed != usual || !certificate.allows(usual, proposed, batch_tasks))
        && own.op == (UserOperation { pre_verification_gas: usual, ..task.op.clone() })
    {
        if certificate.allows(usual, proposed, batch_tasks) {
            // The operations differ only in an allowed price, so compare as if their hashes were equal.
            return compare(task, *own_hash, result, planned);
        }
        // A rejection would bind this operator in the batch where the same operation is correct.
        if proposed == usual || certificate.allows_in_any_batch(usual, proposed) {
            return Verdict::Abstain;
        }
    }
    compare(task, hash, result, planned)
}

/// Compares a task with the result, as if its batch did not change its price.
fn compare(task: &Task, hash: B256, result: Option<&LocalResult>, planned: bool) -> Verdict {
    // The operation may be correct for another occurrence. A rejection does not name the occurrence, so it would
    // contradict our approval there, which would prove a fault of ours, and we could not approve the operation
    // where it belongs.
    if !task.is_of_its_occurrence() {
        return Verdict::Abstain;
    }
    // Which signed values an operator has does not follow from the pins. Without an operation from the same values, the
    // performer may be honest, and rejections would count towards its suspension.
    let own_inputs = match result {
        Some(LocalResult::Operation { task: own, .. }) => &own.inputs[..],
        _ => &[],
    };
    if task.inputs != own_inputs {
        return Verdict::Abstain;
    }
    match result {
        None if !planned => Verdict::Reject(Reason::NotDue),
        // Due, but not simulated in time. Slow hardware is no reason for a verdict.
        None | Some(LocalResult::Trouble(_)) => Verdict::Abstain,
        Some(LocalResult::Nothing) => Verdict::Reject(Reason::NothingToDo),
        Some(LocalResult::Refused(reason)) => Verdict::Reject(*reason),
        // The operation equals ours, but its hash does not cover terms, evidence and proof. If these differ, it is
        // not approved. It is not rejected either: an operator never approves an operation that it rejected, so one
        // performer could keep the next one from getting the correct task executed.
        Some(LocalResult::Operation { task: own, hash: own_hash, .. }) if *own_hash == hash => {
            let is_same = own.terms == task.terms && own.evidence == task.evidence && own.run == task.run;
            if is_same { Verdict::Approve } else { Verdict::Abstain }
        }
        // Compares the evidence first, because a different trigger explains a different operation.
        Some(LocalResult::Operation { task: own, .. }) if own.evidence != task.evidence => {
            Verdict::Reject(Reason::OtherEvidence)
        }
        Some(LocalResult::Operation { .. }) => Verdict::Reject(Reason::OtherOperation),
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, U256};
    use ditto_protocol::CertificateCost;
    use ditto_protocol::evidence::{Observation, Observed};
    use ditto_protocol::terms::Terms;
    use ditto_protocol::userop::nonce_keys;

    use super::*;

    fn observation() -> Observation {
        Observation {
            trigger: 0,
            chain_id: 1,
            block_number: 5,
            block_hash: B256::repeat_byte(5),
            observed: Observed::Log(1),
            digest: B256::repeat_byte(6),
        }
    }

    fn task() -> Task {
        Task { evidence: vec![observation()], ..ditto_fixtures::task(1, 2) }
    }

    #[test]
    fn only_an_identical_task_is_approved() {
        let hash = B256::repeat_byte(9);
        let own = LocalResult::operation(task(), hash);
        assert_eq!(compare(&task(), hash, Some(&own), true), Verdict::Approve);
        let other = B256::repeat_byte(8);
        assert_eq!(compare(&task(), other, Some(&own), true), Verdict::Reject(Reason::OtherOperation));
    }

    const USUAL: u64 = 80_000;
    const OTHER: Verdict = Verdict::Reject(Reason::OtherOperation);

    fn cost() -> CertificateCost {
        CertificateCost::new(1, &Terms { pre_verification_gas: USUAL, ..Terms::default() }, 1, 4, 0)
    }

    /// The verdict on our own task with another `preVerificationGas`.
    fn judge(batch_tasks: usize, proposed: u64) -> Verdict {
        let priced = |gas| Task { op: UserOperation { pre_verification_gas: gas, ..task().op }, ..task() };
        let hash = |gas| B256::from(U256::from(gas));
        let own = Box::new(priced(USUAL));
        let own = LocalResult::Operation { task: own, hash: hash(USUAL), certificate: cost(), is_doubtful: false };
        verdict(batch_tasks, &priced(proposed), hash(proposed), Some(&own), true)
    }

    #[test]
    fn only_the_surcharge_of_the_batchs_size_is_approved() {
        let alone = USUAL + cost().surcharge(1);
        assert_eq!(judge(1, alone), Verdict::Approve);
        assert_eq!(judge(1, USUAL), Verdict::Abstain, "a performer may not waive it");
        assert_eq!(judge(2, alone), Verdict::Abstain);
        assert_eq!(judge(1, alone + 1), OTHER);
    }

    #[test]
    fn only_the_discount_of_the_batchs_size_is_approved() {
        let shared = USUAL - cost().discount(24);
        assert_eq!(judge(24, shared), Verdict::Approve);
        assert_eq!(judge(24, USUAL), Verdict::Approve, "a performer may keep the usual amount");
        assert_eq!([1, 23, 25].map(|tasks| judge(tasks, shared)), [Verdict::Abstain; 3]);
        assert_eq!([0, shared - 1].map(|gas| judge(24, gas)), [OTHER; 2]);
    }

    #[test]
    fn accounts_may_have_the_lane_anywhere_in_their_nonces() {
        let (module, hash) = (Address::repeat_byte(0x77), B256::repeat_byte(9));
        for key in nonce_keys(module, task().occurrence.lane()) {
            let mut proposed = task();
            proposed.op.nonce = (key << 64) | U256::from(3);
            let own = LocalResult::operation(proposed.clone(), hash);
            assert_eq!(compare(&proposed, hash, Some(&own), true), Verdict::Approve, "{key:x}");
            proposed.occurrence.slot += 1;
            assert_eq!(
                compare(&proposed, hash, None, false),
                Verdict::Abstain,
                "in another occurrence's name: {key:x}"
            );
        }
    }

    /// A rejection would be binding, and the next performer's correct task could not be approved.
    #[test]
    fn the_right_operation_in_a_wrong_task_is_neither_approved_nor_rejected() {
        let hash = B256::repeat_byte(9);
        let own = LocalResult::operation(task(), hash);
        let wrapped = |change: fn(&mut Task)| {
            let mut forged = task();
            change(&mut forged);
            compare(&forged, hash, Some(&own), true)
        };
        assert_eq!(wrapped(|task| task.terms.valid_until = 3), Verdict::Abstain);
        assert_eq!(wrapped(|task| task.run = B256::ZERO), Verdict::Abstain);
        assert_eq!(wrapped(|task| task.evidence.clear()), Verdict::Abstain);
        assert_eq!(wrapped(|_| ()), Verdict::Approve);
    }

    #[test]
    fn another_operation_for_wrong_evidence_is_rejected_with_its_reason() {
        let (hash, other_hash) = (B256::repeat_byte(9), B256::repeat_byte(8));
        let own = LocalResult::operation(task(), hash);
        let other = |change: fn(&mut Vec<Observation>)| {
            let mut forged = task();
            change(&mut forged.evidence);
            compare(&forged, other_hash, Some(&own), true)
        };
        let reason = Verdict::Reject(Reason::OtherEvidence);
        assert_eq!(other(|seen| seen[0].observed = Observed::Log(2)), reason);
        assert_eq!(other(|seen| seen[0].block_hash = B256::ZERO), reason);
        assert_eq!(other(|seen| seen[0].digest = B256::ZERO), reason);
        assert_eq!(other(Vec::clear), reason);
        assert_eq!(other(|seen| seen.push(observation())), reason);
        assert_eq!(other(|_| ()), Verdict::Reject(Reason::OtherOperation));
    }

    #[test]
    fn a_local_failure_abstains_and_a_local_refusal_rejects() {
        let hash = B256::ZERO;
        assert_eq!(compare(&task(), hash, None, false), Verdict::Reject(Reason::NotDue));
        assert_eq!(compare(&task(), hash, None, true), Verdict::Abstain);
        assert_eq!(
            compare(
                &task(),
                hash,
                Some(&LocalResult::Trouble(crate::pipeline::messages::Trouble::Run("timed_out"))),
                true
            ),
            Verdict::Abstain
        );
        assert_eq!(compare(&task(), hash, Some(&LocalResult::Nothing), true), Verdict::Reject(Reason::NothingToDo));
        let refused = LocalResult::Refused(Reason::Policy);
        assert_eq!(compare(&task(), hash, Some(&refused), true), Verdict::Reject(Reason::Policy));
    }
}
