// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Harness.sol";

/// Nothing validates without the hook's approval.
contract ApprovalProofs is Harness {
    /// @custom:bound any storage, account, session, occurrence and validity; any 260 bytes of callData
    function check_nothing_validates_without_approval(Consent memory consent) public {
        svm.enableSymbolicStorage(address(module));
        PackedUserOperation memory operation;
        operation.callData = svm.createBytes(260, "callData");
        Validation memory result = validate(consent, operation);
        assert(!result.valid);
        // The module reverts for every other reason, so it got as far as the approval.
        reachable(result.returned);
    }

    /// @custom:bound any storage and caller; one consent
    function check_only_the_hook_approves(address caller, Consent memory consent) public {
        svm.enableSymbolicStorage(address(module));
        vm.assume(succeeds(caller, abi.encodeCall(module.authorize, (hashesOf(consent)))));
        assert(caller == address(hook));
        reachable(true);
    }

    /// @custom:bound any two consents; one new session; an operation without calls
    function check_an_approval_covers_only_its_consent(Consent memory approved, Consent memory used) public {
        install();
        approve(approved);
        vm.assume(validate(used, noCall()).valid);
        assert(used.userOpHash == approved.userOpHash);
        assert(used.account == approved.account);
        assert(used.sessionKey == approved.sessionKey);
        assert(used.occurrence == approved.occurrence);
        assert(used.validAfter == approved.validAfter);
        assert(used.validUntil == approved.validUntil);
        reachable(true);
    }

    /// @custom:bound any consent; one new session; an operation without calls
    function check_a_cleared_approval_is_void(Consent memory consent) public {
        install();
        approve(consent);
        assert(succeeds(address(hook), abi.encodeCall(module.clear, (hashesOf(consent)))));
        assert(!validate(consent, noCall()).valid);
        reachable(approveAndValidate(consent, noCall()).valid);
    }
}
