// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title A Chainlink Automation upkeep (AutomationCompatibleInterface); for demonstrations.
contract DemoUpkeep {
    uint256 public asked;
    uint256 public done;

    event Done(uint256 amount, address by);

    error OnlySimulated();

    /// @notice Adds work for the next upkeep.
    function ask(uint256 amount) external {
        asked += amount;
    }

    /// @dev Only callable in a simulation, like AutomationBase's `cannotExecute`.
    function checkUpkeep(bytes calldata) external view returns (bool upkeepNeeded, bytes memory performData) {
        require(tx.origin == address(0), OnlySimulated());
        return (asked != done, abi.encode(asked - done));
    }

    function performUpkeep(bytes calldata performData) external {
        uint256 amount = abi.decode(performData, (uint256));
        done += amount;
        emit Done(amount, msg.sender);
    }
}
