"""The upgrade of running services, and services of release 0.4 that are configured in the ways that its units allowed."""

import re
import time
import tomllib
from pathlib import Path

from scenarios.chain import Slots
from scenarios.processes import ROOT
from scenarios.services.container import expect
from scenarios.services.installation import Installation, InstalledChain, config_of, state_of
from scenarios.services.units import unit_property

# From the announcement of the hard fork to its first slot.
NOTICE_SLOTS = 20


def add_drop_in(network: Installation, service: str, *lines: str) -> None:
    network.host.write(f"/etc/systemd/system/{service}.service.d/override.conf", "\n".join(["[Service]", *lines, ""]))


def start_release(network: Installation) -> None:
    host = network.host
    for chain in network.chains:
        network.configure(chain)
    # The second chain has its own signer, which only a credential names.
    host.run("ditto-operator keys generate /etc/ditto/signer-base.json --kind ecdsa --light")
    network.fund("/etc/ditto/signer-base.json")
    add_drop_in(network, "ditto-operator@base", "LoadCredential=signer.json:/etc/ditto/signer-base.json")
    network.register(network.first)
    host.run(
        "ditto-operator register -c /etc/ditto/operator-base.toml --set keys.signer.file=/etc/ditto/signer-base.json "
        "--keystore keys/controller.json --send --yes"
    )
    # The units ignored a wrong key file. They also ignored the first chain's `state_dir` in aggregator-base.toml.
    host.edit("/etc/ditto/aggregator-base.toml", r"/etc/ditto/submitter\.json", "/root/founder.json")
    host.edit("/etc/ditto/operator-base.toml", r"^state_dir = .*", "")
    # A variable overrides the file.
    host.edit("/etc/ditto/operator.toml", r"/etc/ditto/signer\.json", "/root/founder.json")
    add_drop_in(network, "ditto-operator", "Environment=DITTO_KEYS__SIGNER__FILE=%d/signer.json")
    # The administrator's own command provides the configuration.
    own_copy = "ExecStartPre=+/usr/bin/install -m 0444 /etc/ditto/aggregator.toml %t/ditto-aggregator/"
    add_drop_in(network, "ditto-aggregator", "ExecStartPre=", own_copy)
    host.follow("operator/keys.md", "Encrypting the password")
    host.run("ditto-operator-as-service journal init; ditto-operator-as-service @base journal init")
    host.run(f"systemctl enable --now {' '.join(network.services)}")
    for chain in network.chains:
        network.begin_work(chain)
    network.expect_work()


def keys_and_databases(network: Installation) -> list[tuple[str, str]]:
    """Each service's key, and the inode of the journal or ledger that its process has open."""
    found = []
    for service in network.services:
        database = "journal.redb" if "operator" in service else "ledger.redb"
        descriptors = f"/proc/{unit_property(network, service, 'MainPID')}/fd"
        search = f"find -L {descriptors} -maxdepth 1 -samefile {state_of(service)}/{database} -printf %i"
        inode = network.host.attempt(search).stdout
        expect(bool(inode), f"{service} to have its {database} open")
        found.append((network.key_of(service), inode))
    return found


def versions(network: Installation) -> set[str]:
    return {network.host.run(f"{service.split('@')[0]} --version") for service in network.services}


def announce_fork(network: Installation, chain: InstalledChain) -> float:
    """Takes governance's step. Returns the Unix time of the fork."""
    rules = tomllib.loads(network.host.path(chain.file).read_text())["network"]
    slots = Slots(rules["genesis_seconds"], rules["slot_seconds"])
    fork = slots.now() + NOTICE_SLOTS
    (edition,) = re.findall(r"const EDITION: u32 = (\d+)", (ROOT / "crates/protocol/src/edition.rs").read_text())
    keys = [f"edition_{number}_from" for number in range(2, int(edition) + 1)]
    network.host.edit(chain.file, "^(?=edition_2_from)", "".join(f"{key} = {fork}\n" for key in keys if key not in rules))
    network.govern(chain, "apply")
    return slots.start(fork)


def upgrade(network: Installation, packages: Path) -> None:
    host = network.host
    before = keys_and_databases(network)
    processes = {unit_property(network, service, "MainPID") for service in network.services}
    first_config = host.path("/etc/ditto/operator.toml").read_bytes()
    old_versions = versions(network)
    network.download(packages)
    host.run("dpkg --install ./ditto-network_*.deb")
    last_fork = max(announce_fork(network, chain) for chain in network.chains)
    time.sleep(max(0, last_fork - time.time()))
    host.follow("operator/upgrading.md", "Every upgrade")
    expect(old_versions.isdisjoint(versions(network)), "every service's program to have a new version")
    restarted = {unit_property(network, service, "MainPID") for service in network.services}
    expect(processes.isdisjoint(restarted), "every service to restart")
    network.expect_work()
    expect(keys_and_databases(network) == before, "the same keys, journals and ledgers")
    expect(host.path("/etc/ditto/operator.toml").read_bytes() == first_config, "operator.toml to stay as it was")
    for chain in network.chains:
        keys = host.run(f"ditto-operator-as-service {chain.operator} keys")
        expect(network.key_of(chain.operator) in keys.lower(), f"commands to use the signer of {chain.operator}")
    for service in network.services:
        shown = host.run(f"{service.split('@')[0]} config show --config {config_of(service)}")
        expect(f'state_dir = "{state_of(service)}"' in shown, f"commands to use the state of {service}")


def reinstall(network: Installation) -> None:
    """A key that was changed after the upgrade survives the next one."""
    config = config_of(network.second.operator)
    network.host.run("cp -p /etc/ditto/signer-base.json /root/moved.json")
    network.host.edit(config, r"/etc/ditto/signer-base\.json", "/root/moved.json")
    network.host.run("dpkg --install ditto-operator_*.deb")
    expect("/root/moved.json" in network.host.path(config).read_text(), "the changed key file to stay")
    network.expect_work()
