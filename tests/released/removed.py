#!/usr/bin/env python3
"""Compares what a release offered with what is there today. Only the changelog can excuse a removal.

removed.py FILE     reads today's lines from standard input; exits 1 if a line of FILE is gone without being announced
"""

import re
import sys
from collections.abc import Iterable
from pathlib import Path

CHANGELOG = Path(__file__).resolve().parents[2] / "CHANGELOG.md"
# Releases up to this one removed nothing.
LAST_WITHOUT_REMOVALS = "\n## 1.0.0-rc.3"


def announced_names() -> set[str]:
    """The words that later entries of the changelog write as code."""
    entries = CHANGELOG.read_text().partition(LAST_WITHOUT_REMOVALS)[0]
    return {word for code in re.findall(r"`([^`]+)`", entries) for word in re.findall(r"[\w-]+", code)}


def name(line: str) -> str:
    """The flag, command or metric of a line, or the name in a contract's entry."""
    last_word = line.partition("(")[0].split()[-1]
    return re.sub(r"^--edition-\d+-", "--edition-N-", last_word)


def report(released: Path, today: Iterable[str]) -> int:
    """Prints the unannounced removals, and returns the exit code."""
    present = set(today)
    announced = announced_names()
    gone = [line for line in released.read_text().splitlines() if line not in present and name(line) not in announced]
    for line in gone:
        print(f"gone, and not named in the changelog: {line}")
    return int(bool(gone))


if __name__ == "__main__":
    sys.exit(report(Path(sys.argv[1]), sys.stdin.read().splitlines()))
