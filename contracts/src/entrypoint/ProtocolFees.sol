// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Governable} from "../Governable.sol";
import {ExecutionTerms, IProtocolFees} from "../interfaces/IProtocolFees.sol";
import {NOTICE, hasLapsed} from "../Notice.sol";

/// @title Executors' pay, within ceilings that are fixed when this contract is deployed.
contract ProtocolFees is IProtocolFees, Governable {
    /// The fee of vaults that run without the entry point. A higher fee applies automatically when its time has come.
    /// Until then, vaults read only one storage slot.
    /// @param ofGas part of the gas cost; 1e18 is all of it
    /// @param nextFrom unix seconds; 0: nothing is announced
    struct Fee {
        uint64 ofGas;
        uint96 fixedFee;
        uint40 nextFrom;
        uint64 nextOfGas;
        uint96 nextFixedFee;
    }

    ExecutionTerms private _terms;
    ExecutionTerms private _ceilings; // written by the constructor only
    ExecutionTerms private _announced;
    uint256 private _announcedFrom; // unix seconds; 0: nothing is announced
    address private _treasury;
    uint40 private _treasuryFrom; // unix seconds
    Fee private _automation;
    Fee private _instant;

    /// @param ceilings_ `failureShare` must be below 100 %, so that no failure can earn
    constructor(address owner_, ExecutionTerms memory terms, ExecutionTerms memory ceilings_) Ownable(owner_) {
        require(ceilings_.failureShare < 10_000, AboveCeiling());
        _ceilings = ceilings_;
        _checkTerms(terms);
        _setTerms(terms);
    }

    /// @inheritdoc IProtocolFees
    function getDEPFee() external view returns (uint256 depFixedFee, uint256 depFixedGas) {
        return (_terms.fixedFee, _terms.fixedGas);
    }

    /// @inheritdoc IProtocolFees
    function executionTerms() external view returns (ExecutionTerms memory) {
        return _terms;
    }

    /// @inheritdoc IProtocolFees
    function ceilings() external view returns (ExecutionTerms memory) {
        return _ceilings;
    }

    /// @inheritdoc IProtocolFees
    function announcedTerms() public view returns (ExecutionTerms memory terms, uint256 from) {
        if (!hasLapsed(_announcedFrom)) return (_announced, _announcedFrom);
    }

    /// @inheritdoc IProtocolFees
    function setExecutionTerms(ExecutionTerms calldata terms) external onlyOwner {
        _checkTerms(terms);
        // Of each term, take the value that is better for vaults: the present one or the new one.
        ExecutionTerms memory best = ExecutionTerms({
            fixedFee: uint96(Math.min(_terms.fixedFee, terms.fixedFee)),
            fixedGas: uint32(Math.min(_terms.fixedGas, terms.fixedGas)),
            uncompensatedGas: uint32(Math.max(_terms.uncompensatedGas, terms.uncompensatedGas)),
            failureShare: uint16(Math.min(_terms.failureShare, terms.failureShare)),
            maxPriorityFee: uint64(Math.min(_terms.maxPriorityFee, terms.maxPriorityFee))
        });
        if (!_equal(best, _terms)) _setTerms(best);
        if (_equal(best, terms)) {
            delete _announced;
            _announcedFrom = 0;
        } else {
            _announced = terms;
            _announcedFrom = block.timestamp + NOTICE;
            emit ExecutionTermsAnnounced(terms, _announcedFrom);
        }
    }

    /// @inheritdoc IProtocolFees
    function applyAnnouncedTerms() external {
        (ExecutionTerms memory terms, uint256 from) = announcedTerms();
        require(from != 0 && block.timestamp >= from, TermsNotDue(from));
        _setTerms(terms);
        delete _announced;
        _announcedFrom = 0;
    }

    function _setTerms(ExecutionTerms memory terms) private {
        _terms = terms;
        emit ExecutionTermsChanged(terms);
    }

    function _checkTerms(ExecutionTerms memory terms) private view {
        ExecutionTerms memory most = _ceilings;
        require(
            terms.fixedFee <= most.fixedFee && terms.fixedGas <= most.fixedGas
                && terms.uncompensatedGas <= most.uncompensatedGas && terms.failureShare <= most.failureShare
                && terms.maxPriorityFee <= most.maxPriorityFee,
            AboveCeiling()
        );
    }

    function _equal(ExecutionTerms memory a, ExecutionTerms memory b) private pure returns (bool) {
        return keccak256(abi.encode(a)) == keccak256(abi.encode(b));
    }

    // ---------------------------------------------------------------- vaults that run without the entry point

    /// @inheritdoc IProtocolFees
    function getAutomationFeesAndTreasury() external view returns (address, uint256, uint256) {
        return automationFeesAt(block.timestamp);
    }

    /// @inheritdoc IProtocolFees
    function getInstantFeesAndTreasury() external view returns (address, uint256, uint256) {
        return instantFeesAt(block.timestamp);
    }

    /// @inheritdoc IProtocolFees
    function automationFeesAt(uint256 time) public view returns (address, uint256, uint256) {
        (uint256 ofGas, uint256 fixedFee) = _at(_automation, time);
        return (_treasuryAt(time), ofGas, fixedFee);
    }

    /// @inheritdoc IProtocolFees
    function instantFeesAt(uint256 time) public view returns (address, uint256, uint256) {
        (uint256 ofGas, uint256 fixedFee) = _at(_instant, time);
        return (_treasuryAt(time), ofGas, fixedFee);
    }

    /// @inheritdoc IProtocolFees
    function setAutomationFee(uint64 automationFeeGasBps, uint192 automationFeeFix) external onlyOwner {
        uint256 from = _set(_automation, automationFeeGasBps, automationFeeFix);
        emit AutomationFeesChanged(_automation.ofGas, _automation.fixedFee);
        if (from != 0) emit AutomationFeesAnnounced(automationFeeGasBps, automationFeeFix, from);
    }

    /// @inheritdoc IProtocolFees
    function setInstantFees(uint64 instantFeeGasBps, uint192 instantFeeFix) external onlyOwner {
        uint256 from = _set(_instant, instantFeeGasBps, instantFeeFix);
        emit InstantFeesChanged(_instant.ofGas, _instant.fixedFee);
        if (from != 0) emit InstantFeesAnnounced(instantFeeGasBps, instantFeeFix, from);
    }

    /// @inheritdoc IProtocolFees
    function setTreasury(address treasury) external onlyOwner {
        // Without a treasury, vaults pay no fee. So setting the first one is a fee increase.
        bool begins = treasury != address(0) && _treasuryAt(block.timestamp) == address(0);
        uint256 from = begins ? block.timestamp + NOTICE : 0;
        (_treasury, _treasuryFrom) = (treasury, uint40(from));
        if (begins) emit TreasuryAnnounced(treasury, from);
        else emit TreasuryChanged(treasury);
    }

    function _treasuryAt(uint256 time) private view returns (address) {
        return time < _treasuryFrom ? address(0) : _treasury;
    }

    function _at(Fee storage fee, uint256 time) private view returns (uint256 ofGas, uint256 fixedFee) {
        uint256 from = fee.nextFrom;
        return from == 0 || time < from ? (fee.ofGas, fee.fixedFee) : (fee.nextOfGas, fee.nextFixedFee);
    }

    /// Sets a fee: decreases apply at once, increases after the notice period.
    /// @return from the time from which the whole fee applies; 0: now
    function _set(Fee storage fee, uint64 ofGas, uint192 fixedFee) private returns (uint256 from) {
        require(ofGas <= 1e18 && fixedFee <= _ceilings.fixedFee, AboveCeiling());
        (uint256 ofGasNow, uint256 fixedFeeNow) = _at(fee, block.timestamp);
        if (ofGas > ofGasNow || fixedFee > fixedFeeNow) from = block.timestamp + NOTICE;
        (fee.ofGas, fee.fixedFee) = (uint64(Math.min(ofGas, ofGasNow)), uint96(Math.min(fixedFee, fixedFeeNow)));
        (fee.nextFrom, fee.nextOfGas, fee.nextFixedFee) = (uint40(from), ofGas, uint96(fixedFee));
    }
}
