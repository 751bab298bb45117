"""The book's location and its table of contents."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BOOK = ROOT / "docs"
ENTRY = re.compile(r"\[(?P<title>.*)\]\((?P<path>.*\.md)\)")


def summary() -> str:
    return (BOOK / "SUMMARY.md").read_text()


def titles() -> dict[str, str]:
    """Each page's title, by its path below docs/."""
    return {entry["path"]: entry["title"] for entry in ENTRY.finditer(summary())}
