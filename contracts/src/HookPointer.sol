// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {IDittoHook} from "./interfaces/IDittoHook.sol";
import {IDittoValidatorModule} from "./interfaces/IDittoValidatorModule.sol";
import {NOTICE, hasLapsed} from "./Notice.sol";

/// @title The module's hook, which approves operations, and its replacement.
/// @notice Accounts install a module once. A later deployment of hook and AttestationCenter reaches them through
///         this pointer, after a public notice period.
abstract contract HookPointer is IDittoValidatorModule {
    struct Proposal {
        address hook;
        uint48 from;
    }

    /// @inheritdoc IDittoValidatorModule
    address public hook;
    Proposal private _proposal;

    constructor(address hook_) {
        hook = hook_;
    }

    modifier onlyHook() {
        if (msg.sender != hook) revert OnlyHook(msg.sender);
        _;
    }

    modifier onlyGovernance() {
        _checkGovernance();
        _;
    }

    function _checkGovernance() private view {
        require(msg.sender == Ownable(_center()).owner(), OnlyGovernance(msg.sender));
    }

    function _center() internal view returns (address) {
        return IDittoHook(hook).attestationCenter();
    }

    /// @inheritdoc IDittoValidatorModule
    function nextHook() public view returns (address, uint256) {
        Proposal memory proposal = _proposal;
        return hasLapsed(proposal.from) ? (address(0), 0) : (proposal.hook, proposal.from);
    }

    /// @inheritdoc IDittoValidatorModule
    function proposeNextHook(address next) external onlyGovernance {
        require(next == address(0) || IDittoHook(next).module() == address(this), WrongHook(next));
        uint256 from = next == address(0) ? 0 : block.timestamp + NOTICE;
        _proposal = Proposal(next, uint48(from));
        emit HookProposed(next, from);
    }

    /// @inheritdoc IDittoValidatorModule
    function applyNextHook() external {
        (address next, uint256 from) = nextHook();
        require(next != address(0) && block.timestamp >= from, HookNotDue(next, from));
        delete _proposal;
        hook = next;
        emit HookChanged(next);
    }
}
