// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Hashes} from "@openzeppelin/contracts/utils/cryptography/Hashes.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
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
    /// @param most the budget for a day, which the module has limited to 224 bits
    struct Claim {
        bytes32 budget;
        uint256 day;
        uint256 amount;
        uint256 reserved;
        uint256 most;
    }

    /// The transient words of a reservation: the budget with its day, and the amount.
    uint256 private constant RESERVATION_WORDS = 2;

    address private immutable _module = msg.sender;

    mapping(bytes32 budget => mapping(address account => Spending)) private _spendings;

    error OnlyModule(address caller);

    modifier onlyModule() {
        require(msg.sender == _module, OnlyModule(msg.sender));
        _;
    }

    /// @notice Reverts unless the whole claim fits its budget, together with the transaction's earlier claims. Charges it,
    ///         except for the part that it reserves.
    /// @return day the day that is charged: the claim's, or a later one that has begun
    function claim(address account, uint256 sessionNonce, Claim calldata claimed)
        external
        onlyModule
        returns (uint256 day)
    {
        Spending storage spending = _spendings[claimed.budget][account];
        (uint24 lastDay, uint8 writes, uint224 spent) = (spending.day, spending.writes, spending.amount);
        if (claimed.day > lastDay) (lastDay, spent) = (SafeCast.toUint24(claimed.day), 0);
        uint256 budgetDay = uint256(claimed.budget) << 24 | lastDay;
        _project(_slotOf(account, budgetDay), spent, claimed);
        // The amount is at most the projection, and `writes` may wrap around.
        unchecked {
            _write(spending, lastDay, writes + 1, spent + uint224(claimed.amount - claimed.reserved));
        }
        if (claimed.reserved != 0) _reserve(_reservationsOf(account, sessionNonce), budgetDay, claimed.reserved);
        return lastDay;
    }

    /// @notice Charges what the validation of the caller's operation has reserved, and does nothing without a reservation.
    /// @dev A later validation may have begun a new day. The reservation's day then gets no more claims, and needs no charge.
    function chargeBudgets(uint256 sessionNonce) external {
        uint256 slot = _reservationsOf(msg.sender, sessionNonce);
        for (uint256 budgetDay = _load(slot); budgetDay != 0; budgetDay = _load(slot)) {
            uint224 reserved;
            // Slots may wrap around.
            unchecked {
                reserved = uint224(_load(slot + 1));
                slot += RESERVATION_WORDS;
            }
            Spending storage spending = _spendings[bytes32(budgetDay >> 24)][msg.sender];
            if (spending.day == uint24(budgetDay)) spending.amount += reserved;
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

    /// Adds a claim to the projection: the day's total if all operations succeed that this transaction has validated. The
    /// EntryPoint validates all operations of a batch before it executes any, so `spent` lacks their reservations.
    function _project(uint256 slot, uint256 spent, Claim calldata claimed) private {
        uint256 projected = Math.max(_load(slot), spent) + claimed.amount;
        if (projected > claimed.most) {
            revert IDittoValidatorModule.BudgetExceeded(uint8(uint256(claimed.budget)), projected, claimed.most);
        }
        _store(slot, projected);
    }

    function _reserve(uint256 slot, uint256 budgetDay, uint256 amount) private {
        // Slots may wrap around.
        unchecked {
            while (_load(slot) != 0) slot += RESERVATION_WORDS;
            _store(slot, budgetDay);
            _store(slot + 1, amount);
        }
    }

    /// The first transient slot of an operation's reservations, which end with a zero. An account spends a number only once,
    /// so no other operation finds them. Adding one keeps them apart from a projection, whose key a quorum can use as a number.
    function _reservationsOf(address account, uint256 sessionNonce) private pure returns (uint256) {
        unchecked {
            return _slotOf(account, sessionNonce) + 1;
        }
    }

    function _slotOf(address account, uint256 key) private pure returns (uint256) {
        return uint256(Hashes.efficientKeccak256(bytes32(uint256(uint160(account))), bytes32(key)));
    }

    /// The compiler would write the slot once for each field.
    function _write(Spending storage spending, uint24 day, uint8 writes, uint224 amount) private {
        uint256 word = uint256(amount) << 32 | uint256(writes) << 24 | day;
        assembly ("memory-safe") {
            sstore(spending.slot, word)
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
