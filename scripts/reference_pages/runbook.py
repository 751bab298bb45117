"""The runbook, from the annotations of the alerts."""

import re
from collections.abc import Iterator

import yaml

from .book import ROOT, titles

ALERTS = "grafana/prometheus/alerts.yml"
# Code is matched first, so that nothing in it becomes a link.
MENTION = re.compile(r"`[^`]*`|(?P<name>\bDitto[A-Z]\w+)|\bdocs/(?P<page>[\w/-]+\.md)(?P<anchor>#[\w-]+)?")


def sections() -> Iterator[str]:
    groups = yaml.safe_load((ROOT / ALERTS).read_text())["groups"]
    alerts = {rule["alert"]: rule for group in groups for rule in group["rules"] if "alert" in rule}
    pages = titles()

    def link(mention: re.Match[str]) -> str:
        if mention["name"] in alerts:
            return f"[{mention['name']}](#{mention['name'].lower()})"
        if not mention["page"]:
            return mention[0]
        if mention["page"] not in pages:
            raise SystemExit(f"{ALERTS}: docs/SUMMARY.md does not list {mention['page']}")
        return f"[{pages[mention['page']]}](../{mention['page']}{mention['anchor'] or ''})"

    for name, alert in alerts.items():
        texts = alert["annotations"]
        if "description" not in texts or "action" not in texts:
            raise SystemExit(f"{ALERTS}: {name} needs the annotations `description` and `action`")
        severity = alert["labels"]["severity"].capitalize()
        yield f"## {name}"
        yield f"*{severity}.* {MENTION.sub(link, texts['description'])}"
        yield MENTION.sub(link, texts["action"].strip())
