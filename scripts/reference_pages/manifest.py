"""The keys of workflow.toml, from its JSON Schema."""

import json
from collections.abc import Iterator

from .schema import Schema, description, keys, kind, load, tables


def sections() -> Iterator[str]:
    root = load("workflow")
    return table_sections("", "Top level", root, root)


def table_sections(path: str, heading: str, table: Schema, root: Schema) -> Iterator[str]:
    """A section for the table's keys, and for each table in it."""
    values = keys(table, root)
    rows = ["| Key | Type | Default | Meaning |", "|---|---|---|---|"]
    for key, value in values.items():
        default = value.get("default")
        shown = "" if default is None or isinstance(default, (dict, list)) else f"`{json.dumps(default)}`"
        rows.append(f"| `{key}` | {kind(value)} | {shown} | {description(value)} |")
    yield f"## {heading}\n\n" + "\n".join(rows)
    for key, value in values.items():
        for header, inner in tables(f"{path}{key}", value, root):
            yield from table_sections(f"{header.strip('[]')}.", f"`{header}`", inner, root)
