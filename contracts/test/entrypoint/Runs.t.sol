// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Setting.sol";

/// Runs and their payments. `isolate` would set the gas price to zero, so here a test is one transaction, and
/// everything before the run happens in setUp.
/// forge-config: default.isolate = false
contract RunsTest is Setting {
    uint256 constant LIMIT = 200_000;
    uint256 constant PRICE = 1.1e9;
    uint256 constant AMPLE = 16_000_000;
    uint256 constant MANNERS = uint256(type(Manner).max) + 1;

    address signer = signerOf(0);
    address[] vaults; // by manner
    address[] others; // well-behaved

    /// A transaction's result. Gas is the amount that its sender pays for: the base, the calldata and the execution.
    struct Result {
        bool[] done;
        uint256 gas;
        uint256 earned;
        int256 net;
    }

    function setUp() public {
        vm.fee(0.9e9);
        vm.txGasPrice(PRICE);
        deployEntryPoint();
        addExecutor(0, 1 ether);
        nextEpoch(keccak256("first"));
        for (uint256 i = 0; i < MANNERS; ++i) {
            vaults.push(newVault(Manner(i)));
        }
        for (uint256 i = 0; i < 32; ++i) {
            others.push(newVault(Manner.Works));
        }
        // A contract's first run writes a new slot; only later ones are measured.
        run(all(others), AMPLE);
        run(all(vaults), AMPLE);
        vm.roll(block.number + 1);
        for (uint256 i = 0; i < MANNERS; ++i) {
            if (!registered(vaults[i])) TestVault(payable(vaults[i])).register(0);
        }
        vm.roll(block.number + SLOT);
    }

    function newVault(Manner manner) internal returns (address) {
        TestVault vault = new TestVault(dep, manner, LIMIT);
        vm.deal(address(vault), 1 ether);
        return address(vault);
    }

    function registered(address vault) internal view returns (bool is_) {
        (is_,,,) = dep.runsOf(vault, 0);
    }

    function all(address[] memory which) internal pure returns (Workflow[] memory workflows) {
        workflows = new Workflow[](which.length);
        for (uint256 i = 0; i < which.length; ++i) {
            workflows[i] = Workflow(which[i], 0);
        }
    }

    function some(uint256 count) internal view returns (Workflow[] memory workflows) {
        workflows = new Workflow[](count);
        for (uint256 i = 0; i < count; ++i) {
            workflows[i] = Workflow(others[i], 0);
        }
    }

    function run(Workflow[] memory workflows, uint256 gas_) internal returns (Result memory r) {
        bytes memory data = abi.encodeCall(dep.runMultipleWorkflows, (workflows));
        uint256 before = signer.balance;
        vm.prank(signer);
        (bool ok, bytes memory answer) = address(dep).call{gas: gas_}(data);
        r.gas = vm.lastCallGas().gasTotalUsed + 21_000;
        check(ok, "the whole call failed");
        for (uint256 i = 0; i < data.length; ++i) {
            r.gas += data[i] == 0 ? 4 : 16;
        }
        r.done = abi.decode(answer, (bool[]));
        r.earned = signer.balance - before;
        r.net = int256(r.earned) - int256(r.gas * tx.gasprice);
        eq(address(dep).balance, credits(), "the balance is the sum of the credits");
    }

    function credits() internal view returns (uint256 sum) {
        for (uint256 i = 0; i < vaults.length; ++i) {
            sum += dep.creditOf(vaults[i]);
        }
    }

    /// In units of gas at the price paid.
    function units(int256 amount) internal view returns (int256) {
        return amount / int256(tx.gasprice);
    }

    function near(int256 got, int256 want, int256 within, string memory what) internal pure {
        if (got < want - within || got > want + within) {
            string memory sign = got < 0 ? "-" : "";
            revert(string.concat(what, ": got ", sign, vm.toString(uint256(got < 0 ? -got : got))));
        }
    }

    function row(string memory what, Result memory r, uint256 paid) internal view {
        string memory sign = r.net < 0 ? "-" : "";
        print(
            string.concat(
                what,
                " | ",
                vm.toString(r.gas),
                " | ",
                sign,
                vm.toString(uint256(units(r.net < 0 ? -r.net : r.net))),
                " | ",
                vm.toString(paid / tx.gasprice)
            )
        );
    }

    /// Runs the vault of this manner alone.
    function alone(Manner manner, string memory what) internal returns (Result memory r, uint256 paid) {
        address vault = vaults[uint256(manner)];
        uint256 before = vault.balance + dep.creditOf(vault);
        r = run(only(vault), AMPLE);
        paid = before - vault.balance - dep.creditOf(vault);
        row(what, r, paid);
    }

    function fails(Manner manner, string memory what) internal {
        (Result memory r, uint256 paid) = alone(manner, what);
        check(!r.done[0], "a failure is no success");
        check(r.net < 0, "no failure earns");
        check(r.earned == paid && paid > 0 && paid <= PRICE * (LIMIT + 80_000) + REWARD, "the vault pays a part");
        (,, uint256 rests, uint256 failures) = dep.runsOf(vaults[uint256(manner)], 0);
        check(rests > block.number && failures != 0, "it rests");
    }

    function isRefused(Manner manner, string memory what) internal {
        (Result memory r, uint256 paid) = alone(manner, what);
        check(!r.done[0] && paid == 0 && r.earned == 0, "nothing ran, nobody pays");
        (, uint256 lastRun,, uint256 failures) = dep.runsOf(vaults[uint256(manner)], 0);
        check(failures == 0 && lastRun != block.number, "no failure is counted");
    }

    // ---------------------------------------------------------------- success

    /// The constants BASE_GAS and ITEM_GAS: pay is cost, less what terms leave uncompensated, and the reward.
    function checkSuccess(uint256 count) internal {
        Result memory r = run(some(count), AMPLE);
        for (uint256 i = 0; i < count; ++i) {
            check(r.done[i], "all run");
        }
        row(string.concat("success, ", vm.toString(count), " in a call"), r, r.earned / count);
        int256 want = int256(uint256(REWARD)) * int256(count) - 500 * int256(count * PRICE);
        near(units(r.net - want) / int256(count), 0, 100, "a success nets the reward less 500 gas");
    }

    function test_success_alone() public {
        checkSuccess(1);
    }

    function test_success_of_eight() public {
        checkSuccess(8);
    }

    function test_success_of_thirty_two() public {
        checkSuccess(32);
    }

    function test_returned_data_is_not_copied() public {
        (Result memory r,) = alone(Manner.ReturnsMuch, "returns 200 KB");
        check(r.done[0] && r.net > 0, "runs");
    }

    function test_prefund_with_long_answer() public {
        (Result memory r,) = alone(Manner.PrefundReturnsMuch, "payPrefund returns 150 KB");
        check(r.done[0] && r.net > 0, "runs");
    }

    function test_overpaying_costs_nothing() public {
        (Result memory r, uint256 paid) = alone(Manner.Overpays, "sends three times as much");
        check(r.done[0] && paid <= PRICE * (LIMIT + 80_000) + REWARD, "the rest comes back");
    }

    function test_a_workflow_may_cancel_itself() public {
        (Result memory r,) = alone(Manner.CancelsItself, "cancels itself");
        check(r.done[0] && !registered(vaults[uint256(Manner.CancelsItself)]), "done, and gone");
    }

    function test_refused_refund_is_credited() public {
        (Result memory r, uint256 paid) = alone(Manner.RefusesRefund, "refuses its refund");
        address vault = vaults[uint256(Manner.RefusesRefund)];
        check(r.done[0] && paid < 200_000 * PRICE && dep.creditOf(vault) != 0, "credited");
        uint256 credit = dep.creditOf(vault);
        vm.prank(vault);
        dep.withdrawCredit(address(0xcafe));
        eq(address(0xcafe).balance, credit, "withdrawn");
        eq(dep.creditOf(vault), 0, "once");
    }

    function test_refund_that_burns_gas() public {
        (Result memory r,) = alone(Manner.BurnsRefund, "burns its refund's gas");
        check(r.done[0] && r.net > 0, "the executor still earns");
    }

    function test_a_credit_is_no_prefund() public {
        (Result memory r,) = alone(Manner.WithdrawsInPrefund, "withdraws in payPrefund");
        check(r.done[0], "runs");
    }

    // ---------------------------------------------------------------- failure

    function test_revert() public {
        fails(Manner.Reverts, "the run reverts");
    }

    function test_burning_its_limit() public {
        fails(Manner.BurnsAll, "the run burns its 200,000");
    }

    function test_reentering() public {
        fails(Manner.Reenters, "reenters run...");
    }

    function test_paying_while_running() public {
        fails(Manner.PaysWhileRunning, "pays while running");
    }

    /// The tip goes to the block's proposer, who may be the executor.
    function test_failures_do_not_feed_proposers() public {
        vm.fee(0.01e9);
        vm.txGasPrice(2.01e9);
        Result memory r = run(only(vaults[uint256(Manner.BurnsAll)]), AMPLE);
        check(r.earned > 0 && r.earned < r.gas * 0.01e9, "less than what is burned");
    }

    /// A signer with code can call several times in a transaction, which has one base.
    function test_one_base_per_transaction() public {
        Result memory first = run(only(others[0]), AMPLE);
        Result memory second = run(only(others[1]), AMPLE);
        check(first.earned - second.earned > 50_000 * PRICE, "the second call brings no second base");
        Result memory third = run(only(vaults[uint256(Manner.Reverts)]), AMPLE);
        check(third.earned < (third.gas - 21_000) * 0.9e9, "nor does a failure earn then");
    }

    // ---------------------------------------------------------------- refused

    function test_one_wei_short() public {
        isRefused(Manner.Underpays, "prefund one wei short");
    }

    function test_price_too_high() public {
        isRefused(Manner.RefusesPrefund, "payPrefund reverts");
    }

    function test_burning_the_prefund() public {
        isRefused(Manner.BurnsPrefund, "payPrefund burns all it gets");
    }

    function test_reentering_in_prefund() public {
        isRefused(Manner.PrefundReenters, "payPrefund reenters");
    }

    function test_cancelling_in_prefund() public {
        isRefused(Manner.CancelsInPrefund, "cancels in payPrefund");
    }

    function test_absurd_limits() public {
        isRefused(Manner.NamesHugeLimit, "names an endless limit");
        vm.roll(block.number + 1);
        isRefused(Manner.NamesNoLimit, "names no limit");
    }

    function test_too_little_gas_is_no_failure() public {
        address vault = others[0];
        Result memory r = run(only(vault), 525_000);
        row("gas too little for the limit", r, 0);
        check(!r.done[0] && r.earned == 0 && TestVault(payable(vault)).runs() == 1, "left out");
        (,,, uint256 failures) = dep.runsOf(vault, 0);
        eq(failures, 0, "no failure");
        check(run(only(vault), AMPLE).done[0], "and can run in the same block");
    }

    function test_high_bids_are_paid_at_the_capped_price() public {
        vm.txGasPrice(9 * GWEI);
        Result memory r = run(only(others[0]), AMPLE);
        row("executor bids 9 gwei", r, r.earned);
        check(r.done[0] && r.net < 0, "paid at 2.9 gwei");
    }

    function test_nobody_else_runs() public {
        (bool ok,) = address(dep).call(abi.encodeCall(dep.runMultipleWorkflows, (only(others[0]))));
        check(!ok, "not on duty");
        (ok,) = address(dep).call{value: 1}("");
        check(!ok, "ether of strangers would be lost");
    }

    // ---------------------------------------------------------------- one by one

    function test_reasons() public {
        vm.startPrank(signer);
        (bool ok, bytes memory reason) = dep.runWorkflowWithoutRevert(vaults[uint256(Manner.Reverts)], 0);
        check(
            !ok && keccak256(reason) == keccak256(abi.encodeWithSignature("Error(string)", "no")), "the vault's reason"
        );
        (ok, reason) = dep.runWorkflowWithoutRevert(vaults[uint256(Manner.Reverts)], 0);
        check(!ok && bytes4(reason) == IDittoEntryPoint.DittoEntryPoint_NotRunnable.selector, "resting");
        (ok, reason) = dep.runWorkflowWithoutRevert(vaults[uint256(Manner.RefusesPrefund)], 0);
        check(!ok && keccak256(reason) == keccak256(abi.encodeWithSignature("Error(string)", "too dear")), "refused");
        (ok, reason) = dep.runWorkflowWithoutRevert(vaults[uint256(Manner.Underpays)], 0);
        check(!ok && bytes4(reason) == IDittoEntryPoint.DittoEntryPoint_PrefundTooLow.selector, "short");
        (ok, reason) = dep.runWorkflowWithoutRevert(vaults[uint256(Manner.RefusesSilently)], 0);
        bytes memory silent = abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_PrefundTooLow.selector, 0, 0);
        check(!ok && keccak256(reason) == keccak256(silent), "refused without a word");
        (ok, reason) = dep.runWorkflowWithoutRevert(address(0xdead), 0);
        check(!ok && bytes4(reason) == IDittoEntryPoint.DittoEntryPoint_NotRunnable.selector, "unknown");
        (ok, reason) = dep.runWorkflowWithoutRevert(others[0], 0);
        (uint256 limit, uint256 paid) = abi.decode(reason, (uint256, uint256));
        check(ok && limit == LIMIT && paid > REWARD, "success tells its limit and pay");
        vm.stopPrank();
    }

    function test_with_revert_undoes_everything() public {
        address vault = vaults[uint256(Manner.Reverts)];
        uint256 before = vault.balance;
        vm.prank(signer);
        vm.expectRevert(IDittoEntryPoint.DittoEntryPoint_WorkflowReverted.selector);
        dep.runWorkflowWithRevert(vault, 0);
        eq(vault.balance, before, "the payment, too");
        vm.prank(signer);
        dep.runWorkflowWithRevert(others[0], 0);
        eq(TestVault(payable(others[0])).runs(), 2, "runs");
    }

    function test_once_in_a_block() public {
        Workflow[] memory twice = new Workflow[](2);
        (twice[0], twice[1]) = (Workflow(others[0], 0), Workflow(others[0], 0));
        Result memory r = run(twice, AMPLE);
        check(r.done[0] && !r.done[1], "the second time is left out");
        check(!run(only(others[0]), AMPLE).done[0], "also in another call");
        vm.roll(block.number + 1);
        check(run(only(others[0]), AMPLE).done[0], "the next block is another matter");
    }

    /// The suspension doubles with every failure, and a success ends it.
    function test_suspension_after_failures() public {
        address vault = vaults[uint256(Manner.Reverts)];
        (,,, uint256 before) = dep.runsOf(vault, 0);
        for (uint256 i = before; i < 12; ++i) {
            run(only(vault), AMPLE);
            (,, uint256 rests, uint256 failures) = dep.runsOf(vault, 0);
            eq(failures, i + 1, "failures");
            eq(rests - block.number, SLOT << (i < 9 ? i : 9), "rest");
            vm.roll(rests - 1);
            check(!run(only(vault), AMPLE).done[0], "rests");
            vm.roll(rests);
        }
        TestVault(payable(vault)).setManner(Manner.Works);
        check(run(only(vault), AMPLE).done[0], "works again");
        (,, uint256 until, uint256 left) = dep.runsOf(vault, 0);
        check(until == 0 && left == 0, "and has a clean record");
    }

    // ---------------------------------------------------------------- neighbours

    /// Every item's result and cost are the same alone and among any others, in any order.
    function testFuzz_neighbours(uint256 seed) public {
        uint256 count = 2 + seed % 11;
        Workflow[] memory workflows = new Workflow[](count);
        bool[] memory good = new bool[](count);
        uint256[] memory before = new uint256[](count);
        uint256 used; // each manner once
        for (uint256 i = 0; i < count; ++i) {
            seed = uint256(keccak256(abi.encode(seed)));
            uint256 manner = seed % MANNERS;
            good[i] = manner == 0 || used >> manner & 1 != 0;
            workflows[i] = Workflow(good[i] ? others[i] : vaults[manner], 0);
            used |= 1 << manner;
            before[i] = workflows[i].vaultAddress.balance + dep.creditOf(workflows[i].vaultAddress);
        }
        Result memory r = run(workflows, AMPLE);
        uint256 sum;
        for (uint256 i = 0; i < count; ++i) {
            address vault = workflows[i].vaultAddress;
            uint256 paid = before[i] - vault.balance - dep.creditOf(vault);
            sum += paid;
            check(paid <= PRICE * (LIMIT + 80_000) + REWARD, "nobody pays more than needed");
            if (!good[i]) continue;
            check(r.done[i], "a neighbour is kept from running");
            check(paid < PRICE * 110_000 + REWARD, "a neighbour pays for others");
        }
        eq(sum, r.earned, "what vaults pay is what the executor gets");
    }

    /// However little gas there is, the call succeeds or fails as a whole; skipped workflows cost nothing.
    function testFuzz_gas(uint256 gas_) public {
        gas_ = 60_000 + gas_ % 3_000_000;
        Workflow[] memory workflows = new Workflow[](9);
        workflows[0] = Workflow(vaults[uint256(Manner.BurnsAll)], 0);
        workflows[1] = Workflow(vaults[uint256(Manner.BurnsPrefund)], 0);
        workflows[2] = Workflow(vaults[uint256(Manner.RefusesRefund)], 0);
        for (uint256 i = 3; i < 9; ++i) {
            workflows[i] = Workflow(others[i], 0);
        }
        uint256 before = others[8].balance;
        Result memory r = run(workflows, gas_);
        bool ended;
        for (uint256 i = 3; i < 9; ++i) {
            if (!r.done[i]) ended = true;
            else check(!ended, "left out at the end only");
            (,,, uint256 failures) = dep.runsOf(others[i], 0);
            eq(failures, 0, "nobody fails for want of gas");
        }
        if (!r.done[8]) eq(others[8].balance, before, "what is left out pays nothing");
    }
}
