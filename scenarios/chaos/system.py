"""Commands, and the namespaces that keep a run away from the rest of the machine."""

import os
import subprocess
import sys
from pathlib import Path

from scenarios.processes import COMMAND_SECONDS, Failure

# The bridge has no route to anything outside the run.
SUBNET = "10.77.0"
BRIDGE = f"{SUBNET}.1"
INSIDE = "CHAOS_IN_NAMESPACES"


def run(*command: str | Path) -> None:
    result = subprocess.run(command, check=False, capture_output=True, text=True, timeout=COMMAND_SECONDS)
    if result.returncode:
        raise Failure(f"`{' '.join(map(str, command))}` failed:\n{result.stdout}{result.stderr}")


def ip(arguments: str) -> None:
    run("ip", *arguments.split())


def isolate(module: str) -> None:
    """Restarts `module` in its own namespaces. When it ends, the kernel removes its processes, links and mounts."""
    if INSIDE not in os.environ:
        user = ["--map-root-user"] if os.geteuid() else []
        unshare = ["unshare", *user, "--net", "--pid", "--mount-proc", "--kill-child"]
        # The user's own DITTO_ settings and proxies must not reach the nodes.
        environment = {INSIDE: "1", "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"}
        # The shell is process 1, and reaps the sandboxes of killed operators.
        program = [sys.executable, "-Bu", "-m", module, *sys.argv[1:]]
        os.execvpe("unshare", [*unshare, "sh", "-c", '"$@"; exit', "sh", *program], environment)
    # For the names of namespaces, and libfaketime's semaphores.
    for directory in ("/run", "/dev/shm"):
        run("mount", "-t", "tmpfs", "tmpfs", directory)
    ip("link set lo up")
    ip("link add name hub address 02:00:00:00:00:01 type bridge")
    ip(f"address add {BRIDGE}/24 dev hub")
    ip("link set hub up")


def add_host(name: str, host: str) -> None:
    ip(f"netns add {name}")
    ip(f"link add name {name} type veth peer name eth0 netns {name}")
    ip(f"link set {name} master hub up")
    for command in (f"address add {host}/24 dev eth0", "link set eth0 up", "link set lo up"):
        ip(f"-n {name} {command}")


def libfaketime() -> Path:
    for library in Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"):
        return library
    raise Failure("libfaketime is missing: run scripts/setup.sh chaos")
