"""The commands, from the binaries' help."""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

PROGRAMS = ("ditto-operator", "ditto-aggregator", "ditto-network", "ditto-othentic", "ditto-devnet")


def sections(binaries: Path) -> Iterator[str]:
    for name in PROGRAMS:
        yield from command(binaries, [name])


def command(binaries: Path, words: list[str]) -> Iterator[str]:
    """A section for the command, and for each one below it."""
    line = [str(binaries / words[0]), *words[1:], "--help"]
    text = subprocess.run(line, env={}, check=True, capture_output=True, text=True).stdout
    text = "\n".join(row.rstrip() for row in text.strip().splitlines())
    yield f"{'##' if len(words) == 1 else '###'} {' '.join(words)}\n\n```text\n{text}\n```"
    listed = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    for name in re.findall(r"^  (\S+)", listed, re.MULTILINE):
        if name != "help":
            yield from command(binaries, [*words, name])
