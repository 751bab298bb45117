"""A clean Debian under systemd-nspawn, whose only network is its own loopback."""

import contextlib
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from scenarios.processes import PATIENCE_SECONDS, ROOT, Failure, wait_for

# The sandbox confines itself with these, and nspawn's default filter would hide them.
LANDLOCK = "landlock_create_ruleset landlock_add_rule landlock_restrict_self"
# Commands find the keystores' password here, in place of a person who types it.
TYPED = "/root/typed"


def expect(condition: bool, what: str) -> None:
    if not condition:
        raise Failure(f"expected {what}")


class Container:
    def __init__(self, root: Path, systemd_pid: str) -> None:
        self.root = root
        self.systemd_pid = systemd_pid

    def attempt(self, script: str, **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs a script as root, in root's home directory."""
        enter = ["nsenter", "--target", self.systemd_pid, "--mount", "--pid", "--ipc", "--uts", "--net", "--cgroup", "--root"]
        environment = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "HOME": "/root", "CREDENTIALS_DIRECTORY": TYPED} | variables
        command = [*enter, "env", "-i", "--chdir=/root", *(f"{name}={value}" for name, value in environment.items())]
        command += ["bash", "-euo", "pipefail", "-c", script]
        return subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False
        )

    def run(self, script: str, **variables: str) -> str:
        ended = self.attempt(script, **variables)
        expect(ended.returncode == 0, f"success of:\n{script}\n{ended.stdout}{ended.stderr}")
        return ended.stdout.strip()

    def succeeds(self, script: str) -> bool:
        return self.attempt(script).returncode == 0

    def refuses(self, script: str, cause: str) -> None:
        ended = self.attempt(script)
        output = ended.stdout + ended.stderr
        expect(ended.returncode != 0 and cause in output, f"a failure with {cause!r} of:\n{script}\n{output}")

    def follow(self, page: str, heading: str, block: int = 0, /, **variables: str) -> str:
        """Runs a block of commands from the manual, and answers its questions with yes."""
        text = (ROOT / "docs" / page).read_text()
        section = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
        script = re.findall(r"```sh\n(.*?)```", section, flags=re.S)[block]
        return self.run(re.sub(r"--send|apt-get install", r"\g<0> --yes", script), **variables)

    def path(self, inside: str) -> Path:
        return self.root / inside.lstrip("/")

    def copy(self, source: Path, inside: str) -> None:
        self.path(inside).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, self.path(inside))

    def write(self, inside: str, text: str) -> None:
        path = self.path(inside)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o600)

    def append(self, inside: str, text: str) -> None:
        self.write(inside, f"{self.path(inside).read_text()}\n{text}\n")

    def edit(self, inside: str, pattern: str, replacement: str) -> None:
        text, count = re.subn(pattern, replacement, self.path(inside).read_text(), flags=re.M)
        expect(count > 0, f"{pattern} in {inside}")
        self.write(inside, text)


@contextlib.contextmanager
def control_groups(name: str) -> Iterator[list[Path]]:
    """Creates a group in each hierarchy that systemd manages, so that the host needs no running systemd."""
    mount = Path("/sys/fs/cgroup")
    groups = [root / name for root in (mount, mount / "unified", mount / "systemd") if (root / "cgroup.procs").exists()]
    for group in groups:
        group.mkdir()
    try:
        yield groups
    finally:
        subprocess.run(["find", *groups, "-depth", "-type", "d", "-delete"], check=False)


def systemd_of(nspawn: subprocess.Popen[bytes]) -> str:
    """The pid of the container's systemd, or an empty string before it runs."""
    expect(nspawn.poll() is None, "systemd-nspawn to run")
    found = subprocess.run(["pgrep", "--parent", str(nspawn.pid), "--exact", "systemd"], capture_output=True, check=False)
    return found.stdout.decode().strip()


@contextlib.contextmanager
def boot(archive: Path) -> Iterator[Container]:
    with tempfile.TemporaryDirectory(prefix="ditto-") as directory, control_groups(Path(directory).name) as groups:
        root = Path(directory) / "root"
        root.mkdir()
        subprocess.run(["tar", "--extract", "--file", archive, "--directory", root], check=True)
        (root / "etc/resolv.conf").unlink(missing_ok=True)
        (root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        join = "".join(f"echo $$ >{group}/cgroup.procs; " for group in groups)
        command = ["sh", "-ec", join + 'exec "$@"', "sh", "systemd-nspawn", "--quiet", "--boot", f"--directory={root}"]
        command += ["--private-network", "--register=no", "--keep-unit", "--console=pipe", "--link-journal=no"]
        command += [f"--machine=ditto-{os.getpid()}", f"--system-call-filter={LANDLOCK}"]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as nspawn:
            try:
                wait_for("the container's systemd", lambda: bool(systemd_of(nspawn)))
                container = Container(root, systemd_of(nspawn))
                wait_for("the end of the boot", lambda: container.succeeds("systemctl is-active multi-user.target"))
                yield container
            finally:
                nspawn.terminate()
