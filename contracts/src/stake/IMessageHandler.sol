// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Certificate} from "../Protocol.sol";

/// @notice A call that operators make on L1 together. Signed as an EIP-712 struct in the domain (name "Ditto", version
///         "1", L1's chainId, verifyingContract = the Slasher).
/// @param id identifies the message; each id is delivered once. For a penalty: ChallengeManager.messageId
/// @param to the contract that is called
/// @param data the call. For a penalty: PENALTY_SELECTOR and its arguments, with L1's OBLS.controllerOfKey(keyHash) as
///        the operator, and the id as 0x and 64 lower case digits as the evidence
struct Message {
    bytes32 id;
    address to;
    bytes data;
}

bytes32 constant MESSAGE_TYPEHASH = keccak256("Message(bytes32 id,address to,bytes data)");

// A penalty's encoding: operator, wad and evidence. No contract has this function; the Slasher calls `penalize` for it.
bytes4 constant PENALTY_SELECTOR = bytes4(keccak256("slash(address,uint256,string)"));

/// @title Executes on L1 the calls that operators certify about other chains.
/// @notice Messages need no order and no balance, and anybody may send them. If the call fails, the transaction
///         reverts, and the message can be sent again.
interface IMessageHandler {
    event Delivered(bytes32 indexed id, address indexed to);

    error AlreadyDelivered(bytes32 id);
    error SetNotAccepted(uint32 setId);
    error QuorumNotReached(uint256 signedPower, uint256 totalPower);

    /// @notice Makes the call. More than two thirds of the power of an accepted set must have signed it.
    /// @param setId a set of L1's OBLS that it accepts now
    function deliver(Message calldata message, uint32 setId, Certificate calldata certificate) external;

    function isDelivered(bytes32 id) external view returns (bool);

    /// @notice The digest that operators sign.
    function messageDigest(Message calldata message) external view returns (bytes32);

    /// @notice L1's OBLS.
    function obls() external view returns (address);

    /// @notice Seconds of warning before the terms of slashing can change.
    function notice() external view returns (uint64);
}
