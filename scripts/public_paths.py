#!/usr/bin/env python3
"""Lists the public paths of the workspace's libraries, or checks that there are no new ones.

    scripts/public_paths.py > testing/released/tests/paths/all_RELEASE.rs        on the commit of a release
    scripts/public_paths.py --check

The list is Rust code that compiles only while its paths exist. It has modules, items and enum variants under every path that
reaches them, and inherent methods and constants under the shortest path of their type. Generic methods and the members of
generic types and of traits are comments, because naming them needs type arguments. Modules named `internal` are left out.

`--check` fails on a path that is neither in a release's list nor in testing/released/added.txt. It does not see fields, or the
methods of a private type that only a type alias makes public.
"""

import argparse
import gc
import json
import os
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

Item = dict[str, Any]
RustPath = tuple[str, ...]

ROOT = Path(__file__).resolve().parent.parent
LISTS = Path("testing/released/tests/paths")
ADDED = Path("testing/released/added.txt")
# The other crates in testing/ are not part of the product.
RELEASED_TESTING = {"ditto-devnet", "ditto-fuzz", "ditto-harness", "ditto-testing"}
HEADER = """\
//! The public paths of a release, written by `scripts/public_paths.py`. This file only has to compile.
#![allow(unused_imports, dead_code)]
"""
ADVICE = f"""
A release has to keep every public path (docs/promises.md). Make the item `pub(crate)`. If another crate of the workspace needs
it, export it only from the crate's `#[doc(hidden)] pub mod internal`. If users need it, add it to {ADDED}."""


def output(*command: str, **variables: str) -> str:
    """Runs a command in the repository's root, and exits if it fails."""
    done = subprocess.run(command, cwd=ROOT, env=os.environ | variables, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"scripts/public_paths.py: {' '.join(command[:3])} failed")
    return done.stdout


def library_file(artifact: Item) -> Path:
    return next(Path(file) for file in artifact["filenames"] if not file.endswith(".rmeta"))


def without_trait_impls(crate: Item) -> Item:
    """Drops the implementations of traits, which have no paths and are most of the JSON."""
    index = crate["index"]
    for id_, item in list(index.items()):
        if (block := item["inner"].get("impl")) and block["trait"] is not None:
            for member in (id_, *block["items"]):
                # The members of a blanket implementation occur in many blocks.
                index.pop(str(member), None)
    return crate


class Build:
    """Runs rustdoc on the libraries of `cargo build`, with the features, dependencies and variables that rustc had.

    `cargo doc` would compile all dependencies a second time. A wrapper in rustc's place, as in lint.sh, would still compile the
    JavaScript engine again, because its build script uses a crate of the workspace.
    """

    def __init__(self) -> None:
        self.libraries: dict[str, list[Item]] = defaultdict(list)
        self.scripts: dict[str, Item] = {}
        messages = output("cargo", "build", "--workspace", "--lib", "--quiet", "--message-format=json-render-diagnostics")
        for message in map(json.loads, messages.splitlines()):
            if message["reason"] == "build-script-executed":
                self.scripts[message["package_id"]] = message
            elif message["reason"] == "compiler-artifact" and message["target"]["kind"] != ["custom-build"]:
                self.libraries[message["package_id"]].append(message)
        metadata = json.loads(output("cargo", "metadata", "--format-version=1", "--filter-platform=host-tuple", "--quiet"))
        self.target = Path(metadata["target_directory"])
        self.members = [package for package in metadata["packages"] if package["id"] in metadata["workspace_members"]]
        self.dependencies = {node["id"]: node["deps"] for node in metadata["resolve"]["nodes"]}

    def externs(self, package: Item, library: Path) -> Iterator[str]:
        # Cargo may build a dependency twice, once for build scripts and macros. The library records which one it uses.
        used = output("rustc", "-Zls=root", str(library), RUSTC_BOOTSTRAP="1").split()
        for dependency in self.dependencies[package["id"]]:
            if any(use["kind"] is None for use in dependency["dep_kinds"]):
                files = [library_file(artifact) for artifact in self.libraries.get(dependency["pkg"], [])]
                for file in files:
                    if len(files) == 1 or file.stem.removeprefix("lib") in used:
                        yield f"--extern={dependency['name']}={file}"

    def document(self, package: Item) -> Item:
        """Rustdoc's JSON for a package's library. It is kept until the library or this script changes."""
        artifact = self.libraries[package["id"]][0]
        target, library = artifact["target"], library_file(artifact)
        kept = self.target / "public-paths" / f"{target['name']}.json"
        if not kept.exists() or kept.stat().st_mtime <= max(library.stat().st_mtime, Path(__file__).stat().st_mtime):
            script = self.scripts.get(package["id"], {})
            cfgs = [*(f'feature="{feature}"' for feature in artifact["features"]), *script.get("cfgs", [])]
            variables = {f"CARGO_PKG_{key.upper()}": package[key] or "" for key in ("name", "version", "description")}
            variables |= {"CARGO_CRATE_NAME": target["name"], "CARGO_MANIFEST_DIR": str(Path(package["manifest_path"]).parent)}
            variables |= {"OUT_DIR": script["out_dir"], **dict(script["env"])} if script else {}
            text = output(
                *("rustdoc", "--crate-name", target["name"], "--crate-type=lib", "--edition", target["edition"]),
                *(target["src_path"], f"-Ldependency={self.target}/debug/deps", *self.externs(package, library)),
                *(f"--cfg={cfg}" for cfg in cfgs),
                *("-Zunstable-options", "--output-format=json", "--out-dir=-", "--document-hidden-items", "--cap-lints=allow"),
                RUSTC_BOOTSTRAP="1",
                **variables,
            )
            kept.parent.mkdir(exist_ok=True)
            kept.with_suffix(".part").write_text(json.dumps(without_trait_impls(json.loads(text))))
            kept.with_suffix(".part").replace(kept)
        return dict(json.loads(kept.read_text()))

    def document_product(self) -> dict[str, Item]:
        """Rustdoc's JSON for each library of the product, by the crate's name."""
        packages = {
            self.libraries[package["id"]][0]["target"]["name"]: package
            for package in self.members
            if package["id"] in self.libraries
            and (package["name"] in RELEASED_TESTING or not Path(package["manifest_path"]).is_relative_to(ROOT / "testing"))
        }
        with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            return dict(zip(packages, pool.map(self.document, packages.values()), strict=True))


def kind(item: Item) -> str:
    return str(next(iter(item["inner"])))


def has_type_parameters(definition: Item) -> bool:
    return any("lifetime" not in parameter["kind"] for parameter in definition["generics"]["params"])


class Workspace:
    """The documented crates, with re-exports between them resolved."""

    def __init__(self, crates: dict[str, Item]) -> None:
        self.crates = crates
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
            if name == "_" or (name == "internal" and target is not None and kind(target[1]) == "module"):
                continue
            yield (*path, name), target
            if target is not None:
                yield from self.walk((*path, name), *target)

    def aliased(self, crate: str, item: Item) -> tuple[str, Item] | None:
        """The item itself, or for a type alias the type of ours that it names."""
        if kind(item) != "type_alias":
            return crate, item
        named = item["inner"]["type_alias"]["type"].get("resolved_path")
        target = self.resolve(crate, named["id"]) if named else None
        return self.aliased(*target) if target else None

    def associated(self, crate: str, item: Item) -> Iterator[tuple[str, bool]]:
        """The members of a trait or the inherent ones of a type, and whether each can be named without type arguments."""
        index, inner = self.crates[crate]["index"], item["inner"][kind(item)]
        if kind(item) == "trait":
            yield from ((index[str(id_)]["name"], False) for id_ in inner["items"])
        elif kind(item) in ("struct", "enum", "union"):
            blocks = (index[str(id_)]["inner"]["impl"] for id_ in inner["impls"] if str(id_) in index)
            for member in (index[str(id_)] for block in blocks for id_ in block["items"]):
                generic = kind(member) == "function" and has_type_parameters(member["inner"]["function"])
                yield member["name"], not generic and not has_type_parameters(inner)


@dataclass
class Type:
    """A struct, enum or trait, with the paths that reach it: the shortest first, and type aliases last."""

    paths: list[RustPath] = field(default_factory=list)
    variants: set[str] = field(default_factory=set)
    plain: set[str] = field(default_factory=set)
    generic: set[str] = field(default_factory=set)


def surface(workspace: Workspace) -> tuple[set[RustPath], list[Type]]:
    """The paths that `use` can name, and the types among them."""
    found = [
        entry
        for crate, documented in workspace.crates.items()
        for entry in workspace.walk((crate,), crate, documented["index"][str(documented["root"])])
    ]
    types: dict[tuple[str, int], Type] = defaultdict(Type)
    ours = [(kind(target[1]) == "type_alias", path, workspace.aliased(*target)) for path, target in found if target]
    for _, path, target in sorted(ours, key=lambda entry: (entry[0], len(entry[1]), entry[1])):
        if target is None or kind(target[1]) not in ("struct", "enum", "union", "trait"):
            continue
        type_ = types[target[0], target[1]["id"]]
        if not type_.paths:
            type_.variants = {name for name, _ in workspace.members(*target)}
            for name, plain in workspace.associated(*target):
                (type_.plain if plain else type_.generic).add(name)
        type_.paths.append(path)
    return {path for path, _ in found}, sorted(types.values(), key=lambda type_: type_.paths)


def spelled(path: RustPath) -> str:
    return "::".join(f"r#{name}" if name in ("type", "match", "gen", "ref") else name for name in path)


def parsed(path: str) -> RustPath:
    return tuple(path.replace("r#", "").split("::"))


def print_list(paths: set[RustPath], types: list[Type]) -> None:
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
    """What `known` lacks. A variant or a method is known if it is so under any path of its type."""
    owners = {path for type_ in types for path in type_.paths}
    new = {path for path in paths - known if path[:-1] not in owners}
    for type_ in types:
        for name in type_.variants | type_.plain | type_.generic:
            if not any((*path, name) in known for path in type_.paths):
                new.add((*type_.paths[0], name))
    return new


def check(paths: set[RustPath], types: list[Type]) -> None:
    released = released_paths()
    members = {(*path, name) for type_ in types for path in type_.paths for name in type_.variants | type_.plain | type_.generic}
    unreleased = (paths | members) - released
    problems, added = [], set()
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
    if new := new_paths(paths, types, released | added):
        problems += [*(f"new public path: {spelled(path)}" for path in sorted(new)), ADVICE]
    if problems:
        sys.exit("\n".join(problems))
    print(f"every public path is released, or among the {len(added)} in {ADDED}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="fail on new public paths")
    # Otherwise reading rustdoc's 300 MB of JSON mostly collects garbage, and finds none.
    gc.disable()
    action = check if parser.parse_args().check else print_list
    action(*surface(Workspace(Build().document_product())))


if __name__ == "__main__":
    main()
