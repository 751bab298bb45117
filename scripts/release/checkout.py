"""The commit that is released, and the environment in which its commands run."""

import json
import os
import subprocess
import tomllib
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

NPM_MANIFEST = "workflows/sdk/package.json"
# scripts/module.sh prefers this compiler if it exists.
WASM_COMPILER = "target/wasm/rust/bin/rustc"

# Only these variables are inherited, in either case. Too many others change what make, cargo, forge and the tests do.
SESSION = ("PATH", "HOME", "USER", "LOGNAME", "LANG", "TERM", "TMPDIR", "DEBIAN_FRONTEND")
TOOLS = ("CARGO_HOME", "RUSTUP_*", "PYENV_*", "MAMBA_ROOT_PREFIX")
RESOURCES = ("CARGO_BUILD_JOBS", "CARGO_INCREMENTAL")
DOWNLOADS = ("*_PROXY", "CARGO_HTTP_*", "CARGO_NET_*", "NPM_CONFIG_REGISTRY", "PIP_*", "GOPROXY")
CERTIFICATES = ("SSL_CERT_*", "*_CA_BUNDLE", "*_CA_CERTS", "GIT_SSL_CAINFO")
INHERITED = SESSION + TOOLS + RESOURCES + DOWNLOADS + CERTIFICATES


class ReleaseError(Exception):
    """A reason why there is no candidate."""


def environment() -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if is_inherited(name)}


def is_inherited(name: str) -> bool:
    return any(fnmatchcase(name.upper(), pattern) for pattern in INHERITED)


def output(root: Path, *command: str) -> str:
    return subprocess.check_output(command, cwd=root, env=environment(), text=True).rstrip()


def clean_commit(root: Path) -> str:
    changes = output(root, "git", "status", "--porcelain", "--untracked-files=normal")
    if changes:
        raise ReleaseError(f"the working tree has uncommitted changes:\n{changes}")
    return output(root, "git", "rev-parse", "HEAD")


def shared_version(root: Path) -> str:
    version: str = tomllib.loads((root / "Cargo.toml").read_text())["workspace"]["package"]["version"]
    npm_version = json.loads((root / NPM_MANIFEST).read_text())["version"]
    if npm_version != version:
        raise ReleaseError(f"Cargo.toml has version {version}, but {NPM_MANIFEST} has {npm_version}; see packaging/README.md")
    return version


@dataclass(frozen=True)
class Checkout:
    root: Path
    commit: str
    version: str
    compiler: str

    @classmethod
    def read(cls, root: Path) -> Checkout:
        return cls(root, clean_commit(root), shared_version(root), output(root, "rustc", "-vV"))

    def require_unchanged(self) -> None:
        if Checkout.read(self.root) != self:
            raise ReleaseError("the commit or the compiler changed during the run")

    def wasm_compiler(self) -> str:
        if (self.root / WASM_COMPILER).exists():
            return output(self.root, WASM_COMPILER, "-vV")
        return self.compiler
