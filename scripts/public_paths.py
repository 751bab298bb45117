#!/usr/bin/env python3
"""Lists the public paths of the workspace's libraries as Rust code that compiles only while all of them exist.

Run it on the commit of a release, and add the output to `testing/released` as a test:

    scripts/public_paths.py > testing/released/tests/paths/all_RELEASE.rs
    scripts/public_paths.py DIRECTORY         reads rustdoc's JSON files from there, and does not run rustdoc

The list has modules, items and enum variants under every path that reaches them, and inherent methods and constants
under the shortest path of their type. Generic methods are left out, because naming them needs type arguments.
"""

import json
import os
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Item = dict[str, Any]
RustPath = tuple[str, ...]

ROOT = Path(__file__).resolve().parent.parent
# Setting RUSTC_BOOTSTRAP for cargo itself would rebuild the dependencies whose build scripts read it.
RUSTDOC = '#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc "$@" -Zunstable-options --output-format json --document-hidden-items\n'
HEADER = """\
//! The public paths of a release, written by `scripts/public_paths.py`. This file only has to compile.
#![allow(unused_imports, dead_code)]
"""


def run_rustdoc() -> Path:
    """Documents the workspace, and returns the directory of the JSON files."""
    with tempfile.TemporaryDirectory() as directory:
        rustdoc = Path(directory, "rustdoc")
        rustdoc.write_text(RUSTDOC)
        rustdoc.chmod(0o700)
        command = ["cargo", "doc", "--workspace", "--no-deps", "--lib"]
        subprocess.run(command, cwd=ROOT, env={**os.environ, "RUSTDOC": str(rustdoc)}, check=True)
    return ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "doc"


def kind(item: Item) -> str:
    return str(next(iter(item["inner"])))


def has_type_parameters(definition: Item) -> bool:
    return any("lifetime" not in parameter["kind"] for parameter in definition["generics"]["params"])


class Workspace:
    """The documented crates, with re-exports between them resolved."""

    def __init__(self, directory: Path) -> None:
        self.crates: dict[str, Item] = {
            file.stem: json.loads(file.read_text()) for file in sorted(directory.glob("ditto_*.json"))
        }
        self.ids: dict[tuple[RustPath, str], int] = {
            (tuple(summary["path"]), summary["kind"]): int(id_)
            for crate in self.crates.values()
            for id_, summary in crate["paths"].items()
            if summary["crate_id"] == 0
        }

    def resolve(self, crate: str, id_: int | None) -> tuple[str, Item] | None:
        """An item with the crate that defines it, or None for an item of a dependency."""
        item = self.crates[crate]["index"].get(str(id_))
        if item is not None and item["crate_id"] == 0:
            return crate, item
        summary = self.crates[crate]["paths"].get(str(id_))
        there = summary and self.ids.get((tuple(summary["path"]), summary["kind"]))
        if there is None or summary["path"][0] == crate:
            return None
        return self.resolve(summary["path"][0], there)

    def members(self, crate: str, item: Item) -> Iterator[tuple[str, tuple[str, Item] | None]]:
        """The names in a module or an enum."""
        inner = item["inner"][kind(item)]
        for id_ in {"module": inner.get("items"), "enum": inner.get("variants")}.get(kind(item)) or []:
            member = self.crates[crate]["index"][str(id_)]
            if kind(member) != "use":
                yield member["name"], (crate, member)
                continue
            use = member["inner"]["use"]
            target = self.resolve(crate, use["id"])
            if not use["is_glob"]:
                yield use["name"], target
            elif target is not None:
                yield from self.members(*target)

    def walk(self, path: RustPath, crate: str, item: Item) -> Iterator[tuple[RustPath, tuple[str, Item] | None]]:
        if kind(item) not in ("module", "enum"):
            return
        for name, target in self.members(crate, item):
            if name != "_":
                yield (*path, name), target
                if target is not None:
                    yield from self.walk((*path, name), *target)

    def associated(self, crate: str, item: Item) -> Iterator[str]:
        """The inherent methods and constants of a type without type parameters."""
        if kind(item) not in ("struct", "enum") or has_type_parameters(item["inner"][kind(item)]):
            return
        index = self.crates[crate]["index"]
        blocks = (index[str(id_)]["inner"]["impl"] for id_ in item["inner"][kind(item)]["impls"])
        for member in (index[str(id_)] for block in blocks if block["trait"] is None for id_ in block["items"]):
            if kind(member) != "function" or not has_type_parameters(member["inner"]["function"]):
                yield member["name"]


def spelled(path: RustPath) -> str:
    return "::".join(f"r#{name}" if name in ("type", "match", "gen", "ref") else name for name in path)


def main() -> None:
    workspace = Workspace(Path(sys.argv[1]) if len(sys.argv) > 1 else run_rustdoc())
    names: dict[RustPath, set[str]] = defaultdict(set)
    types: dict[tuple[str, int], tuple[RustPath, Item]] = {}
    for crate, documented in workspace.crates.items():
        found = workspace.walk((crate,), crate, documented["index"][str(documented["root"])])
        for path, target in sorted(found, key=lambda entry: (len(entry[0]), entry[0])):
            names[path[:-1]].add(path[-1])
            if target is not None:
                types.setdefault((target[0], target[1]["id"]), (path, target[1]))

    print(HEADER)
    print("#[rustfmt::skip]\nmod items {")
    for parent, children in sorted(names.items()):
        listed = ", ".join(f"{spelled((name,))} as _" for name in sorted(children))
        print(f"    use {spelled(parent)}::{{{listed}}};")
    print("}\n\n#[rustfmt::skip]\nfn associated_items() {")
    for (crate, _), (path, item) in sorted(types.items(), key=lambda entry: entry[1][0]):
        if members := sorted(workspace.associated(crate, item)):
            listed = " ".join(f"let _ = T::{spelled((name,))};" for name in members)
            print(f"    {{ use {spelled(path)} as T; {listed} }}")
    print("}")


if __name__ == "__main__":
    main()
