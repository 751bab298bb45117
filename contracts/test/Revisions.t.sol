// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Sessions.sol";

/// An owner's changes to a session are safe to execute late or twice.
contract RevisionsTest is Sessions {
    address constant OTHER_KEY = address(0x07e4);
    address constant THIEF = address(0xbad);

    function setUp() public {
        deploySessions();
    }

    function revision() internal view returns (uint256) {
        return module.revisionOf(account, SESSION_KEY);
    }

    function send(bytes memory data) internal {
        vm.prank(account);
        (bool ok,) = address(module).call(data);
        check(ok, "the account's call reverted");
    }

    function refused(bytes memory data, bytes4 expected) internal {
        vm.prank(account);
        (bool ok, bytes memory reason) = address(module).call(data);
        check(!ok, "the account's call succeeded");
        eq(bytes4(reason), expected, "reason");
    }

    /// An end of 0 is no end.
    function endOf(uint48 validUntil) internal pure returns (uint256) {
        return validUntil == 0 ? type(uint256).max : validUntil;
    }

    function testFuzz_restricting_never_widens(uint48 start, uint48 end, uint48[2][3] memory steps, uint8 zeros) public {
        if (zeros & 1 != 0) end = 0;
        if (end != 0 && start > end) (start, end) = (end, start);
        limit(module);
        send(abi.encodeCall(module.enableSession, (Session(SESSION_KEY, start, end, keccak256("policy")))));
        for (uint256 i = 0; i < steps.length; ++i) {
            (uint48 notBefore, uint48 notAfter) = (steps[i][0], zeros & (2 << i) != 0 ? 0 : steps[i][1]);
            send(abi.encodeCall(module.restrictSession, (SESSION_KEY, notBefore, notAfter)));
            if (notBefore > start) start = notBefore;
            if (endOf(notAfter) < endOf(end)) end = notAfter;
            Session memory session = module.sessionOf(account, SESSION_KEY);
            eq(session.validAfter, start, "the later start");
            eq(session.validUntil, end, "the earlier end");
            eq(session.policyHash, keccak256("policy"), "policy");
            eq(module.limitsOf(account, SESSION_KEY).rules.length, 1, "limits");
        }
    }

    function test_pausing_and_resuming() public {
        uint48 end = uint48(block.timestamp + 2 days);
        send(abi.encodeCall(module.restrictSession, (SESSION_KEY, end - 1 days, end)));
        check(!pays(FRIEND, 1), "paused");
        bytes memory resume = abi.encodeCall(module.setSessionStart, (SESSION_KEY, 5, revision()));
        send(resume);
        Session memory session = module.sessionOf(account, SESSION_KEY);
        check(session.validAfter == 5 && session.validUntil == end, "only the start changes");
        eq(session.policyHash, keccak256("policy"), "policy");
        check(pays(FRIEND, 1), "resumed");
        refused(resume, IDittoValidatorModule.RevisionOutdated.selector);
    }

    function test_an_old_resumption_does_not_end_a_newer_pause() public {
        bytes memory pause = abi.encodeCall(module.restrictSession, (SESSION_KEY, type(uint48).max, 0));
        send(pause);
        bytes memory resume = abi.encodeCall(module.setSessionStart, (SESSION_KEY, 0, revision()));
        send(pause);
        refused(resume, IDittoValidatorModule.RevisionOutdated.selector);
    }

    function test_pausing_and_resuming_do_not_reopen_a_revoked_session() public {
        send(abi.encodeCall(module.revokeSession, (SESSION_KEY)));
        bytes4 unknown = IDittoValidatorModule.SessionUnknown.selector;
        refused(abi.encodeCall(module.restrictSession, (SESSION_KEY, 1, 0)), unknown);
        refused(abi.encodeCall(module.setSessionStart, (SESSION_KEY, 0, revision())), unknown);
        check(!pays(FRIEND, 1), "revoked");
    }

    function test_a_revision_is_used_once() public {
        uint256 current = revision();
        vm.prank(account);
        vm.expectRevert(
            abi.encodeWithSelector(IDittoValidatorModule.RevisionOutdated.selector, SESSION_KEY, current + 1, current)
        );
        module.advanceRevision(SESSION_KEY, current + 1);
        vm.prank(THIEF);
        module.advanceRevision(SESSION_KEY, 0);
        eq(module.revisionOf(account, OTHER_KEY), 0, "a key without a session");
        send(abi.encodeCall(module.advanceRevision, (OTHER_KEY, 0)));
        eq(revision(), current, "other accounts and keys have their own");
        bytes memory advance = abi.encodeCall(module.advanceRevision, (SESSION_KEY, current));
        send(advance);
        eq(revision(), current + 1, "raised");
        refused(advance, IDittoValidatorModule.RevisionOutdated.selector);
        check(pays(FRIEND, 1) && revision() == current + 1, "a run is no change");
    }

    function test_every_change_raises_the_revision() public {
        bytes memory enable = abi.encodeCall(module.enableSession, (unbounded()));
        Session[] memory sessions = new Session[](1);
        sessions[0] = unbounded();
        bytes[9] memory changes = [
            enable,
            abi.encodeCall(module.restrictSession, (SESSION_KEY, 0, 0)),
            abi.encodeCall(module.removeLimits, (SESSION_KEY)),
            abi.encodeCall(module.revokeSession, (SESSION_KEY)),
            enable,
            abi.encodeCall(module.revokeAllSessions, ()),
            abi.encodeCall(module.revokeAllSessions, ()),
            abi.encodeWithSignature("onUninstall(bytes)", ""),
            abi.encodeWithSignature("onInstall(bytes)", abi.encode(sessions))
        ];
        uint256 last = revision();
        limit(module);
        check(revision() > last, "limits");
        for (uint256 i = 0; i < changes.length; ++i) {
            last = revision();
            send(changes[i]);
            check(revision() > last, string.concat("change ", vm.toString(i)));
        }
    }

    function test_ending_all_sessions_outdates_a_publication_for_a_new_key() public {
        bytes4 outdated = IDittoValidatorModule.RevisionOutdated.selector;
        send(abi.encodeCall(module.revokeAllSessions, ()));
        refused(abi.encodeCall(module.advanceRevision, (OTHER_KEY, 0)), outdated);
        uint256 prepared = module.revisionOf(account, OTHER_KEY);
        send(abi.encodeWithSignature("onUninstall(bytes)", ""));
        send(abi.encodeWithSignature("onInstall(bytes)", ""));
        refused(abi.encodeCall(module.advanceRevision, (OTHER_KEY, prepared)), outdated);
    }

    function test_limits_and_spending_survive_every_revocation() public {
        limit(module);
        for (uint256 way = 0; way < 3; ++way) {
            if (way == 0) send(abi.encodeCall(module.revokeSession, (SESSION_KEY)));
            if (way == 1) send(abi.encodeCall(module.revokeAllSessions, ()));
            if (way == 2) {
                send(abi.encodeWithSignature("onUninstall(bytes)", ""));
                send(abi.encodeWithSignature("onInstall(bytes)", ""));
            }
            eq(module.enabledAt(account, SESSION_KEY), 0, "ended");
            send(abi.encodeCall(module.enableSession, (unbounded())));
            check(!pays(THIEF, 1), "the rules apply");
            check(pays(FRIEND, 1 ether), "within the budget");
        }
        check(!pays(FRIEND, 1), "the budget is spent");
    }

    function test_only_the_account_removes_its_limits() public {
        limit(module);
        vm.prank(THIEF);
        module.removeLimits(SESSION_KEY);
        check(!pays(THIEF, 1), "limited");
        vm.recordLogs();
        send(abi.encodeCall(module.removeLimits, (SESSION_KEY)));
        eq(vm.getRecordedLogs()[0].topics[0], IDittoValidatorModule.LimitsRemoved.selector, "event");
        eq(module.limitsOf(account, SESSION_KEY).rules.length, 0, "removed");
        check(pays(THIEF, 5 ether), "unlimited");
    }

    function test_removing_limits_opens_no_session() public {
        limit(module);
        send(abi.encodeCall(module.revokeSession, (SESSION_KEY)));
        send(abi.encodeCall(module.removeLimits, (SESSION_KEY)));
        check(!pays(FRIEND, 1), "revoked");
    }
}
