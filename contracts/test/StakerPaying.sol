// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {OperatorDirectedRewardsSubmission} from "../src/stake/EigenLayer.sol";
import {IStakerPayments, Work} from "../src/stake/IStakerPayments.sol";
import "./Restaking.sol";

interface ITestToken is IERC20 {
    function mint(address to, uint256 amount) external;
}

/// Functions of the stand-in only, and of EigenLayer's StrategyManager.
interface IDevnetCoordinator {
    function addStrategiesToDepositWhitelist(address[] calldata strategies) external;
    function removeStrategiesFromDepositWhitelist(address[] calldata strategies) external;
    function claimerFor(address earner) external view returns (address);
    function feeRecipient() external view returns (address);
}

/// L1 with a token for stakers. This contract is governance, and the slasher, who also brings the sums.
abstract contract StakerPaying is Restaking {
    /// EigenLayer's, on Ethereum.
    uint32 constant DAY = 1 days;
    address constant PAYER = address(0x9a7e6);
    bytes32 constant SOURCE = keccak256("Rewards of a target chain");
    bytes32 constant OF_SET = keccak256(
        "OperatorDirectedOperatorSetRewardsSubmissionCreated(address,bytes32,(address,uint32),uint256,((address,uint96)[],address,(address,uint256)[],uint32,uint32,string))"
    );
    bytes32 constant OF_AVS = keccak256(
        "OperatorDirectedAVSRewardsSubmissionCreated(address,address,bytes32,uint256,((address,uint96)[],address,(address,uint256)[],uint32,uint32,string))"
    );

    IStakerPayments pay;
    IDevnetCoordinator coordinator;
    ITestToken token;

    /// Stakers are not paid yet: see switchOn.
    function deployPaying(uint96 perEther) internal {
        vm.warp(1_700_000_000);
        deployRestaking(openTerms());
        coordinator = IDevnetCoordinator(
            vm.deployCode(
                "DevnetRewardsCoordinator.sol:DevnetRewardsCoordinator",
                abi.encode(allocations, DAY, 730 days, 168 days)
            )
        );
        coordinator.addStrategiesToDepositWhitelist(avs.getRestakeableStrategies());
        token = ITestToken(vm.deployCode("DemoToken.sol:DemoToken", abi.encode("Pay", "PAY")));
        pay = deployPay(perEther);
        avs.proposeSlasher(address(this));
        vm.roll(block.number + SLASHER_WAITS);
    }

    /// Lets the payer give so many tokens.
    function fund(uint256 amount) internal {
        token.mint(PAYER, amount);
        vm.prank(PAYER);
        token.approve(address(pay), amount);
    }

    function deployPay(uint96 perEther) internal returns (IStakerPayments) {
        return IStakerPayments(
            vm.deployCode("StakerPayments.sol:StakerPayments", abi.encode(avs, coordinator, token, PAYER, perEther))
        );
    }

    function switchOn() internal {
        avs.setStakerPayments(address(pay));
    }

    /// The submissions to EigenLayer since vm.recordLogs, for the operator set or for AVSDirectory's operators.
    function submitted(bytes32 kind) internal returns (OperatorDirectedRewardsSubmission[] memory found) {
        Vm.Log[] memory logs = vm.getRecordedLogs();
        found = new OperatorDirectedRewardsSubmission[](logs.length);
        uint256 size;
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].emitter != address(coordinator) || logs[i].topics[0] != kind) continue;
            if (kind == OF_AVS) {
                (, found[size++]) = abi.decode(logs[i].data, (uint256, OperatorDirectedRewardsSubmission));
            } else {
                (,, found[size++]) = abi.decode(logs[i].data, (OperatorSet, uint256, OperatorDirectedRewardsSubmission));
            }
        }
        assembly ("memory-safe") {
            mstore(found, size)
        }
    }
}
