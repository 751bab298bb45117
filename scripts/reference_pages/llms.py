"""The table of contents, in the format of llmstxt.org."""

from .book import BOOK, ENTRY, ROOT, summary


def index() -> str:
    first = (ROOT / "README.md").read_text().split("\n\n")[1]
    lines = ["# The Ditto manual", "", f"> {' '.join(first.split())}", "", "## Overview", ""]
    for line in summary().splitlines()[1:]:
        if entry := ENTRY.search(line):
            lines.append(f"- [{entry['title']}]({entry['path'].removesuffix('.md')}.html)")
        elif line.startswith("# "):
            lines += ["", f"#{line}", ""]
    schemas = [f"- [{file.name}](schemas/{file.name})" for file in sorted((BOOK / "schemas").iterdir())]
    return "\n".join([*lines, "", "## JSON Schemas", "", *schemas, ""])
