#!/usr/bin/env python3
"""Writes the book's generated pages: the references in docs/reference, and docs/llms.txt.

    scripts/references.py [--check] [DIRECTORY OF THE BINARIES]        default: target/debug

Commands come from the binaries' help, the manifest from its JSON Schema, and the SDK from its type declarations.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
BOOK = ROOT / "docs"
PROGRAMS = ("ditto-operator", "ditto-aggregator", "ditto-network", "ditto-othentic", "ditto-devnet")
ENTRY_POINTS = {
    "@ditto/workflow": "workflow.d.ts",
    "@ditto/workflow/grant": "grant.d.ts",
    "@ditto/workflow/testing": "testing/index.d.ts",
    "@ditto/workflow/actions": "actions/index.d.ts",
}
Schema = dict[str, Any]


def page(title: str, source: str, parts: list[str]) -> str:
    return "\n\n".join([f"# {title}", f"`scripts/references.py` writes this page from {source}.", *parts]) + "\n"


def command(binaries: Path, words: list[str]) -> Iterator[str]:
    """A section for the command, and for each one below it."""
    line = [str(binaries / words[0]), *words[1:], "--help"]
    text = subprocess.run(line, env={}, check=True, capture_output=True, text=True).stdout
    text = "\n".join(row.rstrip() for row in text.strip().splitlines())
    yield f"{'##' if len(words) == 1 else '###'} {' '.join(words)}\n\n```text\n{text}\n```"
    listed = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    for name in re.findall(r"^  (\S+)", listed, re.MULTILINE):
        if name != "help":
            yield from command(binaries, [*words, name])


def resolved(schema: Schema, root: Schema) -> Schema:
    """The schema without references, and without the alternative of a missing value."""
    if "$ref" in schema:
        return resolved(root["definitions"][schema["$ref"].rpartition("/")[2]], root)
    inner = [one for one in schema.get("allOf") or schema.get("anyOf") or [] if one.get("type") != "null"]
    own = {key: value for key, value in schema.items() if key not in ("allOf", "anyOf")}
    return resolved(inner[0], root) | own if inner else schema


def kind(schema: Schema) -> str:
    if "oneOf" in schema:
        return " or ".join(f"`{json.dumps(one['const'])}`" for one in schema["oneOf"])
    names = schema.get("type", "any")
    listed = [names] if isinstance(names, str) else names
    return " or ".join(name.replace("object", "table") for name in listed if name != "null")


def table(path: str, heading: str, schema: Schema, root: Schema) -> Iterator[str]:
    """A section for the table's keys, and for each table in it."""
    rows, inner = ["| Key | Type | Default | Meaning |", "|---|---|---|---|"], []
    for key, declared in schema["properties"].items():
        value = resolved(declared if isinstance(declared, dict) else {}, root)
        default = value.get("default")
        shown = "" if default is None or isinstance(default, (dict, list)) else f"`{json.dumps(default)}`"
        meaning = " ".join(value.get("description", "").split()).replace("|", "\\|")
        rows.append(f"| `{key}` | {kind(value)} | {shown} | {meaning} |")
        name = f"{path}{key}"
        for shape, part in (
            (f"[{name}]", value),
            (f"[[{name}]]", value.get("items")),
            (f"[{name}.NAME]", value.get("additionalProperties")),
            (f"[{name}.ID]", next(iter(value.get("patternProperties", {}).values()), None)),
        ):
            if isinstance(part, dict) and "properties" in (part := resolved(part, root)):
                inner.append((f"{shape.strip('[]')}.", f"`{shape}`", part))
    yield f"## {heading}\n\n" + "\n".join(rows)
    for below in inner:
        yield from table(*below, root)


def declarations(name: str, file: str) -> Iterator[str]:
    """A section for each top-level declaration of an entry point."""
    yield f"## {name}"
    text = (ROOT / "workflows/sdk" / file).read_text()
    statement = r"^(?:/\*\*(?:(?!\*/).)*\*/\n)?(?:export )?(?:declare )?(?:interface|type|class|function|const|(?=global)) ?(\w+)"
    starts = list(re.finditer(statement, text, re.MULTILINE | re.DOTALL))
    for start, end in zip(starts, [*(one.start() for one in starts[1:]), len(text)], strict=True):
        yield f"### {start[1]}\n\n```ts\n{text[start.start() : end].strip()}\n```"


def index() -> str:
    """The table of contents, in the format of llmstxt.org."""
    first = (ROOT / "README.md").read_text().split("\n\n")[1]
    lines = ["# The Ditto manual", "", f"> {' '.join(first.split())}", "", "## Overview", ""]
    for line in (BOOK / "SUMMARY.md").read_text().splitlines()[1:]:
        if link := re.search(r"\[(.*)\]\((.*)\.md\)", line):
            lines.append(f"- [{link[1]}]({link[2]}.html)")
        elif line.startswith("# "):
            lines += ["", f"#{line}", ""]
    schemas = [f"- [{file.name}](schemas/{file.name})" for file in sorted((BOOK / "schemas").iterdir())]
    return "\n".join([*lines, "", "## JSON Schemas", "", *schemas, ""])


def main() -> int:
    arguments = [argument for argument in sys.argv[1:] if argument != "--check"]
    binaries = Path(arguments[0]) if arguments else ROOT / "target/debug"
    manifest = json.loads((BOOK / "schemas/workflow.schema.json").read_text())
    files = {
        "reference/commands.md": page(
            "Commands", "each command's `--help`", [part for name in PROGRAMS for part in command(binaries, [name])]
        ),
        "reference/manifest.md": page(
            "workflow.toml",
            "its [JSON Schema](../schemas/workflow.schema.json)",
            list(table("", "Top level", manifest, manifest)),
        ),
        "reference/sdk.md": page(
            "The SDK", "the package's types", [part for entry in ENTRY_POINTS.items() for part in declarations(*entry)]
        ),
        "llms.txt": index(),
    }
    stale = [name for name, text in files.items() if not (BOOK / name).exists() or (BOOK / name).read_text() != text]
    for name in stale:
        if "--check" in sys.argv:
            print(f"docs/{name} is stale: run scripts/references.py", file=sys.stderr)
        else:
            (BOOK / name).write_text(files[name])
    return int("--check" in sys.argv and bool(stale))


if __name__ == "__main__":
    sys.exit(main())
