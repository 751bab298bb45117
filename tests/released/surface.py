#!/usr/bin/env python3
"""Lists or checks what a release offers on its command lines.

surface.py BIN_DIR            prints every command with its flags, one a line
surface.py BIN_DIR FILE       says which lines of FILE, an earlier release's list, are gone unannounced; exits 1 if any is

BIN_DIR has the workspace's binaries, or is a node_modules/.bin with the npm package's `ditto-workflow`.
"""
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

import removed


def flags(binary: str, path: tuple[str, ...]) -> tuple[list[str], list[str]]:
    text = subprocess.run([binary, *path, "--help"], capture_output=True, text=True).stdout
    commands = re.search(r"^Commands:\n(.*?)(?:\n\n|\Z)", text, re.S | re.M)
    names = re.findall(r"^  ([a-z][\w-]*)  ", commands[1] + "\n", re.M) if commands else []
    aliases = re.findall(r"\[alias(?:es)?: ([^]]+)\]", commands[1]) if commands else []
    names += [alias for listed in aliases for alias in listed.split(", ")]
    found = re.findall(r"^ {2,6}(?:-(\w), )?--([\w-]+)", text, re.M)
    return [name for name in names if name != "help"], sorted({f"--{long}" for _, long in found} | {f"-{short}" for short, _ in found if short})


def walk(binary: str, name: str, path: tuple[str, ...] = ()) -> Iterator[str]:
    names, found = flags(binary, path)
    yield " ".join((name, *path))
    for flag in found:
        yield " ".join((name, *path, flag))
    for sub in names:
        yield from walk(binary, name, (*path, sub))


def main() -> int:
    bins = sys.argv[1]
    names = ("ditto-operator", "ditto-aggregator", "ditto-devnet", "ditto-network", "ditto-othentic", "ditto-workflow")
    now = [line for name in names if os.path.exists(f"{bins}/{name}") for line in walk(f"{bins}/{name}", name)]
    if len(sys.argv) < 3:
        print("\n".join(now))
        return 0
    return removed.report(pathlib.Path(sys.argv[2]), now)


sys.exit(main())
