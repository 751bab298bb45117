// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Proposal, UserOpConsent, UserOpRejection, Batch, Certificate, TaskDefinition, GasTerms} from "../Protocol.sol";

/// @title Accepts certified batches on a target chain.
interface IAttestationCenter {
    event BatchCertified(
        bytes32 indexed proposal, uint16 index, uint64 indexed slot, uint32 setId, bytes signers, uint256 handedOver
    );
    /// @notice The proposal of a batch that a contract submits.
    event ProposalRelayed(Proposal proposal);
    event TaskRejected(bytes32 indexed proposal, bytes32 indexed userOpHash, uint8 reason);
    event TaskDefinitionSet(uint16 indexed id, TaskDefinition definition);
    event TaskDefinitionProposed(uint16 indexed id, TaskDefinition definition, uint256 from);
    event Announced(string text);
    event GasTermsSet(GasTerms terms);

    error WrongChain(uint256 targetChainId, uint256 chainId);
    /// @notice The proposal was computed on a block with this number that is not an ancestor of the current one.
    error PinNotOnChain(uint256 number);
    error SetNotAccepted(uint32 setId);
    error TaskDefinitionInactive(uint16 id);
    error TaskDefinitionInvalid();
    error TooManyAttesters(uint256 maxAttesters, uint256 limit);
    error MinimumPowerUnderCap(uint256 minimumPower);
    error SlotOutOfWindow(uint64 slot, uint256 notBefore, uint256 notAfter);
    error PerformerNotMember(address performer, uint32 setId);
    error PerformerSignatureInvalid(address recovered, address performer);
    error NotAggregator(address caller, address aggregator, uint256 deadline);
    error WrongBatchIndex(uint16 index, uint256 batches);
    error TasksMismatch(bytes32 expected, bytes32 computed);
    error BatchMismatch(bytes32 expected, bytes32 computed);
    error TaskCount(uint256 tasks);
    error VerdictCount(uint256 verdicts, uint256 proofs);
    error ApprovedCount(uint256 approved, uint256 verdicts);
    error RefusedCount(uint256 refused, uint256 verdicts);
    error MalformedOperation(uint256 index);
    error SessionDataLength(uint256 index, uint256 length);
    error NothingDecided();
    error QuorumNotReached(uint256 signedPower, uint256 totalPower);
    error AlreadyDone(bytes32 proposal, uint16 index);
    error InsufficientGas(uint256 available, uint256 required);
    error WrongWiring(address hook);
    error SlotClockZero();
    /// @notice None of the approved operations was executed. `consent` and `reason` belong to the first one, as in
    ///         OperationFailed.
    error NothingExecuted(bytes32 consent, bytes reason);
    error GasTermsOutOfBounds();
    error TaskDefinitionNotDue(uint16 id, uint256 from);

    /// @notice Executes a certified batch: verifies the certificate, hands the approved operations over, and
    ///         records rejections.
    /// @dev The caller receives the operations' fees. A certificate that approves something reverts unless at least
    ///      one operation is executed: with NothingExecuted when a retry may succeed, with AlreadyDone when no
    ///      operation can execute any more. So a simulation shows whether a transaction is worthwhile. A
    ///      certificate that approves nothing is accepted as proof that tasks were rejected; it pays nobody.
    function submit(
        Proposal calldata proposal,
        bytes calldata performerSignature,
        Batch calldata batch,
        Certificate calldata certificate
    ) external;

    /// @notice Sets a quorum rule. Only the owner. An active rule takes effect when applyTaskDefinition is called
    ///         after OBLS.noticeSeconds; it takes effect immediately where sets do not wait, or when it only
    ///         deactivates the tasks. Reverts when approval needs less than 66%, when approval and rejection are not
    ///         exclusive, when the cap exceeds the most seats, and when a cap is combined with a minimum of signed
    ///         power.
    function setTaskDefinition(uint16 id, TaskDefinition calldata definition) external;

    /// @notice Applies a proposed rule (TaskDefinitionProposed) in the week after its waiting time. Anybody.
    function applyTaskDefinition(uint16 id, TaskDefinition calldata definition) external;

    /// @notice The latest Unix second from which a proposed task definition, with any id, can be applied; 0 once all
    ///         are applied.
    function definitionNoticeEnds() external view returns (uint256);

    /// @notice Sets the gas of a handover, within limits. Only the owner. It takes effect immediately.
    function setGasTerms(GasTerms calldata terms) external;

    function gasTerms() external view returns (GasTerms memory);

    function taskDefinition(uint16 id) external view returns (TaskDefinition memory);

    /// @notice Sets the announcement. Only the owner.
    function announce(string calldata text) external;

    /// @notice Values that all nodes must share but no contract needs: the network's name, aggregator, registry,
    ///         rules and bootstrap nodes. TOML, with the keys of the nodes' configuration; no function here depends
    ///         on it.
    function announcement() external view returns (string memory);

    /// @notice Unix second of the last announcement. Nodes need no earlier text once it is seven days old.
    function announcedAt() external view returns (uint256);

    /// @notice The settled tasks of a batch: bit i is task i.
    function done(bytes32 proposal, uint16 index) external view returns (uint256);

    /// @notice EIP-712 digest of a proposal, which the performer signs.
    function proposalDigest(Proposal calldata proposal) external view returns (bytes32);

    /// @notice EIP-712 digest of a verdict vector, which a vote signs.
    function verdictDigest(bytes32 proposal, UserOpConsent[] calldata approved, UserOpRejection[] calldata rejected)
        external
        view
        returns (bytes32);

    /// @notice hashStruct of a consent, by which the DittoValidatorModule stores approvals.
    function consentHash(UserOpConsent calldata consent) external pure returns (bytes32);

    /// @notice EIP-712 digest of a consent.
    function consentDigest(UserOpConsent calldata consent) external view returns (bytes32);

    /// @notice EIP-712 digest of a rejection.
    function rejectionDigest(UserOpRejection calldata rejection) external view returns (bytes32);

    /// @notice Gas that must be left when submit hands over these operations.
    function requiredGas(PackedUserOperation[] calldata operations) external view returns (uint256);

    /// @notice Unix second at which a slot starts.
    function slotStart(uint64 slot) external view returns (uint256);

    function domainSeparator() external view returns (bytes32);
    function obls() external view returns (address);
    function hook() external view returns (address);
    function entryPoint() external view returns (address);

    /// @notice Unix second of slot 0.
    function genesis() external view returns (uint64);
    function slotSeconds() external view returns (uint32);

    /// @notice Seconds after the slot's start from which any member may submit.
    function aggregatorDeadline() external view returns (uint32);
}
