"""Observes a node once in every slot."""

import contextlib
import json
import re
import threading
import time
import urllib.error
from collections import defaultdict
from dataclasses import dataclass
from http.client import HTTPException

from scenarios.chain import Slots
from scenarios.chaos.machine import AGGREGATOR, HOSTS, HTTP_PORT, OPERATORS, Machine
from scenarios.chaos.workload import HEARTBEAT_ID
from scenarios.processes import children, status
from scenarios.sockets import get


@dataclass(frozen=True)
class Usage:
    slot: int
    pid: int
    memory_bytes: int
    file_bytes: int


class Monitor:
    def __init__(self, node: Machine, slots: Slots) -> None:
        self.node = node
        self.slots = slots
        self.usage: list[Usage] = []
        # By slot: why it was not ready, or "".
        self.problems: dict[int, str] = {}
        self.approved_in: set[int] = set()
        # The slots in which it was connected to all other operators.
        self.connected_in: set[int] = set()
        # Its verdicts and their operations, by workflow, occurrence and attempt.
        self.verdicts: dict[tuple[int, int, int], set[tuple[str, str]]] = defaultdict(set)
        # The contradictions that it saw in the messages of others.
        self.equivocations = 0
        self.history_read: dict[str, int] = defaultdict(int)

    def follow(self, stop: threading.Event) -> None:
        slot = self.slots.now()
        while not stop.wait(self.slots.start(slot + 1.6) - time.time()):
            slot = self.slots.now()
            # Files may be deleted meanwhile.
            with contextlib.suppress(FileNotFoundError):
                self.read_history()
                self.measure(slot)
            try:
                metrics = self.get("metrics")
                peers = re.findall(r'^ditto_p2p_peers\S*role="operator"\S* (\d+)', metrics, re.MULTILINE)
                if sum(map(int, peers)) == len(set(OPERATORS) - {self.node.name}):
                    self.connected_in.add(slot)
                counts = re.findall(r"^ditto_\w+_equivocations_total\S* (\d+)", metrics, re.MULTILINE)
                self.equivocations = max(self.equivocations, sum(map(int, counts)))
                self.get("health/ready")
                self.problems[slot] = ""
            except urllib.error.HTTPError as error:
                checks = json.load(error)["checks"].items()
                self.problems[slot] = str({name: check.get("reason") for name, check in checks if not check["ready"]})
            except (OSError, HTTPException) as error:
                self.problems[slot] = str(error)

    def get(self, path: str) -> str:
        return get(f"http://{HOSTS[self.node.name]}:{HTTP_PORT}/{path}", self.slots.seconds / 3)

    def measure(self, slot: int) -> None:
        pid = self.node.process.pid
        files = sum(path.stat().st_blocks * 512 for path in self.node.state.rglob("*"))
        # Not the mapped program, whose pages the kernel loads and drops as it likes.
        if memory := sum(int(status(one).get("RssAnon", "0").split()[0]) * 1024 for one in (pid, *children(pid))):
            self.usage.append(Usage(slot, pid, memory, files))

    def read_history(self) -> None:
        for path in self.node.state.glob("history/*.jsonl"):
            lines, newline, _ = path.read_bytes()[self.history_read[path.name] :].rpartition(b"\n")
            self.history_read[path.name] += len(lines + newline)
            for line in lines.splitlines():
                # A kill or a full disk leaves half a line.
                with contextlib.suppress(ValueError):
                    event = json.loads(line)
                    if event["what"] == "judged":
                        key = (event["workflow"], event["slot"], event["attempt"])
                        self.verdicts[key].add((event["verdict"], event["operation"]))
                        if event["verdict"] == "approve" and key == (HEARTBEAT_ID, event["slot"], event["slot"]):
                            self.approved_in.add(event["attempt"])

    def problem(self, slot: int) -> str:
        """Why the node did not do its part in a slot, or ""."""
        has_voted = self.node.name == AGGREGATOR or slot in self.approved_in
        return self.problems.get(slot, "not observed") or ("" if has_voted else "did not approve the heartbeat")
