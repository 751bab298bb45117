// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice A recurring call.
/// @param next unix second from which it is due
/// @param every seconds between two calls
/// @param left how many are left; 0: none
struct RecurringCall {
    address target;
    uint96 value;
    uint40 next;
    uint32 every;
    uint32 left;
    bytes data;
}

using {isDue, advance} for RecurringCall global;

function isDue(RecurringCall storage self) view returns (bool) {
    return self.left != 0 && block.timestamp >= self.next;
}

/// Records one call, and when the next is due. Missed due times are not caught up on.
/// @return finished whether it was the last one
function advance(RecurringCall storage self) returns (bool finished) {
    uint256 every = self.every;
    uint256 missed = every == 0 ? 0 : (block.timestamp - self.next) / every;
    self.next = uint40(self.next + (missed + 1) * every);
    return --self.left == 0;
}
