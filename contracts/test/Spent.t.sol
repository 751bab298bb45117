// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Dice.sol";
import "./Vm.sol";

interface ISpent {
    function add(uint256 number) external returns (bool);
    function addEvery(uint256 step, uint256 end) external;
    function contains(uint256 number) external view returns (bool);
    function words(uint256 first, uint256 count) external returns (uint256[] memory);
}

contract SpentTest {
    uint256 constant WORDS = 64;
    ISpent spent;

    function setUp() public {
        spent = ISpent(vm.deployCode("SpentCalls.sol:SpentCalls"));
    }

    /// Rising numbers with repetitions and late ones: from zero, across two spans, and at the top of the range.
    /// forge-config: default.isolate = false
    function testFuzz_the_set_equals_a_bitmap(uint256 seed) public {
        Dice memory dice = Dice(seed);
        uint256 first = [0, (7 << 56) + (1 << 15) - dice.roll(WORDS), (1 << 248) - WORDS][dice.roll(3)];
        uint256[WORDS] memory model;
        uint256[] memory tried = new uint256[](1 + dice.roll(150));
        uint256 top = dice.roll(2);
        for (uint256 i = 0; i < tried.length; ++i) {
            uint256 offset = dice.oneIn(4) ? tried[dice.roll(i + 1)] : dice.oneIn(5) ? dice.roll(top + 1) : top;
            top = (top + [1, 63, 64, dice.roll(600)][dice.roll(4)]) % (WORDS * 256);
            tried[i] = offset;
            bool known = model[offset >> 8] >> (offset & 0xff) & 1 != 0;
            check(spent.contains((first << 8) + offset) == known, "contains");
            check(spent.add((first << 8) + offset) != known, "added exactly once");
            model[offset >> 8] |= 1 << (offset & 0xff);
        }
        for (uint256 i = 0; i < tried.length; ++i) {
            check(!spent.add((first << 8) + tried[i]), "stays spent");
        }
        for (uint256 from = 0; from < WORDS; from += 1 + dice.roll(20)) {
            uint256[] memory words = spent.words(first + from, from == 0 ? WORDS : dice.roll(WORDS - from + 1));
            for (uint256 i = 0; i < words.length; ++i) {
                eq(words[i], model[from + i], "a word");
            }
        }
        vm.prank(address(1));
        check(spent.add((first << 8) + tried[0]), "another account");
    }

    /// Operators read 2,048 words with one call.
    function test_the_densest_list_can_be_read() public {
        spent.addEvery(64, 2_048 * 256);
        eq(spent.words(0, 2_048)[2_047], 1 | 1 << 64 | 1 << 128 | 1 << 192, "the last word");
        uint256 used = vm.lastCallGas().gasTotalUsed;
        print(string.concat("2,048 words: ", vm.toString(used)));
        check(used < 12_500_000, "more than half of the gas of a call");
    }
}
