"""The bytecode of Uniswap v3 and Aave v3. It has other licences, so it comes from their npm packages at the first run."""

import functools
import json
import tarfile
from pathlib import Path
from typing import Any

from scenarios.abi import Artifact
from scenarios.jobs.contracts import Sender
from scenarios.npm import download
from scenarios.processes import ROOT

PACKAGES = ("@aave/core-v3", "@uniswap/v3-core", "@uniswap/v3-periphery")
# The examples' own tests use the same versions.
LOCK_FILE = ROOT / "workflows/package-tests/package-lock.json"
ADDRESS_DIGITS = 40


def tarball(package: str) -> Path:
    locked = json.loads(LOCK_FILE.read_text())["packages"][f"node_modules/{package}"]
    return download(package, locked["version"], locked["integrity"])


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
