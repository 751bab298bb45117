// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "../Dice.sol";
import "./Curating.sol";

/// A follower under any history of announcements, withdrawals and time, against a plain reading of the rule: it makes the calls of the
/// version in force, or none. forge calls the public functions in any order.
/// forge-config: default.isolate = false
contract CuratedInvariantTest is CuratedSetting {
    /// @param amount identifies the version by its call; above `MOST` it is beyond the owner's limits
    struct Announced {
        uint256 amount;
        uint256 at;
        uint256 withdrawnAt;
    }

    Announced[] versions;
    uint256 steps;
    uint256 latest;

    // Counts of violations.
    uint256 wrong;
    uint256 beyond;
    uint256 back;

    function setUp() public {
        deployCurated();
        announceOne(1);
        vault.execute(address(curated), 0, following(1, NOTICE, limits()));
        vault.schedule(daily(), 400_000, uint128(2 * GWEI));
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 40
    /// forge-config: default.invariant.depth = 50
    /// forge-config: default.invariant.fail-on-revert = true
    function invariant_only_the_version_in_force_runs() public view {
        eq(wrong, 0, "another version than the one in force ran, or none");
        eq(beyond, 0, "a call beyond the owner's limits");
        eq(back, 0, "an earlier version came back");
    }

    function announceOne(uint256 amount) private {
        announce(amount);
        versions.push(Announced(amount, block.timestamp, 0));
    }

    function expected() private view returns (uint256 number) {
        for (uint256 i = 1; i < versions.length; ++i) {
            uint256 from = versions[i].at + NOTICE;
            if (from <= block.timestamp && (versions[i].withdrawnAt == 0 || versions[i].withdrawnAt >= from)) number = i;
        }
    }

    function note(bool ran, uint256 before) private {
        uint256 number = expected();
        if (number < latest) ++back;
        latest = number;
        if (!ran && fund.sum() != before) ++wrong;
        if (ran && fund.sum() != before + versions[number].amount) ++wrong;
        if (ran && fund.last() > MOST) ++beyond;
    }

    // ---------------------------------------------------------------- called by forge

    function announceSome(uint256 seed) public {
        uint256 number = versions.length + 1;
        if (number < 60) announceOne(Dice(seed).oneIn(4) ? MOST + number : number);
    }

    function withdrawSome(uint256 seed) public {
        uint256 which = Dice(seed).roll(versions.length);
        if (which == 0 || versions[which].withdrawnAt != 0) return;
        vm.prank(CURATOR);
        curators.withdraw(registry, NAME, which + 1);
        versions[which].withdrawnAt = block.timestamp;
    }

    function wait(uint256 seed) public {
        vm.warp(block.timestamp + 1 + Dice(seed).roll(2 days));
    }

    /// Runs as an executor, which may find the workflow suspended or not due.
    function runByExecutor() public {
        uint256 before = fund.sum();
        note(run(address(vault)), before);
    }

    /// As the vault's own call, which has no reason to fail but the version.
    function runByVault() public {
        uint256 before = fund.sum();
        vm.prank(address(vault));
        (bool ok,) = address(curated).call(abi.encodeCall(curated.run, (CURATOR, NAME)));
        if (ok != (versions[expected()].amount <= MOST)) ++wrong;
        note(ok, before);
    }
}
