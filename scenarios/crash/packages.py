"""The bytecode of Uniswap v3 and Aave v3. It has other licences, so it comes from their npm packages at the first run."""

import base64
import functools
import hashlib
import json
import subprocess
import tarfile
import tempfile
from pathlib import Path
from typing import Any

from scenarios.abi import Artifact
from scenarios.jobs.contracts import Sender
from scenarios.processes import COMMAND_SECONDS, ROOT, Failure

PACKAGES = ("@aave/core-v3", "@uniswap/v3-core", "@uniswap/v3-periphery")
# The examples' own tests use the same versions.
LOCK_FILE = ROOT / "workflows/package-tests/package-lock.json"
CACHE = ROOT / "target/jobs"
ADDRESS_DIGITS = 40


def tarball(package: str) -> Path:
    """Downloads a package without its dependencies, unless it is in the cache."""
    locked = json.loads(LOCK_FILE.read_text())["packages"][f"node_modules/{package}"]
    file = CACHE / f"{package.replace('/', '-')}-{locked['version']}.tgz"
    if file.exists():
        return file
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as directory:
        command = ["npm", "pack", "--loglevel=error", f"{package}@{locked['version']}"]
        if subprocess.call(command, cwd=directory, stdout=subprocess.DEVNULL, timeout=COMMAND_SECONDS):
            raise Failure(f"npm cannot download {package}")
        (packed,) = Path(directory).iterdir()
        digest = base64.b64encode(hashlib.sha512(packed.read_bytes()).digest()).decode()
        if locked["integrity"] != f"sha512-{digest}":
            raise Failure(f"{package} does not have the hash in {LOCK_FILE}")
        return packed.replace(file)


@functools.cache
def compiled_contracts() -> dict[str, Any]:
    """Hardhat's artifacts by name."""
    found = {}
    for package in PACKAGES:
        with tarfile.open(tarball(package)) as archive:
            for member in archive:
                if member.name.startswith("package/artifacts/contracts/") and (content := archive.extractfile(member)):
                    found[Path(member.name).stem] = json.load(content)
    return found


class Deployer:
    """Deploys the packages' contracts, and each of their libraries once."""

    def __init__(self, sender: Sender) -> None:
        self.sender = sender
        self.libraries: dict[str, str] = {}

    def deploy(self, name: str, *values: object) -> str:
        contract = compiled_contracts()[name]
        code = contract["bytecode"].removeprefix("0x")
        for references in contract["linkReferences"].values():
            for library, places in references.items():
                if library not in self.libraries:
                    self.libraries[library] = self.deploy(library)
                for start in (2 * place["start"] for place in places):
                    code = code[:start] + self.libraries[library].removeprefix("0x") + code[start + ADDRESS_DIGITS :]
        return self.sender.create(Artifact(contract["abi"], code), *values)
