// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Epoch, IDittoEntryPoint, Workflow} from "../../src/interfaces/IDittoEntryPoint.sol";
import {ExecutionTerms, IProtocolFees} from "../../src/interfaces/IProtocolFees.sol";
import {SignatureWithSaltAndExpiry} from "../../src/interfaces/IRestaking.sol";
import {Manner, TestVault} from "./Vaults.sol";
import "../Vm.sol";

/// Stands in for EigenLayer: shares as a test sets them, and a directory that records its callers.
contract TestRestaking {
    mapping(address operator => mapping(address strategy => uint256)) public shares;
    mapping(address avs => mapping(address operator => bool)) public registered;
    string public uri;

    function setShares(address operator, address strategy, uint256 amount) external {
        shares[operator][strategy] = amount;
    }

    function getOperatorShares(address operator, address[] calldata strategies)
        external
        view
        returns (uint256[] memory all)
    {
        all = new uint256[](strategies.length);
        for (uint256 i = 0; i < strategies.length; ++i) {
            all[i] = shares[operator][strategies[i]];
        }
    }

    function registerOperatorToAVS(address operator, SignatureWithSaltAndExpiry calldata) external {
        registered[msg.sender][operator] = true;
    }

    function deregisterOperatorFromAVS(address operator) external {
        registered[msg.sender][operator] = false;
    }

    function updateAVSMetadataURI(string calldata uri_) external {
        uri = uri_;
    }

    function calculateOperatorAVSRegistrationDigestHash(address operator, address avs, bytes32 salt, uint256 expiry)
        external
        pure
        returns (bytes32)
    {
        return keccak256(abi.encode(operator, avs, salt, expiry));
    }
}

/// An entry point with its fees, a source of stake, and functions that take it through epochs.
abstract contract Setting {
    uint256 constant SLOT = 10;
    uint256 constant EPOCH = 100;
    uint256 constant GWEI = 1e9;
    address constant STRATEGY = address(0x57a7);
    /// 100,000 gas at the chain's target price of 1 gwei.
    uint96 constant REWARD = 1e14;

    IDittoEntryPoint dep;
    IProtocolFees fees;
    TestRestaking restaking;

    function deployEntryPoint() internal {
        vm.roll(1_000);
        restaking = new TestRestaking();
        ExecutionTerms memory terms = ExecutionTerms(REWARD, 80_000, 500, 8_000, uint64(2 * GWEI));
        ExecutionTerms memory most = ExecutionTerms(10 * REWARD, 200_000, 10_000, 9_000, uint64(100 * GWEI));
        fees = IProtocolFees(vm.deployCode("ProtocolFees.sol:ProtocolFees", abi.encode(address(this), terms, most)));
        dep = IDittoEntryPoint(
            vm.deployCode("DittoEntryPoint.sol:DittoEntryPoint", abi.encode(address(this), restaking))
        );
        dep.initialize(address(this), address(fees));
        address[] memory strategies = new address[](1);
        strategies[0] = STRATEGY;
        dep.startParamsInit(SLOT, EPOCH, strategies, address(restaking), address(0));
    }

    function signerOf(uint256 i) internal pure returns (address) {
        return address(uint160(0x51600 + i));
    }

    function operatorOf(uint256 i) internal pure returns (address) {
        return address(uint160(0x0b000 + i));
    }

    /// Registers operator `i`, and activates its signer.
    function addExecutor(uint256 i, uint256 stake) internal {
        address operator = operatorOf(i);
        restaking.setShares(operator, STRATEGY, stake);
        vm.startPrank(operator);
        dep.registerOperatorToAVS(operator, SignatureWithSaltAndExpiry("", 0, 0));
        dep.setDelegatedSigner(signerOf(i));
        vm.stopPrank();
        vm.prank(signerOf(i));
        dep.activateExecutor();
    }

    /// A header as Ethereum's since the merge, with this randomness.
    function headerWith(bytes32 randomness, bytes1 difficulty) internal view returns (bytes memory) {
        bytes32 word = keccak256("any");
        bytes memory fields = abi.encodePacked(
            abi.encodePacked(hex"a0", word, hex"a0", word, hex"94", address(this)),
            abi.encodePacked(hex"a0", word, hex"a0", word, hex"a0", word),
            abi.encodePacked(hex"b90100", new bytes(256), difficulty),
            abi.encodePacked(
                hex"83", uint24(block.number), hex"8402255100", hex"82ffff", hex"8465000000", hex"85", "ditto"
            ),
            abi.encodePacked(hex"a0", randomness, hex"880000000000000000", hex"843b9aca00")
        );
        return abi.encodePacked(hex"f9", uint16(fields.length), fields);
    }

    /// Arranges the next epoch, and lets its seed's block pass.
    function arrange(bytes32 randomness) internal returns (bytes memory header) {
        dep.arrangeExecutors();
        uint256 seedBlock = dep.nextEpoch().seedBlock;
        header = headerWith(randomness, 0x80);
        vm.roll(seedBlock + 1);
        vm.setBlockhash(seedBlock, keccak256(header));
    }

    /// Waits for the epoch's end, and begins the next one.
    function nextEpoch(bytes32 randomness) internal {
        Epoch memory epoch = dep.currentEpoch();
        if (block.number < epoch.startBlock + epoch.epochSize) vm.roll(epoch.startBlock + epoch.epochSize);
        dep.beginEpoch(arrange(randomness));
        vm.roll(dep.nextEpoch().startBlock);
    }

    function only(address vault) internal pure returns (Workflow[] memory workflows) {
        workflows = new Workflow[](1);
        workflows[0] = Workflow(vault, 0);
    }
}
