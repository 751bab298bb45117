// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./TaskHandler.t.sol";

/// The sender's cost of a sync of powers, call data included.
contract StakeGasTest is StakedNetwork {
    function setUp() public {
        deployStaked(4);
    }

    function powersOf(uint256 size, uint96 power) internal pure returns (uint96[] memory powers) {
        powers = new uint96[](size);
        for (uint256 i = 0; i < size; ++i) {
            powers[i] = power;
        }
    }

    /// Registers operators until there are that many.
    function grow(uint256 from, uint256 to) internal returns (uint256) {
        obls.setPowerSource(address(this));
        for (uint256 i = from; i < to; ++i) {
            addOperator(i, 0);
        }
        obls.setPowerSource(address(handler));
        pass(obls.noticeSeconds());
        return to;
    }

    function gasOf(uint256 size, uint96 power, uint256 signers, uint64 l1Block) internal returns (uint256) {
        commit(nextSet(powersOf(size, power), l1Block), firstOf(signers));
        uint256 used = vm.lastCallGas().gasTotalUsed;
        pass(SETTLE);
        return used;
    }

    function test_gas_of_a_sync() public {
        uint256 size = 4;
        uint64 l1Block = 1;
        print("operators | a new member | every power changed | nothing changed");
        uint256[3] memory sizes = [uint256(16), 64, 224];
        for (uint256 i = 0; i < 3; ++i) {
            size = grow(size, sizes[i] - 1);
            commit(nextSet(powersOf(size, 1e18), l1Block++), firstOf(i == 0 ? 4 : sizes[i - 1]));
            pass(SETTLE);
            size = grow(size, sizes[i]);
            uint256 joined = gasOf(size, 1e18, size - size / 4, l1Block++);
            uint256 changed = gasOf(size, 2e18, size - size / 4, l1Block++);
            uint256 unchanged = gasOf(size, 2e18, size - size / 4, l1Block++);
            print(
                string.concat(
                    vm.toString(size),
                    " | ",
                    vm.toString(joined),
                    " | ",
                    vm.toString(changed),
                    " | ",
                    vm.toString(unchanged)
                )
            );
            check(changed * 3 < joined * 2, "a change of power writes powers, not keys");
            check(joined < 16_777_216, "a set fits one transaction (EIP-7825)");
        }
    }
}
