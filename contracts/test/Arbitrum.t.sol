// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IRewards, Rates} from "../src/stake/IRewards.sol";
import {Setting} from "./entrypoint/Setting.sol";
import "./Network.sol";

/// Answers as Nitro's ArbSys does. `block.number` stays Ethereum's, and `blockhash` knows none of these blocks.
contract ArbSys {
    uint256 public arbBlockNumber;
    mapping(uint256 number => bytes32) private _hashes;

    function roll(uint256 number) external {
        arbBlockNumber = number;
    }

    function setHash(uint256 number, bytes32 hash) external {
        _hashes[number] = hash;
    }

    function arbBlockHash(uint256 number) external view returns (bytes32) {
        require(number < arbBlockNumber && number + 256 >= arbBlockNumber, "invalid block number");
        return _hashes[number];
    }
}

ArbSys constant ARB_SYS = ArbSys(address(0x64));
uint256 constant HEIGHT = 500_000_000;

function becomeArbitrum() {
    vm.chainId(42_161);
    vm.etch(address(ARB_SYS), type(ArbSys).runtimeCode);
    ARB_SYS.roll(HEIGHT);
}

contract ArbitrumNetworkTest is Network {
    function setUp() public {
        becomeArbitrum();
        deployNetwork(4);
        addAccounts(1);
    }

    function test_sets_and_rewards_record_its_own_blocks() public {
        eq(obls.setOf(1).createdAtBlock, HEIGHT, "the set's block");
        bytes memory arguments = abi.encode(this, this, center, 1 days, Rates(9, 9, 9));
        (, uint64 lastBlock,,) = IRewards(vm.deployCode("Rewards.sol:Rewards", arguments)).lastCertified();
        eq(lastBlock, HEIGHT, "the first epoch's start");
    }
}

contract ArbitrumVaultsTest is Setting {
    function setUp() public {
        becomeArbitrum();
        deployEntryPoint();
        addExecutor(0, 1 ether);
        dep.arrangeExecutors();
        eq(dep.nextEpoch().seedBlock, HEIGHT + 4, "the seed's block");
    }

    /// Nitro stores counters in `mixHash`, which anybody can predict.
    function test_an_epoch_begins_from_the_hash_of_its_own_block() public {
        bytes memory header = headerWith(keccak256("counters"), 0x80);
        ARB_SYS.setHash(HEIGHT + 4, keccak256(header));
        ARB_SYS.roll(HEIGHT + 5);
        dep.beginEpoch(header);
        ARB_SYS.roll(HEIGHT + 6);
        eq(dep.currentEpoch().seed, keccak256(abi.encode(keccak256(header), 1)), "the seed");
        eq(dep.executorAt(HEIGHT + 6), signerOf(0), "on duty");
        vm.prank(signerOf(0));
        check(dep.isExecutor(), "an executor");
    }

    function test_an_arrangement_is_repeated_once_its_hash_is_out_of_reach() public {
        ARB_SYS.roll(HEIGHT + 4 + 257);
        (bool ok, bytes memory reason) = address(dep).call(abi.encodeCall(dep.beginEpoch, ("")));
        check(!ok && bytes4(reason) == bytes4(keccak256("DittoEntryPoint_WrongHeader(uint256)")), "refused");
        dep.arrangeExecutors();
    }
}
