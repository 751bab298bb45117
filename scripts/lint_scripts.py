#!/usr/bin/env python3
"""Lints the Python, shell, TypeScript and JavaScript files that `scripts/lint-exempt.txt` does not list.

Linters run on all of these files, and type checkers on those that are not tests. `scripts/setup.sh lint` installs the tools.
With `--format`, it formats the files instead.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections import defaultdict
from enum import Enum, auto
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
EXEMPT = Path("scripts/lint-exempt.txt")
# What a release wrote stays as it is, and the sandbox's hostile scripts are wrong on purpose.
STORED = re.compile(r"tests/released/[^/]+/state/|crates/sandbox/tests/corpus/")
PYTHON = ("target/venv/bin/python", "-m")
SCENARIOS = Path("scenarios")
# It has the scenarios' libraries, with their types.
SCENARIOS_PYTHON = "target/scenarios/bin/python"
NPM_TOOLS = ROOT / "node_modules/.bin"
CACHE = ROOT / "target/lint-scripts"
# Skipped in a copy without git, which otherwise applies .gitignore.
GENERATED = {"target", "node_modules", ".demo"}
# Directories whose imports differ from a workflow's: the real viem, and the SDK's internal modules.
TYPE_SETTINGS = {
    "workflows/sdk": "workflows/package-tests/tsconfig.json",
    "scripts/engine": "workflows/package-tests/tsconfig.json",
    "benches/runs": "workflows/package-tests/tsconfig.json",
    "scenarios/commands": "workflows/package-tests/tsconfig.json",
    "workflows/dapp": "workflows/dapp/tsconfig.json",
    "crates/sandbox/src/sdk": "crates/sandbox/tsconfig.json",
}


class Language(Enum):
    PYTHON = auto()
    SHELL = auto()
    JAVASCRIPT = auto()  # and TypeScript


SUFFIXES = {
    Language.PYTHON: {".py", ".pyi"},
    Language.SHELL: {".sh", ".bash"},
    Language.JAVASCRIPT: {".js", ".cjs", ".mjs", ".jsx", ".ts", ".cts", ".mts", ".tsx"},
}
INTERPRETERS = {Language.PYTHON: rb"python[\d.]*", Language.SHELL: rb"(?:ba|da|k)?sh", Language.JAVASCRIPT: rb"node"}


def repository_files() -> list[Path]:
    if (ROOT / ".git").exists():
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        files = [Path(name) for name in subprocess.check_output(command, text=True).split("\0")]
    else:
        files = []
        for directory, children, names in os.walk("."):
            children[:] = set(children) - GENERATED
            files += [Path(directory, name) for name in names]
    return sorted({file for file in files if file.is_file()})


def language_of(file: Path) -> Language | None:
    for language, suffixes in SUFFIXES.items():
        if file.suffix in suffixes:
            return language
    with file.open("rb") as content:
        first_line = content.readline(200)
    for language, interpreter in INTERPRETERS.items():
        if re.match(rb"#!.*[/ ]" + interpreter + rb"(?:\s|$)", first_line):
            return language
    return None


def is_test(file: Path) -> bool:
    return bool({"test", "tests"} & set(file.parts[:-1]) or re.search(r"^test_|[_.](?:tests?|spec)$", file.stem))


def run(*command: str | Path) -> bool:
    """Runs a tool, and prints its output only if it fails."""
    result = subprocess.run(command, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if result.returncode != 0:
        print(result.stdout, end="", file=sys.stderr)
    return result.returncode == 0


def lint_python(files: list[Path]) -> dict[str, bool]:
    # mypy refuses two modules of the same name, so it gets one directory or package at a time.
    sources: dict[Path, list[Path]] = defaultdict(list)
    for file in files:
        if not is_test(file):
            sources[SCENARIOS if file.is_relative_to(SCENARIOS) else file.parent].append(file)
    mypy = ["mypy", "--strict", "--follow-imports=silent", "--scripts-are-modules", f"--cache-dir={CACHE / 'mypy'}"]
    mypy.append(f"--python-executable={SCENARIOS_PYTHON}")
    typed = [run(*PYTHON, *mypy, *group) for group in sources.values()]
    return {
        "ruff check": run(*PYTHON, "ruff", "check", "--no-cache", *files),
        "ruff format": run(*PYTHON, "ruff", "format", "--no-cache", "--diff", *files),
        "mypy": all(typed),
    }


def lint_shell(files: list[Path]) -> dict[str, bool]:
    return {"shellcheck": run("shellcheck", "--external-sources", "--source-path=SCRIPTDIR", *files)}


def check_types(files: list[Path], directory: Path, settings: str) -> bool:
    """Runs tsc with these settings and Node's types, and ignores errors in other files that these import."""
    project = {
        "extends": str(ROOT / settings),
        "compilerOptions": {"checkJs": True, "jsx": "preserve", "moduleDetection": "force", "types": ["node"]},
        "include": [],
        "files": [str(ROOT / file) for file in files],
    }
    (directory / "tsconfig.json").write_text(json.dumps(project))
    command: list[str | Path] = [NPM_TOOLS / "tsc", "--pretty", "false", "--project", directory]
    result = subprocess.run(command, check=False, stdout=subprocess.PIPE, text=True)
    # A message is an unindented line with the indented lines that follow it.
    messages = re.findall(r"^\S.*\n(?: .*\n)*", result.stdout, re.MULTILINE)
    errors = []
    for message in messages:
        location = re.match(r"(.+?\.[cm]?[jt]sx?)\(\d+,\d+\): ", message)
        # A syntax error (TS1…) in any file ends tsc before it checks types.
        if location is None or Path(location[1]) in files or re.search(r"error TS1\d{3}:", message):
            errors.append(message)
    print("".join(errors), end="", file=sys.stderr)
    return not errors and (result.returncode == 0 or bool(messages))


def lint_javascript(files: list[Path]) -> dict[str, bool]:
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as temporary:
        directory = Path(temporary).relative_to(ROOT)
        linted = []
        sources: dict[str, list[Path]] = defaultdict(list)
        for file in files:
            named = file
            # Both tools need a suffix, so they get a copy of a script that has none.
            if file.suffix not in SUFFIXES[Language.JAVASCRIPT]:
                named = directory / f"{file}.cjs"
                named.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(file, named)
            linted.append(named)
            if not is_test(file):
                own = (settings for parent, settings in TYPE_SETTINGS.items() if file.is_relative_to(parent))
                sources[next(own, "workflows/tsconfig.json")].append(named)
        typed = [check_types(group, directory, settings) for settings, group in sources.items()]
        return {
            "biome": run(NPM_TOOLS / "biome", "lint", "--error-on-warnings", "--colors=off", *linted),
            "biome format": run(NPM_TOOLS / "biome", "format", "--colors=off", *linted),
            "tsc": all(typed),
        }


def format_files(files: dict[Language, list[Path]]) -> bool:
    python = run(*PYTHON, "ruff", "format", "--no-cache", *files[Language.PYTHON])
    scripts = [file for file in files[Language.JAVASCRIPT] if file.suffix in SUFFIXES[Language.JAVASCRIPT]]
    javascript = run(NPM_TOOLS / "biome", "format", "--write", "--colors=off", *scripts)
    return python and javascript


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--format", action="store_true", help="format the files instead of checking them")
    options = parser.parse_args()
    os.chdir(ROOT)
    exempt = {Path(line) for line in EXEMPT.read_text().splitlines() if line and not line.startswith("#")}
    missing = sorted(file for file in exempt if not file.is_file())
    for file in missing:
        print(f"{EXEMPT}: {file} does not exist; correct or remove its line", file=sys.stderr)

    files: dict[Language, list[Path]] = defaultdict(list)
    for file in repository_files():
        if file not in exempt and not STORED.match(file.as_posix()) and (language := language_of(file)):
            files[language].append(file)
    if options.format:
        sys.exit(0 if format_files(files) else 1)
    linters = {Language.PYTHON: lint_python, Language.SHELL: lint_shell, Language.JAVASCRIPT: lint_javascript}
    results = {str(EXEMPT): not missing}
    for language, group in files.items():
        results |= linters[language](group)
    if failed := [name for name, passed in results.items() if not passed]:
        sys.exit(f"make lint: failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
