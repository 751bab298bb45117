// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {CallReader} from "./CallReader.sol";
import {IDittoValidatorModule, Limits, CallRule, ArgumentRule} from "./interfaces/IDittoValidatorModule.sol";

/// @title Checks calls against a session's limits, and computes the amounts that they take from its budgets.
library SessionLimits {
    /// @notice Most rules and budgets of a session, because validation reads them all.
    uint256 internal constant MAX_RULES = 32;
    uint256 internal constant MAX_BUDGETS = 8;
    /// @notice In place of an argument's index: the ether that the call sends.
    uint16 internal constant ETHER = type(uint16).max;

    /// @notice Reverts when the limits are not valid.
    function check(Limits calldata limits) internal pure {
        require(
            limits.rules.length != 0 && limits.rules.length <= MAX_RULES && limits.budgets.length <= MAX_BUDGETS,
            IDittoValidatorModule.LimitsInvalid()
        );
        for (uint256 i = 0; i < limits.rules.length; ++i) {
            require(limits.rules[i].budget <= limits.budgets.length, IDittoValidatorModule.LimitsInvalid());
        }
        for (uint256 i = 0; i < limits.budgets.length; ++i) {
            // The amount spent in a day is stored in as many bits.
            require(limits.budgets[i].maxPerDay <= type(uint224).max, IDittoValidatorModule.LimitsInvalid());
        }
    }

    /// @notice Whether a call can take from a daily budget. The limits must be valid.
    function hasDailyBudget(Limits calldata limits) internal pure returns (bool) {
        for (uint256 i = 0; i < limits.rules.length; ++i) {
            CallRule calldata rule = limits.rules[i];
            if (rule.target == address(0) || rule.budget == 0) continue;
            if (limits.budgets[rule.budget - 1].maxPerDay != 0) return true;
        }
        return false;
    }

    /// @notice Checks calls against the limits. Each call needs a matching rule; the first match counts.
    /// @return amounts the amounts taken per budget
    function amountsOf(Limits memory limits, CallReader.Call[] memory calls)
        internal
        pure
        returns (uint256[] memory amounts)
    {
        amounts = new uint256[](limits.budgets.length);
        for (uint256 i = 0; i < calls.length; ++i) {
            (bool fits, CallRule memory rule) = _ruleOf(limits, calls[i]);
            require(fits, IDittoValidatorModule.CallOutOfLimits(i, calls[i].target));
            if (rule.budget == 0) continue;
            uint256 amount = rule.amountArgument == ETHER ? calls[i].value : _argument(calls[i], rule.amountArgument);
            _take(limits, rule.budget, amount, amounts);
        }
    }

    /// @notice Checks the most that the account may pay for the operation's gas against the rule for the zero address,
    ///         which no call can have as its target. Without such a rule, any fee is allowed.
    /// @dev The submitter of an operation receives its fee. So without this limit, a dishonest quorum could take all
    ///      of an account's ether by one operation with a very high price of gas. A paymaster's operations count, too,
    ///      because some paymasters take the account's tokens for the fee.
    /// @return budget the budget to whose amount it has added the `fee`; 0: none
    function addFee(Limits memory limits, PackedUserOperation calldata userOp, uint256[] memory amounts)
        internal
        pure
        returns (uint256 budget, uint256 fee)
    {
        for (uint256 i = 0; i < limits.rules.length; ++i) {
            CallRule memory rule = limits.rules[i];
            if (rule.target != address(0)) continue;
            uint256 gas_ = uint128(uint256(userOp.accountGasLimits)) + (uint256(userOp.accountGasLimits) >> 128)
                + userOp.preVerificationGas;
            bytes calldata paymaster = userOp.paymasterAndData;
            // Its address (20 bytes), and two limits. The EntryPoint refuses fewer bytes.
            if (paymaster.length >= 52) gas_ += uint128(bytes16(paymaster[20:36])) + uint128(bytes16(paymaster[36:52]));
            fee = gas_ * uint128(uint256(userOp.gasFees));
            require(fee <= rule.maxValue, IDittoValidatorModule.FeeOutOfLimits(fee, rule.maxValue));
            if (rule.budget != 0) _take(limits, rule.budget, fee, amounts);
            return (rule.budget, fee);
        }
    }

    function _take(Limits memory limits, uint8 number, uint256 amount, uint256[] memory amounts) private pure {
        uint256 most = limits.budgets[number - 1].maxPerOperation;
        // Each amount is checked separately, so that the sum cannot overflow.
        require(
            amount <= most && amounts[number - 1] <= most - amount,
            IDittoValidatorModule.BudgetExceeded(number, amount, most)
        );
        amounts[number - 1] += amount;
    }

    function _ruleOf(Limits memory limits, CallReader.Call memory call)
        private
        pure
        returns (bool fits, CallRule memory rule)
    {
        // Empty data has selector 0. One to three bytes, or four zeros, match no rule.
        bytes4 selector = call.length == 0 ? bytes4(0) : bytes4(bytes32(_word(call.at)));
        if (call.length != 0 && (call.length < 4 || selector == 0)) return (false, rule);
        for (uint256 i = 0; i < limits.rules.length; ++i) {
            rule = limits.rules[i];
            if (rule.target == call.target && rule.selector == selector && call.value <= rule.maxValue) {
                if (_argumentsFit(rule, call)) return (true, rule);
            }
        }
        return (false, rule);
    }

    function _argumentsFit(CallRule memory rule, CallReader.Call memory call) private pure returns (bool) {
        for (uint256 i = 0; i < rule.arguments.length; ++i) {
            ArgumentRule memory argument = rule.arguments[i];
            if (!_has(call, argument.number)) return false;
            uint256 value = _argument(call, argument.number);
            if (value < argument.least || value > argument.most) return false;
        }
        if (rule.budget != 0 && rule.amountArgument != ETHER && !_has(call, rule.amountArgument)) return false;
        if (rule.recipients.length == 0) return true;
        if (!_has(call, rule.recipientArgument)) return false;
        uint256 recipient = _argument(call, rule.recipientArgument);
        for (uint256 i = 0; i < rule.recipients.length; ++i) {
            if (recipient == uint160(rule.recipients[i])) return true;
        }
        return false;
    }

    function _has(CallReader.Call memory call, uint256 number) private pure returns (bool) {
        return call.length >= 36 + 32 * number;
    }

    function _argument(CallReader.Call memory call, uint256 number) private pure returns (uint256) {
        return _word(call.at + 4 + 32 * number);
    }

    function _word(uint256 at) private pure returns (uint256 word) {
        assembly ("memory-safe") {
            word := calldataload(at)
        }
    }
}
