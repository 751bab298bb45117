"""Records the types of a release's public items, and compares later code with that record, for `public_paths.py`.

Each line has the path of a field, a constant, a static, an alias, a function or a method, and then its type (`signatures.py`).
Items and the workspace's types appear under their shortest public path. That path has to stay, so the record remains valid when a
type moves or gets another name.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import replace

from released_members import Types, field_ids
from rustdoc_json import Item, Key, Workspace, is_generated, kind
from signatures import Scope, enclosed

HEADER = "# The types of a release's public items, written by `scripts/public_paths.py --types`."
DEFINITIONS = ("struct", "enum", "union", "trait")
PATH = re.compile(r"\w+(?:::\w+)+")


def public_items(workspace: Workspace) -> dict[str, tuple[str, Item]]:
    """The workspace's items by path: the shortest first, and type aliases last."""
    ours = [(path, target) for path, target in workspace.public_items() if target is not None]
    ours.sort(key=lambda entry: (kind(entry[1][1]) == "type_alias", len(entry[0]), entry[0]))
    return {"::".join(path): target for path, target in ours}


class Declarations:
    """The public items, with their types as text."""

    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self.items = public_items(workspace)
        # A type alias counts as a path of the type that it names.
        self.definitions: dict[str, Key] = {}
        self.shortest: dict[Key, str] = {}
        for path, target in self.items.items():
            if (named := workspace.aliased(*target)) and kind(named[1]) in DEFINITIONS:
                self.definitions[path] = (named[0], named[1]["id"])
                self.shortest.setdefault(self.definitions[path], path)

    def item(self, crate: str, id_: int) -> Item:
        return dict(self.workspace.crates[crate]["index"][str(id_)])

    def own(self, path: str, paths: Mapping[Key, str]) -> Iterator[tuple[str, str]]:
        """The type of the item itself, if it has one."""
        crate, item = self.items[path]
        if kind(item) in ("function", "constant", "static", "type_alias"):
            text = Scope(self.workspace, paths, crate).declaration(item)
            # An alias that is only another name may become a re-export.
            if path not in self.definitions or text.endswith(">"):
                yield path, text

    def fields(self, path: str, paths: Mapping[Key, str]) -> Iterator[tuple[str, str]]:
        """The fields of a struct, or those of an enum's variants."""
        crate, id_ = self.definitions[path]
        item = self.item(crate, id_)
        inner = item["inner"][kind(item)]
        scope = Scope(self.workspace, paths, crate).within(inner["generics"])
        scope = replace(scope, owner=paths.get((crate, id_), item["name"]) + enclosed("<", scope.parameters.values(), ">"))
        variants = (self.item(crate, variant) for variant in inner.get("variants", []))
        holders = {path: item} if kind(item) == "struct" else {f"{path}::{variant['name']}": variant for variant in variants}
        for prefix, holder in holders.items():
            ids, _ = field_ids(holder)
            for field in (self.item(crate, field_id) for field_id in ids if field_id is not None):
                yield f"{prefix}.{field['name']}", scope.type(field["inner"]["struct_field"])

    def associated(self, path: str, paths: Mapping[Key, str]) -> Iterator[tuple[str, str]]:
        """The members of a trait, or a type's inherent methods and constants."""
        crate, id_ = self.definitions[path]
        item = self.item(crate, id_)
        inner = item["inner"][kind(item)]
        index = self.workspace.crates[crate]["index"]
        blocks = [index[str(block)]["inner"]["impl"] for block in inner.get("impls", []) if str(block) in index]
        for block in [inner] if kind(item) == "trait" else blocks:
            scope = Scope(self.workspace, paths, crate).within(block["generics"])
            owner = scope.type(block["for"]) if "for" in block else ""
            generics = scope.generics(block["generics"])
            context = f" in impl{generics} {owner}".rstrip() if generics or owner.endswith(">") else ""
            for member in (self.item(crate, member_id) for member_id in block["items"]):
                yield f"{path}::{member['name']}", replace(scope, owner=owner).declaration(member) + context


def record(workspace: Workspace, promises: str) -> list[str]:
    """The lines of a record. Generated bindings are left to the check of the ABI, and internal types' fields may change."""
    declarations = Declarations(workspace)
    paths = declarations.shortest
    generated = workspace.generated_paths()
    internal = Types(workspace).named_under("Internal types", promises)
    seen: set[Key] = set()
    entries: set[tuple[str, str]] = set()
    for path, (crate, item) in declarations.items.items():
        if (crate, item["id"]) in seen or is_generated(tuple(path.split("::")), generated):
            continue
        seen.add((crate, item["id"]))
        entries.update(declarations.own(path, paths))
        if (key := declarations.definitions.get(path)) and paths[key] == path:
            entries.update(declarations.associated(path, paths))
            entries.update(() if key in internal else declarations.fields(path, paths))
    return [HEADER, *(f"{path}: {text}" for path, text in sorted(entries))]


def problems(workspace: Workspace, lines: list[str]) -> Iterator[str]:
    declarations = Declarations(workspace)
    definitions = declarations.definitions
    # A type keeps the path that the record uses, even if it has gained a shorter one.
    mentioned = {path for line in lines[1:] for path in PATH.findall(line.partition(": ")[2]) if path in definitions}
    paths = {definitions[path]: path for path in sorted(mentioned)}
    current: dict[str, list[str]] = defaultdict(list)
    for path in declarations.items:
        entries = list(declarations.own(path, paths))
        if path in definitions:
            entries += [*declarations.fields(path, paths), *declarations.associated(path, paths)]
        for name, text in entries:
            current[name].append(text)
    for line in lines[1:]:
        name, _, released = line.partition(": ")
        # A function may become `const`.
        if released in current[name] or (released.startswith("fn") and f"const {released}" in current[name]):
            continue
        if current[name]:
            yield f"released item {name} changed its type\n  was: {released}\n  is:  {' or '.join(current[name])}"
        else:
            yield f"released item {name} is gone"
