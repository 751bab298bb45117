"""Reads the JSON Schemas in docs/schemas."""

import json
from collections.abc import Iterator
from typing import Any

from .book import BOOK

Schema = dict[str, Any]


def load(name: str) -> Schema:
    schema: Schema = json.loads((BOOK / f"schemas/{name}.schema.json").read_text())
    return schema


def resolved(schema: Schema, root: Schema) -> Schema:
    """The schema without references, and without the alternative of a missing value."""
    if "$ref" in schema:
        return resolved(root["definitions"][schema["$ref"].rpartition("/")[2]], root)
    inner = [one for one in schema.get("allOf") or schema.get("anyOf") or [] if one.get("type") != "null"]
    own = {key: value for key, value in schema.items() if key not in ("allOf", "anyOf")}
    return resolved(inner[0], root) | own if inner else schema


def keys(table: Schema, root: Schema) -> dict[str, Schema]:
    return {key: resolved(value if isinstance(value, dict) else {}, root) for key, value in table["properties"].items()}


def tables(name: str, value: Schema, root: Schema, numeric_key: str = "ID") -> Iterator[tuple[str, Schema]]:
    """The tables that the key `name` can hold, each with its TOML header."""
    for header, part in (
        (f"[{name}]", value),
        (f"[[{name}]]", value.get("items")),
        (f"[{name}.NAME]", value.get("additionalProperties")),
        (f"[{name}.{numeric_key}]", next(iter(value.get("patternProperties", {}).values()), None)),
    ):
        if isinstance(part, dict) and "properties" in (table := resolved(part, root)):
            yield header, table


def kind(schema: Schema) -> str:
    if "oneOf" in schema:
        return " or ".join(f"`{json.dumps(one['const'])}`" for one in schema["oneOf"])
    names = schema.get("type", "any")
    listed = [names] if isinstance(names, str) else names
    return " or ".join(name.replace("object", "table") for name in listed if name != "null")


def description(schema: Schema) -> str:
    """The description as one cell of a Markdown table."""
    return " ".join(schema.get("description", "").split()).replace("|", "\\|")
