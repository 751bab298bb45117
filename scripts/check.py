#!/usr/bin/env python3
"""`make check`: lints and tests what a change touches, as steps of scripts/step.sh.

    scripts/check.py [BASE]        the commit to compare with: by default HEAD, or its parent if nothing is uncommitted

For Rust, it lints the changed crates, runs their unit tests, and runs a few seeds if the simulator depends on them. For scripts,
it runs their linters. `make test` covers the rest: the crates' dependents, integration tests, contracts and networks.
"""

import json
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import lint_scripts

ROOT = Path(__file__).resolve().parent.parent
SIMULATOR = "ditto-sim"
# The WebAssembly module of the npm package. A native build of it is empty.
MODULE = "ditto-author-wasm"
SEEDS = 6
# These two depend on all other crates and have no library. Selecting them gives every dependency the features that it has in
# `make test`, so cargo compiles none of them again.
ALL_FEATURES = ("ditto-released", SIMULATOR)
# The test of `ditto-released`. In a smaller graph of targets, cargo would compile many macros' dependencies again.
WHOLE_GRAPH = "--test=paths"
# A change to one of these files affects every crate.
SETTINGS = {Path("Cargo.lock"), Path("Cargo.toml"), Path("clippy.toml")}
# The root package's directory contains all others, so only these paths are its own.
ROOT_PACKAGE = {"src", "tests", "benches"}


@dataclass(frozen=True)
class Crate:
    name: str
    directory: Path
    has_library: bool
    dependencies: frozenset[str]


def output(*command: str) -> str:
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"make check: {' '.join(command)} failed")
    return done.stdout


def changed_files(base: str | None) -> list[Path]:
    names = output("git", "diff", "-z", "--name-only", "--no-renames", base or "HEAD", "--")
    names += output("git", "ls-files", "-z", "--others", "--exclude-standard")
    if not names and base is None:
        return changed_files("HEAD~")
    return [Path(name) for name in names.split("\0") if name]


def workspace_crates() -> list[Crate]:
    packages = json.loads(output("cargo", "metadata", "--no-deps", "--format-version=1"))["packages"]
    return [
        Crate(
            name=package["name"],
            directory=Path(package["manifest_path"]).parent.relative_to(ROOT),
            has_library=any("lib" in target["kind"] for target in package["targets"]),
            dependencies=frozenset(used["name"] for used in package["dependencies"] if used["kind"] != "dev"),
        )
        for package in packages
    ]


def contains(crate: Crate, file: Path) -> bool:
    if file.suffix == ".md":
        return False
    if crate.directory == Path():
        return file.parts[0] in ROOT_PACKAGE
    return file.is_relative_to(crate.directory)


def is_script(file: Path) -> bool:
    return (ROOT / file).is_file() and lint_scripts.language_of(ROOT / file) is not None


def with_dependencies(name: str, crates: list[Crate]) -> set[str]:
    reached = {name}
    while True:
        more = {used for crate in crates if crate.name in reached for used in crate.dependencies} - reached
        if not more:
            return reached
        reached |= more


def step(name: str, *command: str) -> None:
    if subprocess.run([ROOT / "scripts/step.sh", name, *command], cwd=ROOT, check=False).returncode != 0:
        sys.exit(1)


def check_crates(changed: list[Crate], crates: list[Crate]) -> None:
    names = {crate.name for crate in changed}
    selection = [f"--package={name}" for name in sorted({*names, *ALL_FEATURES})]
    runner = ["nextest", "run", "--no-tests=pass", "--status-level=slow"] if shutil.which("cargo-nextest") else ["test"]
    targets = [WHOLE_GRAPH]
    if any(crate.has_library for crate in changed):
        targets.append("--lib")
    if SIMULATOR in names:
        targets.append(f"--bin={SIMULATOR}")
    step("format", "cargo", "fmt", "--all", "--check")
    step("programs", "cargo", "build", "--workspace", "--bins")
    step("clippy", "scripts/lint.sh", "--tests", *selection)
    if names & with_dependencies(MODULE, crates):
        step("clippy-wasm", "scripts/module.sh", "--lint")
    step("unit-tests", "cargo", *runner, *targets, *selection)
    if names & with_dependencies(SIMULATOR, crates):
        step("seeds", f"target/debug/{SIMULATOR}", f"--seeds={SEEDS}", "--twice=1")


def main() -> None:
    files = changed_files(sys.argv[1] if len(sys.argv) > 1 else None)
    crates = workspace_crates()
    affects_all = bool(SETTINGS.intersection(files))
    changed = [crate for crate in crates if affects_all or any(contains(crate, file) for file in files)]
    print(f"{len(files)} changed files, in these crates: {', '.join(crate.name for crate in changed) or 'none'}", flush=True)
    if any(is_script(file) for file in files):
        step("lint-scripts", "make", "--no-print-directory", "lint-scripts")
    if any(file.suffix == ".md" for file in files):
        step("links", "scripts/docs.py", "--links")
    if changed:
        check_crates(changed, crates)
    tested = SETTINGS | {file for file in files if file.suffix == ".md" or any(contains(crate, file) for crate in crates)}
    if untested := [str(file) for file in files if file not in tested]:
        print(f"These files are in no crate, so only `make test` tests them: {', '.join(untested)}")


if __name__ == "__main__":
    main()
