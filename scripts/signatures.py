"""Writes the types in rustdoc's JSON as text that does not depend on how the source spells them, for `released_types.py`.

The workspace's aliases are expanded. Type parameters are numbered, bounds are sorted, and a function's parameters have no names.
Of lifetimes, only `'static` remains.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Self

from rustdoc_json import Item, Key, Workspace, kind

# Rust moves its types between these crates.
STANDARD = {"std", "core", "alloc"}
STATIC = "'static"


def tagged(node: Any) -> tuple[str, Any]:
    """The variant and the content of one of rustdoc's enums."""
    return (node, None) if isinstance(node, str) else next(iter(node.items()))


def enclosed(opening: str, parts: Iterable[str], closing: str) -> str:
    """A list in brackets, or nothing for an empty one."""
    text = ", ".join(parts)
    return f"{opening}{text}{closing}" if text else ""


def type_parameters(generics: Item) -> list[Item]:
    """Without lifetimes, and without the parameters that rustdoc adds for `impl Trait`."""
    parameters = (parameter for parameter in generics["params"] if "lifetime" not in parameter["kind"])
    return [parameter for parameter in parameters if not parameter["kind"].get("type", {}).get("is_synthetic")]


@dataclass(frozen=True)
class Scope:
    """The place where a type is written."""

    workspace: Workspace
    # The paths of the workspace's types. Any other type is written without its module.
    paths: Mapping[Key, str]
    crate: str
    parameters: Mapping[str, str] = field(default_factory=dict)
    # The type that is written as `Self`.
    owner: str | None = None

    def within(self, generics: Item) -> Self:
        own = enumerate(type_parameters(generics), len(self.parameters))
        return replace(self, parameters={**self.parameters, **{parameter["name"]: f"T{number}" for number, parameter in own}})

    def type(self, node: Any) -> str:
        match tagged(node):
            case "resolved_path", path:
                text = self.path(path)
                return "Self" if text == self.owner else text
            case "generic" | "primitive", name:
                return self.parameter(name)
            case "tuple", members:
                return f"({', '.join(map(self.type, members))}{',' if len(members) == 1 else ''})"
            case "slice", member:
                return f"[{self.type(member)}]"
            case "array", array:
                return f"[{self.type(array['type'])}; {self.parameter(array['len'])}]"
            case "borrowed_ref", reference:
                lifetime = f"{STATIC} " if reference["lifetime"] == STATIC else ""
                return f"&{lifetime}{'mut ' if reference['is_mutable'] else ''}{self.type(reference['type'])}"
            case "raw_pointer", pointer:
                return f"*{'mut' if pointer['is_mutable'] else 'const'} {self.type(pointer['type'])}"
            case "function_pointer", pointer:
                return f"{'unsafe ' if pointer['header']['is_unsafe'] else ''}fn{self.call(pointer['sig'])}"
            case "impl_trait", bounds:
                return f"impl {' + '.join(self.bounds(bounds))}"
            case "dyn_trait", traits:
                lifetime = f" + {STATIC}" if traits["lifetime"] == STATIC else ""
                return f"dyn {' + '.join(sorted(self.path(one['trait']) for one in traits['traits']))}{lifetime}"
            case "qualified_path", path:
                return f"<{self.type(path['self_type'])}>::{path['name']}{self.arguments(path['args'])}"
        raise ValueError(f"unknown kind of type in rustdoc's JSON: {node}")

    def parameter(self, name: str) -> str:
        return self.parameters.get(name, name)

    def path(self, path: Item) -> str:
        target = self.workspace.resolve(self.crate, path["id"])
        if target is not None and kind(target[1]) == "type_alias":
            return self.expanded(*target, path["args"])
        if target is not None:
            name = self.paths.get((target[0], target[1]["id"]), target[1]["name"])
        elif summary := self.workspace.crates[self.crate]["paths"].get(str(path["id"])):
            crate, *_, last = summary["path"]
            name = last if crate in STANDARD or crate in self.workspace.crates else f"{crate}::{last}"
        else:
            name = path["path"].rpartition("::")[2]
        return f"{name}{self.arguments(path['args'])}"

    def expanded(self, crate: str, alias: Item, arguments: Item | None) -> str:
        definition = alias["inner"]["type_alias"]
        given = iter(self.positional(arguments["angle_bracketed"]["args"]) if arguments else [])
        values: dict[str, str] = {}
        there = replace(self, crate=crate, parameters=values)
        for parameter in type_parameters(definition["generics"]):
            default = tagged(parameter["kind"])[1]["default"]
            values[parameter["name"]] = next(given, None) or (default if isinstance(default, str) else there.type(default))
        return there.type(definition["type"])

    def positional(self, arguments: list[Item]) -> list[str]:
        return [self.term(argument) for argument in arguments if argument.get("lifetime", STATIC) == STATIC]

    def term(self, node: Item) -> str:
        match tagged(node):
            case "type", type_:
                return self.type(type_)
            case "lifetime", lifetime:
                return str(lifetime)
            case _, constant:
                return self.parameter(constant["value"] or constant["expr"])

    def arguments(self, node: Item | None) -> str:
        if node is None:
            return ""
        if call := node.get("parenthesized"):
            return self.call({"inputs": [("_", type_) for type_ in call["inputs"]], "output": call["output"]})
        parts = self.positional(node["angle_bracketed"]["args"])
        parts += sorted(self.constraint(constraint) for constraint in node["angle_bracketed"]["constraints"])
        return enclosed("<", parts, ">")

    def constraint(self, constraint: Item) -> str:
        binding = constraint["binding"]
        if "equality" in binding:
            return f"{constraint['name']} = {self.term(binding['equality'])}"
        return f"{constraint['name']}: {' + '.join(self.bounds(binding['constraint']))}"

    def bounds(self, bounds: list[Item]) -> list[str]:
        traits = (bound["trait_bound"] for bound in bounds if "trait_bound" in bound)
        names = [f"{'?' if bound['modifier'] == 'maybe' else ''}{self.path(bound['trait'])}" for bound in traits]
        return sorted([*names, STATIC] if {"outlives": STATIC} in bounds else names)

    def generics(self, generics: Item) -> str:
        """The parameters, and then all bounds, whether they follow a parameter or `where`."""
        declared: list[str] = []
        bounded: list[tuple[str, list[Item]]] = []
        for parameter in type_parameters(generics):
            name = self.parameter(parameter["name"])
            constant = parameter["kind"].get("const")
            declared.append(f"const {name}: {self.type(constant['type'])}" if constant else name)
            bounded.append((name, [] if constant else parameter["kind"]["type"]["bounds"]))
        for predicate in generics["where_predicates"]:
            if bound := predicate.get("bound_predicate"):
                bounded.append((self.type(bound["type"]), bound["bounds"]))
        conditions = sorted({f"{name}: {bound}" for name, bounds in bounded for bound in self.bounds(bounds)})
        return enclosed("<", [*declared, *conditions], ">")

    def call(self, signature: Item) -> str:
        inputs = (f"{'self: ' if name == 'self' else ''}{self.type(type_)}" for name, type_ in signature["inputs"])
        output = self.type(signature["output"]) if signature["output"] else "()"
        return f"({', '.join(inputs)})" + ("" if output == "()" else f" -> {output}")

    def declaration(self, item: Item) -> str:
        """The signature of a function, or the type of a constant, a static or an alias."""
        match tagged(item["inner"]):
            case "function", function:
                scope = self.within(function["generics"])
                qualifiers = "".join(f"{word} " for word in ("const", "async", "unsafe") if function["header"][f"is_{word}"])
                return f"{qualifiers}fn{scope.generics(function['generics'])}{scope.call(function['sig'])}"
            case "constant" | "assoc_const", constant:
                return f"const {self.type(constant['type'])}"
            case "static", static:
                return f"static {'mut ' if static['is_mutable'] else ''}{self.type(static['type'])}"
            case "type_alias", alias:
                scope = self.within(alias["generics"])
                return f"type{scope.generics(alias['generics'])} = {scope.type(alias['type'])}"
            case "assoc_type", associated:
                scope = self.within(associated["generics"])
                return f"type{scope.generics(associated['generics'])}{enclosed(': ', scope.bounds(associated['bounds']), '')}"
        raise ValueError(f"{item['name']} is a {kind(item)}, which has no type")
