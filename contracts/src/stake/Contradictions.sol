// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {UserOpConsent, UserOpRejection} from "../Protocol.sol";
import {SignedProposal, SignedVote} from "./IChallengeManager.sol";

/// @title The definition of double signing, shared by the target chains and L1. Callers check the signatures.
library Contradictions {
    /// A verdict as its vote contains it. Only approvals name their occurrence.
    struct Verdict {
        bool approves;
        bytes32 userOpHash;
        uint256 occurrence;
    }

    /// @notice Whether two votes approve different operations for one occurrence in one slot. A later slot may have
    ///         another operation for the same occurrence.
    function inVotes(SignedVote calldata first, SignedVote calldata second) internal pure returns (bool) {
        Verdict memory one = verdictAt(first.approved, first.rejected, first.index);
        Verdict memory other = verdictAt(second.approved, second.rejected, second.index);
        return first.proposal.slot == second.proposal.slot && approvesAnother(one, other);
    }

    /// @notice Whether two proposals for one slot differ.
    function inProposals(SignedProposal calldata first, SignedProposal calldata second) internal pure returns (bool) {
        return first.proposal.slot == second.proposal.slot
            && first.proposal.targetChainId == second.proposal.targetChainId
            && keccak256(abi.encode(first.proposal)) != keccak256(abi.encode(second.proposal));
    }

    function verdictAt(UserOpConsent[] calldata approved, UserOpRejection[] calldata rejected, uint256 index)
        internal
        pure
        returns (Verdict memory)
    {
        if (index >= approved.length) return Verdict(false, rejected[index - approved.length].userOpHash, 0);
        return Verdict(true, approved[index].userOpHash, _occurrenceOf(approved[index].sessionNonce));
    }

    function approvesAnother(Verdict memory one, Verdict memory other) internal pure returns (bool) {
        return
            one.approves && other.approves && one.occurrence == other.occurrence && one.userOpHash != other.userOpHash;
    }

    /// Workflow and slot. An operation that leaves events to the next run spends another number of the same occurrence:
    /// with the 64th bit, and two numbers for each slot. One that discards its events sets the 63rd bit.
    function _occurrenceOf(uint256 number) private pure returns (uint256) {
        uint256 low = uint64(number);
        return number - low + (low >> 63 == 0 ? low % (1 << 62) : uint64(low << 1) >> 2);
    }
}
