"""Packages whose contracts have other licences, and are therefore downloaded at the first run."""

import base64
import hashlib
import subprocess
import tempfile
from pathlib import Path

from scenarios.processes import COMMAND_SECONDS, ROOT, Failure

CACHE = ROOT / "target/jobs"


def download(package: str, version: str, integrity: str) -> Path:
    """A package's tarball, without its dependencies. `integrity` is its hash, as in a lock file."""
    file = CACHE / f"{package.replace('/', '-')}-{version}.tgz"
    if file.exists():
        return file
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as directory:
        command = ["npm", "pack", "--loglevel=error", f"{package}@{version}"]
        if subprocess.call(command, cwd=directory, stdout=subprocess.DEVNULL, timeout=COMMAND_SECONDS):
            raise Failure(f"npm cannot download {package}")
        (packed,) = Path(directory).iterdir()
        digest = base64.b64encode(hashlib.sha512(packed.read_bytes()).digest()).decode()
        if integrity != f"sha512-{digest}":
            raise Failure(f"{package} does not have the hash {integrity}")
        return packed.replace(file)
