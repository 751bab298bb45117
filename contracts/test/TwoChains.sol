// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IMessageHandler, Message} from "../src/stake/IMessageHandler.sol";
import {ISlasher, Target} from "../src/stake/ISlasher.sol";
import {IStakePowers} from "../src/stake/IStakePowers.sol";
import "./Challenging.sol";
import "./Restaking.sol";

/// A target chain and L1 in one EVM, with six equal operators on both. This contract is both chains' governance.
abstract contract TwoChains is ChallengedNetwork, Restaking {
    uint256 constant SIZE = 6;
    uint256 constant STAKE = 100 ether;

    ISlasher slasher;
    IStakePowers stakePowers;

    function deployTwoChains() internal {
        deployChallenged(SIZE);
        deployRestaking(openTerms());
        slasher = ISlasher(newSlasher());
        avs.proposeSlasher(address(slasher));
        for (uint256 i = 0; i < SIZE; ++i) {
            bytes memory key = keyOf(i);
            bytes32[4] memory possession = Signing.possession(operators[i].secret, keys.possessionMessage(onL1(i), key));
            vm.startPrank(onL1(i));
            keys.register(key, possession, operators[i].signer);
            delegation.registerAsOperator(address(0), 0, "");
            vm.stopPrank();
            setShares(onL1(i), ether_, STAKE);
            allocate(onL1(i), ether_, WHOLE);
            join(onL1(i));
        }
        stakePowers = IStakePowers(vm.deployCode("StakePowers.sol:StakePowers", abi.encode(keys, avs)));
        keys.setPowerSource(address(stakePowers));
        stakePowers.sync();
    }

    function newSlasher() internal virtual returns (address);

    function slasherWith(uint64 penaltyCap) internal returns (address) {
        Target[] memory targets = new Target[](1);
        targets[0] = Target(uint64(block.chainid), address(center), GENESIS, SLOT_SECONDS);
        return deployArtifact("Slasher.sol:Slasher", abi.encode(avs, keys, targets, WAD, penaltyCap));
    }

    function onL1(uint256 operator) internal pure returns (address) {
        return address(uint160(0x110000 + operator));
    }

    function keyOf(uint256 operator) internal view returns (bytes memory) {
        return Signing.publicKey(operators[operator].secret);
    }

    function stakeOf(uint256 operator) internal view returns (uint256) {
        return sharesOf(onL1(operator), ether_);
    }

    function elapse(uint256 seconds_) internal {
        pass(seconds_);
        vm.roll(block.number + seconds_ / 12);
    }

    function votesCall(uint256 accused, SignedVote memory first, SignedVote memory second)
        internal
        view
        returns (bytes memory)
    {
        return abi.encodeCall(ISlasher.slashVotes, (address(center), keyOf(accused), first, second));
    }

    /// Two conflicting votes of `signer`, as a proof against `accused`.
    function twoVotes(uint256 signer, uint256 accused, uint64 slot) internal view returns (bytes memory) {
        return votesCall(accused, approve(signer, proposalIn(slot, 1), 7, 1), approve(signer, proposalIn(slot, 2), 7, 2));
    }

    /// A message that slashes, signed by those of the operators `from .. to` that are in L1's newest set.
    function penalty(uint256 from, uint256 to, uint256 accused, uint256 wad) internal view returns (bytes memory) {
        bytes memory data = penaltyCall(onL1(accused), wad, vm.toString(block.timestamp));
        Message memory message = Message(keccak256(data), address(avs), data);
        Member[] memory members = keys.membersOf(keys.currentSetId());
        Certificate memory certificate;
        certificate.signers = new bytes(1);
        uint256 secret;
        for (uint256 i = 0; i < members.length; ++i) {
            uint256 operator = uint160(members[i].controller) - uint160(onL1(0));
            if (operator < from || operator >= to) continue;
            certificate.signers[0] |= bytes1(uint8(1 << i));
            secret = addmod(secret, operators[operator].secret, Signing.R);
        }
        certificate.signature = Signing.vote(secret, slasher.messageDigest(message));
        return abi.encodeCall(IMessageHandler.deliver, (message, keys.currentSetId(), certificate));
    }

    /// Makes a call that may revert. Returns the error's selector, or 0 for a success.
    function attempt(address to, bytes memory data) internal returns (bytes4) {
        (bool ok, bytes memory reason) = to.call(data);
        return ok ? bytes4(0) : reason.length == 0 ? bytes4(0xffffffff) : bytes4(reason);
    }
}
