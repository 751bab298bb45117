// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice A snapshot of the operators.
/// @param createdAtBlock block of the snapshot
/// @param supersededAt unix seconds at which the next set replaces it; 0 while there is none
/// @param size number of members
/// @param totalPower sum of the members' voting power at the snapshot
/// @param keys contracts that hold the members' keys as code, in order; sets with the same members share them
/// @param randomness prevrandao of the snapshot's block: the seed of committees
struct Set {
    uint64 createdAtBlock;
    uint64 supersededAt;
    uint32 size;
    uint96 totalPower;
    address[] keys;
    bytes32 randomness;
}

/// @notice Determines which members of a set count for a slot's tasks.
/// @param slot the slot; under a cap, every slot has its own committee
/// @param taskDefinitionId the task definition, which also has its own committees
/// @param seats the cap; 0: none, every member with the minimum counts by its power
/// @param minimumPower members with less power at the snapshot do not count
struct Electorate {
    uint64 slot;
    uint16 taskDefinitionId;
    uint16 seats;
    uint96 minimumPower;
}

/// @notice A member of a set; its index in membersOf is its bit in a certificate's bitmap.
/// @param key BLS12-381 G2 point, EIP-2537 encoding (256 bytes)
struct Member {
    address controller;
    address signer;
    uint96 power;
    bytes key;
}

/// @title Operator sets and verification of their aggregated BLS signatures.
interface IOBLS {
    event OperatorRegistered(address indexed controller, address indexed signer, bytes key);
    event OperatorDeregistered(address indexed controller);
    event SignerChanged(address indexed controller, address indexed signer);
    event ActiveChanged(address indexed controller, bool active);
    event VotingPowerChanged(address indexed controller, uint96 power);
    event JailedChanged(address indexed controller, bool jailed);
    event PowerSourceChanged(address indexed powerSource);
    event GraceChanged(uint64 graceSeconds);
    event SetCommitted(uint32 indexed setId, uint32 size, uint96 totalPower);
    event SetWithdrawn(uint32 indexed setId);
    event SettleSecondsChanged(uint64 settleSeconds, uint64 from);
    event PairingGasChanged(uint256 gas);

    error OnlyPowerSource(address caller);
    error OnlySigner(address caller);
    error AlreadyRegistered(address controller);
    error NotRegistered(address controller);
    error KeyInUse(bytes32 keyHash);
    error KeyExchanged(address controller);
    error SignerInUse(address signer);
    error SignerZero();
    error KeyMalformed();
    error KeyAtInfinity();
    error PossessionInvalid();
    error LengthMismatch(uint256 controllers, uint256 powers);
    error EmptySet();
    error PowerOverflow(uint256 totalPower);
    error GraceTooLong(uint64 graceSeconds);
    error TooManyMembers(uint256 members, uint256 limit);
    error SetUnknown(uint32 setId);
    error BitmapLength(uint256 length, uint256 expected);
    error SignerOutOfSet(uint256 size);
    error NoSigners();
    error SignatureAtInfinity();
    error SignatureInvalid();
    error AggregateAtInfinity();
    error SignersNotEntitled(uint256 signers, uint256 entitled);
    error TooManySeats(uint256 seats, uint256 limit);
    error NoRandomness(uint32 setId);
    error SetNotSettled(uint32 setId, uint256 countsFrom);
    error SetCounts(uint32 setId);
    error SetsOutliveStake();
    error PowerSourceUnderNotice(uint64 until);
    error SettleTooLong(uint64 settleSeconds);
    error PairingGasOutOfBounds(uint256 gas);

    /// @notice Registers the caller as an operator's controller. A returning operator must use its old key, and has
    ///         no power at first.
    /// @param key G2 public key, EIP-2537 encoding, 256 bytes, not infinity
    /// @param possession signature by that key over possessionMessage(caller, key)
    /// @param signer delegated signer (ECDSA)
    function register(bytes calldata key, bytes32[4] calldata possession, address signer) external;

    /// @notice Removes the caller's operator from future sets. Until the next set it is a member, and it can still
    ///         be jailed afterwards.
    function deregister() external;

    /// @notice Changes the caller's delegated signer, from the next set on.
    function setSigner(address signer) external;

    /// @notice Sets whether future sets include the caller's operator; they do after its registration. Only a
    ///         delegated signer.
    function setActive(bool active) external;

    /// @notice Sets voting power, from the next set on. Only the power source. Operators that have left get none.
    function setVotingPower(address[] calldata controllers, uint96[] calldata powers) external;

    /// @notice Jails or releases an operator. A jailed one counts zero in every set immediately, including accepted
    ///         ones. Only the power source. The jailed members' power is subtracted from a set's total, up to a
    ///         third of it, so that jailing cannot leave a small minority that decides alone. A new power
    ///         source cannot jail before `powerSourceNoticeEnds`, or governance could name itself and shrink the quorum.
    function setJailed(address controller, bool jailed) external;

    /// @notice Snapshots the operators that have power, are active and not jailed. Only the power source. The set
    ///         takes effect after its waiting time; until then the previous one stays in effect, and no other can
    ///         be committed.
    /// @return setId numbered from 1
    function commitSet() external returns (uint32 setId);

    /// @notice Sets the address that updates voting power. Only the owner. None of its sets takes effect before
    ///         `noticeSeconds` have passed.
    function setPowerSource(address powerSource) external;

    /// @notice Sets how many seconds the set before the current one stays accepted, at most 14 days. Only the owner. A shorter time
    ///         applies immediately, a longer one after `noticeSeconds`.
    function setGraceSeconds(uint64 graceSeconds) external;

    /// @notice Sets how long a new set waits before it takes effect, so that account owners can see SetCommitted
    ///         and leave. Only the owner. A longer time applies immediately, a shorter one after
    ///         `noticeSeconds`. Sets that do not follow stake wait `noticeSeconds` instead.
    function setSettleSeconds(uint64 settleSeconds) external;

    /// @notice Withdraws the last set before it takes effect. Only the owner or the power source.
    function withdrawSet() external;

    /// @notice Sets the gas limit of the pairing that checks a signature. Only the owner, within limits.
    function setPairingGas(uint256 gas) external;

    function settleSeconds() external view returns (uint64);
    function pairingGas() external view returns (uint256);

    /// @notice The last value that was set for `settleSeconds`, and the Unix second from which it applies.
    function nextSettleSeconds() external view returns (uint64 next, uint64 from);

    /// @notice The same for `graceSeconds`.
    function nextGraceSeconds() external view returns (uint64 next, uint64 from);

    /// @notice Seven days, or `settleSeconds` if that is longer or zero.
    function noticeSeconds() external view returns (uint64);

    /// @notice Unix second before which no set of the current power source takes effect.
    function powerSourceNoticeEnds() external view returns (uint64);

    /// @notice Unix second from which a set is in effect; the largest number for a withdrawn one.
    function countsFrom(uint32 setId) external view returns (uint64);

    function powerSource() external view returns (address);
    function graceSeconds() external view returns (uint64);

    /// @notice The last committed set, whether it is in effect or not; 0 before the first.
    function currentSetId() external view returns (uint32);

    /// @notice Whether this is the current set, or the previous one during its grace period.
    function isAccepted(uint32 setId) external view returns (bool);

    function setOf(uint32 setId) external view returns (Set memory);
    function membersOf(uint32 setId) external view returns (Member[] memory);

    /// @notice Whether `signer` is the delegated signer of a member that is not jailed.
    function isMember(uint32 setId, address signer) external view returns (bool);

    /// @notice Bitmap of the set's members that are jailed now (bit i % 256 of word i / 256).
    function jailedOf(uint32 setId) external view returns (uint256[] memory);

    /// @notice Number of registered operators with voting power.
    function operatorCount() external view returns (uint256);

    /// @notice The controllers of these operators, by a number from 0 to operatorCount() - 1. The numbers change when
    ///         an operator gets or loses its power.
    function operatorAt(uint256 index) external view returns (address controller);

    /// @notice The current registration of a controller's operator; an empty key if there is none.
    function operatorOf(address controller) external view returns (Member memory operator, bool jailed, bool active);

    /// @notice The controller with this delegated signer; zero if there is none.
    function controllerOf(address signer) external view returns (address);

    /// @notice The controller that registered the key with this hash (of its 256 bytes), also after leaving; zero if
    ///         nobody did.
    function controllerOfKey(bytes32 keyHash) external view returns (address controller);

    /// @notice keccak256(abi.encode(address controller, uint256 chainid, address obls, bytes key)), which a proof
    ///         of possession signs.
    function possessionMessage(address controller, bytes calldata key) external view returns (bytes32);

    /// @notice Verifies an aggregated signature of members of a set.
    /// @dev Does not check whether the set is accepted; see isAccepted.
    /// @param message 32 bytes that were hashed to G1
    /// @param signers bitmap of exactly ceil(size / 8) bytes, bit i is bit (i % 8) of byte (i / 8)
    /// @return signedPower power of the signers that are not jailed
    /// @return totalPower power of the set without the jailed members
    function verify(uint32 setId, bytes32 message, bytes calldata signers, bytes32[4] calldata signature)
        external
        view
        returns (uint256 signedPower, uint256 totalPower);

    /// @notice Verifies an aggregated signature of members that count for a slot's tasks; other signers are
    ///         refused.
    /// @dev Jailing moves no seat: a jailed member's seats count zero, both among the signers and in the total.
    /// @return signed seats of the signers that are not jailed; or their power, if all eligible members fit the
    ///         seats
    /// @return total all seats, or all eligible power, without the jailed members
    function verifyAmong(
        uint32 setId,
        Electorate calldata electorate,
        bytes32 message,
        bytes calldata signers,
        bytes32[4] calldata signature
    ) external view returns (uint256 signed, uint256 total);

    /// @notice The members (indices in the set) that own the seats, ascending; empty when no committee is drawn.
    function committeeOf(uint32 setId, Electorate calldata electorate) external view returns (uint16[] memory owners);
}
