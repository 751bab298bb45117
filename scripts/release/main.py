#!/usr/bin/env python3
"""Builds a release's files once, tests those files, and assembles the candidate: packaging/README.md."""

import argparse
import fcntl
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

from candidate import CANDIDATE, Candidate, remove
from checkout import Checkout, ReleaseError, environment

ROOT = Path(__file__).resolve().parents[2]
LOCK = "target/release.lock"
PACKAGES = ("ditto-operator", "ditto-aggregator", "ditto-network")
BOOK = "target/book"


@contextmanager
def locked(path: Path) -> Iterator[int]:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise ReleaseError(f"another run, or a process that it started, still holds {path}") from None
        yield file.fileno()


@dataclass
class Make:
    """Runs make targets on an unchanged checkout, and times them."""

    checkout: Checkout
    lock: int
    seconds: dict[str, int] = field(default_factory=dict)

    def run(self, target: str, *variables: str) -> None:
        print(f"make release: running `make {target}`", flush=True)
        started = time.monotonic()
        result = subprocess.run(
            ["make", target, *variables],
            check=False,
            cwd=self.checkout.root,
            env=environment(),
            stdin=subprocess.DEVNULL,
            # If only this process is killed, make holds the lock until it ends.
            pass_fds=[self.lock],
        )
        if result.returncode != 0:
            raise ReleaseError(f"`make {target}` failed")
        self.checkout.require_unchanged()
        self.seconds[target] = round(time.monotonic() - started)
        print(f"make release: `make {target}` took {timedelta(seconds=self.seconds[target])}", flush=True)


def release(checkout: Checkout, make: Make) -> None:
    candidate = Candidate(checkout)
    for earlier_output in (BOOK, "target/debian", "target/npm"):
        remove(checkout.root / earlier_output)
    # The book is first, because it fails soonest.
    make.run("book")
    candidate.add_archive(BOOK, f"ditto-book-{checkout.version}")
    make.run("deb")
    for package in PACKAGES:
        candidate.add(f"target/debian/{package}_*.deb")
        candidate.add(f"target/debian/{package}_*.cdx.json")
    tarball = candidate.add(f"target/npm/ditto-workflow-{checkout.version}.tgz")
    make.run("packages-test", f"PACKAGES={candidate.directory.relative_to(checkout.root)}")
    make.run("npm", f"TARBALL={tarball.relative_to(checkout.root)}")
    candidate.finish(make.seconds)


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    try:
        checkout = Checkout.read(ROOT)
        with locked(ROOT / LOCK) as lock:
            release(checkout, Make(checkout, lock))
    except (ReleaseError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"make release: {error}")
    except KeyboardInterrupt:
        sys.exit("make release: interrupted")
    print(f"{CANDIDATE} contains version {checkout.version}, from commit {checkout.commit}")


if __name__ == "__main__":
    main()
