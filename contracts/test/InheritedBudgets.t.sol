// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./BudgetedSession.sol";

/// A session that moves to a successor keeps what it has spent today, and gains the charging call.
contract InheritedBudgetsTest is BudgetedSession {
    IDittoValidatorModule successor;
    LawlessHook earlierHook;

    function setUp() public {
        deployAccount();
        successor = module;
        earlierHook = new LawlessHook(ENTRY_POINT);
    }

    function releasedModule(string memory release) private view returns (bytes memory) {
        string memory all = vm.readFile(string.concat("../tests/released/", release, "/bytecode.json"));
        return vm.parseJsonBytes(all, ".DittoValidatorModule");
    }

    /// Deploys the predecessor, and lets the account use it.
    function beginWith(bytes memory code) private {
        code = bytes.concat(code, abi.encode(earlierHook));
        address earlier;
        assembly ("memory-safe") {
            earlier := create(0, add(code, 0x20), mload(code))
        }
        module = IDittoValidatorModule(earlier);
        earlierHook.serve(module);
        successor.setPredecessor(module);
        vm.prank(account);
        (bool ok,) = account.call(abi.encodeWithSignature("installModule(uint256,address,bytes)", 1, earlier, ""));
        check(ok, "installed");
    }

    function runEarlier(PackedUserOperation memory op) private {
        earlierHook.run(alone(op), consentsOf(alone(op)));
    }

    function move() private {
        module = successor;
        setLimits(account, sessionLimits());
        eq(module.chargeTargetOf(account, SESSION_KEY), module.dailyBudgets(), "operators add the charging call");
    }

    function revertsAndHasLeft(uint256 amount) private {
        PackedUserOperation memory op = charging(thenFailure(payment(amount)));
        deliver(op);
        check(passedValidation(op), "it reverted");
        hasLeft(amount);
    }

    function test_from_a_module_that_charges_on_success() public {
        beginWith(vm.getCode("DittoValidatorModule.sol:DittoValidatorModule"));
        setLimits(account, sessionLimits());
        runEarlier(charging(payment(60)));
        runEarlier(charging(thenFailure(payment(30))));
        eq(received(), 60, "one payment");
        move();
        revertsAndHasLeft(40);
    }

    function test_from_a_module_that_charges_in_validation() public {
        beginWith(releasedModule("9e081520"));
        setLimits(account, sessionLimits());
        runEarlier(plain(payment(60)));
        runEarlier(plain(thenFailure(payment(30))));
        eq(received(), 60, "one payment");
        move();
        revertsAndHasLeft(10);
        move();
        hasLeft(0);
        vm.warp(block.timestamp + 1 days);
        hasLeft(BUDGET);
    }

    function test_yesterdays_spending_does_not_count() public {
        beginWith(releasedModule("9e081520"));
        setLimits(account, sessionLimits());
        runEarlier(plain(payment(BUDGET)));
        vm.warp(block.timestamp + 1 days);
        move();
        revertsAndHasLeft(BUDGET);
    }

    function test_from_the_first_module_which_has_no_budgets() public {
        beginWith(releasedModule("7162939"));
        (bool answers,) = address(module).call(abi.encodeCall(module.spentOf, (account, SESSION_KEY, TOKENS)));
        check(!answers, "it lacks spentOf");
        move();
        revertsAndHasLeft(BUDGET);
    }

    /// The module ignores a predecessor that fails to answer, so too little gas must not make it fail.
    function test_too_little_gas_cannot_skip_the_inheritance() public {
        beginWith(vm.getCode("DittoValidatorModule.sol:DittoValidatorModule"));
        setLimits(account, sessionLimits());
        runEarlier(charging(payment(60)));
        uint256 fees = spent(ETHER_AND_FEES);
        module = successor;
        bytes memory enable = abi.encodeCall(module.enableSessionWithLimits, (Session(SESSION_KEY, 0, 0, 0), sessionLimits()));
        uint256 gas_ = 400_000;
        for (bool enabled; !enabled; gas_ += 1_000) {
            vm.prank(account);
            (enabled,) = address(module).call{gas: gas_}(enable);
        }
        check(gas_ > 401_000, "the first limit was too low");
        eq(spent(ETHER_AND_FEES), fees, "the last budget");
        hasLeft(40);
    }
}
