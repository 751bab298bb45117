"""The command line of a script that runs one job on a network of its own, with one operator."""

import argparse
import shutil
import signal
import sys
import tempfile
from pathlib import Path

from evm import Failure, bytecodes
from job import Job, Size
from system import ROOT

from network import Network


def run_single_job(description: str, job_kind: type[Job], network_kind: type[Network], latency_ms: int) -> None:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    binaries = parser.parse_args().bin.resolve()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    directory = Path(tempfile.mkdtemp(prefix=f"ditto-{Path(parser.prog).stem}-"))
    network = network_kind(binaries, directory, operators=1, latency_ms=latency_ms, calls_at_node=False)
    try:
        bytecodes()
        network.found()
        job = job_kind(network, Size(is_small=False, scale=1))
        job.prepare()
        network.start_nodes()
        job.run()
    except (Failure, OSError, RuntimeError, KeyboardInterrupt) as error:
        sys.exit(f"{error}\n\nThe logs of this run are in {directory}")
    finally:
        network.stop()
    shutil.rmtree(directory)
