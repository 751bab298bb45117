// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {ICurators, Version} from "../src/interfaces/ICurators.sol";
import {IWorkflowRegistry, Policy} from "../src/interfaces/IWorkflowRegistry.sol";
import "./Vm.sol";

/// Compares the version in force for each follower with a plain reading of the rule.
contract CuratorsTest {
    bytes32 constant NAME = "rebalance";
    address constant CURATOR = address(0xc0);
    uint256 constant START = 1_700_000_000;

    IWorkflowRegistry registry;
    ICurators curators;
    bytes32 policy;

    function setUp() public {
        vm.warp(START);
        registry = IWorkflowRegistry(vm.deployCode("WorkflowRegistry.sol:WorkflowRegistry"));
        curators = ICurators(vm.deployCode("Curators.sol:Curators"));
        Policy memory empty;
        policy = registry.publishPolicy(abi.encode(empty));
    }

    function codeOf(uint256 number) private returns (bytes32) {
        return registry.publishCode(abi.encodePacked("export default ", vm.toString(number)));
    }

    function announce(uint256 number) private {
        bytes32 code = codeOf(number);
        vm.prank(CURATOR);
        eq(curators.announce(registry, NAME, code, policy), number, "versions are numbered");
    }

    function inForce(uint64 notice, uint256 time) private view returns (uint256 number) {
        (number,) = curators.inForce(registry, CURATOR, NAME, notice, time);
    }

    function test_an_update_waits_for_each_follower_s_notice() public {
        eq(inForce(0, START), 0, "an unknown name");
        announce(1);
        eq(inForce(7 days, START), 1, "the first version is in force at once");
        vm.warp(START + 30 days);
        announce(2);
        eq(inForce(0, START + 30 days), 2, "without a notice period");
        eq(inForce(7 days, START + 37 days - 1), 1, "a second before the notice period is over");
        eq(inForce(7 days, START + 37 days), 2, "when it is over");
        eq(inForce(type(uint64).max, START + 37 days), 1, "followers who never want an update");
        (, Version memory version) = curators.inForce(registry, CURATOR, NAME, 0, START + 30 days);
        check(version.codeHash == codeOf(2) && version.policyHash == policy, "code and policy");
    }

    function test_a_withdrawal_stops_a_pending_version_but_rolls_nothing_back() public {
        announce(1);
        announce(2);
        vm.warp(START + 2 days);
        vm.prank(CURATOR);
        curators.withdraw(registry, NAME, 2);
        eq(inForce(3 days, START + 10 days), 1, "withdrawn in time");
        eq(inForce(1 days, START + 10 days), 2, "in force before that: going back would come without notice");
        refuses(2);
        announce(3);
        eq(inForce(3 days, START + 5 days), 3, "the next one");
    }

    /// A curator that announced a mistake announces the correction first, and then withdraws the mistake.
    function test_a_version_before_the_last_can_be_withdrawn() public {
        announce(1);
        announce(2);
        announce(3);
        vm.prank(CURATOR);
        curators.withdraw(registry, NAME, 2);
        eq(inForce(3 days, START + 3 days - 1), 1, "nobody runs the mistake");
        eq(inForce(3 days, START + 3 days), 3, "the correction");
    }

    function test_the_first_version_stays() public {
        refuses(0);
        refuses(1);
        announce(1);
        refuses(1);
        refuses(2);
    }

    function refuses(uint256 number) private {
        vm.prank(CURATOR);
        vm.expectRevert(abi.encodeWithSelector(ICurators.NothingToWithdraw.selector, number));
        curators.withdraw(registry, NAME, number);
    }

    function test_an_announced_version_can_be_read() public {
        bytes32 code = codeOf(1);
        bytes32 missing = keccak256("missing");
        vm.expectRevert(abi.encodeWithSelector(IWorkflowRegistry.UnknownContent.selector, missing));
        curators.announce(registry, NAME, missing, policy);
        vm.expectRevert(abi.encodeWithSelector(IWorkflowRegistry.UnknownContent.selector, missing));
        curators.announce(registry, NAME, code, missing);
        vm.expectRevert();
        curators.announce(registry, NAME, code, code); // no policy
        vm.expectRevert(ICurators.NameEmpty.selector);
        curators.announce(registry, 0, code, policy);
        bytes32 largest = registry.publishCode(new bytes(128 * 1024));
        curators.announce(registry, NAME, largest, policy);
        check(vm.lastCallGas().gasTotalUsed < 600_000, "the largest code can be announced");
    }

    function test_a_name_belongs_to_its_announcer() public {
        announce(1);
        bytes32 other = codeOf(9);
        vm.prank(address(0xbad));
        curators.announce(registry, NAME, other, policy);
        eq(curators.versions(registry, CURATOR, NAME).length, 1, "another one's name");
        eq(curators.versions(registry, address(0xbad), NAME)[0].codeHash, other, "its own");
    }

    function test_versions_are_limited_so_that_they_can_be_searched() public {
        for (uint256 number = 1; number <= 64; ++number) {
            announce(number);
        }
        bytes32 code = codeOf(65);
        vm.prank(CURATOR);
        vm.expectRevert(abi.encodeWithSelector(ICurators.TooManyVersions.selector, 64, START + 90 days));
        curators.announce(registry, NAME, code, policy);
        inForce(1 days, START);
        check(vm.lastCallGas().gasTotalUsed < 1_000_000, "a search takes little gas");
        vm.warp(START + 90 days);
        announce(65);
    }

    /// Any history of announcements and withdrawals, for any notice period: the newest version whose notice period
    /// ended before it was withdrawn is in force. The version in force is never rolled back.
    function testFuzz_history(uint256 seed, uint64 notice) public {
        notice %= 10 days;
        uint256[] memory announced = new uint256[](12);
        uint256[] memory withdrawn = new uint256[](12);
        uint256 count;
        uint256 before;
        uint256 time = START;
        for (uint256 i = 0; i < 12; ++i) {
            seed = uint256(keccak256(abi.encode(seed)));
            time += seed % 4 days;
            vm.warp(time);
            uint256 some = count > 1 ? 1 + (seed >> 50) % (count - 1) : 0;
            if (some != 0 && withdrawn[some] == 0 && (seed >> 100) % 3 == 0) {
                vm.prank(CURATOR);
                curators.withdraw(registry, NAME, some + 1);
                withdrawn[some] = time;
            } else {
                announce(count + 1);
                announced[count++] = time;
            }
            uint256 expected = 1;
            for (uint256 j = 1; j < count; ++j) {
                uint256 from = announced[j] + notice;
                if (from <= time && (withdrawn[j] == 0 || withdrawn[j] >= from)) expected = j + 1;
            }
            uint256 now_ = inForce(notice, time);
            eq(now_, expected, "in force");
            check(now_ >= before, "never an earlier one again");
            before = now_;
        }
    }
}
