// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Harness.sol";

/// Each occurrence validates once, however often a quorum approves it.
contract OccurrenceProofs is Harness {
    /// An occurrence is a workflow's id above a slot of 64 bits.
    uint256 private constant WORKFLOW = 7 << 64;
    /// An hour of 12-second slots.
    uint256 private constant HOUR = 300;

    uint256 private operations;

    function setUp() public override {
        super.setUp();
        install();
    }

    /// @custom:bound no earlier runs; any two of one workflow's first 65,536 slots, then a repetition of either
    function check_an_occurrence_validates_once(uint16 first, uint16 second, bool repeatsFirst) public {
        assert(runs(WORKFLOW | first));
        assert(runs(WORKFLOW | second) == (first != second));
        assert(!runs(WORKFLOW | (repeatsFirst ? first : second)));
        reachable(second < first);
    }

    /// @custom:bound 21 hourly runs, which fill two storage pages; then any of the first 65,536 slots, twice
    function check_old_occurrences_stay_spent(uint16 slot) public {
        uint256 matches;
        for (uint256 earlier = HOUR; earlier <= 21 * HOUR; earlier += HOUR) {
            assert(runs(WORKFLOW | earlier));
            // An `if` would make halmos repeat the rest of the loop for each branch.
            assembly ("memory-safe") {
                matches := or(matches, eq(slot, earlier))
            }
        }
        vm.assume(runs(WORKFLOW | slot));
        assert(matches == 0);
        assert(!runs(WORKFLOW | slot));
        reachable(slot < HOUR);
    }

    /// @custom:bound no earlier runs; any occurrence of 256 bits; one reinstallation
    function check_reinstalling_repeats_nothing(uint256 occurrence) public {
        assert(runs(occurrence));
        assert(succeeds(ACCOUNT, abi.encodeCall(module.onUninstall, (""))));
        install();
        assert(!runs(occurrence));
        reachable(runs(WORKFLOW));
    }

    /// Whether a new approved operation for this occurrence validates.
    function runs(uint256 occurrence) private returns (bool) {
        Consent memory consent = consentFor(occurrence);
        consent.userOpHash = bytes32(++operations);
        return approveAndValidate(consent, noCall()).valid;
    }
}
