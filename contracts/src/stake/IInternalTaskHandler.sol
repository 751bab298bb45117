// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Certificate} from "../Protocol.sol";
import {Earned} from "./IRewards.sol";

// Signed by operators, as EIP-712 structs in the domain (name "Ditto", version "1", chainId, verifyingContract =
// InternalTaskHandler).

/// @notice The whole next operator set, as it follows from L1's state at one block.
/// @param setId the number that the set will have in OBLS, so that the message is valid once
/// @param l1Block a finalized block of L1, later than the last set's
/// @param l1BlockHash its hash; not interpreted on chain
/// @param validUntil last unix second at which it is accepted, so that it cannot be held back for later
/// @param controllers every operator that has power, ascending; all others lose theirs
/// @param powers of these operators
struct NextSet {
    uint32 setId;
    uint64 l1Block;
    bytes32 l1BlockHash;
    uint64 validUntil;
    address[] controllers;
    uint96[] powers;
}

/// @notice All operators that are barred on L1, as of one block.
/// @param l1Block a finalized block of L1, later than the last list's
/// @param validUntil as in NextSet
/// @param controllers ascending; all others are released
struct JailList {
    uint64 l1Block;
    bytes32 l1BlockHash;
    uint64 validUntil;
    address[] controllers;
}

/// @notice Operators' earnings up to an epoch's end.
/// @param rewards the contract that pays them
/// @param epoch the last epoch that counts; later than the last certified one
/// @param lastBlock its last block on this chain
/// @param root of the Merkle tree over all earnings since the beginning
/// @param validUntil as in NextSet
struct RewardsRoot {
    address rewards;
    uint64 epoch;
    uint64 lastBlock;
    bytes32 root;
    uint64 validUntil;
}

/// @title The power source of a chain's OBLS: accepts L1's state as certified by a quorum of its operators.
interface IInternalTaskHandler {
    event SetCertified(uint32 indexed setId, uint64 l1Block, bytes32 l1BlockHash, uint32 signedBy);
    event JailListCertified(uint64 l1Block, bytes32 l1BlockHash, address[] controllers);
    event RewardsNamed(address rewards);
    event RescuerNamed(address rescuer);
    event ChallengesNamed(address challenges, uint64 from);
    event RescueProposed(bytes32 indexed rescue, uint64 from, address[] controllers, uint96[] powers);
    event RescueRefused(bytes32 indexed rescue);
    event RescueApplied(bytes32 indexed rescue, uint32 indexed setId);

    error SetNotNext(uint32 setId, uint32 next);
    error BlockNotNewer(uint64 l1Block, uint64 last);
    error Expired(uint64 validUntil);
    error NotAscending(uint256 index);
    error PowerZero(uint256 index);
    error QuorumNotReached(uint256 signedPower, uint256 totalPower);
    error NoSetInForce();
    error OnlyRescuer(address caller);
    error OnlyGovernance(address caller);
    error OnlyChallenges(address caller);
    error NotConvicted(address controller);
    error RescueUnknown(bytes32 rescue);
    error SetsOutliveStake();
    error RescueLapsed(uint64 from);
    error RescueTooEarly(uint64 from);

    /// @notice Commits the next set. Anybody may send it. More than two thirds of the power of the set in force must
    ///         have signed it.
    function commitSet(NextSet calldata next, Certificate calldata certificate) external returns (uint32 setId);

    /// @notice Withdraws the waiting set, and commits this one as commitSet does. It waits anew. Operators certify it when
    ///         the stake behind the waiting set has left.
    function replaceSet(NextSet calldata next, Certificate calldata certificate) external returns (uint32 setId);

    /// @notice Jails and releases operators, at once and in all sets. Signed like a set. It releases no operator
    ///         while `isConvicted`.
    function setJailed(JailList calldata list, Certificate calldata certificate) external;

    /// @notice Passes certified earnings on to the contract that pays them. Signed like a set.
    /// @param earned the leaves of the tree; that contract's event lists them all, so that proofs can be built
    function certifyRewards(RewardsRoot calldata next, Earned[] calldata earned, Certificate calldata certificate)
        external;

    /// @notice Sets the rewards contract, so that nodes need not configure it. Only the owner of OBLS. It gives that
    ///         contract no rights, and operators sign the address that they mean.
    function setRewards(address rewards) external;

    /// @notice Names the ChallengeManager. Only the owner of OBLS. None (zero) is in force at once, and so is the first one, as long as
    ///         no certified set follows stake. Any other is after 18 days.
    function setChallenges(address challenges) external;

    /// @notice Jails a convicted operator, at once and in all sets. Only the ChallengeManager. Until
    ///         OBLS.powerSourceNoticeEnds, it only records the conviction.
    function convict(address controller) external;

    /// @notice Jails an operator that was convicted before OBLS.powerSourceNoticeEnds. Anybody, from that time on.
    function jailConvicted(address controller) external;

    /// @notice Releases an operator whose conviction was refused, unless L1 bars it. Only the ChallengeManager.
    function acquit(address controller) external;

    /// @notice Ends a conviction, and releases the operator unless L1 bars it. The owner of OBLS at any time; anybody from
    ///         `convictedUntil` on.
    function release(address controller) external;

    /// @notice Names the rescuer, and voids the rescue of an earlier one. Only the owner of OBLS.
    function setRescuer(address rescuer) external;

    /// @notice Proposes a set by a message from L1, for the case that too much power is gone for a quorum. It can be
    ///         applied after rescueDelay, unless a quorum commits a set in the meantime. Only the rescuer.
    function proposeRescue(address[] calldata controllers, uint96[] calldata powers) external;

    /// @notice Commits the proposed set after its delay. Anybody may send it.
    function applyRescue(address[] calldata controllers, uint96[] calldata powers) external returns (uint32 setId);

    function obls() external view returns (address);

    /// @notice The contract that pays operators; zero if they are not paid.
    function rewards() external view returns (address);

    /// @notice The ChallengeManager, which may jail operators; zero if there is none.
    function challenges() external view returns (address);

    /// @notice The ChallengeManager that was named last, and the unix second from which it is in force.
    function nextChallenges() external view returns (address next, uint64 from);

    /// @notice Whether an operator was convicted within the last 18 days, and not released.
    function isConvicted(address controller) external view returns (bool);

    /// @notice Unix second at which an operator's last conviction ends; 0 if there is none, or it was released.
    function convictedUntil(address controller) external view returns (uint256);

    /// @notice Unix second of an operator's last release or acquittal; 0 if there was none.
    function releasedAt(address controller) external view returns (uint256);

    /// @notice The address that may propose a rescue: L1's governance as its bridge names it on this chain; zero: none.
    function rescuer() external view returns (address);
    function rescueDelay() external view returns (uint64);

    /// @notice The proposed rescue, and the unix second from which it can be applied; zeros if there is none.
    function pendingRescue() external view returns (bytes32 rescue, uint64 from);

    /// @notice L1's block of the last set, and of the last jail list; 0 before the first.
    function lastBlocks() external view returns (uint64 ofSet, uint64 ofJailList);

    /// @notice Controllers that the last jail list names.
    function jailed() external view returns (address[] memory);

    /// @notice The set whose members certify now.
    function setInForce() external view returns (uint32 setId);

    // The digests that operators sign.
    function nextSetDigest(NextSet calldata next) external view returns (bytes32);
    function jailListDigest(JailList calldata list) external view returns (bytes32);
    function rewardsRootDigest(RewardsRoot calldata next) external view returns (bytes32);
}
