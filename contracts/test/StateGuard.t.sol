// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Sessions.sol";

/// The guard as a batch uses it: created through the CREATE2 proxy.
contract StateGuardTest is Sessions {
    address constant PROXY = 0x4e59b44847b379578588920cA78FbF26c0B4956C;

    struct Expectation {
        address target;
        bytes data;
        bytes32 answer;
    }

    /// Passes once here, because forge reports a destroyed account's nonce until the end of a test.
    function setUp() public {
        deploySessions();
        check(passes(sessionIs(abi.encode(unbounded()))), "passes");
    }

    function guardOf(address target, bytes memory data, bytes memory answer) internal view returns (bytes memory) {
        Expectation[] memory expectations = new Expectation[](2);
        expectations[0] = Expectation(address(module), abi.encodeCall(module.hook, ()), keccak256(abi.encode(hook)));
        expectations[1] = Expectation(target, data, keccak256(answer));
        return bytes.concat(vm.getCode("StateGuard.sol:StateGuard"), abi.encode(expectations));
    }

    function sessionIs(bytes memory answer) internal view returns (bytes memory) {
        return guardOf(address(module), abi.encodeCall(module.sessionOf, (account, SESSION_KEY)), answer);
    }

    function addressOf(bytes memory code) internal pure returns (address) {
        return address(uint160(uint256(keccak256(abi.encodePacked(hex"ff", PROXY, bytes32(0), keccak256(code))))));
    }

    function passes(bytes memory code) internal returns (bool ok) {
        (ok,) = PROXY.call{gas: 1_000_000}(bytes.concat(bytes32(0), code));
    }

    function revoke() internal {
        vm.prank(account);
        module.revokeSession(SESSION_KEY);
    }

    function test_it_passes_twice_and_leaves_no_account() public {
        bytes memory guard = sessionIs(abi.encode(unbounded()));
        check(addressOf(guard).code.length == 0 && vm.getNonce(addressOf(guard)) == 0, "no account after setUp");
        check(passes(guard) && passes(guard), "passes again");
    }

    function test_ether_at_its_address_does_not_block_it() public {
        bytes memory guard = sessionIs(abi.encode(unbounded()));
        vm.deal(addressOf(guard), 1);
        check(passes(guard) && passes(guard), "passes");
    }

    function test_it_reverts_when_stale() public {
        bytes memory guard = sessionIs(abi.encode(unbounded()));
        check(passes(guard), "fresh");
        vm.prank(account);
        module.restrictSession(SESSION_KEY, 1, 0);
        check(!passes(guard), "changed");
        revoke();
        check(!passes(guard), "revoked");
    }

    function test_it_can_expect_an_error() public {
        bytes memory guard = sessionIs("");
        check(!passes(guard), "the session exists");
        revoke();
        check(passes(guard), "the session is unknown");
    }

    function test_a_call_that_runs_out_of_gas_is_not_an_error() public {
        vm.etch(FRIEND, hex"5b5f56"); // an endless loop
        check(!passes(guardOf(FRIEND, "", "")), "passes");
    }
}
