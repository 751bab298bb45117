// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IRewardsCoordinator} from "./EigenLayer.sol";

/// @notice All that an operator has earned with its stake on one target chain, in wei, since the beginning.
struct Work {
    address operator;
    uint96 earned;
}

/// @title Pays stakers on L1 in proportion to their operators' earnings on target chains.
/// @notice A source is the contract Rewards of a target chain: keccak256(abi.encode(chainId, address)).
interface IStakerPayments {
    /// @param from the beginning of the time for which stakers are paid; `until` if they get nothing yet
    event StakersPaid(bytes32 indexed source, uint64 from, uint64 until, uint256 amount);
    event RateSet(uint96 perEther);

    error OnlyGovernance(address caller);
    error OnlySlasher(address caller);
    error NotNamed();
    error NotDue(bytes32 source, uint64 from);

    /// @notice Pays stakers for their operators' earnings since the last payment. Only the slasher of AvsGovernance, as
    ///         long as that names this contract. The first call for a source only records the sums: earlier earnings
    ///         are not paid.
    /// @param until unix second up to which the sums count
    /// @param work ascending by operator. A missing operator is paid when it is listed again
    function pay(bytes32 source, uint64 until, Work[] calldata work) external;

    /// @notice Changes the rate, also for earnings that are not paid yet. Only the owner of AvsGovernance.
    function setRate(uint96 perEther) external;

    /// @notice Opts in to EigenLayer's protocol fee, or out of it. Only the owner of AvsGovernance. EigenLayer takes the fee
    ///         out of each payment, so the payer gives the same, and operators and stakers get less.
    function setProtocolFee(bool optIn) external;
    function paysProtocolFee() external view returns (bool);

    /// @notice Unix second from which the next payment is due. Sums up to an earlier one are refused.
    function dueFrom(bytes32 source) external view returns (uint64);

    /// @notice Tokens that `pay` with these sums would take.
    function costOf(bytes32 source, Work[] calldata work) external view returns (uint256);

    /// @notice Tokens that the payer can still give, and the amount of the last payment for this source.
    function fundsFor(bytes32 source) external view returns (uint256 available, uint256 last);

    /// @notice Smallest units of the token for each ether that an operator earned.
    function perEther() external view returns (uint96);

    /// @notice The ERC-20 token that stakers get.
    function token() external view returns (address);

    /// @notice The address that provides the tokens, up to its allowance for this contract, and gets refunds.
    function payer() external view returns (address);

    /// @notice EigenLayer's contract, which takes the tokens.
    function coordinator() external view returns (IRewardsCoordinator);
    function avsGovernance() external view returns (address);
}
