"""Moves an account from the contracts of release 0.1, 0.2 or 0.3 to a successor, while its workflows run.

The earlier binaries serve the old network; those of 1.0.0-rc.3 can serve each of these contracts. This release refuses to
serve them, but can revoke and withdraw there.
"""

import json
import time

from scenarios.abi import read
from scenarios.chain import address
from scenarios.deployment import Deployment
from scenarios.processes import ROOT, Failure
from scenarios.upgrades.network import DEPLOYER, OWNER_KEY, SLOT_SECONDS, UpgradedNetwork, parser

RELEASES = ("7162939", "eb6ccadc", "9e081520")
CREATE2 = json.loads((ROOT / "abi/EntryPoint.json").read_text())["create2"]
ENTRY_POINT = CREATE2["address"]
PAYEE, EMPLOYEE, CUSTOMER, INBOX, LANDLORD = (address(0x7700 + index) for index in range(5))
SALARIES = 12
OPERATORS = ("alice", "bob")
SUCCESSOR_STEP = "init --succeeds"


def bytecodes(release: str) -> dict[str, str]:
    """A release's file has only the contracts that differ from those before it, and that matter here."""
    code: dict[str, str] = {}
    for earlier in RELEASES[: RELEASES.index(release) + 1]:
        code |= json.loads((ROOT / f"tests/released/{earlier}/bytecode.json").read_text())
    return code


class Move:
    def __init__(self, net: UpgradedNetwork, release: str) -> None:
        self.net = net
        self.code = bytecodes(release)
        self.old = Deployment(net, "released")

    def deploy(self, contract: str, types: str = "", *arguments: object) -> str:
        return self.net.create(self.code[contract], types, *arguments)

    def deploy_network(self) -> str:
        """Deploys and announces as that release did. Returns the OBLS."""
        net = self.net
        artifact = json.loads((ROOT / "node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json").read_text())
        net.send(CREATE2["deployer"], CREATE2["salt"] + artifact["bytecode"][2:])
        obls = self.deploy("OBLS", "address,uint64", DEPLOYER, 600)
        registry = self.deploy("WorkflowRegistry")
        nonce = int(net.cast("nonce", DEPLOYER))
        module, center = (net.cast("compute-address", DEPLOYER, "--nonce", nonce + later).split()[-1] for later in (1, 2))
        hook = self.deploy("DittoHook", "address,address,address", ENTRY_POINT, center, module)
        self.module = self.deploy("DittoValidatorModule", "address", hook)
        clock = (int(time.time()), SLOT_SECONDS, 3)
        self.deploy("AttestationCenter", "address," * 4 + "uint64,uint32,uint32", DEPLOYER, obls, hook, ENTRY_POINT, *clock)
        definition = "(uint32,uint32,uint32,uint32,uint96,bool,uint16,uint96)"
        net.send(center, f"setTaskDefinition(uint16,{definition})", 1, "(2,3,1,3,0,true,0,0)")
        announcement = f"""#: network.edition_2_from = 0
            [network]
            name = "released"
            aggregator = "{self.old.submitter}"
            set_settles_blocks = 4
            fallback_delay_ms = 750
            priority_fee_wei = 1000000000
            [chains.31337]
            pin_lag_seconds = 1
            contracts.registry = "{registry}"
            [p2p]
            bootstrap = ["{self.old.bootstrap}"]
        """
        net.send(center, "announce(string)", announcement)
        net.send(obls, "setPowerSource(address)", DEPLOYER)
        self.old.center = center
        net.variables |= self.old.variables
        return obls

    def serve(self) -> None:
        """Starts the old network, and publishes its workflows."""
        net = self.net
        obls = self.deploy_network()
        for name in OPERATORS:
            net.send(obls, "setVotingPower(address[],uint96[])", f"[{self.old.add_operator(name)}]", "[100]")
        net.send(obls, "commitSet()")
        factory = ("--factory", self.deploy("DittoAccountFactory", "address", ENTRY_POINT))
        # The first account's owner leaves, and the second one's moves.
        net.open_account(*factory)
        net.publish("abandoned", net.on_transfers_to(LANDLORD), f'() => [pay("{PAYEE}", 1)]')
        self.leaving_account = net.account
        net.open_account(*factory, "--salt", 1)
        net.publish("pay", "count = 3\ntriggers = [{ every = 2 }]", f'() => [pay("{PAYEE}", 1)]')
        net.chain.mine_every(1)
        self.old.add_aggregator()
        self.old.start_nodes()
        net.expect("the earlier release pays", lambda: net.paid(PAYEE) == 3)

    def refuse_and_leave(self) -> None:
        net = self.net
        net.expect_refusal(SUCCESSOR_STEP, "workflow", "publish", "pay", "--beside", "--key", OWNER_KEY, "--yes")
        net.stop(OPERATORS[0])
        net.expect_refusal(SUCCESSOR_STEP, *net.nodes[OPERATORS[0]].arguments({}))
        with net.earlier_release():
            net.start_node(OPERATORS[0])
        print("ok      this release refuses to publish and to serve, and names the successor")

        account = self.leaving_account
        sessions = read(net.chain, self.module, "sessionKeysOf(address) returns address[]", account)
        net.workflow("revoke", "--account", account)
        net.workflow("withdraw", "--account", account)
        remaining = read(net.chain, self.module, "sessionKeysOf(address) returns address[]", account)
        deposit = read(net.chain, ENTRY_POINT, "balanceOf(address) returns uint256", account)
        if not sessions or remaining or deposit:
            raise Failure(f"of the sessions {sessions}, {remaining} remain, and a deposit of {deposit} wei")
        print("ok      it revokes and withdraws")

    def found_successor(self, name: str) -> Deployment:
        """Later commands go to it."""
        successor = Deployment(self.net, name)
        successor.init("--succeeds", self.net.variables.pop("DITTO_CONTRACT_ADDR"), "--name", name)
        successor.omit_vaults()
        successor.apply()
        self.net.variables |= successor.variables
        return successor

    def move(self) -> None:
        net = self.net
        successor = self.found_successor("next")
        successor.give_power({successor.add_operator(f"next.{name}", keys=name): 100 for name in OPERATORS})
        successor.manage("check")
        successor.add_aggregator()
        successor.start_nodes()
        with net.earlier_release():
            net.variables |= self.old.variables
            net.publish("refund", net.on_transfers_to(INBOX), f'({{ events }}) => [pay("{CUSTOMER}", events.length)]')
            net.publish("salary", f"count = {SALARIES}\ntriggers = [{{ every = 3 }}]", f'() => [pay("{EMPLOYEE}", 1)]')
            net.variables |= successor.variables
        net.mint(INBOX, 1)
        net.expect("the old network runs beside its successor", lambda: net.paid(CUSTOMER) == 1 and net.paid(EMPLOYEE) > 0)
        net.mint(INBOX, 1)
        net.workflow("account", "prepare", "--account", net.account)
        if net.paid(EMPLOYEE) == SALARIES:
            raise Failure("the salaries ended before the move")
        net.mint(INBOX, 1)
        net.expect("the workflows continue in the successor", lambda: net.paid(CUSTOMER) >= 3 and net.paid(EMPLOYEE) >= SALARIES)
        net.pause(6 * SLOT_SECONDS)
        paid = [net.paid(payee) for payee in (PAYEE, EMPLOYEE, CUSTOMER)]
        if paid != [3, SALARIES, 3]:
            raise Failure(f"a run was repeated: {paid}")
        print("ok      nothing is paid twice")

    def publish_with_budget(self) -> None:
        """The new module asks the old one what such a session has spent."""
        net = self.net
        net.connect()
        settings = 'count = 1\ntriggers = [{ every = 1 }]\npolicy.max_fees_per_day = "1 ether"'
        rule = 'call = "transfer(address to, uint256 amount)", budget = { amount = "amount", per_day = 1 }'
        net.publish("rent", settings, f'() => [pay("{LANDLORD}", 1)]', rule=rule)
        net.expect("a new workflow with a daily budget runs", lambda: net.paid(LANDLORD) == 1)


def main() -> None:
    arguments = parser("successor", __doc__)
    arguments.add_argument("release", choices=RELEASES, help="the release whose contracts the old network has")
    options = arguments.parse_args()
    with UpgradedNetwork.temporary("successor", options.bin, earlier_binaries=options.earlier) as net:
        net.start_chain()
        move = Move(net, options.release)
        with net.earlier_release():
            move.serve()
        move.refuse_and_leave()
        move.move()
        move.publish_with_budget()


if __name__ == "__main__":
    main()
