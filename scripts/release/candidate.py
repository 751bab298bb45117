"""The directory with a release's files."""

import hashlib
import json
import shutil
from collections.abc import Mapping
from pathlib import Path

from checkout import Checkout, ReleaseError

CANDIDATE = "target/release-candidate"


def remove(directory: Path) -> None:
    if directory.exists():
        shutil.rmtree(directory)


def checksum(file: Path) -> str:
    with file.open("rb") as content:
        return hashlib.file_digest(content, "sha256").hexdigest()


class Candidate:
    """Replaces the previous candidate. It gets its name only once it is finished, so a failed run leaves none."""

    def __init__(self, checkout: Checkout) -> None:
        self.checkout = checkout
        self.directory = checkout.root / f"{CANDIDATE}.partial"
        remove(checkout.root / CANDIDATE)
        remove(self.directory)
        self.directory.mkdir()

    def add(self, pattern: str) -> Path:
        """Copies the only file that matches, and returns the copy."""
        matches = list(self.checkout.root.glob(pattern))
        if len(matches) != 1:
            raise ReleaseError(f"the build must produce one {pattern}, but produced {len(matches)}")
        return Path(shutil.copy(matches[0], self.directory))

    def add_archive(self, directory: str, name: str) -> None:
        source = self.checkout.root / directory
        shutil.make_archive(str(self.directory / name), "gztar", source.parent, source.name, owner="root", group="root")

    def finish(self, seconds: Mapping[str, int]) -> None:
        checkout = self.checkout
        compilers = {"compiler": checkout.compiler, "wasm_compiler": checkout.wasm_compiler()}
        manifest = {"version": checkout.version, "commit": checkout.commit, **compilers, "seconds": seconds}
        (self.directory / "release.json").write_text(json.dumps(manifest, indent=2) + "\n")
        lines = [f"{checksum(file)}  {file.name}\n" for file in sorted(self.directory.iterdir())]
        (self.directory / "SHA256SUMS").write_text("".join(lines))
        self.directory.rename(checkout.root / CANDIDATE)
