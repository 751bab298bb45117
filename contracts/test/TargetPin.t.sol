// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Network.sol";

/// Answers as EIP-2935's contract does: one storage read, for the last 8,191 blocks.
contract History {
    fallback() external payable {
        assembly {
            let height := calldataload(0)
            if iszero(eq(calldatasize(), 32)) { revert(0, 0) }
            if iszero(lt(height, number())) { revert(0, 0) }
            if gt(sub(number(), height), 8191) { revert(0, 0) }
            mstore(0, sload(mod(height, 8191)))
            return(0, 32)
        }
    }
}

/// A certificate is valid only on the chain that it was computed on.
contract TargetPinTest is Network {
    address constant HISTORY = 0x0000F90827F1C53a10cb7A02335B175320002935;
    uint40 constant HEIGHT = 0x01020306;
    bytes32 constant HASH = 0xaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa;
    /// The Rust code has the same vector.
    bytes32 constant PIN = 0x70696e310001020306aaaaaaaaaaaaaaaaaaaaaaaaaaaaaabbbbbbbbbbbbbbbb;

    function setUp() public {
        deployNetwork(4);
        addAccounts(1);
        vm.etch(HISTORY, "");
    }

    function pinOf(uint40 height, bytes32 hash) internal pure returns (bytes32) {
        return bytes32(abi.encodePacked("pin1", height, bytes15(hash), hex"bbbbbbbbbbbbbbbb"));
    }

    /// Puts a block with this hash at HEIGHT, `age` blocks ago.
    function mine(bytes32 hash, uint256 age) internal {
        vm.roll(HEIGHT + age);
        vm.setBlockhash(HEIGHT, hash);
    }

    function keepHistory(bytes32 hash) internal {
        vm.etch(HISTORY, type(History).runtimeCode);
        vm.store(HISTORY, bytes32(uint256(HEIGHT % 8191)), hash);
    }

    function pinned(bytes32 pins) internal view returns (Submission memory s) {
        s = submissionOf(recordOperations(1), approvals(1), firstOf(4));
        s.proposal.pins = pins;
        seal(s, firstOf(4));
    }

    function callOf(bytes32 pins) internal view returns (bytes memory) {
        Submission memory s = pinned(pins);
        return abi.encodeCall(center.submit, (s.proposal, s.performerSignature, s.batch, s.certificate));
    }

    /// @return used the call's gas, without its calldata
    function accepted(bytes32 pins) internal returns (uint256 used) {
        bytes memory data = callOf(pins);
        uint256 state = vm.snapshotState();
        vm.prank(AGGREGATOR, AGGREGATOR);
        (bool ok,) = address(center).call(data);
        used = vm.lastCallGas().gasTotalUsed;
        check(ok && recorded(0) == 1, "executed");
        for (uint256 i = 0; i < data.length; ++i) {
            used -= data[i] == 0 ? 4 : 16;
        }
        vm.revertToState(state);
    }

    function refused(bytes32 pins, uint256 height) internal {
        bytes memory data = callOf(pins);
        bytes memory expected = abi.encodeWithSelector(IAttestationCenter.PinNotOnChain.selector, height);
        vm.prank(AGGREGATOR, AGGREGATOR);
        (bool ok, bytes memory reason) = address(center).call(data);
        check(!ok && keccak256(reason) == keccak256(expected), "PinNotOnChain");
    }

    function test_the_vector() public {
        eq(pinOf(HEIGHT, HASH), PIN, "layout");
        mine(HASH, 1);
        accepted(PIN);
    }

    function test_a_replaced_block() public {
        mine(keccak256("another branch"), 8);
        refused(PIN, HEIGHT);
        keepHistory(keccak256("another branch"));
        refused(PIN, HEIGHT);
    }

    function test_the_first_15_bytes_of_the_hash_count() public {
        mine(HASH ^ bytes32(uint256(1) << 255), 1);
        refused(PIN, HEIGHT);
        mine(HASH ^ bytes32(uint256(1) << 136), 1);
        refused(PIN, HEIGHT);
        mine(HASH ^ bytes32(uint256(1) << 135), 1);
        accepted(PIN);
    }

    function test_the_whole_number_counts() public {
        mine(HASH, 2);
        refused(pinOf(HEIGHT + 1, HASH), HEIGHT + 1);
        refused(pinOf(HEIGHT + (1 << 32), HASH), HEIGHT + (1 << 32));
    }

    function test_a_block_that_is_too_new() public {
        for (uint256 ahead = 0; ahead < 2; ++ahead) {
            vm.roll(HEIGHT - ahead);
            vm.etch(HISTORY, "");
            refused(PIN, HEIGHT);
            keepHistory(HASH);
            refused(PIN, HEIGHT);
        }
    }

    function test_without_history_a_pin_lasts_256_blocks() public {
        mine(HASH, 256);
        accepted(PIN);
        mine(HASH, 257);
        refused(PIN, HEIGHT);
    }

    function test_with_history_a_pin_lasts_8191_blocks() public {
        mine(HASH, 257);
        keepHistory(keccak256("another branch"));
        refused(PIN, HEIGHT);
        keepHistory(HASH);
        accepted(PIN);
        vm.roll(HEIGHT + 8191);
        accepted(PIN);
        vm.roll(HEIGHT + 8192);
        refused(PIN, HEIGHT);
    }

    function test_only_a_successful_answer_of_one_word_counts() public {
        mine(HASH, 257);
        // PUSH32 hash, MSTORE at 0, and then REVERT of 32 bytes, RETURN of 31, and RETURN of 32.
        bytes memory store = abi.encodePacked(hex"7f", HASH, hex"5f52");
        vm.etch(HISTORY, bytes.concat(store, hex"60205ffd"));
        refused(PIN, HEIGHT);
        vm.etch(HISTORY, bytes.concat(store, hex"601f5ff3"));
        refused(PIN, HEIGHT);
        vm.etch(HISTORY, bytes.concat(store, hex"60205ff3"));
        accepted(PIN);
    }

    function test_a_submitter_cannot_drop_the_pin() public {
        mine(keccak256("another branch"), 1);
        Submission memory s = pinned(PIN);
        s.proposal.pins = keccak256("pins");
        s.performerSignature = ecdsa(operators[0].signerKey, center.proposalDigest(s.proposal));
        submitReverts(s, IOBLS.SignatureInvalid.selector);
    }

    function test_gas_of_the_check() public {
        mine(HASH, 1);
        uint256 none = accepted(keccak256("pins"));
        uint256 recent = accepted(PIN);
        mine(HASH, 257);
        keepHistory(HASH);
        uint256 old = accepted(PIN);
        (uint256 byOpcode, uint256 byHistory) = (recent - none, old - none);
        print(string.concat("pin by BLOCKHASH: ", vm.toString(byOpcode), ", by EIP-2935: ", vm.toString(byHistory)));
        check(byOpcode <= 5_000 && byHistory <= 5_000, "above the budget");
    }
}
