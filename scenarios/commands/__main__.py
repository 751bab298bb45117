"""Times the commands, routes and npm actions at a usual size and at ten times that, and prints a table."""

import argparse
import json
import sys
from dataclasses import dataclass, field
from pathlib import Path

from scenarios.commands.bench import Bench, Cost
from scenarios.commands.cases import CASES, PACKAGE
from scenarios.processes import ROOT

SCALES = (1, 10)
HEADINGS = ("Command", "Sizes", "Wall, s", "Processor, s", "Peak MiB", "Requests")


@dataclass
class Row:
    name: str
    unit: str
    by_size: dict[int, Cost] = field(default_factory=dict)

    def cells(self) -> list[str]:
        columns = [
            (
                f"{size:,}",
                f"{cost.wall_seconds:.2f}",
                f"{cost.processor_seconds:.2f}",
                f"{cost.peak_mib:.0f}",
                f"{cost.requests:,}",
            )
            for size, cost in self.by_size.items()
        ]
        sizes, *costs = map(" / ".join, zip(*columns, strict=True))
        return [self.name, f"{sizes} {self.unit}", *costs]

    def results(self) -> list[dict[str, object]]:
        """In the format of scripts/bench.sh."""
        return [
            {"name": f"{self.name}, {size:,} {self.unit}", "value": round(cost.processor_seconds, 2), "unit": "processor s"}
            for size, cost in self.by_size.items()
        ]


def measure(binaries: Path, names: list[str], runs: int) -> list[Row]:
    rows: dict[str, Row] = {}
    for scale in SCALES:
        with Bench.temporary("commands", binaries, runs=runs) as bench:
            bench.found()
            for case in (CASES[name] for name in names):
                size = scale * case.usual_size
                print(f"{case.measure.__name__}: {size:,} {case.unit}", file=sys.stderr)
                bench.costs.clear()
                case.measure(bench, size)
                for name, cost in bench.costs.items():
                    rows.setdefault(name, Row(name, case.unit)).by_size[size] = cost
    return list(rows.values())


def print_table(rows: list[Row]) -> None:
    lines = [list(HEADINGS), *(row.cells() for row in rows)]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    lines.insert(1, ["-" * width for width in widths])
    for line in lines:
        print("|", " | ".join(map(str.ljust, line, widths, strict=True)), "|")


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scenarios.commands", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--only", action="append", choices=CASES, metavar="NAME", help="one of %(choices)s; repeatable")
    parser.add_argument("--runs", type=int, default=1, metavar="N", help="repeat commands that only read, and take the median")
    parser.add_argument("--report", type=Path, metavar="FILE", help="write the processor times as JSON")
    arguments = parser.parse_args()
    if arguments.runs < 1:
        parser.error("--runs must be at least 1")
    names = [name for name in CASES if name in (arguments.only or CASES)]
    rows = measure(arguments.bin, names, arguments.runs)
    print_table(rows)
    if "workflows" in names and not PACKAGE.exists():
        print("\nThe npm actions were skipped. `scripts/pack.sh` packs the package that they need.")
    if arguments.report:
        arguments.report.write_text(json.dumps([result for row in rows for result in row.results()], indent=2))


if __name__ == "__main__":
    main()
