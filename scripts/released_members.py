"""Records the fields and variants of a release's types, and compares later code with that record, for `public_paths.py`.

A new field breaks a struct literal, and a new variant breaks a `match`. Each line of a record has the path of a struct, an enum
or a variant, and then its members. A last word says how the type may change:

    ..    it has private fields or is `#[non_exhaustive]`, so it may gain any member
    +     docs/design/compatibility.md lets it gain public members. A private field would break `Struct { field, ..other }`

The exceptions in docs/design/compatibility.md are applied when the record is written, so naming a type there later does not
let it grow.
"""

import re
import sys
from collections.abc import Iterator
from fnmatch import fnmatchcase
from typing import Any

from rustdoc_json import Item, Key, Workspace, is_generated, kind

OPEN = ".."
GROWING = "+"
HEADER = "# The members of a release's public types, written by `scripts/public_paths.py --members`."


def field_ids(item: Item) -> tuple[list[int | None], bool]:
    """The fields of a struct or a variant, and whether it has private ones. A tuple's private field is None."""
    shape = item["inner"][kind(item)]["kind"]
    if isinstance(shape, str):
        return [], False
    if "tuple" in shape:
        return shape["tuple"], None in shape["tuple"]
    named = shape.get("plain") or shape["struct"]
    return named["fields"], named["has_stripped_fields"]


def named_ids(node: Any) -> Iterator[int]:
    """The types that a field's type names, including its type arguments."""
    if isinstance(node, dict):
        if "resolved_path" in node:
            yield node["resolved_path"]["id"]
        node = list(node.values())
    if isinstance(node, list):
        for child in node:
            yield from named_ids(child)


class Types:
    """The public structs, enums and variants, without generated bindings. The check of the ABI covers those."""

    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self.by_path: dict[str, Key] = {}
        found = workspace.public_items()
        generated = workspace.generated_paths()
        for path, target in sorted(found, key=lambda entry: (len(entry[0]), entry[0])):
            if target is None or is_generated(path, generated) or (aliased := workspace.aliased(*target)) is None:
                continue
            crate, item = aliased
            if kind(item) in ("struct", "enum"):
                self.by_path["::".join(path)] = (crate, item["id"])
                for name, variant in workspace.members(crate, item) if kind(item) == "enum" else ():
                    if variant is not None:
                        self.by_path["::".join((*path, name))] = (crate, variant[1]["id"])

    def item(self, key: Key) -> Item:
        return dict(self.workspace.crates[key[0]]["index"][str(key[1])])

    def members(self, key: Key) -> list[str]:
        item = self.item(key)
        if kind(item) == "enum":
            ids = item["inner"]["enum"]["variants"]
            has_private = False
        else:
            ids, has_private = field_ids(item)
        names = [self.item((key[0], id_))["name"] for id_ in ids if id_ is not None]
        is_open = has_private or "non_exhaustive" in item["attrs"]
        return [*names, OPEN] if is_open else names

    def with_tables(self, key: Key) -> set[Key]:
        """A struct, and the structs that its fields contain at any depth."""
        reached: set[Key] = set()
        waiting = [key]
        while waiting:
            current = waiting.pop()
            if current in reached or kind(self.item(current)) != "struct":
                continue
            reached.add(current)
            ids, _ = field_ids(self.item(current))
            fields = [self.item((current[0], id_))["inner"] for id_ in ids if id_ is not None]
            targets = (self.workspace.resolve(current[0], id_) for id_ in named_ids(fields))
            waiting += [(target[0], target[1]["id"]) for target in targets if target is not None]
        return reached

    def named_under(self, heading: str, promises: str) -> set[Key]:
        """The types that one section of docs/design/compatibility.md names."""
        section = promises.split(f"### {heading}\n")[1].split("\n#")[0]
        named: set[Key] = set()
        for pattern, tables in re.findall(r"`(ditto_\S+?)(\.\*)?`", section):
            matching = {key for path, key in self.by_path.items() if fnmatchcase(path, pattern)}
            if not matching:
                sys.exit(f"docs/design/compatibility.md names {pattern}, which is no public type")
            for key in matching:
                named |= self.with_tables(key) if tables else {key}
        return named


def record(workspace: Workspace, promises: str) -> list[str]:
    types = Types(workspace)
    growing = types.named_under("Types that grow", promises)
    internal = types.named_under("Internal types", promises)
    shortest: dict[Key, str] = {}
    for path, key in types.by_path.items():
        shortest.setdefault(key, path)
    lines = [HEADER]
    for key, path in sorted(shortest.items(), key=lambda entry: entry[1]):
        parent = types.by_path.get(path.rpartition("::")[0])
        if key in internal or parent in internal:
            continue
        members = types.members(key)
        if key in growing and OPEN not in members:
            members.append(GROWING)
        if members != [OPEN]:
            lines.append(" ".join((path, *members)))
    return lines


def differences(path: str, released: set[str], current: set[str]) -> Iterator[str]:
    for name in sorted(released - current - {OPEN, GROWING}):
        yield f"released type {path} lost `{name}`"
    if OPEN in released:
        return
    if OPEN in current:
        yield f"released type {path} gained a private field or `#[non_exhaustive]`, which breaks its users' literals or patterns"
    if GROWING not in released:
        for name in sorted(current - released - {OPEN}):
            yield f"released type {path} gained `{name}`, which breaks its users' literals and patterns"


def problems(workspace: Workspace, lines: list[str]) -> Iterator[str]:
    types = Types(workspace)
    for line in lines[1:]:
        path, *released = line.split()
        if path in types.by_path:
            yield from differences(path, set(released), set(types.members(types.by_path[path])))
        else:
            yield f"released type {path} is gone"
