// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Initializable} from "@openzeppelin/contracts/proxy/utils/Initializable.sol";
import {Account} from "@openzeppelin/contracts/account/Account.sol";
import {AccountERC7579} from "@openzeppelin/contracts/account/extensions/draft-AccountERC7579.sol";
import {IEntryPoint, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {IERC7579Validator, MODULE_TYPE_VALIDATOR} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {ERC721Holder} from "@openzeppelin/contracts/token/ERC721/utils/ERC721Holder.sol";
import {ERC1155Holder} from "@openzeppelin/contracts/token/ERC1155/utils/ERC1155Holder.sol";
import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {MessageHashUtils} from "@openzeppelin/contracts/utils/cryptography/MessageHashUtils.sol";
import {SignatureChecker} from "@openzeppelin/contracts/utils/cryptography/SignatureChecker.sol";
import {SignerECDSA} from "@openzeppelin/contracts/utils/cryptography/signers/SignerECDSA.sol";
import {IDittoValidatorModule, Session} from "../interfaces/IDittoValidatorModule.sol";

/// @title OpenZeppelin's AccountERC7579 on EntryPoint v0.7, with an owner and the Ditto module installed.
/// @notice The owner is a key or a contract, such as a wallet of several signers. It can call the account's functions
///         directly, and so stop everything with any wallet and without a bundler. Or it signs operations.
///
///         The nonce selects the validator: userOp.nonce = <validator module, 20 bytes> ‖ <lane, 4 bytes> ‖
///         <sequence, 8 bytes>. If the 20 bytes are not an installed module (for example 0), the account requires
///         the owner's signature over the userOpHash: 65 bytes r ‖ s ‖ v, with or without the EIP-191 prefix that
///         wallets add; or what the contract accepts (ERC-1271).
/// @dev Used through minimal proxies (DittoAccountFactory), and as the delegate of plain wallets (EIP-7702).
contract DittoAccount is AccountERC7579, SignerECDSA, Initializable, ERC721Holder, ERC1155Holder {
    IEntryPoint private immutable _entryPoint;

    event OwnerChanged(address indexed owner);

    error OwnerZero();

    constructor(IEntryPoint entryPoint_) SignerECDSA(address(0)) {
        _entryPoint = entryPoint_;
        _disableInitializers();
    }

    /// @param owner signs the account's own operations
    /// @param module the DittoValidatorModule
    /// @param sessions the sessions enabled from the start
    function initialize(address owner, address module, Session[] calldata sessions) external initializer {
        // The factory initializes a proxy as it creates it. A wallet that delegates here (EIP-7702) must do so itself.
        require(msg.sender == address(this) || bytes3(address(this).code) != 0xef0100, AccountUnauthorized(msg.sender));
        _setSigner(owner);
        _installModule(MODULE_TYPE_VALIDATOR, module, abi.encode(sessions));
    }

    /// @notice Changes the owner. Only the owner and the account itself may call it: that can replace a leaked key.
    ///         No session can, because sessions cannot call the account.
    function setOwner(address owner) external onlyEntryPointOrSelf {
        require(owner != address(0), OwnerZero());
        _setSigner(owner);
        emit OwnerChanged(owner);
    }

    /// @notice Ends all sessions of a Ditto module. A shorter way than `execute`, for forms of block explorers.
    function revokeAllSessions(address module) external onlyEntryPointOrSelf {
        IDittoValidatorModule(module).revokeAllSessions();
    }

    /// @notice A wallet that delegates here keeps its key's signatures: Permit2 and others ask addresses with code by
    ///         ERC-1271. Nobody has the key of a proxy's address.
    function isValidSignature(bytes32 hash, bytes calldata signature) public view override returns (bytes4) {
        (uint8 v, bytes32 r, bytes32 s) = ECDSA.parseCalldata(signature);
        (address key,,) = ECDSA.tryRecover(hash, v, r, s);
        return key == address(this) ? this.isValidSignature.selector : super.isValidSignature(hash, signature);
    }

    function entryPoint() public view override returns (IEntryPoint) {
        return _entryPoint;
    }

    function accountId() public pure override returns (string memory) {
        return "ditto.account.1.1.0";
    }

    /// @dev The owner may do everything that the account's operations can do. The EntryPoint is checked first, which
    ///      saves every operation a storage read.
    function _checkEntryPointOrSelf() internal view override {
        if (msg.sender != address(_entryPoint) && msg.sender != signer()) super._checkEntryPointOrSelf();
    }

    /// @dev As in AccountERC7579, but copies the operation to its validator instead of encoding it again. The EntryPoint
    ///      is the only caller, and the operation is the end of its calldata.
    function _validateUserOp(PackedUserOperation calldata userOp, bytes32 userOpHash, bytes calldata signature)
        internal
        override
        returns (uint256 validationData)
    {
        address module = _extractUserOpValidator(userOp);
        if (!isModuleInstalled(MODULE_TYPE_VALIDATOR, module, signature)) {
            return Account._validateUserOp(userOp, userOpHash, signature);
        }
        bytes4 selector = IERC7579Validator.validateUserOp.selector;
        assembly ("memory-safe") {
            let buffer := mload(0x40)
            let size := sub(calldatasize(), userOp)
            mstore(buffer, selector)
            mstore(add(buffer, 0x04), 0x40)
            mstore(add(buffer, 0x24), userOpHash)
            calldatacopy(add(buffer, 0x44), userOp, size)
            let ok := call(gas(), module, 0, buffer, add(size, 0x44), 0, 0x20)
            if or(iszero(ok), lt(returndatasize(), 0x20)) {
                returndatacopy(buffer, 0, returndatasize())
                revert(buffer, returndatasize())
            }
            validationData := mload(0)
        }
    }

    /// @dev Checks the owner's signature when the nonce names no validator module. Keys come first, because a key's
    ///      address can have code, too (EIP-7702).
    function _rawSignatureValidation(bytes32 hash, bytes calldata signature)
        internal
        view
        override(AccountERC7579, SignerECDSA)
        returns (bool)
    {
        return SignerECDSA._rawSignatureValidation(hash, signature)
            || SignerECDSA._rawSignatureValidation(MessageHashUtils.toEthSignedMessageHash(hash), signature)
            || SignatureChecker.isValidERC1271SignatureNow(signer(), hash, signature);
    }
}
