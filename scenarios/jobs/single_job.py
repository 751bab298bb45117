"""The command line of a script that runs one job on a network of its own, with one operator."""

import argparse
from pathlib import Path

from scenarios.jobs.contracts import artifacts
from scenarios.jobs.job import Job, Size
from scenarios.jobs.network import JobNetwork
from scenarios.processes import ROOT


def run_single_job(description: str, job_kind: type[Job], latency_ms: int) -> None:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    with JobNetwork.temporary(job_kind.name, parser.parse_args().bin, latency_ms=latency_ms) as network:
        artifacts()
        network.found()
        job = job_kind(network, Size(is_small=False, scale=1))
        job.prepare()
        network.start_nodes()
        job.run()
