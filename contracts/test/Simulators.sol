// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Session} from "../src/interfaces/IDittoValidatorModule.sol";
import {Tried} from "../src/sim/Trial.sol";

/// The functions of src/sim/DryRun.sol that tests call.
interface IDryRun {
    struct Certified {
        PackedUserOperation op;
        bytes32 consent;
    }

    struct Question {
        address account;
        address sessionKey;
        uint192 nonceKey;
    }

    struct Standing {
        bool known;
        Session session;
        uint256 nonce;
        address chargeTarget;
    }

    struct Funds {
        uint256 deposit;
        uint256 balance;
    }

    function funds(address entryPoint, address[] calldata accounts) external view returns (Funds[] memory);
    function standing(address entryPoint, address module, Question[] calldata questions)
        external
        view
        returns (Standing[] memory);
    function dryRun(address entryPoint, address module, Certified[] calldata operations, address payable beneficiary)
        external
        returns (Tried[] memory);
}

/// The functions of src/sim/CallMeter.sol that tests call.
interface ICallMeter {
    struct Execution {
        address account;
        bytes callData;
        uint256 gasCap;
    }

    function meter(Execution[] calldata executions) external returns (Tried[] memory);
}

/// The function of src/sim/CallSequence.sol.
interface ICallSequence {
    struct Step {
        address account;
        uint256 nonce;
        uint256 callGas;
        bytes callData;
    }

    function run(Step[] calldata steps, bool untilSuccess) external returns (bytes memory results);
}
