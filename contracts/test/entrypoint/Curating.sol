// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
// Not `CuratedCalls`: a file that imports its code is compiled through the IR, too, which takes several times longer.
import {ICuratedCalls} from "../../src/interfaces/ICuratedCalls.sol";
import {ICurators} from "../../src/interfaces/ICurators.sol";
import {ArgumentRule, Budget, CallRule, Limits} from "../../src/interfaces/IDittoValidatorModule.sol";
import {IWorkflowRegistry, Policy, Rule} from "../../src/interfaces/IWorkflowRegistry.sol";
import "./Examples.sol";

interface ICuratedVault is IRecurringVault {
    function execute(address target, uint256 value, bytes calldata data) external returns (bytes memory);
    function executeFromExecutor(bytes32, bytes calldata calls) external returns (bytes[] memory);
}

/// The target of a curator's calls: vaults bring an amount to a fund.
contract Fund {
    uint256 public last;
    uint256 public sum;
    address public payer;

    function bring(uint256 amount) external payable {
        (last, sum, payer) = (amount, sum + amount, msg.sender);
    }
}

/// A curator, and a vault whose owner lets it bring at most `MOST` to a fund.
abstract contract CuratedSetting is ExampleSetting {
    address constant CURATOR = address(0xc0);
    bytes32 constant NAME = "saver";
    uint64 constant NOTICE = 3 days;
    uint256 constant MOST = 100;

    IWorkflowRegistry registry;
    ICurators curators;
    ICuratedCalls curated;
    ICuratedVault vault;
    Fund fund;

    function deployCurated() internal {
        deployExamples();
        registry = IWorkflowRegistry(vm.deployCode("WorkflowRegistry.sol:WorkflowRegistry"));
        curators = ICurators(vm.deployCode("Curators.sol:Curators"));
        curated = ICuratedCalls(vm.deployCode("CuratedCalls.sol:CuratedCalls", abi.encode(curators, registry)));
        vault = ICuratedVault(
            vm.deployCode("CuratedVault.sol:CuratedVault", abi.encode(address(this), dep, address(curated)))
        );
        vm.deal(address(vault), 1 ether);
        fund = new Fund();
    }

    /// Any amount, and one wei of ether per operation.
    function anyAmount() internal view returns (Policy memory policy) {
        policy.rules = new Rule[](1);
        policy.rules[0] = Rule(address(fund), Fund.bring.selector, 1);
        policy.maxValuePerOp = 1;
    }

    function bringing(uint256 amount) internal view returns (Execution[] memory calls) {
        calls = new Execution[](1);
        calls[0] = Execution(address(fund), 0, abi.encodeCall(Fund.bring, (amount)));
    }

    function declared(Execution[] memory calls) internal pure returns (bytes memory) {
        return bytes.concat(bytes16("\x00ditto/calls/1"), abi.encode(calls));
    }

    function announce(bytes memory code, Policy memory policy) internal returns (uint256) {
        (bytes32 codeHash, bytes32 policyHash) = (registry.publishCode(code), registry.publishPolicy(abi.encode(policy)));
        vm.prank(CURATOR);
        return curators.announce(registry, NAME, codeHash, policyHash);
    }

    function announce(uint256 amount) internal returns (uint256) {
        return announce(declared(bringing(amount)), anyAmount());
    }

    /// The owner's: at most `MOST` a call, and twice as much a run.
    function limits() internal view returns (Limits memory own) {
        (own.rules, own.budgets) = (new CallRule[](1), new Budget[](1));
        own.budgets[0].maxPerOperation = 2 * MOST;
        CallRule memory rule = own.rules[0];
        (rule.target, rule.selector, rule.maxValue, rule.budget) = (address(fund), Fund.bring.selector, 1, 1);
        rule.arguments = new ArgumentRule[](1);
        rule.arguments[0].most = MOST;
    }

    function following(uint256 version, uint64 notice, Limits memory own) internal pure returns (bytes memory) {
        return abi.encodeCall(ICuratedCalls.follow, (CURATOR, NAME, version, notice, own));
    }

    /// A run of the curator's calls every day, from now on.
    function daily() internal view returns (RecurringCall memory) {
        bytes memory call_ = abi.encodeCall(ICuratedCalls.run, (CURATOR, NAME));
        return RecurringCall(address(curated), 0, uint40(block.timestamp), uint32(DAY), type(uint32).max, call_);
    }
}
