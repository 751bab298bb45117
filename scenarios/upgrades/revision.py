"""Serves the contracts of release 1.0.0-rc.3, and then moves an account with a daily budget to a successor.

The budget allows two payments. The first is paid before the move. The second reverts once after it, and the third must wait.
"""

import json
import time
import tomllib

from eth_abi.abi import decode, encode
from eth_utils.crypto import keccak

from scenarios.abi import from_hex, read, topic
from scenarios.chain import CHAIN_ID, Slots, address
from scenarios.deployment import Deployment
from scenarios.processes import Failure
from scenarios.upgrades.network import SLOT_SECONDS, UpgradedNetwork, current_bytecode, parser

PAYEE, INBOX = address(0x7700), address(0x7701)
PAYMENT = 100
DAY = 86_400
# The budget must not renew while the scenario runs.
LONGEST_SECONDS = 900
# From the announcement to the fork: the nodes' notice, and the time to send it.
NOTICE_SLOTS = 20
EXECUTED = topic("UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)")
WITH_FAULTS = ("DittoValidatorModule", "OBLS", "DittoEntryPoint")
WITH_FAULTS_ON_L1 = ("L1.AvsGovernance", "L1.OBLS", "L1.StakerPayments")


def require(holds: bool, what: str, found: object) -> None:
    if not holds:
        raise Failure(f"expected that {what}, but found: {found}")
    print(f"ok      {what}", flush=True)


def expect_faults(deployment: Deployment, contracts: tuple[str, ...]) -> None:
    """`check` succeeds, and refers to a successor for exactly these contracts."""
    findings = json.loads(deployment.manage("check", "--json"))["findings"]
    named = {finding["what"] for finding in findings if "a successor network has the fix" in json.dumps(finding)}
    require(named == set(contracts), f"`check` accepts {deployment.name}, with {len(contracts)} faults to fix", named)


def add_stake(net: UpgradedNetwork, deployment: Deployment) -> None:
    """Completes the file's optional tables with stand-ins for EigenLayer."""

    def create(contract: str, types: str, *arguments: object) -> str:
        return net.create(current_bytecode(contract), types, *arguments)

    delegation = create("DevnetDelegationManager", "uint32", 100_800)
    allocations = create("DevnetAllocationManager", "address,uint32,uint32", delegation, 100_800, 126_000)
    directory = create("DevnetAVSDirectory", "address", delegation)
    token = net.create_token()
    strategy = create("DevnetStrategy", "address", token)
    coordinator = create("DevnetRewardsCoordinator", "address,uint32,uint32,uint32", allocations, DAY, 70 * DAY, 168 * DAY)
    head, mark, optional = deployment.file.read_text().partition("\n##")
    optional = optional.replace("\n# ", "\n").replace("\nchain = 1\n", f"\nchain = {CHAIN_ID}\n")
    for value in (allocations, delegation, directory, strategy, coordinator, token, PAYEE):
        optional = optional.replace("0x…", value, 1)
    deployment.file.write_text(head + mark + optional)


def govern_stake(net: UpgradedNetwork) -> None:
    """An earlier network with stake keeps its file, even with a penalty above the default cap. Its successor needs a cap."""
    old = Deployment(net, "staked")
    with net.earlier_release():
        old.init("--preset", "anvil", "--name", old.name)
        add_stake(net, old)
        old.edit("slash_bps = 1000", "slash_bps = 5000")
        old.apply()
    steps = json.loads(old.manage("plan", "--json"))["steps"]
    require(steps == [], "the earlier release's file needs no change", steps)
    expect_faults(old, WITH_FAULTS + WITH_FAULTS_ON_L1)
    text = old.file.read_text()
    for pattern, replacement, refusal in (
        ("slash_bps = 5000", "slash_bps = 4000", "it cannot change"),
        ("(?m)^(?=slash_bps)", "max_slash_bps = 5000\n", "has no cap"),
        ("(?m)^(?=units_per_ether)", "protocol_fee = true\n", "cannot opt in"),
    ):
        old.edit(pattern, replacement)
        result = net.try_run("ditto-network", "plan", "--file", old.file, variables=old.variables)
        require(result.returncode != 0 and refusal in result.stderr, f"`{replacement.strip()}` is refused", result.stderr)
        old.file.write_text(text)
    successor = Deployment(net, "restaked")
    successor.init("--succeeds", old.center, "--name", successor.name)
    add_stake(net, successor)
    successor.apply()
    expect_faults(successor, ())
    cap = read(net.chain, successor.manage("address", "L1.AvsGovernance"), "slashCap() returns uint64")
    require(cap == 2 * 10**17, "the successor caps slashing", cap)


class Move:
    def __init__(self, net: UpgradedNetwork) -> None:
        self.net = net
        self.old = Deployment(net, "old")
        self.successor = Deployment(net, "next")

    def start(self, deployment: Deployment) -> None:
        """Starts this release's nodes. Later commands go to them."""
        deployment.give_power({deployment.add_operator(f"{deployment.name}.operator"): 100})
        deployment.add_aggregator()
        deployment.start_nodes()
        self.net.variables |= deployment.variables

    def serve_earlier_contracts(self) -> None:
        net, old = self.net, self.old
        with net.earlier_release():
            old.init("--preset", "anvil", "--name", old.name)
            # Without notice periods, the fork need not wait seven days.
            old.edit(r"settle_seconds = \d+", "settle_seconds = 0")
            old.apply()
        rules = tomllib.loads(old.file.read_text())["network"]
        slots = Slots(rules["genesis_seconds"], rules["slot_seconds"])
        net.chain.mine_every(1)
        fork = slots.now() + NOTICE_SLOTS
        old.edit("(?m)^(?=edition_2_from)", f"edition_8_from = {fork}\n")
        old.apply()
        self.start(old)
        expect_faults(old, WITH_FAULTS)
        net.pause(max(0, slots.start(fork + 2) - time.time()))
        net.open_account()
        budget = f'budget = {{ amount = "amount", per_run = {PAYMENT}, per_day = {2 * PAYMENT} }}'
        rule = f'call = "transfer(address to, uint256 amount)", {budget}'
        settings = f'{net.on_transfers_to(INBOX)}\npolicy.max_fees_per_day = "1 ether"'
        net.publish("rent", settings, f'() => [pay("{PAYEE}", {PAYMENT})]', rule=rule)
        net.mint(INBOX, 1)
        net.expect("this release pays on the earlier contracts", lambda: net.paid(PAYEE) == PAYMENT)

    def spent(self) -> int:
        """What the successor's module has charged to the budget."""
        net = self.net
        module = self.successor.manage("address", "DittoValidatorModule")
        (session,) = read(net.chain, module, "sessionKeysOf(address) returns address[]", net.account)
        return int(
            read(net.chain, module, "spentOf(address,address,uint8) returns (uint256,uint256)", net.account, session, 1)[1]
        )

    def move(self) -> None:
        net, successor = self.net, self.successor
        successor.init("--succeeds", self.old.center, "--name", successor.name)
        successor.apply()
        self.start(successor)
        expect_faults(successor, ())
        net.workflow("account", "prepare", "--account", net.account)
        require(self.spent() == PAYMENT, "the day's spending moves with the account", self.spent())

    def revert_the_next_payment(self) -> None:
        """Empties the account while the payment is in the pool, and refills it after that block."""
        net, chain = self.net, self.net.chain
        funds = net.paid(net.account)
        chain.mine_every(0)
        minted = chain.send(
            {"from": net.fund(INBOX), "to": net.token, "data": net.cast("calldata", "mint(address,uint256)", INBOX, 1)}
        )

        def is_in_pool() -> bool:
            if net.pending_transaction(self.successor.submitter):
                return True
            if chain.block().timestamp < int(time.time()):
                chain.ask("evm_mine")
            return False

        net.wait_for("the second payment in the pool", is_in_pool)
        chain.receipt(minted)
        batch = str(net.pending_transaction(self.successor.submitter))
        balance_slot = keccak(encode(["address", "uint256"], [net.account, 0]))
        chain.ask("anvil_setStorageAt", net.token, f"0x{balance_slot.hex()}", f"0x{0:064x}")
        chain.mine_every(1)
        logs = [log for log in chain.receipt(batch)["logs"] if log["topics"][0] == EXECUTED]
        successes = [decode(["uint256", "bool"], from_hex(log["data"])[:64])[1] for log in logs]
        require(successes == [False], "the second payment reverts", successes)
        require(self.spent() == PAYMENT, "the revert spends no budget", self.spent())
        net.mint(net.account, funds)

    def pay_within_the_budget(self) -> None:
        net = self.net
        net.expect("the retry takes the rest of the budget", lambda: net.paid(PAYEE) == 2 * PAYMENT)
        net.mint(INBOX, 1)
        net.pause(8 * SLOT_SECONDS)
        found = (net.paid(PAYEE), self.spent())
        require(found == (2 * PAYMENT, 2 * PAYMENT), "a third payment waits", found)


def main() -> None:
    options = parser("revision", __doc__).parse_args()
    with UpgradedNetwork.temporary("revision", options.bin, earlier_binaries=options.earlier) as net:
        until_midnight = DAY - time.time() % DAY
        if until_midnight < LONGEST_SECONDS:
            net.pause(until_midnight)
        net.start_chain()
        govern_stake(net)
        move = Move(net)
        move.serve_earlier_contracts()
        move.move()
        move.revert_the_next_payment()
        move.pay_within_the_budget()


if __name__ == "__main__":
    main()
