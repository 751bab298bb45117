// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IAttestationCenter} from "./interfaces/IAttestationCenter.sol";

/// @title Checks that a proposal was computed on a block of this chain.
/// @notice From the fourth edition on, `Proposal.pins` is MARKER (4 bytes) ‖ the block's number (5) ‖ the beginning of its
///         hash (15) ‖ the beginning of the hash of all pins (8). The quorum signs it, so no submitter can avoid the check.
///         Earlier editions sign only the hash of all pins.
library TargetPin {
    bytes4 private constant MARKER = "pin1";
    /// EIP-2935. It reaches further back than BLOCKHASH, and has Arbitrum's own blocks there.
    address private constant HISTORY = 0x0000F90827F1C53a10cb7A02335B175320002935;

    function check(bytes32 pins) internal view {
        if (bytes4(pins) != MARKER) return;
        (uint256 height, bytes15 signed) = (uint40(bytes5(pins << 32)), bytes15(pins << 72));
        if (bytes15(blockhash(height)) == signed) return;
        bytes32 hash;
        assembly ("memory-safe") {
            mstore(0, height)
            let told := staticcall(gas(), HISTORY, 0, 0x20, 0, 0x20)
            hash := mul(mload(0), and(told, eq(returndatasize(), 0x20)))
        }
        require(bytes15(hash) == signed, IAttestationCenter.PinNotOnChain(height));
    }
}
