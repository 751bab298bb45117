#!/usr/bin/env python3
"""Runs the release steps that this commit has not passed yet, and assembles the candidate: docs/releasing.md."""

import argparse
import fcntl
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from pathlib import Path

from candidate import CANDIDATE, assemble
from checkout import Checkout, ReleaseError
from steps import RECORDS, release_steps, remove

ROOT = Path(__file__).resolve().parents[2]


@contextmanager
def locked(path: Path) -> Iterator[int]:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise ReleaseError(f"another run, or a process that it started, still holds {path}") from None
        yield file.fileno()


def release() -> None:
    checkout = Checkout.read(ROOT)
    steps = release_steps(checkout)
    with locked(ROOT / RECORDS / "lock") as lock:
        remove(ROOT / CANDIDATE)
        for step in steps:
            record = step.record()
            if record is None:
                print(f"{step.name}: started, and writes to {step.log.relative_to(ROOT)}", flush=True)
                record = step.run(lock)
            print(f"{step.name}: passed in {timedelta(seconds=record.seconds)}, at {record.finished}", flush=True)
        assemble(checkout, steps)
    print(f"{CANDIDATE} contains version {checkout.version}, from commit {checkout.commit}")


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    try:
        release()
    except (ReleaseError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"make release: {error}")
    except KeyboardInterrupt:
        sys.exit("make release: interrupted; run it again to resume")


if __name__ == "__main__":
    main()
