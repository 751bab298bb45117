// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Sessions.sol";

/// A new deployment's module knows what an account has spent under the old one.
contract PredecessorTest is Sessions {
    IDittoValidatorModule old;

    /// The account pays two ether under the old module. Then `module`, `hook` and `center` are a new deployment's.
    function setUp() public {
        deploySessions();
        limit(module);
        check(pays(FRIEND, 2 ether), "paid");
        old = module;
        uint64 nonce = vm.getNonce(address(this));
        address hookAt = vm.computeCreateAddress(address(this), nonce + 1);
        address centerAt = vm.computeCreateAddress(address(this), nonce + 2);
        module =
            IDittoValidatorModule(vm.deployCode("DittoValidatorModule.sol:DittoValidatorModule", abi.encode(hookAt)));
        hook = IDittoHook(vm.deployCode("DittoHook.sol:DittoHook", abi.encode(ENTRY_POINT, centerAt, module)));
        bytes memory arguments = abi.encode(this, obls, hook, ENTRY_POINT, GENESIS, SLOT_SECONDS, AGGREGATOR_DEADLINE);
        center = IAttestationCenter(vm.deployCode("AttestationCenter.sol:AttestationCenter", arguments));
        center.setTaskDefinition(TASK, TaskDefinition(2, 3, 1, 3, 1, true, 0, 0));
        vm.prank(account);
        (bool ok,) = account.call(abi.encodeWithSignature("installModule(uint256,address,bytes)", 1, module, ""));
        check(ok, "installed");
    }

    function test_spent_occurrences_include_the_predecessors() public {
        check(!module.isSpent(account, occurrence(1)), "without a predecessor");
        module.setPredecessor(old);
        limit(module);
        check(pays(FRIEND, 1), "paid");
        address[] memory owners = new address[](3);
        uint256[] memory numbers = new uint256[](3);
        for (uint256 i = 0; i < 3; ++i) {
            (owners[i], numbers[i]) = (account, occurrence(i + 1));
            check(module.isSpent(account, numbers[i]) == (i < 2), "isSpent");
            uint256[] memory words = module.spentWords(account, (numbers[i] >> 8) - 1, 3);
            check(words[0] == 0 && words[1] == (i < 2 ? uint256(1) << SLOT : 0) && words[2] == 0, "spentWords");
        }
        bool[] memory spent = module.spent(owners, numbers);
        check(spent[0] && spent[1] && !spent[2], "spent");
        check(!module.isSpent(FRIEND, occurrence(1)), "another account");
    }

    function test_moving_does_not_renew_the_days_budget() public {
        module.setPredecessor(old);
        limit(module);
        (uint256 day, uint256 amount) = module.spentOf(account, SESSION_KEY, 1);
        check(day == (block.timestamp - 60) / 1 days && amount == 2 ether, "inherited");
        (, amount) = module.spentOf(account, SESSION_KEY, 2);
        eq(amount, 0, "each budget by its number");
        check(!pays(FRIEND, 1 ether + 1) && pays(FRIEND, 1 ether), "one ether is left");
        limit(module);
        check(!pays(FRIEND, 1), "new limits do not restore the predecessor's amount");
        vm.warp(block.timestamp + 1 days);
        check(pays(FRIEND, 3 ether), "the next day");
    }

    function test_the_predecessor_is_set_once() public {
        module.setPredecessor(old);
        check(module.predecessor() == old, "set");
        vm.expectRevert(IDittoValidatorModule.NetworkStarted.selector);
        module.setPredecessor(IDittoValidatorModule(address(0)));
    }

    function test_the_predecessor_is_set_before_the_first_announcement() public {
        center.announce("");
        vm.expectRevert(IDittoValidatorModule.NetworkStarted.selector);
        module.setPredecessor(old);
    }
}
