"""The SDK, from its type declarations."""

import re
from collections.abc import Iterator

from .book import ROOT

ENTRY_POINTS = {
    "@ditto/workflow": "workflow.d.ts",
    "@ditto/workflow/grant": "grant.d.ts",
    "@ditto/workflow/testing": "testing/index.d.ts",
    "@ditto/workflow/actions": "actions/index.d.ts",
}


def sections() -> Iterator[str]:
    for name, file in ENTRY_POINTS.items():
        yield from declarations(name, file)


def declarations(name: str, file: str) -> Iterator[str]:
    """A section for each top-level declaration of an entry point."""
    yield f"## {name}"
    text = (ROOT / "workflows/sdk" / file).read_text()
    statement = r"^(?:/\*\*(?:(?!\*/).)*\*/\n)?(?:export )?(?:declare )?(?:interface|type|class|function|const|(?=global)) ?(\w+)"
    starts = list(re.finditer(statement, text, re.MULTILINE | re.DOTALL))
    for start, end in zip(starts, [*(one.start() for one in starts[1:]), len(text)], strict=True):
        yield f"### {start[1]}\n\n```ts\n{text[start.start() : end].strip()}\n```"
