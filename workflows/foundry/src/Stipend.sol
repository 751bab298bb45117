// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// Pays its recipient one ether every 30 days, if somebody calls it. It has the interface of Chainlink Automation.
contract Stipend {
    uint256 public constant AMOUNT = 1 ether;
    uint256 public constant PERIOD = 30 days;

    address public immutable RECIPIENT;
    uint256 public nextPayment = block.timestamp + PERIOD;

    error TooEarly(uint256 nextPayment);
    error OutOfFunds(uint256 balance, uint256 needed);
    error TransferFailed();

    constructor(address recipient) payable {
        RECIPIENT = recipient;
    }

    receive() external payable {}

    function checkUpkeep(bytes calldata) external view returns (bool upkeepNeeded, bytes memory performData) {
        return (block.timestamp >= nextPayment, "");
    }

    function performUpkeep(bytes calldata) external {
        if (block.timestamp < nextPayment) revert TooEarly(nextPayment);
        if (address(this).balance < AMOUNT) revert OutOfFunds(address(this).balance, AMOUNT);
        nextPayment += PERIOD;
        (bool sent,) = RECIPIENT.call{value: AMOUNT}("");
        if (!sent) revert TransferFailed();
    }
}
