// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Network.sol";

/// The immediate powers of the power source's and governance's keys, and the notice that owners of accounts
/// get.
contract SettlingTest is Network {
    /// The wait of a key's sets and of governance's changes, where `settleSeconds` is shorter.
    uint64 constant NOTICE = 7 days;

    function setUp() public {
        deployNetwork(4);
        addAccounts(2);
        obls.setSettleSeconds(1 days);
    }

    function pass(uint256 seconds_) internal {
        vm.warp(block.timestamp + seconds_);
    }

    /// A submission for the present slot, under a set, signed by the operators in `signers`.
    function submissionUnder(uint32 setId, uint256[] memory signers) internal view returns (Submission memory s) {
        s = submissionOf(recordOperations(2), approvals(2), signers);
        s.proposal.setId = setId;
        s.proposal.performer = operators[signers[0]].signer;
        bytes32 digest = center.proposalDigest(s.proposal);
        s.performerSignature = ecdsa(operators[signers[0]].signerKey, digest);
        s.certificate = certify(verdictDigest(digest, s.batch), signers);
    }

    function only(uint256 i) internal pure returns (uint256[] memory list) {
        list = new uint256[](1);
        list[0] = i;
    }

    /// A stolen key of the power source: the thief's set comes into force a week later, and governance can withdraw
    /// it until then.
    function test_an_attackers_set_waits_and_can_be_withdrawn() public {
        for (uint256 i = 0; i < 4; ++i) {
            setPower(operators[i].controller, 0);
        }
        addOperator(4, 1_000);
        uint32 id = obls.commitSet();
        check(obls.countsFrom(id) == block.timestamp + NOTICE && obls.currentSetId() == 2, "waits");
        Submission memory s = submissionUnder(id, only(4));
        s.certificate.signers = hex"01";
        submitReverts(s, abi.encodeWithSelector(IAttestationCenter.SetNotAccepted.selector, id));
        vm.expectRevert(abi.encodeWithSelector(IOBLS.SetNotSettled.selector, id, block.timestamp + NOTICE));
        obls.commitSet();
        pass(NOTICE - 1);
        check(!obls.isAccepted(id) && obls.isAccepted(1), "one second too early");
        uint256 state = vm.snapshotState();
        pass(1);
        check(obls.isAccepted(id) && obls.isAccepted(1), "the set has settled, and the previous one has its grace time");
        vm.expectRevert(abi.encodeWithSelector(IOBLS.SetCounts.selector, id));
        obls.withdrawSet();
        vm.revertToState(state);

        vm.prank(address(0xbad));
        vm.expectRevert();
        obls.withdrawSet();
        obls.withdrawSet();
        pass(NOTICE + GRACE);
        check(!obls.isAccepted(id) && obls.isAccepted(1), "the set never settles, and the old one stays");
        eq(obls.countsFrom(id), type(uint64).max, "never");
        submit(submissionUnder(1, firstOf(4)));
        eq(counter.total(), 2, "the old set still executes");

        // The next set replaces the one in force.
        uint32 next = obls.commitSet();
        eq(next, 3, "set ids are not used again");
        pass(NOTICE);
        check(obls.isAccepted(3) && !obls.isAccepted(2) && obls.isAccepted(1), "set 3 follows set 1");
        pass(GRACE + 1);
        check(obls.isAccepted(3) && !obls.isAccepted(2) && !obls.isAccepted(1), "the grace time of set 1 is over");
    }

    /// A network whose governance has not set the waiting time of sets.
    function test_sets_wait_a_day_by_default() public {
        IOBLS fresh = IOBLS(vm.deployCode("OBLS.sol:OBLS", abi.encode(address(this), GRACE)));
        fresh.setPowerSource(address(this));
        obls = fresh;
        addOperator(4, 100);
        check(fresh.isAccepted(fresh.commitSet()), "the first one counts at once: no account relies on it yet");
        eq(fresh.settleSeconds(), 1 days, "the others wait");
        pass(1);
        check(!fresh.isAccepted(fresh.commitSet()), "waits");
    }

    /// Governance's key cannot shorten the wait of a set that is committed now.
    function test_a_shorter_wait_waits() public {
        obls.setSettleSeconds(0);
        eq(obls.settleSeconds(), 1 days, "still");
        (uint64 next, uint64 from) = obls.nextSettleSeconds();
        check(next == 0 && from == block.timestamp + NOTICE, "owners can see it");
        uint32 id = obls.commitSet();
        check(!obls.isAccepted(id), "the set waits as before");
        obls.setSettleSeconds(0);
        pass(NOTICE - 1);
        eq(obls.settleSeconds(), 1 days, "still");
        pass(1);
        eq(obls.settleSeconds(), 0, "now");
        check(obls.isAccepted(obls.commitSet()), "the set is accepted at once, as on a new devnet");
        obls.setSettleSeconds(7);
        eq(obls.settleSeconds(), 7, "a longer time takes effect at once");
        vm.expectRevert(abi.encodeWithSelector(IOBLS.SettleTooLong.selector, 31 days));
        obls.setSettleSeconds(31 days);
    }

    /// A longer grace time makes the previous set accepted again, with the powers that its members had then.
    function test_a_longer_grace_time_waits_like_a_set() public {
        uint32 id = obls.commitSet();
        pass(NOTICE + GRACE + 1);
        check(obls.isAccepted(id) && !obls.isAccepted(1), "the first set is out of office");
        vm.expectRevert(abi.encodeWithSelector(IOBLS.GraceTooLong.selector, 14 days + 1));
        obls.setGraceSeconds(14 days + 1);
        obls.setGraceSeconds(14 days);
        check(!obls.isAccepted(1) && obls.graceSeconds() == GRACE, "owners of accounts can still leave");
        pass(NOTICE - 1);
        check(!obls.isAccepted(1), "a second too early");
        pass(1);
        check(obls.isAccepted(1) && obls.graceSeconds() == 14 days, "as announced");
        obls.setGraceSeconds(1);
        check(!obls.isAccepted(1) && obls.graceSeconds() == 1, "a shorter one counts at once");
    }

    /// Jailing all others must not give one operator control of the accounts.
    function test_jailing_makes_no_minority_the_whole_set() public {
        for (uint256 i = 1; i < 4; ++i) {
            obls.setJailed(operators[i].controller, true);
        }
        Submission memory s = submissionUnder(1, only(0));
        submitReverts(s, abi.encodeWithSelector(IAttestationCenter.QuorumNotReached.selector, 100, 267));
    }

    /// A jailed operator has no power in the waiting set either, and none when that comes into force.
    function test_jailing_reaches_the_set_that_waits() public {
        uint32 id = obls.commitSet();
        obls.setJailed(operators[3].controller, true);
        eq(obls.jailedOf(1)[0], 8, "the current set");
        eq(obls.jailedOf(id)[0], 8, "waiting");
        pass(NOTICE);
        uint32 next = obls.commitSet(); // of three
        obls.setJailed(operators[2].controller, true);
        check(obls.jailedOf(1)[0] == 12 && obls.jailedOf(id)[0] == 12 && obls.jailedOf(next)[0] == 4, "all three sets");
    }

    /// After any sequence of commits, withdrawals and waits, one set is in force, at most two are accepted, and
    /// every accepted set has settled.
    function testFuzz_sets_in_force(uint256 seed) public {
        for (uint256 step = 0; step < 24; ++step) {
            uint256 kind = seed & 7;
            uint256 wait = (seed >> 3) & 0x1f;
            seed = uint256(keccak256(abi.encode(seed)));
            if (kind < 3) {
                try obls.commitSet() {} catch {}
            } else if (kind == 3) {
                try obls.withdrawSet() {} catch {}
            } else if (kind == 4) {
                obls.setSettleSeconds(uint64(wait * 1 hours));
            } else {
                pass(wait * wait * 2_800);
            }
            uint256 accepted;
            uint32 last = obls.currentSetId();
            for (uint32 id = 1; id <= last + 1; ++id) {
                if (!obls.isAccepted(id)) continue;
                ++accepted;
                check(obls.countsFrom(id) <= block.timestamp, "settled");
            }
            check(accepted == 1 || accepted == 2, string.concat("accepted: ", vm.toString(accepted)));
        }
    }

    /// For any powers and any jailed operators, an approval takes more than four ninths of the whole set's power.
    function testFuzz_jailing(uint96[4] memory powers, uint8 jailed, uint8 signing) public {
        obls.setSettleSeconds(0);
        pass(NOTICE);
        uint256 total;
        for (uint256 i = 0; i < 4; ++i) {
            powers[i] = powers[i] % 1e24 + 1;
            total += powers[i];
            setPower(operators[i].controller, powers[i]);
        }
        uint32 id = obls.commitSet();
        uint256 mask = uint256(signing) % 15 + 1;
        uint256 count;
        for (uint256 i = 0; i < 4; ++i) {
            if (jailed & (1 << i) != 0) obls.setJailed(operators[i].controller, true);
            if (mask & (1 << i) != 0) ++count;
        }
        uint256[] memory signers = new uint256[](count);
        uint256 free;
        for (uint256 i = 4; i > 0; --i) {
            if (mask & (1 << (i - 1)) == 0) continue;
            signers[--count] = i - 1;
            if (jailed & (1 << (i - 1)) == 0) free += powers[i - 1];
        }
        Certificate memory c = certify(keccak256("m"), signers);
        (uint256 signed, uint256 left) = obls.verify(id, keccak256("m"), c.signers, c.signature);
        eq(signed, free, "jailed members do not count as signers");
        check(left >= total - total / 3 && left <= total, "two thirds stay in the total");
        if (3 * signed > 2 * left) check(9 * signed > 4 * total, "a minority cannot approve");
    }

    /// With one seat per committee, a small operator could find a slot in which the seat is its own.
    function test_an_easier_rule_waits_as_long_as_a_set() public {
        TaskDefinition memory easy = TaskDefinition(2, 3, 1, 3, 0, true, 1, 0);
        center.setTaskDefinition(TASK, easy);
        eq(center.taskDefinition(TASK).maxAttesters, 0, "the old rule applies");
        uint256 from = block.timestamp + NOTICE;
        eq(center.definitionNoticeEnds(), from, "owners can see it");
        vm.warp(from - 1);
        vm.expectRevert(abi.encodeWithSelector(IAttestationCenter.TaskDefinitionNotDue.selector, TASK, from));
        center.applyTaskDefinition(TASK, easy);
        // Deactivation does not wait, and cancels the proposed rule.
        uint256 state = vm.snapshotState();
        center.setTaskDefinition(TASK, TaskDefinition(2, 3, 1, 3, 1, false, 0, 0));
        check(!center.taskDefinition(TASK).active, "stopped");
        vm.warp(from);
        vm.expectRevert(abi.encodeWithSelector(IAttestationCenter.TaskDefinitionNotDue.selector, TASK, 0));
        center.applyTaskDefinition(TASK, easy);
        vm.revertToState(state);
        vm.warp(from);
        vm.expectRevert(abi.encodeWithSelector(IAttestationCenter.TaskDefinitionNotDue.selector, TASK, from));
        center.applyTaskDefinition(TASK, TaskDefinition(2, 3, 1, 3, 0, true, 2, 0)); // another one
        // Users who joined since the announcement may not know of it.
        vm.warp(from + 7 days);
        vm.expectRevert(abi.encodeWithSelector(IAttestationCenter.TaskDefinitionNotDue.selector, TASK, from));
        center.applyTaskDefinition(TASK, easy);
        vm.warp(from + 7 days - 1);
        vm.prank(address(0xbad));
        center.applyTaskDefinition(TASK, easy);
        eq(center.taskDefinition(TASK).maxAttesters, 1, "the new rule applies");
    }

    function test_the_pairing_has_bounds() public {
        vm.expectRevert(abi.encodeWithSelector(IOBLS.PairingGasOutOfBounds.selector, 100_000));
        obls.setPairingGas(100_000);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.PairingGasOutOfBounds.selector, 4_000_001));
        obls.setPairingGas(4_000_001);
        eq(obls.pairingGas(), 400_000, "the initial price");
        obls.setPairingGas(900_000);
        eq(obls.pairingGas(), 900_000, "the price after a fork");
        submit(submissionUnder(1, firstOf(4)));
    }
}
