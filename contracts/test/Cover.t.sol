// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./TwoChains.sol";

/// An earlier conviction must not protect an operator from a later one.
contract CoverTest is TwoChains {
    function setUp() public {
        deployTwoChains();
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(0);
    }

    function challenge(uint64 slot) internal returns (bytes4) {
        SignedVote memory first = approve(5, proposalIn(slot, 1), 7, 1);
        return attempt(
            address(challenges),
            abi.encodeCall(challenges.challengeVotes, (1, 5, first, approve(5, proposalIn(slot, 2), 7, 2)))
        );
    }

    /// Signs twice now, and convicts itself for `decoy` first. Operators relay what was logged.
    function decoyFirst(uint64 decoy) internal {
        uint256 stake = stakeOf(5);
        if (challenge(decoy) == 0) attempt(address(slasher), twoVotes(5, 5, decoy));
        if (challenge(slotNow()) == 0) attempt(address(slasher), twoVotes(5, 5, slotNow()));
        check(stakeOf(5) < stake, "a conviction that L1 refuses shuts out the witness");
    }

    function test_decoy_before_the_target_counts() public {
        Target[] memory targets = new Target[](1);
        targets[0] = Target(5, address(1), GENESIS, SLOT_SECONDS);
        slasher = ISlasher(vm.deployCode("Slasher.sol:Slasher", abi.encode(avs, keys, targets, WAD, 0)));
        avs.proposeSlasher(address(slasher));
        elapse(18 days);
        slasher.addTarget(Target(uint64(block.chainid), address(center), GENESIS, SLOT_SECONDS));
        elapse(19 days);
        decoyFirst(slotNow() - 2 days / SLOT_SECONDS);
    }

    function test_decoy_within_the_last_cover() public {
        eq(attempt(address(slasher), twoVotes(5, 5, slotNow())), 0, "slashed");
        elapse(19 days);
        avs.setStanding(onL1(5), Standing.Admitted);
        decoyFirst(slotNow() - 2 days / SLOT_SECONDS);
    }

    function test_released_operator_cannot_be_jailed() public {
        convict(5);
        handler.release(operators[5].controller);
        elapse(1 days);
        check(challenge(slotNow()) == 0, "a released operator signs twice, and cannot be jailed");
    }

    function test_one_accident_convicts_once() public {
        elapse(1 days);
        uint64 first = slotNow() - 2 hours / SLOT_SECONDS;
        eq(challenge(first), 0, "convicted");
        check(challenge(first + 1) != 0 && challenge(first - 1) != 0, "neighbouring slots are covered");
        elapse(1 days);
        check(challenge(slotNow()) != 0, "votes while jailed are covered");
    }
}
