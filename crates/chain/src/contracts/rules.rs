//! Converts task definitions of the AttestationCenter.

use ditto_protocol::quorum::{QuorumRule, TaskRule};

use crate::contracts::bindings::attestation_center::AttestationCenter::TaskDefinition;

/// The rule of task definition `id`, active or not.
#[must_use]
pub fn task_rule(id: u16, definition: &TaskDefinition) -> TaskRule {
    TaskRule {
        task_definition: id,
        quorum: QuorumRule {
            approve_numerator: definition.approveNumerator,
            approve_denominator: definition.approveDenominator,
            reject_numerator: definition.rejectNumerator,
            reject_denominator: definition.rejectDenominator,
        },
        minimum_power: definition.minimumPower.to::<u128>(),
        max_attesters: definition.maxAttesters,
        minimum_attester_power: definition.minimumAttesterPower.to::<u128>(),
    }
}
