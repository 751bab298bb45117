// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Dice.sol";
import "./Restaking.sol";

/// Powers from any stake, under any terms, and the slashable stake behind them.
contract PowerFuzzTest is Restaking {
    address constant ALICE = address(0xa11ce);
    address constant JUDGE = address(0x10d6e);

    struct Holding {
        address strategy;
        uint256 shares;
        uint64 magnitude;
        uint256 rate;
        uint8 decimals;
        uint88 perToken;
    }

    function setUp() public {
        deployRestaking(openTerms());
        avs.removeStrategy(dollars);
        avs.removeStrategy(ether_);
        addOperator(ALICE, 0);
        avs.proposeSlasher(JUDGE);
        vm.roll(block.number + SLASHER_WAITS);
    }

    /// Three strategies with any decimals, rate, weight, shares and allocation.
    function hold(Dice memory dice) internal returns (Holding[3] memory holdings) {
        for (uint256 i = 0; i < 3; ++i) {
            uint8 decimals = uint8(dice.roll(37));
            Holding memory h = Holding(
                strategyOf(decimals),
                dice.oneIn(6) ? 0 : dice.magnitude(125),
                uint64(dice.oneIn(4) ? WHOLE : dice.magnitude(59)),
                dice.oneIn(2) ? 1e18 : dice.magnitude(70),
                decimals,
                uint88(dice.oneIn(8) ? 0 : dice.magnitude(87))
            );
            avs.setWeight(h.strategy, h.perToken);
            IDevnetStake(h.strategy).setRate(h.rate);
            setShares(ALICE, h.strategy, h.shares);
            allocate(ALICE, h.strategy, h.magnitude);
            holdings[i] = h;
        }
    }

    /// The power as the documents define it.
    function expected(Holding[3] memory holdings, Terms memory terms) internal pure returns (uint256 power) {
        for (uint256 i = 0; i < 3; ++i) {
            Holding memory h = holdings[i];
            uint256 tokens = h.shares * h.magnitude / WHOLE * h.rate / 1e18;
            power += tokens * h.perToken / 10 ** h.decimals;
        }
        if (power < terms.minimumPower) return 0;
        return power > terms.maximumPower ? terms.maximumPower : power;
    }

    function testFuzz_power(uint256 seed) public {
        Dice memory dice = Dice(seed);
        Terms memory terms = openTerms();
        terms.maximumPower = uint96(dice.magnitude(86));
        terms.minimumPower = uint96(dice.roll(uint256(terms.maximumPower) + 1));
        avs.setTerms(terms);
        uint256 power = expected(hold(dice), terms);
        if (power == 0) {
            joinReverts(
                ALICE, abi.encodeWithSelector(IAvsGovernance.TooLittleStake.selector, ALICE, terms.minimumPower)
            );
        } else {
            join(ALICE);
            eq(powerOf(ALICE), power, "power");
        }
    }

    /// Whatever an operator does after its stake counted: all of it can be slashed for the whole delay.
    function testFuzz_counted_stake_can_be_slashed(uint256 seed) public {
        Dice memory dice = Dice(seed);
        Terms memory terms = openTerms();
        (terms.minimumPower, terms.maximumPower) = (1, type(uint96).max / 512);
        avs.setTerms(terms);
        Holding[3] memory holdings = hold(dice);
        if (expected(holdings, terms) == 0) return;
        join(ALICE);
        for (uint256 i = 0; i < 3; ++i) {
            uint256 less = dice.roll(3);
            if (less == 0) allocate(ALICE, holdings[i].strategy, 0);
            if (less == 1) allocate(ALICE, holdings[i].strategy, uint64(dice.roll(holdings[i].magnitude)));
        }
        if (dice.oneIn(2)) leave(ALICE);
        vm.roll(block.number + 1 + dice.roll(LEAVING));
        vm.prank(JUDGE);
        slash(ALICE, WHOLE, "evidence");
        for (uint256 i = 0; i < 3; ++i) {
            Holding memory h = holdings[i];
            uint256 free = h.shares - h.shares * h.magnitude / WHOLE;
            eq(sharesOf(ALICE, h.strategy), h.shares * (WHOLE - h.magnitude) / WHOLE, "what was not allocated is left");
            check(sharesOf(ALICE, h.strategy) <= free, "and no more");
        }
    }
}
