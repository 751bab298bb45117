"""Takes a running network of release 0.4 or later through the hard fork, and judges its workflows by balances.

Of four operators, one upgrades early, two with the aggregator at the fork, and one late. An operation is in flight meanwhile.
"""

import json
import re
import signal
import time
import tomllib
import urllib.error
from collections import Counter

from scenarios.chain import Slots, address
from scenarios.deployment import Deployment
from scenarios.network import READY_SECONDS
from scenarios.processes import Failure
from scenarios.sockets import get
from scenarios.upgrades.network import DEPLOYER, OWNER_KEY, SLOT_SECONDS, UpgradedNetwork, current_bytecode, parser

EARLY, *ON_TIME, LATE = OPERATORS = ("early", "alice", "bob", "late")
ONCE, SALARY, INBOX, REFUND, VAULT_PAYEE, HEARTBEAT = (address(0x7700 + index) for index in range(6))
# Payees are numbered from these on.
EMPLOYEES, STEPS, ORDERS, OCCURRENCES = (0x10000 * index for index in range(1, 5))
# From the announcement to the fork.
NOTICE_SLOTS = 24
# These last beyond the fork.
SALARIES = STATE_STEPS = 16
VAULT_PAYMENTS = 12
VAULT_PERIOD_SECONDS = 10
ITEMS = 12
FUNDED_ITEMS = 5
OVERLAP_PERIOD = 4
# Editions from this one on have lists.
FIRST_WITH_LISTS = 5


class Fork:
    def __init__(self, net: UpgradedNetwork) -> None:
        self.net = net
        self.deployment = Deployment(net, "old")
        self.aggregator = "old.aggregator"
        self.events = 0

    def found(self) -> None:
        """Founds the network, and starts its nodes."""
        net = self.net
        deployment = self.deployment
        deployment.init("--preset", "anvil", "--name", "old")
        # Without notice periods, the fork need not wait seven days.
        deployment.edit(r"settle_seconds = \d+", "settle_seconds = 0")
        deployment.apply()
        net.variables |= deployment.variables
        self.entry_point = deployment.manage("address", "DittoEntryPoint")
        settings = f'executor.entry_point = "{self.entry_point}"'
        deployment.give_power({deployment.add_operator(name, settings): 100 for name in OPERATORS})
        for name in OPERATORS:
            sending = ("--contract-addr", self.entry_point, "--keystore", f"{name}.controller", "--send", "--yes")
            for step in (("register",), ("set-signer", "--address", net.key(f"{name}.signer"))):
                net.run("ditto-operator", *step, *sending)
        rules = tomllib.loads(deployment.file.read_text())["network"]
        self.slots = Slots(rules["genesis_seconds"], rules["slot_seconds"])
        self.old_edition = max(int(found) for found in re.findall(r"edition_(\d+)_from", " ".join(rules)))
        net.open_account()
        net.chain.mine_every(1)
        deployment.add_aggregator()
        deployment.start_nodes()

    def publish(self) -> None:
        net = self.net
        net.publish("once", "count = 1\ntriggers = [{ every = 1 }]", f'() => [pay("{ONCE}", 1)]')
        net.publish("refund", net.on_transfers_to(INBOX), f'({{ events }}) => [pay("{REFUND}", events.length)]')
        # These two pay in tokens of their own, which run out before the fork.
        self.order_token = net.create_token()
        pay_orders = f"({{ events }}) => events.map((event) => pay(numbered({ORDERS}n + BigInt(event.data)), 1))"
        net.mint(net.account, 1, self.order_token)
        net.publish("orders", net.on_transfers_to(INBOX), pay_orders, self.order_token)
        self.list_token = net.create_token() if self.old_edition >= FIRST_WITH_LISTS else None
        if self.list_token:
            net.mint(net.account, FUNDED_ITEMS, self.list_token)
            item = f"(_, index) => ({{ key: `row ${{index}}`, calls: [pay(numbered({EMPLOYEES} + index), 1)] }})"
            settings = 'count = 1\non_failure = "skip"\ntriggers = [{ every = 1 }]'
            net.publish("list", settings, f"() => ({{ items: Array.from({{ length: {ITEMS} }}, {item}) }})", self.list_token)
        net.publish("heartbeat", "triggers = [{ every = 1 }]", f'() => [pay("{HEARTBEAT}", 1)]')
        pay_occurrence = f"({{ occurrence }}) => [pay(numbered({OCCURRENCES}n + BigInt.asUintN(64, occurrence)), 1)]"
        net.publish("overlap", f"overlap = true\ntriggers = [{{ every = {OVERLAP_PERIOD} }}]", pay_occurrence)
        net.publish("salary", f"count = {SALARIES}\ntriggers = [{{ every = 4 }}]", f'() => [pay("{SALARY}", 1)]')
        step = (
            f"({{ state }}) => ({{ calls: [pay(numbered({STEPS} + (state?.n ?? 0)), 1)], state: {{ n: (state?.n ?? 0) + 1 }} }})"
        )
        net.publish("steps", f"state = true\ncount = {STATE_STEPS}\ntriggers = [{{ every = 4 }}]", step)
        vault = net.fund(net.create(current_bytecode("RecurringVault"), "address,address", DEPLOYER, self.entry_point))
        call = f"({VAULT_PAYEE},1,0,{VAULT_PERIOD_SECONDS},{VAULT_PAYMENTS},0x)"
        net.send(vault, "schedule((address,uint96,uint40,uint32,uint32,bytes),uint64,uint128)", call, 200_000, 10**11)

    def emit(self) -> None:
        """Logs an event whose amount is its number."""
        self.events += 1
        self.net.mint(INBOX, self.events)

    def balances(self, first: int, count: int, token: str | None = None) -> list[int]:
        return [self.net.paid(address(first + index), token) for index in range(count)]

    def begin_work(self) -> None:
        net = self.net
        self.emit()
        net.expect("the earlier release pays", lambda: net.paid(ONCE) == 1 and net.paid(REFUND) == 1 and net.paid(SALARY) > 0)
        net.expect("it pays an order", lambda: net.paid(address(ORDERS + 1), self.order_token) == 1)
        net.expect("it saves state", lambda: net.paid(address(STEPS)) == 1)
        net.expect("it runs the vault", lambda: net.chain.balance(VAULT_PAYEE) > 0)
        if self.list_token:
            net.expect(
                "it pays a part of the list", lambda: sum(self.balances(EMPLOYEES, ITEMS, self.list_token)) == FUNDED_ITEMS
            )
        # These orders wait for funds.
        self.emit()
        self.emit()

    def announce(self) -> None:
        """Takes governance's step, with this release."""
        net = self.net
        refusal = net.try_run("ditto-operator", "workflow", "publish", "once", "--beside", "--key", OWNER_KEY, "--yes")
        named = re.search(r"edition_(\d+)_from", refusal.stderr)
        if refusal.returncode == 0 or not named:
            raise Failure(f"`publish` should name the edition's key:\n{refusal.stdout}{refusal.stderr}")
        self.fork_slot = self.slots.now() + NOTICE_SLOTS
        editions = range(self.old_edition + 1, int(named[1]) + 1)
        keys = "".join(f"edition_{edition}_from = {self.fork_slot}\n" for edition in editions)
        self.deployment.edit("(?m)^(?=edition_2_from)", keys)
        printed = net.try_run("ditto-network", "apply", "--file", self.deployment.file, "--key", "founder.key", "--yes")
        timer = f"systemd-run --on-calendar=@{int(self.slots.start(self.fork_slot))}"
        if printed.returncode or timer not in printed.stdout + printed.stderr:
            raise Failure(f"`apply` should print `{timer}`:\n{printed.stdout}{printed.stderr}")

    def upgrade(self, *names: str) -> None:
        for name in names:
            self.net.processes[name].send_signal(signal.SIGTERM)
        for name in names:
            self.net.stop(name, signal.SIGTERM)
            self.net.start_node(name)

    def readiness(self, name: str) -> str:
        """The answer of a node that is not ready."""
        try:
            get(f"{self.net.nodes[name].url()}/health/ready", READY_SECONDS)
        except urllib.error.HTTPError as answer:
            return answer.read().decode()
        except OSError:
            return ""
        return ""

    def wait_until(self, slot: float) -> None:
        self.net.pause(max(0, self.slots.start(slot) - time.time()))

    def hold_a_batch(self) -> str:
        """Stops the blocks while a batch is in the pool. Returns its transaction."""
        chain = self.net.chain

        def pending() -> str | None:
            return self.net.pending_transaction(self.deployment.submitter)

        while True:
            self.net.wait_for("a batch in the pool", pending)
            chain.mine_every(0)
            if held := pending():
                return held
            chain.mine_every(1)

    def cross(self, late_slots: int) -> None:
        net = self.net
        self.upgrade(EARLY)
        net.expect("an early operator waits, and names the slot", lambda: f"slot {self.fork_slot}" in self.readiness(EARLY))
        net.expect_refusal(f"slot {self.fork_slot}", "workflow", "publish", "once", "--beside", "--key", OWNER_KEY, "--yes")
        beats = net.paid(HEARTBEAT)
        net.expect("the other operators go on", lambda: net.paid(HEARTBEAT) > beats)
        self.wait_until(self.fork_slot + late_slots - 1)
        if net.paid(SALARY) == SALARIES or net.paid(address(STEPS + STATE_STEPS - 1)):
            raise Failure("the counted runs ended before the fork")
        self.emit()
        in_flight = self.hold_a_batch()
        for name in (self.aggregator, *ON_TIME):
            net.stop(name)
        net.chain.ask("evm_mine")
        net.chain.mine_every(1)
        self.old_batch = net.chain.receipt(in_flight)["transactionHash"]
        print("ok      a batch executes while its nodes are down")
        self.emit()
        for name in (self.aggregator, *ON_TIME):
            net.start_node(name)
        beats = net.paid(HEARTBEAT)
        net.expect("three upgraded operators pay", lambda: net.paid(HEARTBEAT) >= beats + 2)
        self.emit()
        self.upgrade(LATE)
        net.expect("every node is ready", lambda: all(node.is_ready() for node in net.nodes.values()))
        # The late operator's votes are needed from here on.
        net.stop(EARLY, signal.SIGTERM)
        beats = net.paid(HEARTBEAT)
        net.expect("the late operator votes", lambda: net.paid(HEARTBEAT) >= beats + 2)
        net.start_node(EARLY)

    def totals(self) -> dict[str, object]:
        net = self.net
        found: dict[str, object] = {
            "once": net.paid(ONCE),
            "salary": net.paid(SALARY),
            "refund": net.paid(REFUND),
            "orders": self.balances(ORDERS + 1, self.events, self.order_token),
            "steps": self.balances(STEPS, STATE_STEPS + 1),
            "vault": net.chain.balance(VAULT_PAYEE),
        }
        if self.list_token:
            found["list"] = self.balances(EMPLOYEES, ITEMS, self.list_token)
        return found

    def judge(self) -> None:
        net = self.net
        owed: dict[str, object] = {
            "once": 1,
            "salary": SALARIES,
            "refund": self.events,
            "orders": [1] * self.events,
            "steps": [1] * STATE_STEPS + [0],
            "vault": VAULT_PAYMENTS,
        }
        # Enough to pay everybody again.
        net.mint(net.account, 2 * self.events, self.order_token)
        if self.list_token:
            net.mint(net.account, 2 * ITEMS, self.list_token)
            owed["list"] = [1] * ITEMS
        try:
            net.expect("everything that is owed is paid", lambda: self.totals() == owed)
        except Failure as failure:
            raise Failure(f"{failure}\nowed: {owed}\npaid: {self.totals()}") from failure
        net.pause(12 * SLOT_SECONDS)
        if self.totals() != owed:
            raise Failure(f"a run was repeated: {self.totals()}")
        occurrences = self.balances(OCCURRENCES, self.slots.now())
        paid = [slot for slot, times in enumerate(occurrences) if times]
        if max(occurrences) != 1 or paid != list(range(paid[0], paid[-1] + 1, OVERLAP_PERIOD)) or paid[-1] < self.fork_slot:
            raise Failure(f"the workflow with `overlap` lost or repeated an occurrence: {occurrences}")
        print("ok      nothing is paid twice")

    def verify(self) -> None:
        net = self.net
        output = net.try_run("ditto-operator", "workflow", "verify", "--from-block", 0, "--json").stdout
        batches = [json.loads(line) for line in output.splitlines()]
        results = Counter(operation["result"] for batch in batches for operation in batch["operations"])
        if results["different"] or not results["unverifiable"] or not results["same"]:
            raise Failure(f"`workflow verify` reports {dict(results)}:\n{output}")
        print(f"ok      `workflow verify` crosses the fork: {dict(results)}")


def main() -> None:
    arguments = parser("fork", __doc__)
    arguments.add_argument(
        "--late", type=int, default=0, metavar="SLOTS", help="the earlier quorum runs this long after the fork"
    )
    options = arguments.parse_args()
    with UpgradedNetwork.temporary("fork", options.bin, earlier_binaries=options.earlier) as net:
        net.start_chain()
        fork = Fork(net)
        with net.earlier_release():
            fork.found()
            fork.publish()
        fork.begin_work()
        fork.announce()
        fork.cross(options.late)
        fork.judge()
        fork.verify()


if __name__ == "__main__":
    main()
