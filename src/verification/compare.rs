//! Compares an executed operation with the one that the evaluator builds.

use ditto_chain::bindings::attestation_center::AttestationCenter::PackedUserOperation;
use ditto_evaluator::Built;

/// The first part in which an operation differs; `None` if it is the same.
pub(super) fn difference(executed: &PackedUserOperation, built: &Built, batch_tasks: usize) -> Option<&'static str> {
    let expected: PackedUserOperation = built.task.packed().into();
    let usual = built.task.op.pre_verification_gas;
    let paid = u64::try_from(executed.preVerificationGas);
    // A signature has the session's key and the spent number, and then the validity.
    let parts = [
        (executed.callData == expected.callData, "its run returns other calls than were executed"),
        (
            executed.signature.get(..52) == expected.signature.get(..52),
            "it records other events as handled than its run got",
        ),
        (executed.signature == expected.signature, "its validity is not that of its slot"),
        (executed.nonce == expected.nonce, "its nonce is not the one at its pin"),
        (executed.accountGasLimits == expected.accountGasLimits, "its gas limits are not those of its dry run"),
        (
            paid.is_ok_and(|paid| built.certificate.allows(usual, paid, batch_tasks)),
            "it pays the submitter another amount than the terms",
        ),
        (executed.gasFees == expected.gasFees, "its fees are not those at its pin"),
        (executed.paymasterAndData == expected.paymasterAndData, "it names another paymaster than its workflow"),
        (executed.initCode == expected.initCode, "it deploys an account"),
    ];
    parts.into_iter().find(|(is_same, _)| !is_same).map(|(_, difference)| difference)
}
