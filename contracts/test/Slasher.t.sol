// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {BEACON_ETHER} from "../src/stake/EigenLayer.sol";
import {Standing} from "../src/stake/IAvsGovernance.sol";
import "./TwoChains.sol";

/// L1's own check of proofs, in a network that also has the optional penalties.
contract SlasherTest is TwoChains {
    uint64 constant CAP = 0.01e18;

    function setUp() public {
        deployTwoChains();
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(CAP);
    }

    function expect(bytes memory call_, bytes4 result, string memory what) internal {
        eq(attempt(address(slasher), call_), result, what);
    }

    function test_a_proof_slashes_without_a_quorum() public {
        bytes memory votes = twoVotes(0, 0, SLOT);
        vm.chainId(1);
        expect(votes, 0, "votes");
        print(string.concat("slashVotes: ", vm.toString(vm.lastCallGas().gasTotalUsed)));
        check(stakeOf(0) == STAKE / 2 && avs.barred().length == 1, "slashed and barred");
    }

    function test_wrong_proofs() public {
        expect(twoVotes(0, 1, SLOT), ISlasher.SignatureInvalid.selector, "another operator's votes");
        SignedVote memory vote = approve(0, proposalIn(SLOT, 1), 7, 1);
        SignedVote memory other = approve(0, proposalIn(SLOT, 2), 7, 2);
        bytes memory noKey = abi.encodeCall(ISlasher.slashVotes, (address(center), "", vote, other));
        expect(noKey, ISlasher.OperatorUnknown.selector, "an unknown key");
        bytes4 none = ISlasher.NoContradiction.selector;
        expect(votesCall(0, vote, approve(0, proposalIn(SLOT, 2), 7, 1)), none, "one operation");
        expect(votesCall(0, vote, approve(0, proposalIn(SLOT - 1, 2), 7, 2)), none, "two slots");
        expect(votesCall(0, vote, reject(0, proposalIn(SLOT, 2), 1)), none, "a rejection");
        expect(twoVotes(0, 0, SLOT + 1), ISlasher.TooEarly.selector, "a future slot");
        vm.chainId(5);
        expect(twoVotes(0, 0, SLOT), ISlasher.TargetUnknown.selector, "another network");
        expect(votesCall(0, vote, approve(0, proposalIn(SLOT, 2), 7, 2)), ISlasher.SignatureInvalid.selector, "mixed");
        vm.chainId(31337);
        elapse(14 days + 1);
        expect(twoVotes(0, 0, SLOT), ISlasher.TooOld.selector, "an old slot");
    }

    function test_a_rejection_in_the_same_vote_hides_no_approval() public {
        SignedVote memory mixed = approve(0, proposalIn(SLOT, 1), 7, 1);
        mixed.rejected = reject(0, mixed.proposal, 3).rejected;
        signVote(0, center, mixed);
        expect(votesCall(0, mixed, approve(0, proposalIn(SLOT, 2), 7, 2)), 0, "slashed");
    }

    function test_every_share_of_an_occurrence_is_the_same_occurrence() public {
        uint64[3] memory shares = [uint64(1 << 62 | 7), 1 << 63 | 14, 1 << 63 | 15];
        for (uint256 i = 0; i < shares.length; ++i) {
            SignedVote memory whole = approve(i, proposalIn(SLOT, 1), 7, 1);
            expect(votesCall(i, whole, approve(i, proposalIn(SLOT, 2), shares[i], 2)), 0, "slashed");
        }
    }

    function test_stakers_can_leave_before_a_second_slashing() public {
        expect(twoVotes(0, 0, SLOT), 0, "the first");
        elapse(18 days);
        expect(twoVotes(0, 0, slotNow()), ISlasher.AlreadySlashed.selector, "covered");
        elapse(SLOT_SECONDS);
        expect(twoVotes(0, 0, slotNow()), 0, "a new fault");
        eq(stakeOf(0), STAKE / 4, "twice");
    }

    function test_a_double_signer_stays_barred_while_it_is_covered() public {
        expect(penalty(1, SIZE, 0, CAP), 0, "a penalty");
        bytes memory pardon = abi.encodeCall(avs.setStanding, (onL1(0), Standing.Admitted));
        check(attempt(address(avs), pardon) == 0, "a penalty covers no proof");
        expect(twoVotes(0, 0, SLOT), 0, "a proof");
        elapse(18 days);
        eq(attempt(address(avs), pardon), bytes4(keccak256("BarredUntil(uint256)")), "covered");
        elapse(SLOT_SECONDS);
        check(attempt(address(avs), pardon) == 0 && avs.barred().length == 0, "pardoned");
    }

    function test_a_later_penalty_does_not_revive_a_covered_fault() public {
        expect(twoVotes(0, 0, SLOT), 0, "the first");
        elapse(17 days);
        bytes memory covered = twoVotes(0, 0, slotNow());
        elapse(2 days);
        expect(penalty(1, SIZE, 0, CAP), 0, "a penalty");
        expect(covered, ISlasher.AlreadySlashed.selector, "still covered");
    }

    function test_a_deregistered_key_stays_liable() public {
        vm.prank(onL1(1));
        keys.deregister();
        elapse(14 days);
        expect(twoVotes(1, 1, SLOT), 0, "still liable");
        eq(stakeOf(1), STAKE / 2, "slashed");
    }

    function test_a_quorum_takes_at_most_the_cap_and_voids_no_proof() public {
        expect(penalty(2, SIZE, 0, WHOLE), IMessageHandler.QuorumNotReached.selector, "two thirds");
        expect(penalty(1, SIZE, 0, WHOLE), 0, "a quorum");
        expect(penalty(1, SIZE, 0, WHOLE), IMessageHandler.AlreadyDelivered.selector, "once");
        elapse(1 days);
        expect(penalty(1, SIZE, 0, WHOLE), 0, "another message");
        eq(stakeOf(0), 99 ether, "the cap, once");
        expect(twoVotes(0, 0, SLOT), 0, "the proof");
        eq(stakeOf(0), STAKE / 2, "the full penalty");
    }

    function test_stake_of_one_block_has_no_power_later() public {
        setShares(onL1(0), ether_, 1_000 ether);
        setShares(onL1(1), ether_, 1_000 ether);
        stakePowers.sync();
        setShares(onL1(0), ether_, STAKE);
        setShares(onL1(1), ether_, STAKE);
        elapse(1 days);
        expect(penalty(0, 2, 5, CAP), ISlasher.StakeGone.selector, "the stake has left");
    }

    function test_slashed_tokens_are_cleared() public {
        expect(twoVotes(0, 0, SLOT), 0, "slashed");
        vm.expectRevert();
        avs.clearSlashed();
        vm.roll(block.number + 50_401);
        vm.recordLogs();
        avs.clearSlashed();
        (,,, uint256 shares) = abi.decode(vm.getRecordedLogs()[0].data, (OperatorSet, uint256, address, uint256));
        eq(shares, STAKE / 2, "cleared");
        vm.expectRevert(IAvsGovernance.NothingToClear.selector);
        avs.clearSlashed();
    }

    function deploy(string calldata artifact, bytes calldata arguments) external {
        vm.deployCode(artifact, arguments);
    }

    function refused(string memory name, bytes memory arguments, bytes4 reason) internal {
        bytes memory call_ = abi.encodeCall(this.deploy, (string.concat(name, ".sol:", name), arguments));
        eq(attempt(address(this), call_), reason, name);
    }

    function test_constructors_refuse_unsafe_terms() public {
        refused("Slasher", abi.encode(avs, keys, slasher.targets(), WAD, CAP + 1), ISlasher.TermsInvalid.selector);
        uint64[2] memory caps = [0, WHOLE + 1];
        for (uint256 i = 0; i < caps.length; ++i) {
            bytes memory terms = abi.encode(this, allocations, delegation, directory, keys, "", 0, openTerms(), caps[i]);
            refused("AvsGovernance", terms, IAvsGovernance.TermsInvalid.selector);
        }
        bytes memory arguments = abi.encode(this, center, handler, 10 days, 3 days, WAD, 0);
        refused("ChallengeManager", arguments, IChallengeManager.PeriodsTooLong.selector);
        obls.setPowerSource(address(this));
        obls.setSettleSeconds(5 days);
        vm.expectRevert(IOBLS.SetsOutliveStake.selector);
        obls.setPowerSource(address(handler));
        refused("InternalTaskHandler", abi.encode(obls, RESCUER), IInternalTaskHandler.SetsOutliveStake.selector);
    }

    function test_a_recipient_excludes_native_ether() public {
        bytes memory arguments = abi.encode(this, allocations, delegation, directory, keys, "", this, openTerms(), WHOLE);
        IAvsGovernance other = IAvsGovernance(vm.deployCode("AvsGovernance.sol:AvsGovernance", arguments));
        vm.expectRevert(abi.encodeWithSignature("InvalidStrategy()"));
        other.setWeight(BEACON_ETHER, 1);
    }
}
