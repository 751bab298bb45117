"""Assembles the release candidate from the artefacts of recorded steps."""

import json
import shutil
from dataclasses import asdict

from checkout import Checkout, ReleaseError
from steps import Step, checksums, remove

CANDIDATE = "target/release-candidate"


def assemble(checkout: Checkout, steps: list[Step]) -> None:
    # Renamed at the end, so that an interruption leaves no partial candidate.
    staging = checkout.root / f"{CANDIDATE}.partial"
    remove(staging)
    staging.mkdir()
    records = {}
    for step in steps:
        record = step.record()
        if record is None:
            raise ReleaseError(f"the results of `make {step.name}` changed during the run; run `make release` again")
        shutil.copytree(step.artefacts, staging, dirs_exist_ok=True)
        records[step.name] = asdict(record)
    manifest = {"version": checkout.version, "commit": checkout.commit, "compiler": checkout.compiler, "steps": records}
    (staging / "release.json").write_text(json.dumps(manifest, indent=2) + "\n")
    lines = [f"{checksum}  {name}\n" for name, checksum in checksums(staging).items()]
    (staging / "SHA256SUMS").write_text("".join(lines))
    staging.rename(checkout.root / CANDIDATE)
