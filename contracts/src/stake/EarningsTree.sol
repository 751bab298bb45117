// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Hashes} from "@openzeppelin/contracts/utils/cryptography/Hashes.sol";
import {Earned, IRewards} from "./IRewards.sol";

/// @title The Merkle tree over all earnings.
/// @notice Leaves are hashed twice, so no inner node can pass for one. Pairs are hashed in ascending order, as
///         OpenZeppelin's MerkleProof expects; a node without a partner goes up unchanged. crates/stake/src/rewards/tree.rs
///         computes the same.
library EarningsTree {
    function leafOf(Earned calldata earned) internal pure returns (bytes32) {
        return keccak256(bytes.concat(keccak256(abi.encode(earned))));
    }

    function sumOf(Earned calldata earned) internal pure returns (uint256) {
        return uint256(earned.asPerformer) + earned.asAttester + earned.asAggregator;
    }

    /// @notice The root and the sum of all earnings; zeros if there are none. Reverts unless accounts ascend, so that
    ///         no account appears twice.
    function read(Earned[] calldata earned) internal pure returns (bytes32 root, uint256 total) {
        uint256 size = earned.length;
        if (size == 0) return (0, 0);
        bytes32[] memory nodes = new bytes32[](size);
        for (uint256 i = 0; i < size; ++i) {
            require(i == 0 || earned[i - 1].account < earned[i].account, IRewards.AccountsNotAscending(i));
            nodes[i] = leafOf(earned[i]);
            total += sumOf(earned[i]);
        }
        for (; size > 1; size = (size + 1) / 2) {
            for (uint256 i = 0; i < size; i += 2) {
                nodes[i / 2] = i + 1 < size ? Hashes.commutativeKeccak256(nodes[i], nodes[i + 1]) : nodes[i];
            }
        }
        root = nodes[0];
    }
}
