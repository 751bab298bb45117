// SPDX-License-Identifier: MIT
pragma solidity ^0.8.28;

interface IDebtToken {
    function balanceOf(address borrower) external view returns (uint256);
}

/// @title The set of those who owe one token to an Aave v3 pool. An example, and not audited.
/// @notice Anybody may update it, because the pool's debt token alone decides who belongs to it.
contract Borrowers {
    IDebtToken public immutable debtToken;
    /// @notice Smaller loans are left out, so that dust cannot fill the set.
    uint256 public immutable minDebt;

    address[] private list;
    /// @dev Counts from 1. It is 0 for an address that is not in the list.
    mapping(address borrower => uint256) private position;

    /// @param debtToken_ the pool's token for the variable debt
    /// @param minDebt_ in the borrowed token's smallest unit
    constructor(IDebtToken debtToken_, uint256 minDebt_) {
        require(minDebt_ > 0, "minDebt must be positive");
        debtToken = debtToken_;
        minDebt = minDebt_;
    }

    /// @notice Adds a borrower who owes at least `minDebt`, or removes one who owes less.
    /// @dev It does not revert if somebody else was first, because that would undo the caller's other updates.
    function update(address borrower) external {
        if (!needsUpdate(borrower)) return;
        uint256 place = position[borrower];
        if (place == 0) {
            list.push(borrower);
            position[borrower] = list.length;
        } else {
            address last = list[list.length - 1];
            list[place - 1] = last;
            position[last] = place;
            list.pop();
            delete position[borrower];
        }
    }

    function needsUpdate(address borrower) public view returns (bool) {
        return (debtToken.balanceOf(borrower) >= minDebt) != (position[borrower] != 0);
    }

    function count() external view returns (uint256) {
        return list.length;
    }

    /// @notice At most `size` borrowers, from the index `first` on. A removal changes the order, so read all pages at one block.
    function page(uint256 first, uint256 size) external view returns (address[] memory found) {
        uint256 left = first < list.length ? list.length - first : 0;
        found = new address[](size < left ? size : left);
        for (uint256 i = 0; i < found.length; ++i) {
            found[i] = list[first + i];
        }
    }
}
