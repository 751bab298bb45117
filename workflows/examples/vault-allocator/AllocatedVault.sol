// SPDX-License-Identifier: MIT
pragma solidity ^0.8.27;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {IERC4626} from "@openzeppelin/contracts/interfaces/IERC4626.sol";
import {ERC20, IERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import {ERC4626} from "@openzeppelin/contracts/token/ERC20/extensions/ERC4626.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";

/// @title An ERC-4626 vault that invests in other ERC-4626 vaults, its markets. An example, and not audited.
/// @notice An allocator can move assets between the vault and its markets, but to nobody else.
contract AllocatedVault is ERC4626, Ownable {
    IERC4626[] public markets;
    mapping(IERC4626 market => bool) public isMarket;
    mapping(address account => bool) public isAllocator;

    error NotAllocator(address account);
    error InvalidMarket(address market);

    modifier onlyAllocator(IERC4626 market) {
        require(isAllocator[msg.sender], NotAllocator(msg.sender));
        require(isMarket[market], InvalidMarket(address(market)));
        _;
    }

    constructor(IERC20 asset_, IERC4626[] memory markets_, address owner_)
        ERC20("Allocated vault", "VAULT")
        ERC4626(asset_)
        Ownable(owner_)
    {
        for (uint256 i = 0; i < markets_.length; ++i) {
            IERC4626 market = markets_[i];
            require(!isMarket[market] && market.asset() == address(asset_), InvalidMarket(address(market)));
            isMarket[market] = true;
        }
        markets = markets_;
    }

    /// @param account the smart account that runs the workflow
    function setIsAllocator(address account, bool allowed) external onlyOwner {
        isAllocator[account] = allowed;
    }

    function allocate(IERC4626 market, uint256 assets) external onlyAllocator(market) {
        SafeERC20.forceApprove(IERC20(asset()), address(market), assets);
        market.deposit(assets, address(this));
    }

    function deallocate(IERC4626 market, uint256 assets) external onlyAllocator(market) {
        market.withdraw(assets, address(this), address(this));
    }

    function totalAssets() public view override returns (uint256 assets) {
        assets = super.totalAssets();
        for (uint256 i = 0; i < markets.length; ++i) {
            assets += markets[i].convertToAssets(markets[i].balanceOf(address(this)));
        }
    }

    /// @dev Takes what the idle assets do not cover from the markets, in their order.
    function _withdraw(address caller, address receiver, address owner_, uint256 assets, uint256 shares)
        internal
        override
    {
        for (uint256 i = 0; i < markets.length; ++i) {
            uint256 missing = Math.saturatingSub(assets, super.totalAssets());
            uint256 taken = Math.min(missing, markets[i].maxWithdraw(address(this)));
            if (taken > 0) markets[i].withdraw(taken, address(this), address(this));
        }
        super._withdraw(caller, receiver, owner_, assets, shares);
    }
}
