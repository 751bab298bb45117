// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Hashes} from "@openzeppelin/contracts/utils/cryptography/Hashes.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {IDittoValidatorModule} from "./interfaces/IDittoValidatorModule.sol";

/// @title What sessions have taken from their daily budgets.
/// @notice Validation cannot know whether an operation's calls will succeed. So it only reserves their amounts, and the
///         operation's last call charges them. If any call reverts, the charge is undone with the payments.
/// @dev The validator module creates it. It is a contract of its own because no session may call the module, and because
///      the hook can write any of the module's transient storage. The innermost key of its storage is the account (ERC-7562).
contract DailyBudgets {
    /// @param writes changes in every validation. A second write of a slot in a transaction is cheap, so `chargeBudgets`
    ///        needs little more gas than operators measure for it without a validation
    struct Spending {
        uint24 day;
        uint8 writes;
        uint224 amount;
    }

    /// An operation's claim on one budget.
    /// @param budget the session key, and the budget's number in the lowest byte
    /// @param day days since 1970, UTC
    /// @param amount all that the operation takes
    /// @param reserved the part of `amount` that it takes only if its calls succeed
    /// @param most the budget for a day
    struct Claim {
        bytes32 budget;
        uint256 day;
        uint256 amount;
        uint256 reserved;
        uint256 most;
    }

    /// The transient words of a reservation: the budget, the amount, and the budget for a day.
    uint256 private constant RESERVATION_WORDS = 3;

    address private immutable _module = msg.sender;

    mapping(bytes32 budget => mapping(address account => Spending)) private _spendings;

    error OnlyModule(address caller);

    modifier onlyModule() {
        require(msg.sender == _module, OnlyModule(msg.sender));
        _;
    }

    /// @notice Reverts unless the whole claim fits its budget. Charges it, except for the part that it reserves.
    /// @return day the day that is charged: the claim's, or a later one that has begun
    function claim(address account, uint256 sessionNonce, Claim calldata claimed)
        external
        onlyModule
        returns (uint256 day)
    {
        Spending storage spending = _spendings[claimed.budget][account];
        (uint24 lastDay, uint8 writes, uint224 spent) = (spending.day, spending.writes, spending.amount);
        if (claimed.day > lastDay) (lastDay, spent) = (SafeCast.toUint24(claimed.day), 0);
        spent = _sum(claimed.budget, spent, claimed.amount, claimed.most) - uint224(claimed.reserved);
        unchecked {
            (spending.day, spending.writes, spending.amount) = (lastDay, writes + 1, spent);
        }
        if (claimed.reserved != 0) _reserve(_reservationsOf(account, sessionNonce), claimed);
        return lastDay;
    }

    /// @notice Charges what the validation of the caller's operation has reserved, and does nothing without a reservation.
    /// @dev Checks the budgets again, because the EntryPoint validates all operations of a batch before it executes any.
    function chargeBudgets(uint256 sessionNonce) external {
        uint256 first = _reservationsOf(msg.sender, sessionNonce);
        uint256 words = _load(first);
        // Slots may wrap around.
        unchecked {
            for (uint256 word = 0; word < words; word += RESERVATION_WORDS) {
                bytes32 budget = bytes32(_load(first + word + 1));
                Spending storage spending = _spendings[budget][msg.sender];
                spending.amount = _sum(budget, spending.amount, _load(first + word + 2), _load(first + word + 3));
            }
        }
    }

    /// @notice Continues with what a budget has spent through an earlier module, unless it has been used here.
    function inherit(address account, bytes32 budget, uint256 day, uint256 amount) external onlyModule {
        Spending storage spending = _spendings[budget][account];
        if (spending.day == 0) (spending.day, spending.amount) = (SafeCast.toUint24(day), SafeCast.toUint224(amount));
    }

    /// @notice The last day on which an operation has claimed from a budget, and what that day has been charged.
    function spentOf(address account, bytes32 budget) external view returns (uint256 day, uint256 amount) {
        Spending storage spending = _spendings[budget][account];
        return (spending.day, spending.amount);
    }

    /// Reverts above `most`, which the module has limited to 224 bits.
    function _sum(bytes32 budget, uint256 spent, uint256 amount, uint256 most) private pure returns (uint224) {
        uint256 sum = spent + amount;
        if (sum > most) revert IDittoValidatorModule.BudgetExceeded(uint8(uint256(budget)), sum, most);
        return uint224(sum);
    }

    /// The transient slot with the number of words that an operation's reservations take. They follow it. An account spends
    /// a number only once, so no other operation finds them.
    function _reservationsOf(address account, uint256 sessionNonce) private pure returns (uint256) {
        return uint256(Hashes.efficientKeccak256(bytes32(uint256(uint160(account))), bytes32(sessionNonce)));
    }

    function _reserve(uint256 first, Claim calldata claimed) private {
        uint256 words = _load(first);
        // Slots may wrap around.
        unchecked {
            _store(first, words + RESERVATION_WORDS);
            _store(first + words + 1, uint256(claimed.budget));
            _store(first + words + 2, claimed.reserved);
            _store(first + words + 3, claimed.most);
        }
    }

    function _load(uint256 slot) private view returns (uint256 value) {
        assembly ("memory-safe") {
            value := tload(slot)
        }
    }

    function _store(uint256 slot, uint256 value) private {
        assembly ("memory-safe") {
            tstore(slot, value)
        }
    }
}
