// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";

/// The protocol's signed types, and the data that is submitted with them. Signed types are EIP-712 structs in the
/// domain (name "Ditto", version "1", chainId, verifyingContract = AttestationCenter).

/// @notice The performer of a slot signs one proposal per slot and target chain.
/// @param slot the slot that the proposal serves
/// @param setId the operator set of the election and the votes (see OBLS)
/// @param taskDefinitionId the task definition whose quorum rule applies
/// @param performer the performer's delegated signer; a member of the set
/// @param aggregator only this address may submit before the aggregator's deadline
/// @param pins commits to the slot's block pins (see TargetPin)
/// @param tasks keccak256(batchHash_0 ‖ .. ‖ batchHash_{k-1}), batchHash = keccak256 of (userOpHash ‖ proofOfTask)
///        of every task of the batch, in batch order
/// @param targetChainId the chain that executes the operations
struct Proposal {
    uint64 slot;
    uint32 setId;
    uint16 taskDefinitionId;
    address performer;
    address aggregator;
    bytes32 pins;
    bytes32 tasks;
    uint256 targetChainId;
}

/// @notice Consent to one operation. `sessionNonce` is the occurrence: (uint256(workflowId) << 64) | slot of the occurrence.
struct UserOpConsent {
    bytes32 userOpHash;
    address smartAccount;
    address sessionKey;
    uint256 sessionNonce;
    uint48 validAfter;
    uint48 validUntil;
    uint256 targetChainId;
}

/// @notice Rejection of one operation. `reason` is 1..254.
struct UserOpRejection {
    bytes32 userOpHash;
    address smartAccount;
    uint8 reason;
}

/// @notice A task of the batch that is not executed: rejected, or with an abstention (then `smartAccount` is
///         ignored).
struct Refused {
    bytes32 userOpHash;
    address smartAccount;
}

/// @notice One batch of a proposal with the verdict vector that reached quorum.
/// @param batchHashes every batch hash of the proposal, in order
/// @param index this batch's index among them
/// @param approved the approved operations, in batch order, encoded canonically (no gaps, no shared tails)
/// @param refused every other task (rejected or with an abstention), in batch order
/// @param proofs proof of task of every task, in batch order; at most 256
/// @param verdicts one byte per task, in batch order: 0 approved, 255 abstention, otherwise the reason of the
///        rejection
struct Batch {
    bytes32[] batchHashes;
    uint16 index;
    PackedUserOperation[] approved;
    Refused[] refused;
    bytes32[] proofs;
    bytes verdicts;
}

/// @notice An aggregated vote.
/// @param signers bitmap over the operator set: bit i is bit (i % 8) of byte (i / 8), least significant first
/// @param signature BLS12-381 G1 point, EIP-2537 encoding
struct Certificate {
    bytes signers;
    bytes32[4] signature;
}

/// @notice A quorum rule. Approval needs strictly more than approveNumerator/approveDenominator of the total power,
///         rejection at least rejectNumerator/rejectDenominator of it. Under a cap both are fractions of the seats.
/// @param minimumPower power that must have signed, whatever the fractions; 0 under a cap, which counts seats
/// @param maxAttesters the cap: if more members are eligible, this many seats are drawn for every slot; 0: no cap
/// @param minimumAttesterPower members with less power at the snapshot do not count, neither as signers nor in the
///        total
struct TaskDefinition {
    uint32 approveNumerator;
    uint32 approveDenominator;
    uint32 rejectNumerator;
    uint32 rejectDenominator;
    uint96 minimumPower;
    bool active;
    uint16 maxAttesters;
    uint96 minimumAttesterPower;
}

/// @notice Gas of a handover beyond the operations' own limits. It depends on the chain's gas prices, so governance
///         sets it.
/// @param reserveBase withdrawing approvals, recording results, events
/// @param reservePerOperation per operation: withdrawing its approval, an event with a reason of 256 bytes
/// @param alone handleOps with one operation: guard, deposit, nonce, events, paying a new beneficiary
/// @param perOperation the EntryPoint's work per operation outside the operation's own limits, and copying its
///        calldata
/// @param base the same per batch
struct GasTerms {
    uint32 reserveBase;
    uint32 reservePerOperation;
    uint32 alone;
    uint32 perOperation;
    uint32 base;
}

uint8 constant VERDICT_APPROVED = 0;
uint8 constant VERDICT_ABSTAINED = 255;
