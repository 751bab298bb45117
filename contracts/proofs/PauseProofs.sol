// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Harness.sol";

/// A pause only narrows a session, whenever it executes.
contract PauseProofs is Harness {
    /// @custom:bound any storage; one pause with any times
    function check_a_pause_only_narrows(uint48 notBefore, uint48 notAfter) public {
        svm.enableSymbolicStorage(address(module));
        Session memory earlier = module.sessionOf(ACCOUNT, SESSION_KEY);
        assert(pauses(notBefore, notAfter));
        assert(hasSession());
        Session memory later = module.sessionOf(ACCOUNT, SESSION_KEY);
        assert(later.validAfter >= earlier.validAfter);
        assert(endsBy(later.validUntil, earlier.validUntil));
        assert(later.policyHash == earlier.policyHash);
        reachable(later.validAfter > earlier.validAfter && later.validUntil < earlier.validUntil);
    }

    /// @custom:bound any storage; one pause with any times
    function check_a_pause_revives_no_session(uint48 notBefore, uint48 notAfter) public {
        svm.enableSymbolicStorage(address(module));
        bool hadSession = hasSession();
        pauses(notBefore, notAfter);
        assert(hasSession() == hadSession);
        reachable(!hadSession);
    }

    /// @custom:bound any storage; one pause and one resumption with any times
    function check_a_pause_voids_a_prepared_resumption(uint48 notBefore, uint48 notAfter, uint48 start) public {
        svm.enableSymbolicStorage(address(module));
        bytes memory prepared = resumption(start);
        vm.assume(pauses(notBefore, notAfter));
        assert(!succeeds(ACCOUNT, prepared));
        reachable(succeeds(ACCOUNT, resumption(start)));
    }

    /// @custom:bound a new session without limits; one pause and one approved operation with any times
    function check_a_pause_binds_a_quorum(uint48 notBefore, uint48 notAfter, uint48 from, uint48 until) public {
        install();
        assert(pauses(notBefore, notAfter));
        Validation memory result = approveAndValidate(Consent(0, ACCOUNT, SESSION_KEY, 1, from, until), noCall());
        vm.assume(result.valid);
        assert(result.validAfter >= notBefore);
        assert(endsBy(result.validUntil, notAfter));
        reachable(from < notBefore && result.validUntil < until);
    }

    function pauses(uint48 notBefore, uint48 notAfter) private returns (bool) {
        return succeeds(ACCOUNT, abi.encodeCall(module.restrictSession, (SESSION_KEY, notBefore, notAfter)));
    }

    function resumption(uint48 start) private view returns (bytes memory) {
        return abi.encodeCall(module.setSessionStart, (SESSION_KEY, start, module.revisionOf(ACCOUNT, SESSION_KEY)));
    }

    function hasSession() private returns (bool) {
        return succeeds(ACCOUNT, abi.encodeCall(module.sessionOf, (ACCOUNT, SESSION_KEY)));
    }

    /// Zero means no end.
    function endsBy(uint48 end, uint48 latest) private pure returns (bool) {
        return latest == 0 || (end != 0 && end <= latest);
    }
}
