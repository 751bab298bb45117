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

STEPS = ["test", "ci", "test-full", "jobs", "prove", "client", "access-lists", "chaos", "packages-test", "book"]
TARBALL = "ditto-workflow-1.0.0-rc.1.tgz"
MAKEFILE = f"""
MINUTES ?= 20
release:
\t@{sys.executable} -B scripts/release/main.py
{" ".join(STEPS)}:
\t@sh -e step.sh $@ "$(MINUTES)$(PROFILE)$(OLD)$(PACKAGES)"
"""
STEP = f"""
echo $1 >>target/ran
echo "$2" >target/settings
[ ! -e target/before-$1 ] || . target/before-$1
case $1 in
test-full) mkdir -p target/npm; echo tested >target/npm/{TARBALL} ;;
book) mkdir target/book; echo manual >target/book/index.html ;;
packages-test)
  echo untested >target/npm/{TARBALL}
  mkdir -p target/debian
  for name in operator aggregator network; do
    for suffix in deb cdx.json; do echo $name >target/debian/ditto-$name"_1.0.0~rc.1-1_amd64.$suffix"; done
  done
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
        # In its own session, so that a step can kill the whole run.
        return subprocess.run(
            command, shell=True, check=False, cwd=self.root, env=env, capture_output=True, text=True, start_new_session=True
        )

    def assert_released(self, steps: list[str], command: str = "make release") -> None:
        ran = self.write("target/ran", "")
        result = self.shell(command)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(ran.read_text().split(), steps)
        self.assertEqual((self.candidate / TARBALL).read_text(), "tested\n")

    def assert_refused(self, steps: list[str], reason: str) -> None:
        ran = self.write("target/ran", "")
        result = self.shell("make release")
        self.assertNotEqual(result.returncode, 0)
        self.assertIn(reason, result.stderr)
        self.assertEqual(ran.read_text().split(), steps)
        self.assertFalse(self.candidate.exists())

    def test_the_candidate_is_complete(self) -> None:
        self.install_compiler("target/wasm/rust/bin", "rustc 2")
        self.assert_released(STEPS)
        checked = self.shell("cd target/release-candidate && sha256sum --check SHA256SUMS")
        self.assertEqual(checked.stdout.count(": OK"), 9)
        manifest = json.loads((self.candidate / "release.json").read_text())
        self.assertEqual(manifest["commit"], self.shell("git rev-parse HEAD").stdout.strip())
        self.assertEqual(manifest["compiler"], "rustc 1")
        self.assertEqual(manifest["steps"]["test-full"]["wasm_compiler"], "rustc 2")
        with tarfile.open(self.candidate / "ditto-book-1.0.0-rc.1.tar.gz") as book:
            self.assertIn("book/index.html", book.getnames())

    def test_a_killed_run_resumes(self) -> None:
        self.write("target/before-client", "rm target/before-client; kill -KILL 0")
        self.assert_refused(STEPS[:6], "")
        self.assert_released(STEPS[5:])
        self.assert_released([])

    def test_a_new_commit_that_fails_leaves_no_candidate(self) -> None:
        self.assert_released(STEPS)
        self.shell(COMMIT)
        self.write("target/before-prove", "echo counterexample; exit 1")
        self.assert_refused(STEPS[:5], "counterexample")
        self.assert_refused(["prove"], "`make prove` failed")

    def test_another_compiler_repeats_every_step(self) -> None:
        self.assert_released(STEPS)
        self.install_compiler("target/bin", "rustc 2")
        self.assert_released(STEPS)

    def test_damaged_results_repeat_their_steps(self) -> None:
        self.assert_released(STEPS)
        self.shell(f"cd target/release-steps/*/ && echo other >test-full/artefacts/{TARBALL} && : >chaos/record.json")
        self.assert_released(["test-full", "chaos"])

    def test_an_earlier_build_is_not_released(self) -> None:
        self.write(f"target/npm/{TARBALL}", "stale")
        self.write("target/before-test-full", "exit 0")
        self.assert_refused(STEPS[:3], "produced 0")

    def test_a_dirty_tree_is_refused(self) -> None:
        self.write("untracked", "")
        self.assert_refused([], "uncommitted")

    def test_a_step_is_not_recorded_if_the_sources_change(self) -> None:
        for change, reason in [("echo >>Cargo.toml", "uncommitted"), (COMMIT, "changed during the run")]:
            self.write("target/before-test", change)
            self.assert_refused(["test"], reason)
            self.assertEqual(list(self.root.glob("target/**/record.json")), [])
            self.shell("git restore .")

    def test_different_versions_are_refused(self) -> None:
        self.write("workflows/sdk/package.json", '{"version": "0.1.0"}')
        self.shell(COMMIT)
        self.assert_refused([], "has 0.1.0")

    def test_a_concurrent_run_is_refused(self) -> None:
        with self.write("target/release-steps/lock", "").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assert_refused([], "another run")

    def test_variables_do_not_reach_the_steps(self) -> None:
        self.assert_released(STEPS, "PROFILE=release PACKAGES=other make release MINUTES=0 OLD=other")
        self.assertEqual((self.root / "target/settings").read_text(), "20\n")

    def test_flags_do_not_hide_a_failure(self) -> None:
        self.write("target/before-jobs", "exit 1")
        script = f"{sys.executable} -B scripts/release/main.py"
        for command in ["make -i release", f"MAKEFLAGS=n {script}", f"GNUMAKEFLAGS=-t {script}"]:
            self.assertIn("`make jobs` failed", self.shell(command).stderr)
            self.assertFalse(self.candidate.exists())
