// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Account} from "@openzeppelin/contracts/account/Account.sol";
import {IEntryPoint, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

/// The owner's validator in a Kernel or Nexus, with their getters: modulekit has the accounts, but not their validators.
contract OwnerValidator {
    mapping(address => address) public ecdsaValidatorStorage;

    function smartAccountOwners(address account) external view returns (address) {
        return ecdsaValidatorStorage[account];
    }

    function onInstall(bytes calldata owner) external {
        ecdsaValidatorStorage[msg.sender] = address(bytes20(owner));
    }

    function isModuleType(uint256 kind) external pure returns (bool) {
        return kind == 1 || kind == 4;
    }

    function validateUserOp(PackedUserOperation calldata op, bytes32 hash) external view returns (uint256) {
        bytes32 prefixed = keccak256(abi.encodePacked("\x19Ethereum Signed Message:\n32", hash));
        return signs(hash, op.signature) || signs(prefixed, op.signature) ? 0 : 1;
    }

    /// A Kernel asks this before it obeys a direct call.
    function preCheck(address sender, uint256, bytes calldata) external view returns (bytes memory) {
        require(sender == ecdsaValidatorStorage[msg.sender]);
        return "";
    }

    function postCheck(bytes calldata) external {}

    function signs(bytes32 hash, bytes calldata signature) private view returns (bool) {
        (bytes32 r, bytes32 s) = abi.decode(signature, (bytes32, bytes32));
        return ecrecover(hash, uint8(signature[64]), r, s) == ecdsaValidatorStorage[msg.sender];
    }
}

/// OpenZeppelin's account with its default EntryPoint.
contract DefaultAccount is Account {
    function _rawSignatureValidation(bytes32, bytes calldata) internal pure override returns (bool) {}
}

contract AccountOnV8 is DefaultAccount {
    function entryPoint() public pure override returns (IEntryPoint) {
        return IEntryPoint(0x4337084D9E255Ff0702461CF8895CE9E3b5Ff108);
    }
}

contract Dollar is ERC20("Dollar", "USD") {
    function decimals() public pure override returns (uint8) {
        return 6;
    }

    function mint(address to, uint256 amount) external {
        _mint(to, amount);
    }
}
