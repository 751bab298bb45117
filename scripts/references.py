#!/usr/bin/env python3
"""Writes the book's generated pages: the references in docs/reference, and docs/llms.txt.

    scripts/references.py [--check] [DIRECTORY OF THE BINARIES]        default: target/debug

It needs PyYAML. `make references` installs that, builds the binaries, and runs this script.
"""

import sys
from collections.abc import Iterable
from pathlib import Path

from reference_pages import commands, configuration, llms, manifest, runbook, sdk
from reference_pages.book import BOOK, ROOT

MARK = "<!-- scripts/references.py writes the rest of this page"


def page(title: str, source: str, sections: Iterable[str]) -> str:
    return "\n\n".join([f"# {title}", f"`scripts/references.py` writes this page from {source}.", *sections]) + "\n"


def completed(name: str, source: str, sections: Iterable[str]) -> str:
    """A page that keeps its hand-written text above the mark."""
    text = (BOOK / name).read_text()
    if MARK not in text:
        sys.exit(f"docs/{name} lacks the line {MARK} -->")
    head = text.partition(MARK)[0]
    return "\n\n".join([f"{head}{MARK} from {source}. -->", *sections]) + "\n"


def main() -> int:
    arguments = [argument for argument in sys.argv[1:] if argument != "--check"]
    binaries = Path(arguments[0]) if arguments else ROOT / "target/debug"
    files = {
        "reference/commands.md": page("Commands", "each command's `--help`", commands.sections(binaries)),
        "reference/manifest.md": page("workflow.toml", "its [JSON Schema](../schemas/workflow.schema.json)", manifest.sections()),
        "reference/sdk.md": page("The SDK", "the package's types", sdk.sections()),
        "llms.txt": llms.index(),
    }
    for name, source, sections in (
        ("reference/configuration.md", "docs/schemas and `config show`", configuration.sections(binaries)),
        ("reference/runbook.md", runbook.ALERTS, runbook.sections()),
    ):
        files[name] = completed(name, source, sections)
    stale = [name for name, text in files.items() if not (BOOK / name).exists() or (BOOK / name).read_text() != text]
    for name in stale:
        if "--check" in sys.argv:
            print(f"docs/{name} is stale: run `make references`", file=sys.stderr)
        else:
            (BOOK / name).write_text(files[name])
    return int("--check" in sys.argv and bool(stale))


if __name__ == "__main__":
    sys.exit(main())
