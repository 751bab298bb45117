//! Decides verdicts: compares a proposed task with this operator's own result.

use alloy::primitives::B256;
use ditto_protocol::BatchSize;
use ditto_protocol::task::Task;
use ditto_protocol::userop::UserOperation;
use ditto_protocol::verdict::{Reason, Verdict};

use crate::pipeline::messages::LocalResult;

/// As [`verdict`], in a batch whose size may change the operation's `preVerificationGas`.
pub(super) fn verdict_in(
    batch: BatchSize,
    task: &Task,
    hash: B256,
    result: Option<&LocalResult>,
    planned: bool,
) -> Verdict {
    let proposed = task.op.pre_verification_gas;
    if let Some(LocalResult::Operation { task: own, hash: own_hash, certificate, .. }) = result
        && let usual = own.op.pre_verification_gas
        && (proposed != usual || !certificate.allows(usual, proposed, batch))
        && own.op == (UserOperation { pre_verification_gas: usual, ..task.op.clone() })
    {
        if certificate.allows(usual, proposed, batch) {
            // The operations differ only in an allowed price, so compare as if their hashes were equal.
            return verdict(task, *own_hash, result, planned);
        }
        // A rejection would bind this operator in the batch where the same operation is correct.
        if proposed == usual || certificate.allows_in_any_batch(usual, proposed) {
            return Verdict::Abstain;
        }
    }
    verdict(task, hash, result, planned)
}

/// The verdict on a task. `hash` is the proposed task's userOpHash. `result` is this operator's result, if the
/// occurrence was due and has been simulated. `planned` says whether the occurrence is due in this slot.
#[must_use]
pub fn verdict(task: &Task, hash: B256, result: Option<&LocalResult>, planned: bool) -> Verdict {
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
    use super::*;
    use alloy::primitives::{Address, U256};
    use ditto_protocol::CertificateCost;
    use ditto_protocol::evidence::{Observation, Observed};
    use ditto_protocol::network::Edition;
    use ditto_protocol::terms::Terms;
    use ditto_protocol::userop::nonce_keys;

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
        Task { evidence: vec![observation()], ..ditto_testing::task(1, 2) }
    }

    #[test]
    fn only_an_identical_task_is_approved() {
        let hash = B256::repeat_byte(9);
        let own = LocalResult::operation(task(), hash);
        assert_eq!(verdict(&task(), hash, Some(&own), true), Verdict::Approve);
        let other = B256::repeat_byte(8);
        assert_eq!(verdict(&task(), other, Some(&own), true), Verdict::Reject(Reason::OtherOperation));
    }

    const USUAL: u64 = 80_000;
    const OTHER: Verdict = Verdict::Reject(Reason::OtherOperation);

    fn cost_in(edition: Edition) -> CertificateCost {
        CertificateCost::new(1, edition, &Terms { pre_verification_gas: USUAL, ..Terms::default() }, 1, 4, 0)
    }

    fn only(tasks: usize) -> BatchSize {
        BatchSize { tasks, is_only_batch: true }
    }

    /// The verdict on our own task with another `preVerificationGas`.
    fn judge(batch: BatchSize, proposed: u64, certificate: CertificateCost) -> Verdict {
        let priced = |gas| Task { op: UserOperation { pre_verification_gas: gas, ..task().op }, ..task() };
        let hash = |gas| B256::from(U256::from(gas));
        let own = Box::new(priced(USUAL));
        let own = LocalResult::Operation { task: own, hash: hash(USUAL), certificate, is_doubtful: false };
        verdict_in(batch, &priced(proposed), hash(proposed), Some(&own), true)
    }

    #[test]
    fn only_the_surcharge_of_the_batchs_size_is_approved() {
        let cost = cost_in(Edition::Four);
        let alone = USUAL + cost.surcharge(1);
        assert_eq!([alone, USUAL].map(|gas| judge(only(1), gas, cost)), [Verdict::Approve; 2]);
        let one_of_several = BatchSize { tasks: 1, is_only_batch: false };
        assert_eq!([only(2), one_of_several].map(|batch| judge(batch, alone, cost)), [Verdict::Abstain; 2]);
        assert_eq!(judge(only(1), alone + 1, cost), OTHER);
        assert_eq!(judge(only(1), alone, cost.without_surcharge()), OTHER, "its limits allow none");
    }

    #[test]
    fn only_the_discount_of_the_batchs_size_is_approved() {
        let cost = cost_in(Edition::Five);
        let shared = USUAL - cost.discount(24);
        let one_of_several = BatchSize { tasks: 24, is_only_batch: false };
        assert_eq!([only(24), one_of_several].map(|batch| judge(batch, shared, cost)), [Verdict::Approve; 2]);
        assert_eq!(judge(only(24), USUAL, cost), Verdict::Approve, "a performer may keep the usual amount");
        assert_eq!([1, 23, 25].map(|tasks| judge(only(tasks), shared, cost)), [Verdict::Abstain; 3]);
        assert_eq!([0, shared - 1].map(|gas| judge(only(24), gas, cost)), [OTHER; 2]);
        assert_eq!(judge(only(24), shared, cost_in(Edition::Four)), OTHER);
    }

    #[test]
    fn accounts_may_have_the_lane_anywhere_in_their_nonces() {
        let (module, hash) = (Address::repeat_byte(0x77), B256::repeat_byte(9));
        for key in nonce_keys(module, task().occurrence.lane()) {
            let mut proposed = task();
            proposed.op.nonce = (key << 64) | U256::from(3);
            let own = LocalResult::operation(proposed.clone(), hash);
            assert_eq!(verdict(&proposed, hash, Some(&own), true), Verdict::Approve, "{key:x}");
            proposed.occurrence.slot += 1;
            assert_eq!(
                verdict(&proposed, hash, None, false),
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
            verdict(&forged, hash, Some(&own), true)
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
            verdict(&forged, other_hash, Some(&own), true)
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
        assert_eq!(verdict(&task(), hash, None, false), Verdict::Reject(Reason::NotDue));
        assert_eq!(verdict(&task(), hash, None, true), Verdict::Abstain);
        assert_eq!(
            verdict(
                &task(),
                hash,
                Some(&LocalResult::Trouble(crate::pipeline::messages::Trouble::Run("timed_out"))),
                true
            ),
            Verdict::Abstain
        );
        assert_eq!(verdict(&task(), hash, Some(&LocalResult::Nothing), true), Verdict::Reject(Reason::NothingToDo));
        let refused = LocalResult::Refused(Reason::Policy);
        assert_eq!(verdict(&task(), hash, Some(&refused), true), Verdict::Reject(Reason::Policy));
    }
}
