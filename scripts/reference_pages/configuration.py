"""The nodes' keys, from their JSON Schemas and their defaults."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .defaults import defaults
from .schema import Schema, description, keys, kind, load, tables

RUSTDOC_LINK = re.compile(r"\[`(?:\w+::)*(\w+)`\]")


@dataclass(frozen=True)
class Table:
    heading: str
    purpose: str
    rows: str


@dataclass(frozen=True)
class Node:
    root: Schema
    defaults: dict[str, str]

    def tables(self, path: str, heading: str, purpose: str, table: Schema) -> Iterator[Table]:
        """The table's own keys, and then each table in it."""
        rows = []
        inner: list[Table] = []
        for key, value in keys(table, self.root).items():
            name = f"{path}{key}"
            held = list(tables(name, value, self.root, numeric_key="N"))
            if not held:
                rows.append(f"| `{key}` | {kind(value)} | {self.defaults.get(name, '')} | {meaning(value)} |")
            for header, below in held:
                inner += self.tables(f"{header.strip('[]')}.", f"`{header}`", meaning(value), below)
        if rows:
            yield Table(heading, purpose, "\n".join(["| Key | Type | Default | Meaning |", "|---|---|---|---|", *rows]))
        yield from inner


def meaning(value: Schema) -> str:
    """A key's description, followed by those of the choices that it does not mention."""
    own = description(value)
    choices = [f"`{one['const']}`: {description(one)}" for one in value.get("oneOf", []) if f"`{one['const']}`" not in own]
    return RUSTDOC_LINK.sub(r"`\1`", " ".join([own, *choices]))


def stages(node: Node, table: Schema) -> Table:
    """All stages have the same keys, so each stage gets one row."""
    values = keys(table, node.root)
    all_stages = {name: value for name, value in values.items() if "properties" in value}
    settings = keys(next(iter(all_stages.values())), node.root)
    lines = [f"- `{key}`: {meaning(value)}" for key, value in settings.items()]
    lines += ["", f"| Stage | {' | '.join(f'`{key}`' for key in settings)} | Items |", "|---" * (len(settings) + 2) + "|"]
    for name, value in all_stages.items():
        cells = [node.defaults[f"stages.{name}.{key}"] for key in settings]
        lines.append(f"| `{name}` | {' | '.join(cells)} | {meaning(value)} |")
    return Table("`[stages.NAME]`", "Each stage of the pipeline has these keys:", "\n".join(lines))


def node_tables(binaries: Path, name: str) -> list[Table]:
    root = load(name)
    node = Node(root, defaults(binaries, name))
    found = [table for table in node.tables("", "Top level", "", root) if not table.heading.startswith("`[stages.")]
    return [*found, stages(node, keys(root, root)["stages"])]


def section(table: Table) -> str:
    return "\n\n".join(filter(None, [f"### {table.heading}", table.purpose, table.rows]))


def sections(binaries: Path) -> Iterator[str]:
    operator = node_tables(binaries, "operator")
    yield "## The operator's keys"
    yield from map(section, operator)

    same = []
    own = []
    for table in node_tables(binaries, "aggregator"):
        equal = [other.heading for other in operator if other.rows == table.rows]
        if table.heading in equal:
            same.append(table.heading)
        elif equal:
            own.append(Table(table.heading, table.purpose, f"The keys and defaults are those of the operator's {equal[-1]}."))
        else:
            own.append(table)
    yield "## The aggregator's keys"
    yield f"These tables have the same keys and defaults as the operator's: {', '.join(same)}."
    yield from map(section, own)
