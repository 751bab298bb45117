"""Runs the steps of a release, and keeps each one's record and artefacts for its commit."""

import hashlib
import json
import shutil
import subprocess
import time
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from pathlib import Path

from checkout import Checkout, ReleaseError, environment

RECORDS = "target/release-steps"
PACKAGES = ("ditto-operator", "ditto-aggregator", "ditto-network")
LOG_LINES_SHOWN = 30


@dataclass(frozen=True)
class Record:
    finished: str
    seconds: int
    compiler: str
    wasm_compiler: str
    checksums: dict[str, str]


def checksums(directory: Path) -> dict[str, str]:
    return {file.name: hashlib.sha256(file.read_bytes()).hexdigest() for file in sorted(directory.iterdir())}


def remove(path: Path) -> None:
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


class Step:
    """A make target. Each of its `outputs` is a pattern that must match exactly one path afterwards."""

    def __init__(self, checkout: Checkout, name: str, *outputs: str) -> None:
        self.checkout = checkout
        self.name = name
        self.outputs = outputs
        self.directory = checkout.root / RECORDS / checkout.commit / name
        self.artefacts = self.directory / "artefacts"
        self.log = self.directory / "log"
        self.record_file = self.directory / "record.json"

    def record(self) -> Record | None:
        """Returns the record if the step passed with the current compiler, and its artefacts are intact."""
        try:
            record = Record(**json.loads(self.record_file.read_text()))
            intact = record.checksums == checksums(self.artefacts)
        except (FileNotFoundError, TypeError, ValueError):
            return None
        return record if intact and record.compiler == self.checkout.compiler else None

    def run(self, lock: int) -> Record:
        self.checkout.require_unchanged()
        self._clear()
        started = time.monotonic()
        self._make(lock)
        # Later steps overwrite outputs: scripts/deb.sh packs another npm tarball, which no test installs.
        for pattern in self.outputs:
            self._keep(pattern)
        self.checkout.require_unchanged()
        record = Record(
            finished=datetime.now(UTC).isoformat(timespec="seconds"),
            seconds=round(time.monotonic() - started),
            compiler=self.checkout.compiler,
            wasm_compiler=self.checkout.wasm_compiler(),
            checksums=checksums(self.artefacts),
        )
        self.record_file.write_text(json.dumps(asdict(record), indent=2) + "\n")
        return record

    def _clear(self) -> None:
        """Removes everything that could be mistaken for a result of this run."""
        remove(self.directory)
        self.artefacts.mkdir(parents=True)
        for pattern in self.outputs:
            for path in self.checkout.root.glob(pattern):
                remove(path)

    def _make(self, lock: int) -> None:
        with self.log.open("wb") as log:
            result = subprocess.run(
                ["make", self.name],
                check=False,
                cwd=self.checkout.root,
                env=environment(),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                # If only this process is killed, the step holds the lock until it ends.
                pass_fds=[lock],
            )
        if result.returncode != 0:
            tail = "\n".join(self.log.read_text(errors="replace").splitlines()[-LOG_LINES_SHOWN:])
            raise ReleaseError(f"`make {self.name}` failed. {self.log} ends with:\n{tail}")

    def _keep(self, pattern: str) -> None:
        matches = list(self.checkout.root.glob(pattern))
        if len(matches) != 1:
            raise ReleaseError(f"`make {self.name}` must produce one {pattern}, but produced {len(matches)}")
        path = matches[0]
        if path.is_dir():
            archive = self.artefacts / f"ditto-{path.name}-{self.checkout.version}"
            shutil.make_archive(str(archive), "gztar", path.parent, path.name, owner="root", group="root")
        else:
            shutil.copy(path, self.artefacts)


def release_steps(checkout: Checkout) -> list[Step]:
    debian = [f"target/debian/{package}_*.{suffix}" for package in PACKAGES for suffix in ("deb", "cdx.json")]
    return [
        Step(checkout, "test"),
        Step(checkout, "ci"),
        Step(checkout, "test-full", f"target/npm/ditto-workflow-{checkout.version}.tgz"),
        Step(checkout, "jobs"),
        Step(checkout, "prove"),
        Step(checkout, "client"),
        Step(checkout, "access-lists"),
        Step(checkout, "chaos"),
        Step(checkout, "packages-test", *debian),
        Step(checkout, "book", "target/book"),
    ]
