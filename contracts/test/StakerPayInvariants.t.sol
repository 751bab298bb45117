// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Dice.sol";
import "./StakerPaying.sol";

/// Pay for stakers under any sequence of work, messages (new, old, repeated, with operators left out), funds that run
/// out, a strategy that leaves the whitelist, and governance that pauses it or opts in to the protocol fee. EigenLayer's
/// receipts for each operator are compared with a plain model.
contract StakerPayInvariantTest is StakerPaying {
    uint256 constant OPERATORS = 5;

    /// A message that operators could have signed at some time.
    struct Sums {
        uint64 until;
        uint96[OPERATORS] earned;
    }

    uint256 steps;
    uint96[OPERATORS] earned;
    Sums[] history;
    bool on;
    bool paysFee;
    uint256 fees;
    /// Whether the first sums are noted.
    bool begun;
    uint64 paidUntil;
    uint256[OPERATORS] settled;
    uint256[OPERATORS] expected;
    uint256[OPERATORS] given;

    function setUp() public {
        deployPaying(1 ether); // a token for each ether, so that amounts are exact
        paidUntil = uint64(block.timestamp);
        history.push(Sums(uint64(block.timestamp), earned));
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 60
    /// forge-config: default.invariant.depth = 80
    /// forge-config: default.invariant.fail-on-revert = true
    /// forge-config: default.invariant.shrink-run-limit = 50
    function invariant_each_wei_is_paid_for_once() public view {
        uint256 total;
        for (uint256 i = 0; i < OPERATORS; ++i) {
            eq(given[i], expected[i], "for an operator's stakers");
            check(given[i] <= earned[i], "more than it earned");
            total += given[i];
        }
        eq(token.balanceOf(address(coordinator)), total, "what EigenLayer has");
        eq(token.balanceOf(coordinator.feeRecipient()), fees, "its fees");
        eq(token.balanceOf(address(pay)) + token.balanceOf(address(avs)), 0, "what stays here");
    }

    function operator(uint256 i) internal pure returns (address) {
        return address(uint160(0xacc0000 + i));
    }

    function diceOf(uint256 seed) internal returns (Dice memory) {
        return Dice(uint256(keccak256(abi.encode(seed, ++steps))));
    }

    function expectPayment(uint256 i, uint256 amount) internal {
        uint256 fee = paysFee ? amount / 5 : 0;
        expected[i] += amount - fee;
        fees += fee;
    }

    // ---------------------------------------------------------------- called by forge

    function work(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        vm.warp(block.timestamp + 1 + dice.roll(dice.oneIn(8) ? 900 days : 3 days));
        for (uint256 i = 0; i < OPERATORS; ++i) {
            if (!dice.oneIn(3)) earned[i] += uint96(dice.magnitude(60));
        }
        history.push(Sums(uint64(block.timestamp - 1), earned));
    }

    function allow(uint256 seed) public {
        fund(diceOf(seed).magnitude(70));
    }

    function govern(uint256 seed) public {
        on = !diceOf(seed).oneIn(4);
        avs.setStakerPayments(on ? address(pay) : address(0));
    }

    function chooseFee(bool optIn) public {
        paysFee = optIn;
        pay.setProtocolFee(optIn);
    }

    function listDollars(bool listed) public {
        if (listed) coordinator.addStrategiesToDepositWhitelist(only(dollars));
        else coordinator.removeStrategiesFromDepositWhitelist(only(dollars));
    }

    /// Any message of the past, most often the newest.
    function deliver(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        Sums memory sums = history[dice.oneIn(3) ? dice.roll(history.length) : history.length - 1];
        Work[] memory list = new Work[](OPERATORS);
        uint256 size;
        uint256 owed;
        for (uint256 i = 0; i < OPERATORS; ++i) {
            if (begun && dice.oneIn(8)) continue;
            list[size++] = Work(operator(i), sums.earned[i]);
            if (begun && sums.earned[i] > settled[i]) owed += sums.earned[i] - settled[i];
        }
        assembly ("memory-safe") {
            mstore(list, size)
        }
        uint64 due = begun ? (paidUntil / DAY + 1) * DAY : paidUntil;
        (uint256 available,) = pay.fundsFor(SOURCE);
        eq(pay.costOf(SOURCE, list), owed, "what it takes");
        bool sound = on && sums.until >= due && owed <= available;
        vm.recordLogs();
        (bool ok,) = address(pay).call(abi.encodeCall(IStakerPayments.pay, (SOURCE, sums.until, list)));
        check(ok == sound, ok ? "a message was taken" : "a message was refused");
        if (!ok) return;
        for (uint256 j = 0; j < size; ++j) {
            uint256 i = uint160(list[j].operator) - 0xacc0000;
            if (begun && list[j].earned > settled[i]) expectPayment(i, list[j].earned - settled[i]);
            if (!begun || list[j].earned > settled[i]) settled[i] = list[j].earned;
        }
        (begun, paidUntil) = (true, sums.until);
        OperatorDirectedRewardsSubmission[] memory all = submitted(OF_SET);
        for (uint256 k = 0; k < all.length; ++k) {
            for (uint256 j = 0; j < all[k].operatorRewards.length; ++j) {
                given[uint160(all[k].operatorRewards[j].operator) - 0xacc0000] += all[k].operatorRewards[j].amount;
            }
        }
    }
}
