"""Runs the shipped examples and a simple bot through a crash on Uniswap v3 and Aave v3: scenarios/crash/README.md."""

import argparse
from pathlib import Path

from scenarios.crash.crash import Crash, Sizes
from scenarios.crash.network import CrashNetwork
from scenarios.crash.results import Results
from scenarios.jobs.__main__ import positive, say, side_by_side
from scenarios.jobs.paced_chain import PRESETS
from scenarios.jobs.report import explanation
from scenarios.processes import ROOT, Failure


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m scenarios.crash", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--preset", choices=["ethereum", "base"], default="ethereum", help="the chain (default: ethereum)")
    parser.add_argument("--public", action="store_true", help="on Ethereum, submit to the public pool instead of a builder")
    for name, count in {"operators": 4, "sellers": 60, "rescues": 4, "purchases": 24}.items():
        parser.add_argument(f"--{name}", type=positive, default=count, metavar="N", help=f"number of {name} (default: {count})")
    arguments = parser.parse_args()
    if arguments.sellers == 1:
        parser.error("--sellers must be at least 2, for a stop-loss and a trailing stop")
    return arguments


def run(network: CrashNetwork, sizes: Sizes) -> None:
    network.found()
    crash = Crash(network, sizes)
    say(f"the network and the market are deployed, with the preset {network.preset.name}")
    due = crash.publish()
    say(f"the examples are published; the crash begins at {due:%H:%M} UTC")
    course = crash.play(due)
    say(f"the price fell in the blocks {course.first_fall.number} and {course.second_fall.number}")
    results = Results(crash, course)
    print("", *results.lines(), sep="\n", flush=True)
    side_by_side(network, crash.jobs, lambda job: job.run())
    if problems := [*(explanation(network, job) for job in crash.jobs if job.failure), *results.problems()]:
        raise Failure("\n".join(["", *problems]))


def main() -> None:
    arguments = parse_arguments()
    (preset,) = (preset for preset in PRESETS if preset.name == arguments.preset)
    sends_bundles = preset.name == "ethereum" and not arguments.public
    shape = {"preset": preset, "operators": arguments.operators, "sends_bundles": sends_bundles}
    with CrashNetwork.temporary("crash", arguments.bin, **shape) as network:
        run(network, Sizes(arguments.sellers, arguments.rescues, arguments.purchases))


if __name__ == "__main__":
    main()
