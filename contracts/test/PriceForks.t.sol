// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import "./Budgeting.sol";
import "./ForkFiles.sol";

/// Takes the service fee as `Rewards` does.
contract FeeRecipient {
    event Funded(address indexed from, uint256 amount);

    receive() external payable {
        emit Funded(msg.sender, msg.value);
    }
}

/// Writes batches of 1 to 32 daily transfers for `contracts/forks`, which compares their price with their gas.
contract PriceForksTest is Budgeting {
    uint256 constant LARGEST = 32;
    /// The replay puts the protocol's amounts in place of these two.
    uint16 constant SERVICE_GAS = 1_000;
    uint256 constant PRE_VERIFICATION_GAS = 50_000;
    uint256 constant VERIFICATION_GAS = 400_000;

    /// The limit that operators give the calls.
    uint256 callGas = 40_000;
    /// Without one, the accounts send ether.
    address token;

    function setUpNetwork(bool hasToken) internal {
        deployNetwork(4);
        addAccounts(LARGEST);
        if (hasToken) token = vm.deployCode("DemoToken.sol:DemoToken", abi.encode("Demo", "DEMO"));
        for (uint256 i = 0; i < LARGEST; ++i) {
            vm.deal(accounts[i], 1 ether);
            vm.deal(payee(i), 1);
            if (!hasToken) continue;
            (bool minted,) = token.call(abi.encodeWithSignature("mint(address,uint256)", accounts[i], 100));
            check(minted, "minted");
        }
    }

    /// The call of `submit` for the first `count` accounts' transfers on a day.
    function batch(uint256 count, uint256 day) external returns (bytes memory) {
        PackedUserOperation[] memory ops = new PackedUserOperation[](count);
        for (uint256 i = 0; i < count; ++i) {
            uint256 number = occurrence(i + 1) + day * 1 days / SLOT_SECONDS;
            Execution memory transfer = token == address(0) ? Execution(payee(i), 1, "") : transferOf(token, payee(i), 1);
            ops[i] = operationTo(accounts[i], i + 1, token, "");
            ops[i].callData = builtCallData(accounts[i], number, listOf(transfer));
            ops[i].accountGasLimits = bytes32((VERIFICATION_GAS << 128) | callGas);
            ops[i].preVerificationGas = PRE_VERIFICATION_GAS;
            ops[i].signature = sessionData(SESSION_KEY, number, uint48(block.timestamp - 1), uint48(block.timestamp + 9));
        }
        Submission memory s = submissionOf(ops, approvals(count), firstOf(4));
        return abi.encodeCall(IAttestationCenter.submit, (s.proposal, s.performerSignature, s.batch, s.certificate));
    }

    /// Executes the first day. Writes the chain after it, without and with a service fee, and the second day's batches.
    function write(string memory name) internal {
        bytes memory first = this.batch(LARGEST, 0);
        vm.prank(AGGREGATOR, AGGREGATOR);
        (bool ok,) = address(center).call(first);
        check(ok, "the first day");
        writeCall(name, AGGREGATOR, address(center), "");
        string memory path = string.concat(FOLDER, name, ".batches");
        files.writeFile(path, "");
        for (uint256 count = 1; count <= LARGEST; ++count) {
            files.writeLine(path, files.toString(this.batch(count, 1)));
        }
        address recipient = address(new FeeRecipient());
        vm.deal(recipient, 1);
        hook.setServiceFee(recipient, SERVICE_GAS);
        writeCall(string.concat(name, "-fee"), AGGREGATOR, address(center), "");
    }

    function test_write_ether_transfers() public {
        setUpNetwork(false);
        callGas = 30_000;
        write("price-ether");
    }

    function test_write_token_transfers() public {
        setUpNetwork(true);
        write("price-token");
    }

    function test_write_limited_transfers() public {
        setUpNetwork(true);
        for (uint256 i = 0; i < LARGEST; ++i) {
            setLimits(accounts[i], stepLimits(token, payee(i)));
        }
        write("price-limited");
    }

    function test_write_budgeted_transfers() public {
        setUpNetwork(true);
        callGas = 50_000;
        for (uint256 i = 0; i < LARGEST; ++i) {
            Limits memory limits = budgetedStepLimits(token, payee(i));
            // Both days' batches have the same time.
            limits.budgets[0].maxPerDay = 2;
            setLimits(accounts[i], limits);
        }
        write("price-budget");
    }
}
