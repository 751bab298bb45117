"""Reads the public items of the workspace's libraries from rustdoc's JSON, for `public_paths.py`."""

import json
import os
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

Item = dict[str, Any]
RustPath = tuple[str, ...]
# An item's crate, and its id there.
Key = tuple[str, int]

ROOT = Path(__file__).resolve().parent.parent
# The other crates in testing/ are not part of the product.
RELEASED_TESTING = {"ditto-devnet", "ditto-fuzz", "ditto-harness", "ditto-testing"}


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


def rustdoc(*arguments: str, **variables: str) -> Item:
    """The JSON of the library that these arguments describe."""
    options = ("-Zunstable-options", "--output-format=json", "--out-dir=-", "--document-hidden-items", "--cap-lints=allow")
    text = output("rustdoc", "--crate-type=lib", *arguments, *options, RUSTC_BOOTSTRAP="1", **variables)
    return without_trait_impls(json.loads(text))


class Build:
    """Runs rustdoc on the libraries of `cargo build`, with the features, dependencies and variables that rustc had.

    `cargo doc` would compile all dependencies a second time. A wrapper in rustc's place would still compile the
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
            crate = rustdoc(
                *("--crate-name", target["name"], "--edition", target["edition"]),
                *(target["src_path"], f"-Ldependency={self.target}/debug/deps", *self.externs(package, library)),
                *(f"--cfg={cfg}" for cfg in cfgs),
                **variables,
            )
            kept.parent.mkdir(exist_ok=True)
            kept.with_suffix(".part").write_text(json.dumps(crate))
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


def has_attribute(item: Item, text: str) -> bool:
    return any(text in attribute.get("other", "") for attribute in item["attrs"] if isinstance(attribute, dict))


def is_generated(path: RustPath, generated: set[RustPath]) -> bool:
    """Whether a path is at or below one of `Workspace.generated_paths`."""
    return any(path[:length] in generated for length in range(1, len(path) + 1))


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

    def public_items(self) -> list[tuple[RustPath, tuple[str, Item] | None]]:
        """Every path that `use` can name, with its item unless that is a dependency's."""
        roots = ((crate, documented["index"][str(documented["root"])]) for crate, documented in self.crates.items())
        return [entry for crate, root in roots for entry in self.walk((crate,), crate, root)]

    def generated_paths(self) -> set[RustPath]:
        """The modules and types that `sol!` wrote. It allows the same lints on each of them."""
        lints = ("non_camel_case_types", "pub_underscore_fields")
        ours = ((path, target[1]) for path, target in self.public_items() if target is not None)
        return {path for path, item in ours if all(has_attribute(item, lint) for lint in lints)}

    def aliased(self, crate: str, item: Item) -> tuple[str, Item] | None:
        """The item itself, or for a type alias the type of ours that it names."""
        if kind(item) != "type_alias":
            return crate, item
        named = item["inner"]["type_alias"]["type"].get("resolved_path")
        target = self.resolve(crate, named["id"]) if named else None
        return self.aliased(*target) if target else None

    def associated(self, crate: str, item: Item) -> Iterator[tuple[Item, bool]]:
        """The members of a trait or the inherent ones of a type, and whether each can be named without type arguments."""
        index, inner = self.crates[crate]["index"], item["inner"][kind(item)]
        if kind(item) == "trait":
            yield from ((index[str(id_)], False) for id_ in inner["items"])
        elif kind(item) in ("struct", "enum", "union"):
            blocks = (index[str(id_)]["inner"]["impl"] for id_ in inner["impls"] if str(id_) in index)
            for member in (index[str(id_)] for block in blocks for id_ in block["items"]):
                generic = kind(member) == "function" and has_type_parameters(member["inner"]["function"])
                yield member, not generic and not has_type_parameters(inner)
