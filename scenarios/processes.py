"""The processes of a run, with their logs in one directory."""

import json
import os
import re
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, ClassVar

ROOT = Path(__file__).resolve().parents[1]
# Longer than any step takes with debug binaries on a busy machine.
PATIENCE_SECONDS = 300
COMMAND_SECONDS = 600
STOP_SECONDS = 60
POLL_SECONDS = 0.2
# How much of a program's output a failure quotes.
QUOTED_CHARACTERS = 2000

Variables = Mapping[str, str]


class Failure(AssertionError):
    """A step of a scenario did not have the expected result."""


def wait_for[Found](
    what: str,
    look: Callable[[], Found | None],
    seconds: float = PATIENCE_SECONDS,
    sleep: Callable[[float], None] = time.sleep,
) -> Found:
    """Returns the first true result of `look`."""
    deadline = time.monotonic() + seconds
    while not (found := look()):
        if time.monotonic() > deadline:
            raise Failure(f"waited {seconds} s in vain for: {what}")
        sleep(POLL_SECONDS)
    return found


def status(pid: int) -> dict[str, str]:
    """The kernel's record of a process, which is empty once it has ended."""
    try:
        return dict(re.findall(r"(\w+):\s+(.*)", Path(f"/proc/{pid}/status").read_text()))
    except OSError:
        return {}


def children(parent: int) -> list[int]:
    pids = (int(path.name) for path in Path("/proc").glob("[0-9]*"))
    return [pid for pid in pids if status(pid).get("PPid") == str(parent)]


def node_program() -> Path:
    found = shutil.which("node")
    if not found:
        raise Failure("`node` is not in PATH")
    return Path(found)


def processor_seconds(pid: int) -> float:
    """The processor time of a process and all its descendants so far."""
    try:
        # The name may contain spaces. Fields 14 to 17 are the user and system times, its own and its ended children's.
        ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
        running = [child for file in Path(f"/proc/{pid}/task").glob("*/children") for child in file.read_text().split()]
    except OSError:
        return 0
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(processor_seconds(int(child)) for child in running)


@dataclass
class Processes:
    """Runs programs in `directory`. A program is a name in `binaries`, or an absolute path."""

    patience_seconds: ClassVar[int] = PATIENCE_SECONDS

    binaries: Path
    directory: Path
    # The programs' whole environment, so that the user's own settings and HTTP proxies do not reach them.
    variables: dict[str, str] = field(default_factory=dict)
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict, init=False)
    stopping: threading.Event = field(default_factory=threading.Event, init=False)

    def start(
        self, name: str, program: str | Path, *arguments: object, variables: Variables | None = None, output: Path | None = None
    ) -> subprocess.Popen[bytes]:
        """Starts a program that must run until it is stopped. Without `output`, its standard output goes to its log."""
        command = [str(part) for part in (self.binaries / program, *arguments)]
        # Ends the program even if this process is killed. The signal follows the starting thread, so only the main one may ask.
        if threading.current_thread() is threading.main_thread():
            command = ["setpriv", "--pdeathsig", "KILL", "--", *command]
        environment = {**self.variables, **(variables or {})}
        log = self.directory / f"{name}.log"
        with log.open("a") as stderr, (output or log).open("a") as stdout:
            self.processes[name] = subprocess.Popen(
                command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr
            )
        return self.processes[name]

    def start_with_answer(self, name: str, program: str | Path, *arguments: object) -> Any:
        """Starts a program that prints a line of JSON when it is ready, and returns that."""
        output = self.directory / f"{name}.json"
        output.write_text("")
        self.start(name, program, *arguments, output=output)
        self.wait_for(name, lambda: output.read_text().endswith("\n"))
        return json.loads(output.read_text())

    def stop(self, name: str, how: signal.Signals = signal.SIGKILL) -> None:
        process = self.processes.pop(name)
        process.send_signal(how)
        try:
            process.wait(STOP_SECONDS)
        finally:
            process.kill()

    def try_run(
        self, program: str | Path, *arguments: object, variables: Variables | None = None
    ) -> subprocess.CompletedProcess[str]:
        if self.stopping.is_set():
            raise Failure("the run was interrupted")
        return subprocess.run(
            [str(part) for part in (self.binaries / program, *arguments)],
            cwd=self.directory,
            env={**self.variables, **(variables or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=COMMAND_SECONDS,
            check=False,
        )

    def run(self, program: str | Path, *arguments: object, variables: Variables | None = None) -> str:
        """Returns the output of a command that must succeed."""
        result = self.try_run(program, *arguments, variables=variables)
        if result.returncode:
            command = " ".join(result.args)[:QUOTED_CHARACTERS]
            raise Failure(f"`{command}` failed:\n{result.stdout[-QUOTED_CHARACTERS:]}{result.stderr}")
        return result.stdout.strip()

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text(errors="replace")

    def pause(self, seconds: float) -> None:
        """Sleeps, and fails if a process has ended, so that no scenario waits in vain."""
        if self.stopping.wait(seconds):
            raise Failure("the run was interrupted")
        for name, process in list(self.processes.items()):
            # Another thread may have stopped it on purpose meanwhile.
            if process.poll() is not None and self.processes.get(name) is process:
                raise Failure(f"{name} ended with {process.returncode}:\n{self.log(name)[-QUOTED_CHARACTERS:]}")

    def wait_for[Found](self, what: str, look: Callable[[], Found | None]) -> Found:
        return wait_for(what, look, self.patience_seconds, self.pause)

    def stop_all(self) -> None:
        """Kills the processes, the newest first. The kernel ends the devnet's chain with the devnet."""
        self.stopping.set()
        for name in reversed(list(self.processes)):
            self.stop(name)
