// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IEntryPoint, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {MessageHashUtils} from "@openzeppelin/contracts/utils/cryptography/MessageHashUtils.sol";
import "./Network.sol";

interface IDittoAccount is IExecute {
    function initialize(address owner, address module, Session[] calldata sessions) external;
    function setOwner(address owner) external;
    function signer() external view returns (address);
    function revokeAllSessions(address module) external;
}

/// An owner with code: it accepts one key's signatures, and forwards calls.
contract Treasury {
    address private immutable _signer;

    constructor(address signer) {
        _signer = signer;
    }

    function isValidSignature(bytes32 hash, bytes calldata signature) external view returns (bytes4) {
        (bytes32 r, bytes32 s, uint8 v) = abi.decode(signature, (bytes32, bytes32, uint8));
        return ecrecover(hash, v, r, s) == _signer ? this.isValidSignature.selector : bytes4(0);
    }

    function pass(address to, bytes calldata data) external {
        (bool ok,) = to.call(data);
        require(ok, "refused");
    }
}

/// The rights of a DittoAccount's owner, whether a key or a contract.
contract AccountTest is Network {
    uint256 constant SAFE_KEY = 0x5afe;
    address constant STRANGER = address(0x57a6);
    IDittoAccount account;
    address owner;

    function setUp() public {
        deployNetwork(1);
        addAccounts(1);
        account = IDittoAccount(accounts[0]);
        owner = vm.addr(OWNER_KEY);
    }

    function countCall() internal view returns (bytes memory) {
        return abi.encodePacked(address(counter), uint256(0), abi.encodeCall(ICounter.record, (7)));
    }

    /// Executes an operation that needs the owner's signature; returns whether that was accepted.
    function accepted(bytes memory signature, PackedUserOperation memory op) internal returns (bool) {
        op.signature = signature;
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = op;
        vm.prank(AGGREGATOR);
        try IEntryPoint(ENTRY_POINT).handleOps(ops, AGGREGATOR) {
            return true;
        } catch {
            return false;
        }
    }

    function ownersOperation() internal view returns (PackedUserOperation memory op) {
        op = operationTo(address(account), 1, address(counter), abi.encodeCall(ICounter.record, (7)));
        op.nonce = IEntryPointNonces(ENTRY_POINT).getNonce(address(account), 0);
    }

    function signed(uint256 key, bytes32 hash) internal pure returns (bytes memory) {
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(key, hash);
        return abi.encodePacked(r, s, v);
    }

    function test_ownerStopsEverythingWithAPlainTransaction() public {
        eq(module.sessionKeysOf(address(account)).length, 1, "a session is open");
        vm.prank(owner);
        account.revokeAllSessions(address(module));
        eq(module.sessionKeysOf(address(account)).length, 0, "none is left");
    }

    function test_onlyTheOwnerCallsTheAccount() public {
        vm.prank(owner);
        account.execute(bytes32(0), countCall());
        eq(counter.total(), 1, "the account called");
        address[3] memory others = [STRANGER, address(module), address(hook)];
        for (uint256 i = 0; i < others.length; ++i) {
            vm.startPrank(others[i]);
            (bool ran,) = address(account).call(abi.encodeCall(IExecute.execute, (bytes32(0), countCall())));
            (bool owned,) = address(account).call(abi.encodeCall(account.setOwner, (others[i])));
            (bool stopped,) = address(account).call(abi.encodeCall(account.revokeAllSessions, (address(module))));
            vm.stopPrank();
            check(!ran && !owned && !stopped, "refused");
        }
        vm.prank(owner);
        account.setOwner(STRANGER);
        vm.prank(owner);
        (bool again,) = address(account).call(abi.encodeCall(IExecute.execute, (bytes32(0), countCall())));
        check(!again, "a former owner is a stranger");
    }

    function test_walletsMayAddTheirPrefix() public {
        PackedUserOperation memory op = ownersOperation();
        bytes32 hash = hashOf(op);
        check(!accepted(signed(SAFE_KEY, hash), op), "another key");
        check(accepted(signed(OWNER_KEY, hash), op), "the plain hash");
        op = ownersOperation();
        check(accepted(signed(OWNER_KEY, MessageHashUtils.toEthSignedMessageHash(hashOf(op))), op), "with the prefix");
        eq(counter.total(), 2, "both ran");
    }

    function test_aContractCanBeTheOwner() public {
        Treasury treasury = new Treasury(vm.addr(SAFE_KEY));
        vm.prank(owner);
        account.setOwner(address(treasury));
        PackedUserOperation memory op = ownersOperation();
        bytes32 hash = hashOf(op);
        check(!accepted(signed(OWNER_KEY, hash), op), "the former owner");
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(OWNER_KEY, hash);
        check(!accepted(abi.encode(r, s, v), op), "a signature that the contract refuses");
        (v, r, s) = vm.sign(SAFE_KEY, hash);
        check(accepted(abi.encode(r, s, v), op), "one that it accepts");
        treasury.pass(address(account), abi.encodeCall(IExecute.execute, (bytes32(0), countCall())));
        eq(counter.total(), 2, "by signature, and by a call");
    }

    function test_only_a_delegating_wallet_can_initialize_itself() public {
        address wallet = vm.addr(0x7702);
        vm.etch(wallet, abi.encodePacked(hex"ef0100", vm.deployCode("DittoAccount.sol:DittoAccount", abi.encode(ENTRY_POINT))));
        vm.prank(STRANGER);
        vm.expectRevert(abi.encodeWithSignature("AccountUnauthorized(address)", STRANGER));
        IDittoAccount(wallet).initialize(STRANGER, address(module), new Session[](0));
        vm.prank(wallet);
        IDittoAccount(wallet).initialize(wallet, address(module), new Session[](0));
        eq(IDittoAccount(wallet).signer(), wallet, "its own owner");
    }
}
