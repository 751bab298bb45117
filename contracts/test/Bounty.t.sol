// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./TwoChains.sol";

/// Sends a proof, and makes another call when it is paid.
contract Challenger {
    address private _slasher;
    bytes private _again;
    bool private _refuses;
    bytes4 public answer;

    function prove(address slasher, bytes calldata proof, bytes calldata again, bool refuses) external {
        (_slasher, _again, _refuses) = (slasher, again, refuses);
        (bool ok,) = slasher.call(proof);
        require(ok, "the proof was refused");
    }

    receive() external payable {
        require(!_refuses);
        bytes memory again = _again;
        if (again.length == 0) return;
        delete _again;
        (, bytes memory reason) = _slasher.call(again);
        answer = bytes4(reason);
    }
}

/// L1 pays the bounty, for stake that it took.
contract BountyTest is TwoChains {
    Challenger challenger;

    function setUp() public {
        deployTwoChains();
        avs.setBounty(0.1 ether);
        vm.deal(address(this), 1 ether);
        (bool ok,) = address(avs).call{value: 1 ether}("");
        check(ok, "funded");
        challenger = new Challenger();
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(0.01e18);
    }

    function earned(uint256 accused) internal returns (uint256) {
        uint256 before = address(challenger).balance;
        challenger.prove(address(slasher), twoVotes(accused, accused, slotNow()), "", false);
        check(avs.standingOf(onL1(accused)) == Standing.Barred, "barred");
        return address(challenger).balance - before;
    }

    function bountyEvents() internal returns (uint256 count) {
        Vm.Log[] memory logs = vm.getRecordedLogs();
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].topics[0] == IAvsGovernance.BountyPaid.selector) ++count;
        }
    }

    function test_the_sender_of_a_proof_is_paid() public {
        vm.recordLogs();
        eq(earned(0), 0.1 ether, "the bounty");
        eq(bountyEvents(), 1, "events");
    }

    function test_stake_that_has_left_earns_nothing() public {
        leave(onL1(0));
        elapse(15 days);
        check(earned(0) == 0 && stakeOf(0) == STAKE, "nothing taken, nothing paid");
    }

    /// The minimum stake is one ether.
    function test_less_than_the_minimum_stake_earns_in_proportion() public {
        setShares(onL1(0), ether_, 1 ether);
        setShares(onL1(1), ether_, 0.25 ether);
        setShares(onL1(2), ether_, 1 wei);
        eq(earned(0), 0.1 ether, "the minimum");
        eq(earned(1), 0.025 ether, "a quarter of it");
        eq(earned(2), 0, "dust");
    }

    function test_missing_funds_stop_no_slashing() public {
        vm.deal(address(avs), 0.03 ether);
        eq(earned(0), 0.03 ether, "what is left");
        check(earned(1) == 0 && stakeOf(1) == STAKE / 2, "slashed without a bounty");
    }

    function test_an_optional_penalty_earns_nothing() public {
        challenger.prove(address(slasher), penalty(1, SIZE, 0, 0.01e18), "", false);
        check(stakeOf(0) == 99 ether && address(avs).balance == 1 ether, "no bounty");
    }

    function test_a_challenger_that_refuses_ether_stops_no_slashing() public {
        vm.recordLogs();
        challenger.prove(address(slasher), twoVotes(0, 0, SLOT), "", true);
        check(stakeOf(0) == STAKE / 2 && address(avs).balance == 1 ether, "slashed, and nothing paid");
        eq(bountyEvents(), 0, "events");
    }

    function test_a_challenger_that_re_enters_is_paid_once() public {
        challenger.prove(address(slasher), twoVotes(0, 0, SLOT), twoVotes(0, 0, SLOT - 1), false);
        eq(challenger.answer(), ISlasher.AlreadySlashed.selector, "covered");
        check(stakeOf(0) == STAKE / 2 && address(challenger).balance == 0.1 ether, "once");
    }

    function test_the_target_chain_pays_nothing() public {
        eq(challenges.convictionOf(convict(0)).bounty, 0, "nothing is promised");
        vm.deal(address(this), 1 ether);
        (bool accepted,) = address(challenges).call{value: 1 ether}("");
        check(!accepted, "ether would be locked in it");
    }
}
