// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {CappedWorkflow} from "../../src/interfaces/IDittoEntryPoint.sol";
import "./Setting.sol";

/// Takeovers, gas caps, and the end of a long epoch.
contract TurnsTest is Setting {
    uint256 constant EXECUTORS = 4;
    uint256 constant LIMIT = 200_000;

    TestVault vault;

    function setUp() public {
        deployEntryPoint();
        uint8[EXECUTORS] memory stakes = [50, 30, 15, 5];
        for (uint256 i = 0; i < EXECUTORS; ++i) {
            addExecutor(i, uint256(stakes[i]) * 1 ether);
        }
        nextEpoch(keccak256("first"));
        vault = new TestVault(dep, Manner.Works, LIMIT);
        vm.deal(address(vault), 1 ether);
    }

    function capped(uint256 cap) internal view returns (CappedWorkflow[] memory workflows) {
        workflows = new CappedWorkflow[](1);
        workflows[0] = CappedWorkflow(address(vault), 0, cap);
    }

    function takes(address signer, address absent) internal returns (bool ok) {
        bytes memory data = abi.encodeCall(dep.takeOver, (absent, capped(LIMIT)));
        vm.prank(signer);
        (ok,) = address(dep).call(data);
    }

    function runs(address signer) internal returns (bool ok) {
        bytes memory data = abi.encodeCall(dep.runMultipleWorkflows, (only(address(vault))));
        vm.prank(signer);
        (ok,) = address(dep).call(data);
    }

    function onDuty() internal view returns (uint256 count) {
        for (uint256 i = 0; i < EXECUTORS; ++i) {
            if (dep.isValidExecutor(block.number, signerOf(i))) ++count;
        }
    }

    function test_the_taker_has_the_rest_of_the_turn() public {
        uint256 first = block.number;
        address own = dep.executorAt(first);
        (address taker, address absent) = dep.takeoverAt(first + SLOT / 2);
        check(taker != address(0) && taker != own, "another executor");
        vm.roll(first + SLOT / 2 - 1);
        check(!takes(taker, absent), "not in the first half");
        vm.roll(first + SLOT / 2);
        check(!runs(taker), "not on duty before it takes over");
        check(takes(taker, absent), "takes over");
        eq(vault.runs(), 1, "and runs");
        eq(dep.executorAt(first + SLOT - 1), taker, "until the turn's end");
        eq(dep.executorAt(first), own, "the past stays");
        vm.roll(block.number + 1);
        eq(onDuty(), 1, "one is on duty");
        check(!runs(own) && runs(taker) && !takes(taker, absent), "only the taker runs");
        uint256 point = dep.getSeedExternal(first + SLOT);
        uint256 drawn = point < 50 ether ? 0 : point < 80 ether ? 1 : point < 95 ether ? 2 : 3;
        eq(dep.executorAt(first + SLOT), signerOf(drawn), "the next turn is drawn as before");
    }

    function test_a_run_prevents_a_takeover() public {
        uint256 first = block.number;
        (address taker, address absent) = dep.takeoverAt(first + SLOT - 1);
        vm.roll(first + SLOT - 2);
        check(runs(dep.executorAt(block.number)), "late, but before the taker");
        vm.roll(first + SLOT - 1);
        check(!takes(taker, absent), "the turn is used");
        (taker,) = dep.takeoverAt(block.number);
        eq(taker, address(0), "nobody may take it");
        (taker,) = dep.takeoverAt(block.number + SLOT);
        check(taker != address(0), "the next turn is open");
    }

    /// With any gas, the turn is used exactly if the workflow has run.
    function test_a_call_with_too_little_gas_leaves_the_turn_open() public {
        uint256 last = block.number + SLOT - 1;
        address own = dep.executorAt(block.number);
        (address taker, address absent) = dep.takeoverAt(last);
        bytes memory data = abi.encodeCall(dep.runMultipleWorkflows, (only(address(vault))));
        uint256 balance = address(vault).balance;
        uint256 skipped;
        for (uint256 gas_ = 400_000; gas_ < 1_000_000; gas_ += 5_000) {
            uint256 state = vm.snapshotState();
            vm.prank(own);
            (bool ok,) = address(dep).call{gas: gas_}(data);
            bool hasRun = vault.runs() == 1;
            check(ok && hasRun == (address(vault).balance < balance), "the vault pays only for a run");
            vm.roll(last);
            check(takes(taker, absent) != hasRun, "the turn is open until a workflow has run");
            if (hasRun) break;
            ++skipped;
            vm.revertToState(state);
        }
        check(skipped > 20 && vault.runs() == 1, "the gas ranged from too little to enough");
    }

    function test_an_empty_list_is_no_run() public {
        address own = dep.executorAt(block.number);
        vm.prank(own);
        dep.runMultipleWorkflows(new Workflow[](0));
        vm.roll(block.number + SLOT / 2);
        (address taker, address absent) = dep.takeoverAt(block.number);
        check(takes(taker, absent), "still open");
    }

    function test_takers_are_drawn_by_stake() public view {
        uint256[EXECUTORS] memory taken;
        uint256 turns;
        for (uint256 i = 0; i < 1_000; ++i) {
            uint256 last = block.number + i * SLOT + SLOT - 1;
            if (dep.executorAt(last) != signerOf(0)) continue;
            (address taker,) = dep.takeoverAt(last);
            ++taken[uint160(taker) - uint160(signerOf(0))];
            ++turns;
        }
        uint8[EXECUTORS] memory percent = [0, 60, 30, 10];
        for (uint256 i = 0; i < EXECUTORS; ++i) {
            uint256 got = taken[i] * 100 / turns;
            check(got + 6 >= percent[i] && got <= percent[i] + 6, "the share of the other stake");
        }
    }

    /// Whoever is named as absent, and whether or not the turn's own executor is still active.
    function testFuzz_at_most_one_can_take_over(uint8 turn, bool hasLeft) public {
        vm.roll(block.number + uint256(turn) * SLOT + SLOT / 2);
        address own = dep.executorAt(block.number);
        (address drawn,) = dep.takeoverAt(block.number);
        if (hasLeft) {
            vm.prank(own);
            dep.deactivateExecutor();
        }
        (address named,) = dep.takeoverAt(block.number);
        check(named == drawn || (hasLeft && named == address(0)), "leaving does not choose another taker");
        for (uint256 i = 0; i < EXECUTORS; ++i) {
            for (uint256 absent = 0; absent <= EXECUTORS && signerOf(i) != drawn; ++absent) {
                check(!takes(signerOf(i), operatorOf(absent)), "only the drawn one");
            }
        }
    }

    function test_a_vault_above_its_cap_pays_nothing() public {
        CappedWorkflow[] memory tooLow = capped(LIMIT - 1);
        CappedWorkflow[] memory enough = capped(LIMIT);
        vm.startPrank(dep.executorAt(block.number));
        check(!dep.runCappedWorkflows(tooLow)[0], "not run");
        (,,, uint256 failures) = dep.runsOf(address(vault), 0);
        check(vault.runs() == 0 && address(vault).balance == 1 ether && failures == 0, "and unchanged");
        check(dep.runCappedWorkflows(enough)[0], "runs within its cap");
    }

    function test_governance_ends_a_long_epoch() public {
        dep.setParams(65_535, 65_535 * 256);
        vm.roll(block.number + EPOCH);
        nextEpoch(keccak256("mistake"));
        vm.roll(block.number + 5 * EPOCH);
        (bool ok,) = address(dep).call(abi.encodeCall(dep.arrangeExecutors, ()));
        check(!ok, "it lasts for years");
        dep.setParams(SLOT, EPOCH);
        eq(dep.currentEpoch().epochSize, EPOCH, "executors see its end");
        uint256 corrected = block.number;
        nextEpoch(keccak256("correction"));
        check(block.number <= corrected + 2 * EPOCH, "without waiting for the long slot's end");
        eq(dep.currentEpoch().blockSlotSize, SLOT, "the next epoch is in force");
    }
}
