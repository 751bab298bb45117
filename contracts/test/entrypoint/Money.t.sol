// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "../Dice.sol";
import "./Setting.sol";

/// Money under any sequence of runs, misbehaviour, cancellations, prices and fees. forge calls the public functions in
/// any order, and `invariant_money` after each.
/// forge-config: default.isolate = false
contract MoneyInvariantTest is Setting {
    uint256 constant VAULTS = 12;
    uint256 constant LIMIT = 200_000;
    uint256 constant MANNERS = uint256(type(Manner).max) + 1;

    TestVault[] vaults;
    uint256 steps;

    // Counts of violations.
    uint256 overcharged;
    uint256 unbalanced;
    uint256 paidFailures;
    uint256 unpaidSuccesses;
    uint256 broken;

    function setUp() public {
        vm.fee(GWEI);
        vm.txGasPrice(GWEI);
        deployEntryPoint();
        addExecutor(0, 1 ether);
        nextEpoch(keccak256("first"));
        for (uint256 i = 0; i < VAULTS; ++i) {
            vaults.push(new TestVault(dep, Manner(i % MANNERS), LIMIT));
            vm.deal(address(vaults[i]), 1_000 ether);
        }
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// Not the contracts: forge gives a sender ether, which would be more than their accounts know of.
    function targetSenders() external pure returns (address[] memory senders) {
        senders = new address[](1);
        senders[0] = address(0x5e4de8);
    }

    /// forge-config: default.invariant.runs = 40
    /// forge-config: default.invariant.depth = 60
    /// forge-config: default.invariant.fail-on-revert = true
    function invariant_money() public view {
        eq(overcharged, 0, "vaults paid more than a run may need");
        eq(unbalanced, 0, "what vaults paid is not what the executor got");
        eq(paidFailures, 0, "failures earned something");
        eq(unpaidSuccesses, 0, "successes cost the executor something");
        eq(broken, 0, "one vault made the whole call fail");
        uint256 credits;
        for (uint256 i = 0; i < VAULTS; ++i) {
            credits += dep.creditOf(address(vaults[i]));
        }
        eq(address(dep).balance, credits, "the balance is not the sum of the credits");
    }

    function diceOf(uint256 seed) internal returns (Dice memory) {
        return Dice(uint256(keccak256(abi.encode(seed, ++steps))));
    }

    function wealth(TestVault vault) internal view returns (uint256) {
        return address(vault).balance + dep.creditOf(address(vault));
    }

    // ---------------------------------------------------------------- called by forge

    function runSome(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        vm.roll(block.number + dice.roll(30));
        uint256 count = 1 + dice.roll(VAULTS);
        uint256 first = dice.roll(VAULTS);
        Workflow[] memory workflows = new Workflow[](count);
        uint256[] memory before = new uint256[](count);
        for (uint256 i = 0; i < count; ++i) {
            TestVault vault = vaults[(first + i) % VAULTS];
            (workflows[i], before[i]) = (Workflow(address(vault), 0), wealth(vault));
        }
        bytes memory data = abi.encodeCall(dep.runMultipleWorkflows, (workflows));
        uint256 balance = signerOf(0).balance;
        vm.prank(signerOf(0));
        (bool ok, bytes memory answer) =
            address(dep).call{gas: dice.oneIn(3) ? 300_000 + dice.roll(2_000_000) : 16_000_000}(data);
        uint256 used = vm.lastCallGas().gasTotalUsed + 21_000;
        if (!ok) {
            ++broken;
            return;
        }
        judge(workflows, before, abi.decode(answer, (bool[])), signerOf(0).balance - balance, used);
    }

    function judge(
        Workflow[] memory workflows,
        uint256[] memory before,
        bool[] memory done,
        uint256 earned,
        uint256 used
    ) internal {
        (uint256 fixedFee, uint256 fixedGas) = fees.getDEPFee();
        uint256 sum;
        uint256 successes;
        for (uint256 i = 0; i < done.length; ++i) {
            uint256 paid = before[i] - wealth(TestVault(payable(workflows[i].vaultAddress)));
            sum += paid;
            if (paid > (LIMIT + fixedGas) * tx.gasprice + fixedFee) ++overcharged;
            if (done[i]) ++successes;
            if (done[i] && paid < fixedFee) ++unpaidSuccesses;
        }
        if (sum != earned) ++unbalanced;
        // Without a success, the transaction costs its sender more than it brings, also if the tip is the sender's own.
        if (successes == 0 && earned >= used * block.basefee) ++paidFailures;
    }

    function changeManner(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        vaults[dice.roll(VAULTS)].setManner(Manner(dice.roll(MANNERS)));
    }

    /// Those that cancelled themselves come back.
    function registerAgain(uint256 seed) public {
        TestVault vault = vaults[diceOf(seed).roll(VAULTS)];
        (bool registered,,,) = dep.runsOf(address(vault), 0);
        if (!registered) vault.register(0);
    }

    function changePrices(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        uint256 base = dice.magnitude(36);
        vm.fee(base);
        vm.txGasPrice(base + dice.magnitude(34));
        ExecutionTerms memory most = fees.ceilings();
        fees.setExecutionTerms(
            ExecutionTerms(
                uint96(dice.roll(most.fixedFee + 1)),
                uint32(dice.roll(most.fixedGas + 1)),
                uint32(dice.roll(most.uncompensatedGas + 1)),
                uint16(dice.roll(most.failureShare + 1)),
                uint64(dice.roll(most.maxPriorityFee + 1))
            )
        );
        (, uint256 from) = fees.announcedTerms();
        if (from == 0 || dice.oneIn(2)) return;
        vm.warp(from);
        fees.applyAnnouncedTerms();
    }

    function withdraw(uint256 seed) public {
        TestVault vault = vaults[diceOf(seed).roll(VAULTS)];
        if (dep.creditOf(address(vault)) == 0) return;
        vault.setManner(Manner.Works);
        vm.prank(address(vault));
        dep.withdrawCredit(address(vault));
    }
}
