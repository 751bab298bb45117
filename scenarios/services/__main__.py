"""Runs the packages' services under a real systemd, and follows the manual's procedures. Needs root and systemd-nspawn."""

import argparse
import sys
import time
from collections.abc import Callable
from pathlib import Path

from scenarios.processes import ROOT, Failure
from scenarios.services import procedures, units, upgrade
from scenarios.services.container import boot
from scenarios.services.installation import Installation

Step = Callable[[Installation], None]

NEW_INSTALLATION: list[Step] = [
    procedures.start_first_chain,
    procedures.add_second_chain,
    units.confinement,
    units.reload,
    units.broken_reload,
    units.verifiers,
    units.watchdog,
    units.worker,
    procedures.replace_one_journal,
    procedures.back_up_and_restore,
    procedures.move,
    procedures.change_password,
    procedures.replace_signer,
    procedures.replace_submitter,
    procedures.leave,
    procedures.replace_consensus_key,
    procedures.encrypt_password,
    units.removal,
]


def run(name: str, archive: Path, packages: Path, steps: list[Step]) -> None:
    log = ROOT / f"target/services-{name}.log"
    with boot(archive) as host:
        try:
            network = Installation(host)
            network.found(packages)
            for step in steps:
                started = time.monotonic()
                step(network)
                print(f"{name}: {step.__name__} passed in {time.monotonic() - started:.0f} s", flush=True)
        except Failure as failure:
            sys.exit(f"FAILED: {failure}\nThe container's log is in {log}.")
        finally:
            log.write_text(host.attempt("journalctl --output=with-unit").stdout)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m scenarios.services", description=__doc__)
    parser.add_argument("root", type=Path, help="the archive of a clean Debian, which packaging/test.sh leaves in target/")
    parser.add_argument("packages", type=Path, help="directory with the packages to test")
    parser.add_argument("old_packages", type=Path, help="directory with the packages of release 0.4")
    parser.add_argument("last_packages", type=Path, help="directory with the packages of the last release")
    parser.add_argument("--only", choices=["new", "old", "last"], help="run one scenario")
    options = parser.parse_args()

    def install_upgrade(network: Installation) -> None:
        upgrade.upgrade(network, options.packages)

    start_both_chains = [procedures.start_first_chain, procedures.add_second_chain]
    scenarios: dict[str, tuple[Path, list[Step]]] = {
        "new": (options.packages, NEW_INSTALLATION),
        "old": (options.old_packages, [upgrade.start_release, install_upgrade, upgrade.reinstall]),
        "last": (options.last_packages, [*start_both_chains, install_upgrade, procedures.back_up_and_restore]),
    }
    for name, (packages, steps) in scenarios.items():
        if options.only in (None, name):
            run(name, options.root, packages, steps)


if __name__ == "__main__":
    main()
