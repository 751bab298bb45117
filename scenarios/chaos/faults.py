"""The faults, and their schedule from a seed."""

import errno
import math
import random
import signal
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass

from scenarios.chaos.chain import MAX_REORG_BLOCKS
from scenarios.chaos.machine import AGGREGATOR, ENDPOINT_FAULTS, HOSTS, NAMES, OPERATORS, RESTART_SECONDS, Machine
from scenarios.chaos.system import ip
from scenarios.chaos.workload import Workload

NO_AGGREGATOR = "no_aggregator"
MACHINE_FAULTS = ("kill", "freeze", "partition", "clock", "full_disk", NO_AGGREGATOR)
KINDS = (*MACHINE_FAULTS, *ENDPOINT_FAULTS, "reorg", "pin_reorg", "hostile")
# Long enough for operators to restart, find each other, and submit in the aggregator's place.
NO_AGGREGATOR_SLOTS = 12
LONGEST_SLOTS = 7
# Between two rounds: the time to recover, and to show normal service.
CALM_SLOTS = 8
CLOCK_STEPS_SECONDS = (-3600, -30, -6, 6, 30, 3600)


@dataclass(frozen=True)
class Fault:
    kind: str
    nodes: list[str]
    # The seconds of a clock step, or the depth of reorganisations.
    size: int = 0

    def __str__(self) -> str:
        return " ".join([self.kind, *self.nodes, *([str(self.size)] if self.size else [])])


@dataclass(frozen=True)
class Round:
    """Faults that hold together, from within one slot to the start of a later one."""

    start: float
    end: int
    faults: list[Fault]


def schedule(seed: int, kinds: list[str], first: int, last: int) -> Iterator[Round]:
    """Every kind occurs once before any is repeated."""
    rng = random.Random(seed)
    # One process lives through the run, so that a leak would show.
    survivor = rng.choice(OPERATORS)
    deck: list[str] = []
    while True:
        deck = deck or rng.sample(kinds, len(kinds))
        drawn = deck[: rng.randint(1, 3)]
        end = first + rng.randint(2, LONGEST_SLOTS)
        if NO_AGGREGATOR in drawn:
            # The network must execute during this fault, which another one could prevent.
            drawn = [NO_AGGREGATOR]
            end = first + NO_AGGREGATOR_SLOTS
        if end > last:
            return
        yield Round(first + rng.randrange(100) / 100, end, [draw(rng, kind, survivor) for kind in drawn])
        deck = [kind for kind in deck if kind not in drawn]
        first = end + CALM_SLOTS


def draw(rng: random.Random, kind: str, survivor: str) -> Fault:
    match kind:
        case "kill" | "full_disk":
            return Fault(kind, rng.sample([name for name in NAMES if name != survivor], rng.choice((1, 2, 4))))
        case "clock":
            return Fault(kind, rng.sample(NAMES, rng.randint(1, 2)), rng.choice(CLOCK_STEPS_SECONDS))
        case "no_aggregator":
            return Fault(kind, rng.sample([name for name in OPERATORS if name != survivor], rng.randint(1, 3)))
        case "reorg" | "pin_reorg":
            return Fault(kind, [], rng.randint(1, MAX_REORG_BLOCKS))
        case "hostile":
            return Fault(kind, [])
        case "wrong_values" | "no_logs":
            # Less than a third of the power, as the security model assumes.
            return Fault(kind, [rng.choice(OPERATORS)])
        case _:
            return Fault(kind, rng.sample(NAMES, rng.randint(1, 2)))


def inject(fault: Fault, nodes: dict[str, Machine], workload: Workload, undo: ExitStack) -> None:
    if fault.kind == NO_AGGREGATOR:
        restart_without_aggregator([nodes[name] for name in fault.nodes], nodes[AGGREGATOR], undo)
        return
    if fault.kind == "pin_reorg":
        workload.chain.pin_reorg_seconds = fault.size
        undo.callback(setattr, workload.chain, "pin_reorg_seconds", 0)
    if fault.kind == "reorg":
        workload.chain.reorg_depth = fault.size
        undo.callback(setattr, workload.chain, "reorg_depth", 0)
    if fault.kind == "hostile":
        workload.is_hostile = True
        undo.callback(setattr, workload, "is_hostile", False)
    for node in (nodes[name] for name in fault.nodes):
        match fault.kind:
            case "kill":
                # The first process comes back within the slot in which it may have signed, and under the round's other faults.
                node.stop(signal.SIGKILL)
                if node.name == fault.nodes[0]:
                    node.start()
                else:
                    undo.callback(node.start)
            case "freeze":
                node.process.send_signal(signal.SIGSTOP)
                undo.callback(node.process.send_signal, signal.SIGCONT)
            case "partition":
                for other in set(NAMES) - set(fault.nodes):
                    drop_packets(node.name, other, undo)
                    drop_packets(other, node.name, undo)
            case "clock":
                node.set_clock(fault.size)
                undo.callback(node.set_clock, 0)
            case "full_disk":
                fill_disk(node, undo)
            case _:
                node.set_endpoint_fault(fault.kind, True)
                undo.callback(node.set_endpoint_fault, fault.kind, False)


def restart_without_aggregator(operators: list[Machine], aggregator: Machine, undo: ExitStack) -> None:
    for node in (aggregator, *operators):
        node.stop(signal.SIGKILL)
    undo.callback(aggregator.start)
    for node in operators:
        node.start()


def drop_packets(sender: str, receiver: str, undo: ExitStack) -> None:
    """Sends them to an unused hardware address: neither side gets an error, and no firewall module is needed."""
    ip(f"-n {sender} neighbour replace {HOSTS[receiver]} dev eth0 lladdr 02:00:00:00:00:ff nud permanent")
    undo.callback(ip, f"-n {sender} neighbour delete {HOSTS[receiver]} dev eth0")


def fill_disk(node: Machine, undo: ExitStack) -> None:
    filler = node.disk / "filler"
    # A node ends when it cannot write its journal or ledger.
    node.may_exit_until = math.inf
    undo.callback(lambda: setattr(node, "may_exit_until", time.time() + RESTART_SECONDS))
    undo.callback(filler.unlink)
    with filler.open("wb", buffering=0) as file:
        try:
            while True:
                file.write(bytes(1 << 20))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
