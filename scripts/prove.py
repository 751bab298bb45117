#!/usr/bin/env python3
"""Checks contracts/proofs against the validator module's bytecode, with halmos. `make prove` installs halmos and runs this.

A proof is a function `check_NAME` with a `@custom:bound` comment, and ends with one call of `reachable`. It runs twice:
no input may break an assertion, and some input must satisfy `reachable`. A `check_false_NAME` must be refuted instead.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
CONTRACTS = ROOT / "contracts"
WORK = CONTRACTS / "cache/proofs"
TOOLS = ROOT / "target/halmos/bin"
FORGE = ROOT / "node_modules/@foundry-rs/forge-linux-amd64/bin"
ENVIRONMENT = os.environ | {"FOUNDRY_PROFILE": "proofs", "PATH": f"{TOOLS}:{FORGE}:{os.environ['PATH']}"}
# All of Solidity's panics. halmos ignores other reverts, so an overflow in a proof would otherwise hide its input.
VIOLATED = "0x00,0x01,0x11,0x12,0x21,0x22,0x31,0x32,0x41,0x51"
# The panic of `reachable` in Harness.sol.
REACHED = "0xff"
# More than the ten entries in a page of spent occurrences. A proof fails if it needs more.
LOOP_ITERATIONS = 12
# The status with which coreutils' `timeout` reports a timeout.
TIMED_OUT = 124


class Outcome(Enum):
    NO_INPUT = "no such input exists"
    INPUT = "halmos found an input"
    TIMEOUT = "timeout"
    INCOMPLETE = "halmos did not explore every path, or could not confirm its input"
    REVERTED = "every path reverts"
    ERROR = "halmos failed"


# By a test's `exitcode` in halmos's report.
OUTCOMES = {0: Outcome.NO_INPUT, 1: Outcome.INPUT, 2: Outcome.TIMEOUT, 3: Outcome.INCOMPLETE, 4: Outcome.REVERTED}


@dataclass(frozen=True)
class Proof:
    contract: str
    name: str
    bound: str

    @property
    def is_false(self) -> bool:
        return self.name.startswith("check_false_")

    @property
    def log(self) -> Path:
        return WORK / f"{self.name}.log"


def build(artifact: Path) -> list[Proof]:
    """Compiles only the proofs and the interfaces that they import."""
    WORK.mkdir(parents=True, exist_ok=True)
    # halmos reads bytecode only in forge's format.
    bytecode = json.loads(artifact.read_text())["bytecode"]
    (WORK / "module.json").write_text(json.dumps({"bytecode": {"object": bytecode}}))
    # halmos repeats this command, and then finds it cached.
    command = ["forge", "build", "--quiet", "--ast", "--extra-output", "storageLayout", "metadata"]
    if subprocess.run(command, cwd=CONTRACTS, env=ENVIRONMENT, check=False).returncode != 0:
        sys.exit("make prove: the proofs do not compile")
    return [proof for source in sorted(CONTRACTS.glob("proofs/*.sol")) for proof in proofs_in(source)]


def proofs_in(source: Path) -> list[Proof]:
    proofs = []
    for artifact in sorted((WORK / "out" / source.name).glob("*.json")):
        compiled = json.loads(artifact.read_text())
        for signature in compiled["methodIdentifiers"]:
            if not signature.startswith("check_"):
                continue
            comments = json.loads(compiled["rawMetadata"])["output"]["devdoc"]["methods"].get(signature, {})
            if "custom:bound" not in comments:
                sys.exit(f"make prove: {signature} in {source.name} needs a @custom:bound comment")
            proofs.append(Proof(artifact.stem, signature.partition("(")[0], comments["custom:bound"]))
    return proofs


def search(proof: Proof, panics: str, seconds: int) -> Outcome:
    """Searches for an input with which the proof ends in one of these panics."""
    report = WORK / "report.json"
    report.unlink(missing_ok=True)
    command = [
        # Unlike Python's timeout, this sends SIGTERM, on which halmos ends its solver.
        "timeout",
        "--foreground",
        "--kill-after=10",
        str(seconds),
        "halmos",
        f"--contract={proof.contract}",
        rf"--match-test=^{proof.name}\(",
        f"--panic-error-codes={panics}",
        f"--loop={LOOP_ITERATIONS}",
        f"--forge-build-out={WORK / 'out'}",
        f"--json-output={report}",
        # The pinned solver, so that halmos downloads none.
        "--solver-command=yices-smt2 --smt2-model-format",
        "--solver-timeout-assertion=0",
        "--solver-threads=1",
        # The module's assembly does not follow Solidity's layout.
        "--storage-layout=generic",
        "--early-exit",
        "--no-status",
    ]
    with proof.log.open("w") as log:
        process = subprocess.run(command, cwd=CONTRACTS, env=ENVIRONMENT, stdout=log, stderr=log, check=False)
    if process.returncode == TIMED_OUT:
        return Outcome.TIMEOUT
    return outcome_of(report) if report.exists() else Outcome.ERROR


def outcome_of(report: Path) -> Outcome:
    contracts = json.loads(report.read_text())["test_results"] or {}
    results = [result for contract in contracts.values() for result in contract]
    if len(results) != 1:
        return Outcome.ERROR
    result = results[0]
    outcome = OUTCOMES.get(result["exitcode"], Outcome.ERROR)
    # halmos only warns of these two cases.
    if outcome is Outcome.NO_INPUT and result["num_bounded_loops"] != 0:
        return Outcome.INCOMPLETE
    if outcome is Outcome.INPUT and not any(model["is_valid"] for model in result["models"]):
        return Outcome.INCOMPLETE
    return outcome


def check(proof: Proof, seconds: int) -> bool:
    print(f"{proof.contract}.{proof.name}\n  bound: {proof.bound}", flush=True)
    start = time.monotonic()
    searches = [("a counterexample", VIOLATED, Outcome.INPUT if proof.is_false else Outcome.NO_INPUT)]
    if not proof.is_false:
        searches.append(("its success path", REACHED, Outcome.INPUT))
    for subject, panics, expected in searches:
        outcome = search(proof, panics, seconds)
        if outcome is not expected:
            print(f"  FAILED in the search for {subject}: {outcome.value}; see {proof.log.relative_to(ROOT)}")
            return False
    verdict = "refuted, as it must be" if proof.is_false else "proved, and its success path is reachable"
    print(f"  {verdict} ({time.monotonic() - start:.0f} s)")
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("filter", nargs="?", default="", help="check only the proofs whose CONTRACT.NAME contains this")
    parser.add_argument("--timeout", type=int, default=600, help="seconds for each search (default: %(default)s)")
    parser.add_argument("--artifact", type=Path, default=ROOT / "abi/DittoValidatorModule.json", help="another module to check")
    arguments = parser.parse_args()
    proofs = [proof for proof in build(arguments.artifact) if arguments.filter in f"{proof.contract}.{proof.name}"]
    if not proofs:
        sys.exit("make prove: no proof matches")
    failed = [proof.name for proof in proofs if not check(proof, arguments.timeout)]
    if failed:
        sys.exit(f"make prove: failed: {', '.join(failed)}")
    refuted = sum(proof.is_false for proof in proofs)
    print(f"{len(proofs) - refuted} proved within their bounds, {refuted} refuted as expected")


if __name__ == "__main__":
    main()
