// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Dice.sol";
import "./Restaking.sol";

/// One operator, and a slasher that needs no proof: this contract.
abstract contract CappedStake is Restaking {
    address constant ALICE = address(0xa11ce);
    uint256 constant STAKE = 100 ether;
    uint256 constant PERIOD = 18 days;

    function setUp() public {
        vm.warp(1_700_000_000);
        deployRestaking(openTerms());
        avs.proposeSlasher(address(this));
        addOperator(ALICE, STAKE);
        join(ALICE);
    }

    function slashCap() internal pure override returns (uint64) {
        return WHOLE / 2;
    }

    function stake() internal view returns (uint256) {
        return sharesOf(ALICE, ether_);
    }
}

contract SlashCapTest is CappedStake {
    function test_a_larger_penalty_is_cut_to_the_cap() public {
        eq(avs.slashCap(), WHOLE / 2, "reported");
        uint256 state = vm.snapshotState();
        slash(ALICE, type(uint64).max, "a proof");
        eq(stake(), STAKE / 2, "for a proof");
        vm.revertToState(state);
        avs.penalize(ALICE, type(uint64).max, "a penalty");
        eq(stake(), STAKE / 2, "for a penalty");
    }

    function test_proofs_and_penalties_share_the_cap() public {
        avs.penalize(ALICE, WHOLE / 5, "first");
        vm.warp(block.timestamp + PERIOD);
        slash(ALICE, WHOLE, "second");
        eq(stake(), STAKE / 2, "the rest of the cap");
        vm.warp(block.timestamp + PERIOD);
        avs.penalize(ALICE, WHOLE, "third");
        eq(stake(), STAKE / 2, "the period counts from the last loss");
        vm.warp(block.timestamp + 1);
        avs.penalize(ALICE, WHOLE, "fourth");
        eq(stake(), STAKE / 4, "the next period");
    }

    function test_no_named_time_escapes_the_cap() public {
        avs.penalize(ALICE, WHOLE, "first");
        uint64 beyond = uint64(block.timestamp + PERIOD + 1);
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.FaultInFuture.selector, beyond));
        avs.slashProven(ALICE, beyond, WHOLE, "in the future", address(0));
        avs.slashProven(ALICE, 1, WHOLE, "long ago", address(0));
        eq(stake(), STAKE / 2, "once");
    }

    function test_another_slasher_shares_the_cap() public {
        address next = address(0x2e87);
        avs.proposeSlasher(next);
        slash(ALICE, WHOLE, "first");
        vm.roll(block.number + SLASHER_WAITS);
        vm.warp(block.timestamp + 17.5 days);
        vm.prank(next);
        avs.penalize(ALICE, WHOLE, "second");
        eq(stake(), STAKE / 2, "once");
    }
}

/// The slasher calls in any order, with any part and any time.
contract SlashCapInvariantTest is CappedStake {
    /// The stake before a call.
    struct Moment {
        uint256 time;
        uint256 stake;
    }

    /// EigenLayer rounds each slashing up, by at most 1e-18 of the first stake.
    uint256 constant ROUNDING = STAKE / WHOLE;

    Moment[] moments;

    function targetContracts() external view returns (address[] memory) {
        return only(address(this));
    }

    /// forge-config: default.invariant.runs = 60
    /// forge-config: default.invariant.depth = 40
    /// forge-config: default.invariant.fail-on-revert = true
    function invariant_no_period_costs_more_than_the_cap() public view {
        for (uint256 i = 0; i < moments.length; ++i) {
            if (block.timestamp > moments[i].time + PERIOD) continue;
            check(stake() + moments.length * ROUNDING >= moments[i].stake / 2, "more than the cap");
        }
    }

    /// Returns any part for the next call, and its evidence.
    function prepare(Dice memory dice) internal returns (uint64 wad, string memory evidence) {
        moments.push(Moment(block.timestamp, stake()));
        return (dice.oneIn(3) ? type(uint64).max : uint64(dice.roll(WHOLE / 2)), vm.toString(moments.length));
    }

    // ---------------------------------------------------------------- called by forge

    function wait(uint256 seed) public {
        Dice memory dice = Dice(seed);
        vm.warp(block.timestamp + (dice.oneIn(4) ? PERIOD + dice.roll(2) : dice.roll(10 days)));
    }

    function penalize(uint256 seed) public {
        (uint64 wad, string memory evidence) = prepare(Dice(seed));
        avs.penalize(ALICE, wad, evidence);
    }

    function prove(uint256 seed) public {
        Dice memory dice = Dice(seed);
        (uint64 wad, string memory evidence) = prepare(dice);
        uint256 time = dice.oneIn(3) ? block.timestamp : block.timestamp - 2 * PERIOD + dice.roll(4 * PERIOD);
        try avs.slashProven(ALICE, uint64(time), wad, evidence, address(0)) {}
        catch {
            check(time > block.timestamp || time <= avs.provenUntil(ALICE), "a new fault was refused");
        }
    }
}
