// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

interface IArbSys {
    function arbBlockNumber() external view returns (uint256);
    function arbBlockHash(uint256 number) external view returns (bytes32);
}

/// @title The numbers and hashes of this chain's blocks, as its nodes report them.
/// @notice On Arbitrum, `block.number` is Ethereum's and `blockhash` is pseudo-random.
library OwnBlocks {
    IArbSys private constant ARB_SYS = IArbSys(address(0x64));

    /// By id, because looking for the precompile would cost 2,600 gas on every other chain.
    function isArbitrum() internal view returns (bool) {
        return block.chainid == 42_161 || block.chainid == 42_170 || block.chainid == 421_614;
    }

    function number() internal view returns (uint256) {
        return isArbitrum() ? ARB_SYS.arbBlockNumber() : block.number;
    }

    /// Zero unless the block is one of the last 256.
    function hashOf(uint256 height) internal view returns (bytes32) {
        if (!isArbitrum()) return blockhash(height);
        uint256 current = number();
        return height < current && current - height <= 256 ? ARB_SYS.arbBlockHash(height) : bytes32(0);
    }
}
