"""Runs `make release` in a temporary repository whose steps only write small files."""

import fcntl
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

STEPS = ["book", "deb", "packages-test", "npm"]
TARBALL = "ditto-workflow-1.0.0-rc.1.tgz"
MAKEFILE = f"""
release:
\t@{sys.executable} -B scripts/release/main.py
{" ".join(STEPS)}:
\t@sh -e step.sh $@
"""
STEP = f"""
echo $1 >>target/ran
[ ! -e target/before-$1 ] || . target/before-$1
case $1 in
book) mkdir target/book; echo manual >target/book/index.html ;;
deb)
  echo "$PROFILE$OLD_PACKAGES" >target/settings
  mkdir target/npm target/debian
  echo sdk >target/npm/{TARBALL}
  for name in operator aggregator network; do
    for suffix in deb cdx.json; do echo $name >target/debian/ditto-$name"_1.0.0~rc.1-1_amd64.$suffix"; done
  done ;;
packages-test) cat "$PACKAGES"/*.deb >target/tested; echo later | tee target/npm/* target/debian/* ;;
npm) cat "$TARBALL" >>target/tested ;;
esac
"""
COMMIT = "git add --all && git -c user.name=Test -c user.email=test@example.com commit --quiet --allow-empty -m Change"


class ReleaseTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.candidate = self.root / "target/release-candidate"
        shutil.copytree(Path(__file__).parent, self.root / "scripts/release")
        self.write("Makefile", MAKEFILE)
        self.write("step.sh", STEP)
        self.write(".gitignore", "target/\n")
        self.write("Cargo.toml", '[workspace.package]\nversion = "1.0.0-rc.1"\n')
        self.write("workflows/sdk/package.json", '{"version": "1.0.0-rc.1"}')
        self.install_compiler("target/bin", "rustc 1")
        self.shell(f"git init --quiet && {COMMIT}").check_returncode()

    def write(self, name: str, text: str) -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def install_compiler(self, directory: str, version: str) -> None:
        self.write(f"{directory}/rustc", f"#!/bin/sh\necho {version}\n").chmod(0o755)

    def shell(self, command: str) -> subprocess.CompletedProcess[str]:
        env = {"PATH": f"{self.root}/target/bin:{os.environ['PATH']}"}
        return subprocess.run(command, shell=True, check=False, cwd=self.root, env=env, capture_output=True, text=True)

    def assert_released(self, command: str = "make release") -> None:
        ran = self.write("target/ran", "")
        result = self.shell(command)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(ran.read_text().split(), STEPS)

    def assert_refused(self, steps: list[str], reason: str) -> None:
        ran = self.write("target/ran", "")
        result = self.shell("make release")
        self.assertNotEqual(result.returncode, 0)
        self.assertIn(reason, result.stderr)
        self.assertEqual(ran.read_text().split(), steps)
        self.assertFalse(self.candidate.exists())

    def test_the_candidate_is_complete(self) -> None:
        self.install_compiler("target/wasm/rust/bin", "rustc 2")
        self.assert_released()
        checked = self.shell("cd target/release-candidate && sha256sum --check SHA256SUMS")
        self.assertEqual(checked.stdout.count(": OK"), 9)
        manifest = json.loads((self.candidate / "release.json").read_text())
        self.assertEqual(manifest["commit"], self.shell("git rev-parse HEAD").stdout.strip())
        self.assertEqual(manifest["compiler"], "rustc 1")
        self.assertEqual(manifest["wasm_compiler"], "rustc 2")
        self.assertEqual(list(manifest["seconds"]), STEPS)
        with tarfile.open(self.candidate / "ditto-book-1.0.0-rc.1.tar.gz") as book:
            self.assertIn("book/index.html", book.getnames())

    def test_the_released_files_are_the_tested_ones(self) -> None:
        self.assert_released()
        released = self.shell(f"cd target/release-candidate && cat *.deb {TARBALL}").stdout
        self.assertEqual(released.split(), ["aggregator", "network", "operator", "sdk"])
        self.assertEqual((self.root / "target/tested").read_text(), released)

    def test_a_failed_test_leaves_no_candidate(self) -> None:
        self.assert_released()
        failure = self.write("target/before-packages-test", "exit 1")
        self.assert_refused(STEPS[:3], "`make packages-test` failed")
        failure.unlink()
        self.assert_released()

    def test_an_earlier_build_is_not_released(self) -> None:
        self.assert_released()
        self.write("target/before-deb", "exit 0")
        self.assert_refused(STEPS[:2], "produced 0")

    def test_a_dirty_tree_is_refused(self) -> None:
        self.write("untracked", "")
        self.assert_refused([], "uncommitted")

    def test_a_change_during_the_run_is_refused(self) -> None:
        for change, reason in [("echo >>Cargo.toml", "uncommitted"), (COMMIT, "changed during the run")]:
            self.write("target/before-npm", change)
            self.assert_refused(STEPS, reason)
            self.shell("git restore .")

    def test_different_versions_are_refused(self) -> None:
        self.write("workflows/sdk/package.json", '{"version": "0.1.0"}')
        self.shell(COMMIT)
        self.assert_refused([], "has 0.1.0")

    def test_a_concurrent_run_is_refused(self) -> None:
        with self.write("target/release.lock", "").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assert_refused([], "another run")

    def test_variables_do_not_reach_the_steps(self) -> None:
        self.assert_released("PROFILE=release make release OLD_PACKAGES=other")
        self.assertEqual((self.root / "target/settings").read_text(), "\n")

    def test_flags_do_not_hide_a_failure(self) -> None:
        self.write("target/before-npm", "exit 1")
        script = f"{sys.executable} -B scripts/release/main.py"
        for command in ["make -i release", f"MAKEFLAGS=n {script}", f"GNUMAKEFLAGS=-t {script}"]:
            self.assertIn("`make npm` failed", self.shell(command).stderr)
            self.assertFalse(self.candidate.exists())
