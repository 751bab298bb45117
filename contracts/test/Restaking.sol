// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IOBLS} from "../src/interfaces/IOBLS.sol";
import {SignatureWithSaltAndExpiry} from "../src/interfaces/IRestaking.sol";
import {OperatorSet} from "../src/stake/EigenLayer.sol";
import {IAvsGovernance, Stake, Standing, Terms} from "../src/stake/IAvsGovernance.sol";
import {Artifacts} from "./Artifacts.sol";
import {Signing} from "./Signing.sol";
import "./Vm.sol";

struct RegisterParams {
    address avs;
    uint32[] operatorSetIds;
    bytes data;
}

struct DeregisterParams {
    address operator;
    address avs;
    uint32[] operatorSetIds;
}

struct AllocateParams {
    OperatorSet operatorSet;
    address[] strategies;
    uint64[] newMagnitudes;
}

/// The EigenLayer functions that operators call, by their own signatures.
interface IEigenLayer {
    function registerAsOperator(address approver, uint32 allocationDelay, string calldata uri) external;
    function modifyAllocations(address operator, AllocateParams[] calldata params) external;
    function registerForOperatorSets(address operator, RegisterParams calldata params) external;
    function deregisterFromOperatorSets(DeregisterParams calldata params) external;
    function getMinimumSlashableStake(
        OperatorSet calldata operatorSet,
        address[] calldata operators,
        address[] calldata strategies,
        uint32 futureBlock
    ) external view returns (uint256[][] memory);
    function getOperatorsShares(address[] calldata operators, address[] calldata strategies)
        external
        view
        returns (uint256[][] memory);
    function calculateOperatorAVSRegistrationDigestHash(address operator, address avs, bytes32 salt, uint256 expiry)
        external
        view
        returns (bytes32);
}

/// Functions that only the devnet's stand-ins have.
interface IDevnetStake {
    function setAllocationManager(address allocations) external;
    function setShares(address operator, address strategy, uint256 shares) external;
    function setRate(uint256 rate) external;
}

/// L1 with stand-ins for EigenLayer, two strategies (a token of 18 decimals, and one of 6), and the AVS. This contract
/// is governance. Contracts are deployed from their artifacts, so tests compile against interfaces only.
abstract contract Restaking is Artifacts {
    // EigenLayer's delays on Ethereum, in blocks: 14 days, for which stake can still be slashed, and 17.5.
    uint32 constant LEAVING = 100_800;
    uint32 constant SLASHER_WAITS = 126_000;
    uint88 constant GWEI = 1e9; // the power of a whole ether's worth
    uint64 constant WHOLE = 1e18;

    IEigenLayer delegation;
    IEigenLayer allocations;
    address directory;
    IOBLS keys;
    IAvsGovernance avs;
    address ether_;
    address dollars;

    function deployRestaking(Terms memory terms) internal {
        vm.roll(1_000);
        delegation = IEigenLayer(
            vm.deployCode("DevnetDelegationManager.sol:DevnetDelegationManager", abi.encode(LEAVING))
        );
        allocations = IEigenLayer(
            vm.deployCode(
                "DevnetAllocationManager.sol:DevnetAllocationManager", abi.encode(delegation, LEAVING, SLASHER_WAITS)
            )
        );
        IDevnetStake(address(delegation)).setAllocationManager(address(allocations));
        directory = vm.deployCode("DevnetAVSDirectory.sol:DevnetAVSDirectory", abi.encode(delegation));
        keys = IOBLS(deployArtifact("OBLS.sol:OBLS", abi.encode(address(this), 600)));
        avs = IAvsGovernance(
            deployArtifact(
                "AvsGovernance.sol:AvsGovernance",
                abi.encode(this, allocations, delegation, directory, keys, "ipfs://ditto", address(0), terms, slashCap())
            )
        );
        ether_ = strategyOf(18);
        dollars = strategyOf(6);
        avs.setWeight(ether_, GWEI);
        avs.setWeight(dollars, GWEI / 4_000);
    }

    function slashCap() internal pure virtual returns (uint64) {
        return WHOLE;
    }

    /// Slashes for a fault at this time. The caller must be the slasher.
    function slash(address operator, uint256 wad, string memory evidence) internal {
        avs.slashProven(operator, uint64(block.timestamp), uint64(wad), evidence, address(0));
    }

    /// The data of a message that asks for a penalty, as nodes encode it.
    function penaltyCall(address operator, uint256 wad, string memory evidence) internal pure returns (bytes memory) {
        return abi.encodeWithSignature("slash(address,uint256,string)", operator, wad, evidence);
    }

    function strategyOf(uint8 decimals) internal returns (address) {
        address token = address(new Coin(decimals));
        return vm.deployCode("DevnetStrategy.sol:DevnetStrategy", abi.encode(token));
    }

    function retire(address strategy) internal {
        avs.setWeight(strategy, 0);
        vm.roll(block.number + LEAVING);
        avs.removeStrategy(strategy);
    }

    function openTerms() internal pure returns (Terms memory) {
        return Terms(GWEI, 1_000 * GWEI, 64, 5_000, true);
    }

    // ---------------------------------------------------------------- operators

    /// Registers a key for this address with OBLS on L1.
    function takeKey(address operator) internal returns (bytes32 keyHash) {
        uint256 secret = uint256(keccak256(abi.encode(operator))) % Signing.R;
        bytes memory key = Signing.publicKey(secret);
        bytes32[4] memory possession = Signing.possession(secret, keys.possessionMessage(operator, key));
        vm.prank(operator);
        keys.register(key, possession, address(uint160(uint256(keccak256(abi.encode("signer", operator))))));
        return keccak256(key);
    }

    /// An operator of EigenLayer with a key and some ether, all of it allocated to this network.
    function addOperator(address operator, uint256 shares) internal {
        takeKey(operator);
        vm.prank(operator);
        delegation.registerAsOperator(address(0), 0, "");
        setShares(operator, ether_, shares);
        allocate(operator, ether_, WHOLE);
    }

    function setShares(address operator, address strategy, uint256 shares) internal {
        IDevnetStake(address(delegation)).setShares(operator, strategy, shares);
    }

    function allocate(address operator, address strategy, uint64 magnitude) internal {
        AllocateParams[] memory params = new AllocateParams[](1);
        params[0] = AllocateParams(OperatorSet(address(avs), 0), only(strategy), new uint64[](1));
        params[0].newMagnitudes[0] = magnitude;
        vm.prank(operator);
        allocations.modifyAllocations(operator, params);
    }

    function join(address operator) internal {
        vm.prank(operator);
        allocations.registerForOperatorSets(operator, registration());
    }

    function registration() internal view returns (RegisterParams memory) {
        return RegisterParams(address(avs), new uint32[](1), "");
    }

    function joinReverts(address operator, bytes memory reason) internal {
        vm.prank(operator);
        vm.expectRevert(reason);
        allocations.registerForOperatorSets(operator, registration());
    }

    function leave(address operator) internal {
        vm.prank(operator);
        allocations.deregisterFromOperatorSets(DeregisterParams(operator, address(avs), new uint32[](1)));
    }

    function powerOf(address operator) internal view returns (uint256) {
        return avs.stakesOf(only(operator))[0].power;
    }

    function sharesOf(address operator, address strategy) internal view returns (uint256) {
        return delegation.getOperatorsShares(only(operator), only(strategy))[0][0];
    }

    function only(address one) internal pure returns (address[] memory list) {
        list = new address[](1);
        list[0] = one;
    }
}

/// Only the functions that are called on a strategy's token.
contract Coin {
    uint8 public immutable decimals;

    constructor(uint8 decimals_) {
        decimals = decimals_;
    }
}
