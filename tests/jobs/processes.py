"""The processes of a run, with their logs in one directory."""

import contextlib
import os
import secrets
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TypeVar

from chain import HTTP, Chain
from evm import CAST, Failure, fund
from system import ROOT, run

START_SECONDS = 300
COMMAND_SECONDS = 600
STOP_SECONDS = 20

Found = TypeVar("Found")


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def is_ready(url: str) -> bool:
    try:
        with HTTP.open(f"{url}/health/ready", timeout=5):
            return True
    except OSError:
        return False


class Processes:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.stopping = threading.Event()
        # The user's own settings and proxies must not reach the programs. anvil writes old states below HOME.
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory / "home"), "NO_COLOR": "1"}

    def start(self, name: str, *command: str | Path, variables: Mapping[str, str] | None = None) -> None:
        environment = {**self.environment, **(variables or {})}
        with (self.directory / f"{name}.log").open("w") as log:
            self.processes[name] = subprocess.Popen(
                command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0
            )

    def kill(self, name: str) -> None:
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def output_of(self, *command: str | Path, variables: Mapping[str, str] | None = None) -> str:
        result = self.attempt(*command, variables=variables)
        if result.returncode:
            raise Failure(f"`{' '.join(map(str, command))}` failed:\n{result.stdout[-2000:]}{result.stderr}")
        return result.stdout

    def attempt(self, *command: str | Path, variables: Mapping[str, str] | None = None) -> subprocess.CompletedProcess[str]:
        self.pause(0)
        return subprocess.run(
            command,
            cwd=self.directory,
            env={**self.environment, **(variables or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=COMMAND_SECONDS,
            check=False,
        )

    @staticmethod
    def write_key(file: Path, chain: Chain) -> str:
        """Writes a funded key, which is also valid for BLS, and returns its address."""
        secret = f"01{secrets.token_hex(31)}"
        with open(os.open(file, os.O_WRONLY | os.O_CREAT, 0o600), "w") as content:
            content.write(secret)
        holder = run(CAST, "wallet", "address", secret).strip().lower()
        fund(chain, holder)
        return holder

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text(errors="replace")

    def pause(self, seconds: float) -> None:
        """Sleeps, and fails if the network has ended, so that no job waits in vain."""
        if self.stopping.wait(seconds):
            raise Failure("the run was interrupted")
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise Failure(f"{name} ended with {process.returncode}:\n{self.log(name)[-2000:]}")

    def wait_for(self, what: str, look: Callable[[], Found | None]) -> Found:
        deadline = time.monotonic() + START_SECONDS
        while not (found := look()):
            if time.monotonic() > deadline:
                raise Failure(f"waited {START_SECONDS} s in vain for {what}")
            self.pause(0.2)
        return found

    def stop(self) -> None:
        self.stopping.set()
        for process in self.processes.values():
            process.terminate()
        for process in self.processes.values():
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(STOP_SECONDS)
            # Each process leads a group, which has any children that it left behind.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        shutil.rmtree(self.directory / "home", ignore_errors=True)
