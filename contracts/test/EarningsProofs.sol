// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Earned} from "../src/stake/IRewards.sol";

/// The Merkle tree over earnings, written independently of the contract: every level as a list.
library EarningsProofs {
    function leaf(Earned memory one) internal pure returns (bytes32) {
        return
            keccak256(abi.encode(keccak256(abi.encode(one.account, one.asPerformer, one.asAttester, one.asAggregator))));
    }

    function leaves(Earned[] memory earned) internal pure returns (bytes32[] memory level) {
        level = new bytes32[](earned.length);
        for (uint256 i = 0; i < level.length; ++i) {
            level[i] = leaf(earned[i]);
        }
    }

    function above(bytes32[] memory level) internal pure returns (bytes32[] memory next) {
        next = new bytes32[]((level.length + 1) / 2);
        for (uint256 i = 0; i < next.length; ++i) {
            if (2 * i + 1 == level.length) {
                next[i] = level[2 * i];
                continue;
            }
            (bytes32 a, bytes32 b) = (level[2 * i], level[2 * i + 1]);
            next[i] = a < b ? keccak256(abi.encode(a, b)) : keccak256(abi.encode(b, a));
        }
    }

    function root(Earned[] memory earned) internal pure returns (bytes32) {
        if (earned.length == 0) return 0;
        bytes32[] memory level = leaves(earned);
        while (level.length > 1) {
            level = above(level);
        }
        return level[0];
    }

    function proof(Earned[] memory earned, uint256 who) internal pure returns (bytes32[] memory siblings) {
        siblings = new bytes32[](32);
        uint256 length;
        for (bytes32[] memory level = leaves(earned); level.length > 1; (level, who) = (above(level), who / 2)) {
            if (who ^ 1 < level.length) siblings[length++] = level[who ^ 1];
        }
        assembly ("memory-safe") {
            mstore(siblings, length)
        }
    }
}
