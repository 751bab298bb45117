#!/usr/bin/env python3
"""Records the public items of the workspace's libraries, or checks them against the releases' records.

    scripts/public_paths.py > testing/released/tests/paths/all_RELEASE.rs        on the commit of a release
    scripts/public_paths.py --members > testing/released/members/RELEASE.txt     on the commit of a release
    scripts/public_paths.py --types > testing/released/types/RELEASE.txt         on the commit of a release
    scripts/public_paths.py --check

The list of paths is Rust code that compiles only while its paths exist. It has modules, items and enum variants under every path
that reaches them, and inherent methods and constants under the shortest path of their type. Generic methods and the members of
generic types and of traits are comments, because naming them needs type arguments. Modules named `internal` are left out.

`--check` fails on a path that is neither in a release's list nor in testing/released/added.txt, unless it is a generated binding
or a hidden method. It also fails if a released struct or enum gains or loses a member, or if a released item changes its type.
It does not see the methods of a private type that only a type alias makes public.
"""

import argparse
import gc
import re
import sys
from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path

import released_members
import released_types
from rustdoc_json import ROOT, Build, RustPath, Workspace, has_attribute, is_generated, kind

LISTS = Path("testing/released/tests/paths")
MEMBERS = Path("testing/released/members")
TYPES = Path("testing/released/types")
PROMISES = Path("docs/design/compatibility.md")
ADDED = Path("testing/released/added.txt")
HEADER = """\
//! The public paths of a release, written by `scripts/public_paths.py`. This file only has to compile.
#![allow(unused_imports, dead_code)]
"""
ADVICE = f"""
A release has to keep every public path (docs/design/compatibility.md). Make the item `pub(crate)`. If another crate of the
workspace needs it, export it only from the crate's `#[doc(hidden)] pub mod internal`. If users need it, add it to
{ADDED}."""


@dataclass
class Type:
    """A struct, enum or trait, with the paths that reach it: the shortest first, and type aliases last."""

    paths: list[RustPath] = field(default_factory=list)
    variants: set[str] = field(default_factory=set)
    plain: set[str] = field(default_factory=set)
    generic: set[str] = field(default_factory=set)
    hidden: set[str] = field(default_factory=set)


def surface(workspace: Workspace) -> tuple[set[RustPath], list[Type]]:
    """The paths that `use` can name, and the types among them."""
    found = workspace.public_items()
    types: dict[tuple[str, int], Type] = defaultdict(Type)
    ours = [(kind(target[1]) == "type_alias", path, workspace.aliased(*target)) for path, target in found if target]
    for _, path, target in sorted(ours, key=lambda entry: (entry[0], len(entry[1]), entry[1])):
        if target is None or kind(target[1]) not in ("struct", "enum", "union", "trait"):
            continue
        type_ = types[target[0], target[1]["id"]]
        if not type_.paths:
            type_.variants = {name for name, _ in workspace.members(*target)}
            for member, plain in workspace.associated(*target):
                (type_.plain if plain else type_.generic).add(member["name"])
                if has_attribute(member, "#[doc(hidden)]"):
                    type_.hidden.add(member["name"])
        type_.paths.append(path)
    return {path for path, _ in found}, sorted(types.values(), key=lambda type_: type_.paths)


def spelled(path: RustPath) -> str:
    return "::".join(f"r#{name}" if name in ("type", "match", "gen", "ref") else name for name in path)


def parsed(path: str) -> RustPath:
    return tuple(path.replace("r#", "").split("::"))


def print_list(workspace: Workspace) -> None:
    paths, types = surface(workspace)
    names: dict[RustPath, set[str]] = defaultdict(set)
    for path in paths:
        names[path[:-1]].add(path[-1])
    print(HEADER)
    print("#[rustfmt::skip]\nmod items {")
    for parent, children in sorted(names.items()):
        listed = ", ".join(f"{spelled((name,))} as _" for name in sorted(children))
        print(f"    use {spelled(parent)}::{{{listed}}};")
    print("}\n\n#[rustfmt::skip]\nfn associated_items() {")
    for type_ in types:
        if type_.plain:
            listed = " ".join(f"let _ = T::{spelled((name,))};" for name in sorted(type_.plain))
            print(f"    {{ use {spelled(type_.paths[0])} as T; {listed} }}")
        # `use` cannot name the variants of an enum that only a type alias reaches.
        if others := type_.generic | {name for name in type_.variants if (*type_.paths[0], name) not in paths}:
            print(f"    // use {spelled(type_.paths[0])}::{{{', '.join(sorted(others))}}};")
    print("}")


def print_members(workspace: Workspace) -> None:
    print(*released_members.record(workspace, (ROOT / PROMISES).read_text()), sep="\n")


def print_types(workspace: Workspace) -> None:
    print(*released_types.record(workspace, (ROOT / PROMISES).read_text()), sep="\n")


def changed_items(workspace: Workspace) -> list[str]:
    found: set[str] = set()
    for record in (ROOT / MEMBERS).glob("*.txt"):
        found.update(released_members.problems(workspace, record.read_text().splitlines()))
    for record in (ROOT / TYPES).glob("*.txt"):
        found.update(released_types.problems(workspace, record.read_text().splitlines()))
    return sorted(found)


def released_paths() -> set[RustPath]:
    """Reads what `print_list` wrote. The lists of the first release have another form, and the later lists contain them."""
    paths: set[RustPath] = set()
    for file in (ROOT / LISTS).glob("all_*.rs"):
        text = file.read_text()
        for parent, names in re.findall(r"use (\S+)::\{(.*)\};", text):
            paths.update(parsed(f"{parent}::{name.removesuffix(' as _')}") for name in names.split(", "))
        for parent, statements in re.findall(r"use (\S+) as T;(.*)", text):
            paths.update(parsed(f"{parent}::{name}") for name in re.findall(r"T::(\S+);", statements))
    return paths


def new_paths(paths: set[RustPath], types: list[Type], known: set[RustPath]) -> set[RustPath]:
    """What `known` lacks, except hidden methods. A variant or a method is known if it is so under any path of its type."""
    owners = {path for type_ in types for path in type_.paths}
    new = {path for path in paths - known if path[:-1] not in owners}
    for type_ in types:
        for name in (type_.variants | type_.plain | type_.generic) - type_.hidden:
            if not any((*path, name) in known for path in type_.paths):
                new.add((*type_.paths[0], name))
    return new


def check(workspace: Workspace) -> None:
    paths, types = surface(workspace)
    released = released_paths()
    members = {(*path, name) for type_ in types for path in type_.paths for name in type_.variants | type_.plain | type_.generic}
    unreleased = (paths | members) - released
    problems = changed_items(workspace)
    added: set[RustPath] = set()
    for number, line in enumerate((ROOT / ADDED).read_text().splitlines(), 1):
        if not line.strip() or line.lstrip().startswith("#"):
            continue
        path, *reason = line.split()
        named = parsed(path.removesuffix("::*"))
        covered = {new for new in unreleased if (new[: len(named)] if path.endswith("::*") else new) == named}
        added |= covered
        if not covered:
            problems.append(f"{ADDED}:{number}: {path} is not public, or is already released; correct or remove the line")
        elif not reason:
            problems.append(f"{ADDED}:{number}: write the reason after {path}")
    generated = workspace.generated_paths()
    if new := {path for path in new_paths(paths, types, released | added) if not is_generated(path, generated)}:
        problems += [*(f"new public path: {spelled(path)}" for path in sorted(new)), ADVICE]
    if problems:
        sys.exit("\n".join(problems))
    print(f"released items keep their members and types, and every public path is released or among the {len(added)} in {ADDED}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.set_defaults(action=print_list)
    actions = parser.add_mutually_exclusive_group()
    actions.add_argument("--members", dest="action", action="store_const", const=print_members, help="list fields and variants")
    actions.add_argument("--types", dest="action", action="store_const", const=print_types, help="list types and signatures")
    actions.add_argument("--check", dest="action", action="store_const", const=check, help="compare with the releases")
    arguments = parser.parse_args()
    # Otherwise reading rustdoc's 300 MB of JSON mostly collects garbage, and finds none.
    gc.disable()
    arguments.action(Workspace(Build().document_product()))


if __name__ == "__main__":
    main()
