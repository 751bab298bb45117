// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Certificate, Proposal, UserOpConsent, UserOpRejection} from "../Protocol.sol";

/// @notice The fault that an operator was convicted of.
/// @param Votes it approved two operations for one occurrence in one slot
/// @param Proposals it signed two proposals for one slot; this only jails
/// @param Dissent it voted against a quorum; punished only if governance sets a penalty
/// @param Rejected a quorum rejected its proposal; punished only if governance sets a penalty
enum Fault {
    Votes,
    Proposals,
    Dissent,
    Rejected
}

/// @notice A vote with everything that it signed.
/// @param proposal the proposal that it judges
/// @param approved the approved operations, in the batch's order
/// @param rejected the rejected operations, in the batch's order
/// @param index the verdict that contradicts the other vote: its index among the approved operations, or after all of
///        them among the rejected ones
/// @param signature BLS12-381 G1 point, EIP-2537 encoding
struct SignedVote {
    Proposal proposal;
    UserOpConsent[] approved;
    UserOpRejection[] rejected;
    uint16 index;
    bytes32[4] signature;
}

/// @notice The same, signed by a quorum: more than two thirds, by power or by seats, of the members that the proposal's
///         task definition lets vote in its slot.
struct CertifiedVote {
    Proposal proposal;
    UserOpConsent[] approved;
    UserOpRejection[] rejected;
    uint16 index;
    Certificate certificate;
}

/// @param signature r ‖ s ‖ v, 65 bytes
struct SignedProposal {
    Proposal proposal;
    bytes signature;
}

/// @notice A proven fault.
/// @param operator its controller on this chain
/// @param keyHash keccak256 of its consensus key, by which L1 knows it
/// @param slot of the contradictory signatures
/// @param wad the part of its stake that it loses on L1; 1e18 is all of it
/// @param convictedAt unix seconds
/// @param finalFrom unix second from which governance can refuse it no more, and operators certify an optional penalty
/// @param refused whether governance refused it
/// @param challenger the sender of the proof
/// @param bounty always 0; it stays so that nodes decode the convictions of every release alike
struct Conviction {
    address operator;
    bytes32 keyHash;
    Fault fault;
    uint64 slot;
    uint64 wad;
    uint64 convictedAt;
    uint64 finalFrom;
    bool refused;
    address challenger;
    uint96 bounty;
}

/// @title Takes proofs of contradictory signatures from anybody, and jails their signers at once.
/// @notice There is no bond: this contract checks a proof in the transaction that brings it, and a wrong one reverts.
interface IChallengeManager {
    event Convicted(
        uint64 indexed conviction, address indexed operator, Fault fault, uint64 slot, address indexed challenger
    );
    /// @notice The call that convicted, which a contract could keep out of the transaction's data.
    event ProofLogged(uint64 indexed conviction, bytes proof);
    event PenaltySet(Fault fault, uint64 wad, uint64 from);
    event Refused(uint64 indexed conviction, address indexed operator);

    /// @notice Both have the same content, or are about different slots or occurrences.
    error NoContradiction();
    error SignatureInvalid();
    error QuorumNotReached(uint256 signedPower, uint256 totalPower);
    error SetNotInOffice(uint32 setId, uint64 slot);
    error NotPunished(Fault fault, uint64 slot);
    error MemberUnknown(uint32 setId, uint256 member);
    /// @notice The slot is longer ago than challengeableFor, or before this contract.
    error TooOld(uint64 slot);
    /// @notice The slot has not begun.
    error TooEarly(uint64 slot);
    /// @notice This conviction covers the operator's faults of the same kind until 18 days after it, or until its refusal
    ///         or the operator's release. Votes of a slot at least an hour later, from before the jailing, convict again.
    error AlreadyConvicted(uint64 conviction);
    error ConvictionUnknown(uint64 conviction);
    error ConvictionFinal(uint64 conviction);
    error WadOutOfBounds(uint64 wad);
    error PeriodsTooLong(uint256 maxSeconds);
    error PenaltyFixed(Fault fault);

    /// @notice Convicts an attester that approved two operations for one occurrence in one slot. Anybody.
    /// @param setId any set with this operator
    /// @param member its index in that set
    function challengeVotes(uint32 setId, uint16 member, SignedVote calldata first, SignedVote calldata second)
        external
        returns (uint64 conviction);

    /// @notice Convicts a performer that signed two proposals for one slot. Anybody.
    /// @param setId a set in which the proposals' performer is the operator's signer
    /// @param member its index in that set
    function challengeProposals(
        uint32 setId,
        uint16 member,
        SignedProposal calldata first,
        SignedProposal calldata second
    ) external returns (uint64 conviction);

    /// @notice Convicts an attester that voted against a quorum in the same slot: it approved a rejected operation or
    ///         another operation, or rejected an approved one. Anybody, where it is punished.
    function challengeDissent(uint32 setId, uint16 member, SignedVote calldata vote, CertifiedVote calldata quorum)
        external
        returns (uint64 conviction);

    /// @notice Convicts a performer whose operation a quorum rejected. Anybody, where it is punished.
    /// @param quorum the votes on this proposal; `index` as in SignedVote, of the rejected operation
    function challengeRejected(
        uint32 setId,
        uint16 member,
        SignedProposal calldata proposal,
        CertifiedVote calldata quorum
    ) external returns (uint64 conviction);

    /// @notice Sets the penalty for Dissent or Rejected, for slots from 18 days on; 0 ends it at once. Only the owner.
    ///         An honest operator can do both when its node lies to it, so neither is punished at first.
    function setPenalty(Fault fault, uint64 wad) external;

    /// @notice Refuses a conviction before it is final, and releases the operator. Only the owner. The operator's
    ///         signatures until now are forgiven on this chain, but not on L1.
    function refuse(uint64 conviction) external;

    /// @notice Number of convictions. They are numbered from 1.
    function convictionCount() external view returns (uint64);
    function convictionOf(uint64 conviction) external view returns (Conviction memory);

    /// @notice The last conviction of an operator; 0 if there is none.
    function lastConvictionOf(address operator) external view returns (uint64 conviction);

    /// @notice The id of the message that asks L1 to slash: keccak256(abi.encode(chainid, this contract, conviction)).
    function messageId(uint64 conviction) external view returns (bytes32);

    /// @notice For how many seconds after a slot's start its signatures can be challenged.
    function challengeableFor() external view returns (uint64);

    /// @notice For how many seconds governance can refuse a conviction.
    function refusableFor() external view returns (uint64);

    /// @notice The part of its stake that contradictory votes cost; 1e18 is all of it.
    function wad() external view returns (uint64);

    /// @notice The part that a fault in a slot costs; 0: it is not punished.
    function penaltyOf(Fault fault, uint64 slot) external view returns (uint64);

    function attestationCenter() external view returns (address);
    function handler() external view returns (address);
}
