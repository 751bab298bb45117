// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoValidatorModule} from "../../src/interfaces/IDittoValidatorModule.sol";
import "./Curating.sol";

/// Vaults and accounts that follow a curator.
/// forge-config: default.isolate = false
contract CuratedTest is CuratedSetting {
    function setUp() public {
        deployCurated();
        announce(7);
        vault.execute(address(curated), 0, following(1, NOTICE, limits()));
        vault.schedule(daily(), 400_000, uint128(2 * GWEI));
    }

    function versionAt(uint256 time) private view returns (uint256 number) {
        (number,) = curated.callsAt(address(vault), CURATOR, NAME, time);
    }

    /// Why a run does nothing.
    function reason() private returns (bytes memory) {
        vm.prank(address(vault));
        (bool ok, bytes memory why) = address(curated).call(abi.encodeCall(curated.run, (CURATOR, NAME)));
        check(!ok, "must not run");
        return why;
    }

    function refuses(bytes memory expected, string memory what) private {
        check(keccak256(reason()) == keccak256(expected), what);
    }

    /// Announces a version that is in force for this vault.
    function inForce(bytes memory code, Policy memory policy) private {
        announce(code, policy);
        vm.warp(block.timestamp + NOTICE);
    }

    function test_an_update_runs_after_the_notice() public {
        check(run(address(vault)) && fund.last() == 7, "the first version");
        eq(fund.payer(), address(vault), "by the vault itself");
        vm.warp(START + DAY);
        announce(8);
        check(run(address(vault)) && fund.last() == 7, "an update waits");
        check(versionAt(block.timestamp) == 1 && versionAt(START + DAY + NOTICE) == 2, "and its owner can see when");
        vm.warp(START + DAY + NOTICE);
        check(run(address(vault)) && fund.last() == 8, "and then runs by itself");
        check(!run(address(vault)), "once a day");
    }

    function test_a_follower_begins_with_the_version_that_it_named() public {
        announce(8);
        vm.warp(START + 2 * NOTICE);
        vault.execute(address(curated), 0, following(1, NOTICE, limits()));
        check(run(address(vault)) && fund.last() == 7, "the signed version");
        check(versionAt(START + 3 * NOTICE - 1) == 1 && versionAt(START + 3 * NOTICE) == 2, "a whole notice");
    }

    function test_the_owner_leaves_before() public {
        announce(8);
        vm.warp(START + NOTICE - 1);
        vault.execute(address(curated), 0, abi.encodeCall(curated.leave, (CURATOR, NAME)));
        refuses(abi.encodeWithSelector(ICuratedCalls.NotFollowed.selector, CURATOR, NAME), "left");
        eq(curated.followingOf(address(vault), CURATOR, NAME).number, 0, "nothing is left of it");
        vault.cancel(1);
        vm.warp(START + NOTICE);
        check(!run(address(vault)) && fund.sum() == 0, "nothing runs");
    }

    function test_an_account_follows_too() public {
        IAccount(account).installModule(2, address(curated), "");
        fromAccount(address(curated), following(1, 0, limits()));
        fromAccount(
            abi.encodeWithSignature(
                "schedule((address,uint96,uint40,uint32,uint32,bytes),uint64,uint128)", daily(), 500_000, 2 * GWEI
            )
        );
        check(run(account) && fund.payer() == account, "its own calls");
        vm.warp(START + DAY);
        announce(9);
        check(run(account) && fund.last() == 9, "it wants no notice");
        check(run(address(vault)) && fund.last() == 7, "the vault does");
    }

    function test_no_version_exceeds_the_owner_s_limits() public {
        inForce(declared(bringing(MOST + 1)), anyAmount());
        bytes memory out = abi.encodeWithSelector(IDittoValidatorModule.CallOutOfLimits.selector, 0, address(fund));
        refuses(out, "an argument");
        check(!run(address(vault)) && fund.sum() == 0, "nor by the entry point");

        Execution[] memory calls = new Execution[](3);
        for (uint256 i = 0; i < 3; ++i) {
            calls[i] = bringing(MOST)[0];
        }
        inForce(declared(calls), anyAmount());
        refuses(abi.encodeWithSelector(IDittoValidatorModule.BudgetExceeded.selector, 1, MOST, 2 * MOST), "the sum");

        calls = bringing(1);
        calls[0].target = address(payee);
        Policy memory policy = anyAmount();
        policy.rules[0].target = address(payee);
        inForce(declared(calls), policy);
        refuses(abi.encodeWithSelector(IDittoValidatorModule.CallOutOfLimits.selector, 0, address(payee)), "a target");
    }

    function test_no_version_exceeds_its_own_policy() public {
        Policy memory none;
        inForce(declared(bringing(1)), none);
        bytes memory out = abi.encodeWithSelector(IDittoValidatorModule.CallOutOfLimits.selector, 0, address(fund));
        refuses(out, "no rule");
        Execution[] memory calls = new Execution[](2);
        (calls[0], calls[1]) = (bringing(1)[0], bringing(1)[0]);
        (calls[0].value, calls[1].value) = (1, 1);
        inForce(declared(calls), anyAmount());
        refuses(abi.encodeWithSelector(IDittoValidatorModule.BudgetExceeded.selector, 1, 1, 1), "the sum of ether");
    }

    function test_only_calls_in_one_encoding() public {
        inForce("export default {}", anyAmount());
        refuses(abi.encodeWithSelector(ICuratedCalls.NoCalls.selector, 2), "a script");
        // An account could read the second call where the check reads the first one.
        bytes memory code = declared(bringing(1));
        code[16 + 95] = 0x40;
        inForce(bytes.concat(code, new bytes(64)), anyAmount());
        refuses(abi.encodeWithSelector(IDittoValidatorModule.CallsMalformed.selector), "shifted");
    }

    function test_limits_that_allow_a_takeover_are_refused() public {
        address[4] memory targets = [address(0), address(vault), address(curated), workflows];
        for (uint256 i = 0; i < targets.length; ++i) {
            Limits memory own = limits();
            own.rules[0].target = targets[i];
            vm.expectRevert(abi.encodeWithSelector(IDittoValidatorModule.TargetRefused.selector, targets[i]));
            vault.execute(address(curated), 0, following(1, NOTICE, own));
        }
        Limits memory daily_ = limits();
        daily_.budgets[0].maxPerDay = 1;
        vm.expectRevert(IDittoValidatorModule.LimitsInvalid.selector);
        vault.execute(address(curated), 0, following(1, NOTICE, daily_));
    }

    /// A later follower begins with the version that it has read, not with one that was withdrawn.
    function test_a_new_follower_begins_with_a_version_that_it_has_read() public {
        announce(8);
        announce(9);
        vm.warp(START + NOTICE);
        vm.prank(CURATOR);
        curators.withdraw(registry, NAME, 3);
        for (uint256 version = 0; version < 5; ++version) {
            if (version == 1 || version == 2) continue;
            vm.expectRevert(
                abi.encodeWithSelector(ICuratedCalls.NothingToFollow.selector, CURATOR, NAME, version)
            );
            vault.execute(address(curated), 0, following(version, NOTICE, limits()));
        }
        eq(versionAt(block.timestamp), 3, "withdrawn too late for who was there before");
        vm.warp(block.timestamp + 1);
        vault.execute(address(curated), 0, following(2, NOTICE, limits()));
        eq(versionAt(block.timestamp), 2, "at once, and nothing that was withdrawn before");
        announce(10);
        eq(versionAt(block.timestamp + NOTICE - 1), 2, "later ones wait");
        eq(versionAt(block.timestamp + NOTICE), 4, "their notice");
    }

    function test_only_its_owner_and_its_own_runs_move_a_vault() public {
        bytes memory calls = abi.encode(bringing(1));
        vm.expectRevert(abi.encodeWithSignature("OnlyCuratedCalls(address)", address(this)));
        vault.executeFromExecutor(bytes32(uint256(1) << 248), calls);
        vm.startPrank(address(0xbad));
        vm.expectRevert();
        vault.execute(address(fund), 0, abi.encodeCall(Fund.bring, (1)));
        vm.expectRevert(abi.encodeWithSelector(ICuratedCalls.NotFollowed.selector, CURATOR, NAME));
        curated.run(CURATOR, NAME);
        vm.stopPrank();
        eq(fund.sum(), 0, "nothing moved");
    }
}

/// Gas of a run when versions wait. Each call is a transaction of its own, so that it pays for what it reads first.
contract WaitingVersionsTest is CuratedSetting {
    function setUp() public {
        deployCurated();
        announce(7);
        vault.execute(address(curated), 0, following(1, NOTICE, limits()));
    }

    function gasOfRun() private returns (uint256 gas) {
        vm.prank(address(vault));
        curated.run(CURATOR, NAME);
        gas = vm.lastCallGas().gasTotalUsed;
        eq(fund.last(), 7, "the version in force");
    }

    /// Many announcements cannot stop a vault whose gas limit allows for them.
    function test_waiting_versions_cost_gas() public {
        gasOfRun();
        uint256 without = gasOfRun();
        for (uint256 i = 2; i <= 64; ++i) {
            announce(i);
        }
        uint256 each = (gasOfRun() - without) / 63;
        print(string.concat("a run | ", vm.toString(without), " | each waiting version | ", vm.toString(each)));
        check(each <= 7_100, "dearer than docs/entry-point.md says");
    }
}

/// Gas of a run, beside that of the same call without a curator.
/// forge-config: default.isolate = false
contract CuratedGasTest is CuratedSetting {
    IRecurringVault plain;

    function setUp() public {
        deployCurated();
        announce(7);
        vault.execute(address(curated), 0, following(1, NOTICE, limits()));
        vault.schedule(daily(), 400_000, uint128(2 * GWEI));
        plain = IRecurringVault(vm.deployCode("RecurringVault.sol:RecurringVault", abi.encode(address(this), dep)));
        vm.deal(address(plain), 1 ether);
        RecurringCall memory call_ = daily();
        (call_.target, call_.data) = (address(fund), abi.encodeCall(Fund.bring, (7)));
        plain.schedule(call_, 400_000, uint128(2 * GWEI));
        // First runs write new slots; only later ones are measured.
        check(run(address(vault)) && run(address(plain)), "the first runs");
        vm.warp(START + DAY);
    }

    function gasOf(address payer) private returns (uint256) {
        Workflow[] memory one = new Workflow[](1);
        one[0] = Workflow(payer, 1);
        vm.prank(signer);
        check(dep.runMultipleWorkflows(one)[0], "runs");
        return vm.lastCallGas().gasTotalUsed;
    }

    function test_plain() public {
        print(string.concat("a recurring call | ", vm.toString(gasOf(address(plain)))));
    }

    function test_curated() public {
        print(string.concat("the same by a curator | ", vm.toString(gasOf(address(vault)))));
    }
}
