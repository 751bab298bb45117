// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {SpentOccurrences} from "../../src/SpentOccurrences.sol";

/// The caller's spent numbers, compiled as in the module.
contract SpentCalls {
    using SpentOccurrences for SpentOccurrences.Set;

    SpentOccurrences.Set private _set;

    function add(uint256 number) external returns (bool) {
        return _set.add(msg.sender, number);
    }

    function addEvery(uint256 step, uint256 end) external {
        for (uint256 number = 0; number < end; number += step) {
            _set.add(msg.sender, number);
        }
    }

    function contains(uint256 number) external view returns (bool) {
        return _set.contains(msg.sender, number);
    }

    function words(uint256 first, uint256 count) external view returns (uint256[] memory) {
        return _set.words(msg.sender, first, count);
    }
}
