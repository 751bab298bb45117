"""The report of a run."""

from dataclasses import asdict
from itertools import groupby
from typing import Any

from scenarios.chaos import audit
from scenarios.chaos.faults import NO_AGGREGATOR, Round
from scenarios.chaos.machine import OPERATORS
from scenarios.chaos.monitor import Monitor
from scenarios.chaos.payroll import Payroll
from scenarios.chaos.workload import Transfer, Workload


def without_aggregator(transfers: list[Transfer], monitors: list[Monitor], rounds: list[Round]) -> list[list[int]]:
    """For each round without the aggregator, the slots that the restarted operators served."""
    attended = set.intersection(*(one.approved_in & one.connected_in for one in monitors if one.node.name in OPERATORS))
    outages = [range(int(one.start) + 1, one.end) for one in rounds if one.faults[0].kind == NO_AGGREGATOR]
    return [audit.served_during(transfers, monitors[0].slots, outage, attended) for outage in outages]


def report(
    workload: Workload, payroll: Payroll, monitors: list[Monitor], rounds: list[Round], due: range, last: int
) -> dict[str, Any]:
    transfers = workload.transfers()
    on_time = audit.on_time(transfers, monitors[0].slots)

    def problems(slot: int) -> dict[str, str]:
        found = {monitor.node.name: problem for monitor in monitors if (problem := monitor.problem(slot))}
        return found if slot in on_time else found | {"heartbeat": "not executed in its first attempt"}

    executions = audit.executions(transfers, due)
    recoveries = [audit.recovery(one.end, last, lambda slot: not problems(slot)) for one in rounds]
    conflicts, crashes, memory, files = [], [], {}, {}
    for monitor in monitors:
        node, name = monitor.node, monitor.node.name
        conflicts += [f"{name} on {key}" for key, verdicts in monitor.verdicts.items() if audit.conflict(verdicts)]
        conflicts += [f"{name} saw {monitor.equivocations}"] if monitor.equivocations else []
        crashes += [f"{name} ended with {code}" for code in node.crashes]
        crashes += [f"{name}: {line}" for line in node.network.log(name).splitlines() if "panicked" in line]
        files[name] = audit.Growth.of([usage.file_bytes for usage in monitor.usage])
        longest = max((list(life) for _, life in groupby(monitor.usage, lambda usage: usage.pid)), key=len)
        if 2 * len(longest) >= len(due):
            memory[name] = audit.Growth.of([usage.memory_bytes for usage in longest])
    served = without_aggregator(transfers, monitors, rounds)
    salaries = payroll.balances()
    checks = {
        "nothing_lost": not executions.lost,
        "nothing_twice": not executions.twice,
        "nothing_wrong": not executions.wrong,
        "no_conflicting_signatures": not conflicts,
        "no_crashes": not crashes,
        "flat_memory": bool(memory) and all(growth.is_flat() for growth in memory.values()),
        "flat_files": all(growth.is_flat() for growth in files.values()),
        "list_open_at_restart": audit.was_open(payroll.at_start, payroll.at_restart),
        "list_paid_once": audit.paid_once(salaries),
        "served_without_aggregator": all(served),
        "recovered": all(slots is not None and slots <= audit.RECOVERY_SLOTS for slots in recoveries),
    }
    return {
        "ok": all(checks.values()),
        "checks": checks,
        "executions": asdict(executions),
        "list_balances": {"at_start": payroll.at_start, "at_restart": payroll.at_restart, "at_end": salaries},
        "verdicts": sum(len(monitor.verdicts) for monitor in monitors),
        "slots_served_without_aggregator": served,
        "replaced_pins": workload.chain.replaced_pins,
        "replayed_transactions": workload.chain.replayed_transactions,
        "conflicts": conflicts,
        "crashes": crashes,
        "memory_bytes": {name: asdict(growth) for name, growth in memory.items()},
        "file_bytes": {name: asdict(growth) for name, growth in files.items()},
        "rounds": [
            {"start": one.start, "end": one.end, "faults": list(map(str, one.faults)), "recovery_slots": slots}
            for one, slots in zip(rounds, recoveries, strict=True)
        ],
        "disturbed_slots": {slot: found for slot in range(due.start, last) if (found := problems(slot))},
        "usage": {monitor.node.name: list(map(asdict, monitor.usage)) for monitor in monitors},
    }
