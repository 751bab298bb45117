// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {
    IERC7579Execution,
    IERC7579Module,
    MODULE_TYPE_EXECUTOR
} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {Bytes} from "@openzeppelin/contracts/utils/Bytes.sol";
import {CallReader} from "../CallReader.sol";
import {CodeStore} from "../CodeStore.sol";
import {isModule} from "../IsModule.sol";
import {SessionLimits} from "../SessionLimits.sol";
import {Following, ICuratedCalls} from "../interfaces/ICuratedCalls.sol";
import {ICurators, Version} from "../interfaces/ICurators.sol";
import {Budget, CallRule, IDittoValidatorModule, Limits} from "../interfaces/IDittoValidatorModule.sol";
import {IWorkflowRegistry, Policy} from "../interfaces/IWorkflowRegistry.sol";

/// @title Lets accounts and vaults make the calls that a curator publishes.
/// @notice A follower names a curator, a notice period and its own limits, and then calls `run` as often as it likes,
///         for instance by a recurring call. `run` makes the calls of the version in force, which it reads in
///         `Curators`. The party that triggers the run has no influence on them.
/// @dev Everything is stored by follower, and a run acts for its caller only. No owner and no settings.
contract CuratedCalls is IERC7579Module, ICuratedCalls {
    /// Several calls, all of them or none (ERC-7579).
    bytes32 private constant BATCH = bytes32(uint256(1) << 248);

    /// The prefix of published calls, after one zero byte and before two. The rest is `abi.encode(Execution[])`.
    bytes16 private constant DECLARED = "\x00ditto/calls/1";

    ICurators public immutable curators;
    IWorkflowRegistry public immutable registry;
    mapping(address follower => mapping(address curator => mapping(bytes32 name => address))) private _followed; // as code

    constructor(ICurators curators_, IWorkflowRegistry registry_) {
        (curators, registry) = (curators_, registry_);
    }

    /// @inheritdoc ICuratedCalls
    function follow(address curator, bytes32 name, uint256 version, uint64 notice, Limits calldata limits) external {
        SessionLimits.check(limits);
        for (uint256 i = 0; i < limits.budgets.length; ++i) {
            require(limits.budgets[i].maxPerDay == 0, IDittoValidatorModule.LimitsInvalid());
        }
        for (uint256 i = 0; i < limits.rules.length; ++i) {
            address target = limits.rules[i].target;
            require(!_controls(target, msg.sender), IDittoValidatorModule.TargetRefused(target));
        }
        Version[] memory all = curators.versions(registry, curator, name);
        require(
            version != 0 && version <= all.length && all[version - 1].withdrawnAt == 0,
            NothingToFollow(curator, name, version)
        );
        bytes memory encoded =
            abi.encode(Following(version, all[version - 1], block.timestamp, notice, limits));
        _followed[msg.sender][curator][name] = CodeStore.write(encoded, 0, encoded.length);
        emit Followed(msg.sender, curator, name, version, notice, limits);
    }

    /// @inheritdoc ICuratedCalls
    function leave(address curator, bytes32 name) external {
        delete _followed[msg.sender][curator][name];
        emit Left(msg.sender, curator, name);
    }

    /// @inheritdoc ICuratedCalls
    function run(address curator, bytes32 name) external {
        (, bytes memory calls) = callsAt(msg.sender, curator, name, block.timestamp);
        IERC7579Execution(msg.sender).executeFromExecutor(BATCH, calls);
    }

    /// @inheritdoc ICuratedCalls
    function callsAt(address follower, address curator, bytes32 name, uint256 time)
        public
        view
        returns (uint256 number, bytes memory calls)
    {
        Following memory following = followingOf(follower, curator, name);
        require(following.number != 0, NotFollowed(curator, name));
        Version memory version;
        (number, version) = curators.inForce(registry, curator, name, following.notice, time);
        // The notice of versions that were announced before the follower joined counts from its joining.
        uint256 earliest = following.since + following.notice;
        bool gone = version.withdrawnAt != 0 && version.withdrawnAt < earliest;
        if (time < earliest || number < following.number || gone) {
            (number, version) = (following.number, following.first);
        }
        bytes memory code = registry.codeOf(version.codeHash);
        require(bytes16(code) == DECLARED, NoCalls(number));
        calls = Bytes.splice(code, 16);
        bytes memory callData = abi.encodeCall(IERC7579Execution.execute, (BATCH, calls));
        this.check(following.limits, callData);
        // The calls must also match the version's policy, so a follower that reads only the policy is not misled.
        this.check(_limitsOf(abi.decode(registry.policyOf(version.policyHash), (Policy))), callData);
    }

    /// @inheritdoc ICuratedCalls
    function followingOf(address follower, address curator, bytes32 name)
        public
        view
        returns (Following memory following)
    {
        address stored = _followed[follower][curator][name];
        if (stored != address(0)) following = abi.decode(CodeStore.read(stored), (Following));
    }

    /// @notice Reverts when calls go beyond limits.
    /// @param callData of an account's `execute`; from outside, because the libraries read calls in calldata
    function check(Limits memory limits, bytes calldata callData) external pure {
        SessionLimits.amountsOf(limits, CallReader.read(callData));
    }

    /// A curator's policy as limits: its greatest value of an operation is a budget of ether.
    function _limitsOf(Policy memory policy) private pure returns (Limits memory limits) {
        limits.budgets = new Budget[](1);
        limits.budgets[0].maxPerOperation = policy.maxValuePerOp;
        limits.rules = new CallRule[](policy.rules.length);
        for (uint256 i = 0; i < policy.rules.length; ++i) {
            CallRule memory rule = limits.rules[i];
            (rule.target, rule.selector) = (policy.rules[i].target, policy.rules[i].selector);
            (rule.maxValue, rule.budget, rule.amountArgument) = (policy.rules[i].maxValue, 1, SessionLimits.ETHER);
        }
    }

    /// Whether a contract can act for the follower, beyond all limits: the follower itself, which accounts also call when the target is
    /// zero, and modules.
    function _controls(address target, address follower) private view returns (bool) {
        return target == address(0) || target == follower || isModule(target);
    }

    // ---------------------------------------------------------------- module

    /// @dev Nothing to set up: an account begins with `follow`.
    function onInstall(bytes calldata) external {}

    /// @dev Nothing to do: without this module, the account refuses its calls.
    function onUninstall(bytes calldata) external {}

    function isModuleType(uint256 moduleTypeId) external pure returns (bool) {
        return moduleTypeId == MODULE_TYPE_EXECUTOR;
    }
}
