// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";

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

error TransferReturnedFalse(address token);

/// Some tokens return false instead of reverting. Such a transfer must not count as made.
function checkResult(RecurringCall memory call_, bytes memory result) pure {
    if (result.length != 32 || bytes32(result) != 0) return;
    bytes4 selector = bytes4(call_.data);
    require(
        selector != IERC20.transfer.selector && selector != IERC20.transferFrom.selector,
        TransferReturnedFalse(call_.target)
    );
}

/// Records one call, and when the next is due. Missed due times are not caught up on.
/// @return finished whether it was the last one
function advance(RecurringCall storage self) returns (bool finished) {
    uint256 every = self.every;
    uint256 missed = every == 0 ? 0 : (block.timestamp - self.next) / every;
    self.next = uint40(self.next + (missed + 1) * every);
    return --self.left == 0;
}
