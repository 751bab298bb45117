"""What the units promise: confinement, reloads, restarts, and the verifier's and the worker's services."""

import re
import secrets

from scenarios.processes import wait_for
from scenarios.services.container import expect
from scenarios.services.installation import Installation, config_of

CONFINED = ("NoNewPrivs:\t1", "Seccomp:\t2", "CapBnd:\t0000000000000000", "CapEff:\t0000000000000000")


def unit_property(network: Installation, service: str, name: str) -> str:
    return network.host.run(f"systemctl show --value --property={name} {service}")


def log_of(network: Installation, service: str, options: str = "") -> str:
    return network.host.run(f"journalctl --output=cat --unit={service} {options}")


def expect_confined(network: Installation, service: str) -> None:
    """Child processes inherit these restrictions, and cannot lift them."""
    status = network.host.run(f"cat /proc/{unit_property(network, service, 'MainPID')}/status")
    expect(all(line in status for line in CONFINED) and "Uid:\t0" not in status, f"{service} to be confined:\n{status}")


def confinement(network: Installation) -> None:
    for service in network.services:
        expect_confined(network, service)
        expect(unit_property(network, service, "NRestarts") == "0", f"no restart of {service}")
    visible = network.host.run(f"ls /proc/{unit_property(network, 'ditto-operator@base', 'MainPID')}/root/run/ditto-keys")
    expect(visible == "operator-base", f"a service to see only its own keys, not {visible}")


def reload(network: Installation) -> None:
    for service in network.services:
        network.host.edit(config_of(service), r"filter = .*", 'filter = "info,ditto_service::top=debug"')
        network.host.run(f"systemctl reload {service}")
    wait_for("new log filters", lambda: all("log filter updated" in log_of(network, unit) for unit in network.services))


def broken_reload(network: Installation) -> None:
    service = network.second.operator
    network.host.append(config_of(service), "[[broken")
    network.host.run(f"systemctl reload {service}")
    wait_for("the node's error", lambda: "nothing changed" in log_of(network, service, "--priority=warning"))
    network.host.edit(config_of(service), r"\[\[broken", "")
    network.host.run(f"systemctl reload {service}")


def watchdog(network: Installation) -> None:
    service = network.second.aggregator
    network.host.run(f"systemctl kill --signal=STOP {service}")
    wait_for("a restart by the watchdog", lambda: unit_property(network, service, "NRestarts") == "1")
    network.host.run(f"systemctl start {service}")
    network.expect_work(network.second)
    warnings = log_of(network, network.second.operator, "--priority=warning")
    expect("WARN" in warnings and "INFO" not in warnings, f"the operator's warnings at their priority:\n{warnings}")


def verifiers(network: Installation) -> None:
    host = network.host
    host.follow("network/verify.md", "As a service", **network.first.variables)
    settings = [f"DITTO_NODE_URL={network.second.url}", f"DITTO_CONTRACT_ADDR={network.second.center}", "LISTEN=127.0.0.1:9502"]
    host.write("/etc/ditto/verifier-base.env", "\n".join(settings))
    host.run("systemctl start ditto-verifier@base")
    same = r'ditto_verifier_operations_total.*result="same"'
    wait_for("verified operations", lambda: all(network.metric(f"127.0.0.1:{port}", same) > 0 for port in (9402, 9502)))
    expect_confined(network, "ditto-verifier")
    host.run("systemctl stop ditto-verifier ditto-verifier@base")
    host.run("test -s /var/lib/ditto-verifier-base/*.next")
    transaction = re.findall(r"batch (0x\w+)", log_of(network, "ditto-verifier"))[-1]
    host.follow("network/verify.md", "One transaction", TRANSACTION=transaction, **network.first.variables)


def worker(network: Installation) -> None:
    host = network.host
    token = secrets.token_hex(32)
    host.write("/etc/ditto/workers-token", token)
    host.write("/root/broker.conf", f'listen: "127.0.0.1:4223"\nauthorization {{ token: "{token}" }}\n')
    host.run("systemd-run nats-server --config /root/broker.conf")
    # Workers run only idle scripts, and the founder needs no payment.
    network.publish(network.first, "idle", network.address("founder.json"))
    host.run("cp -p /etc/ditto/operator.toml without-workers.toml")
    host.append("/etc/ditto/operator.toml", '[workers]\nbroker = "nats://127.0.0.1:4223"')
    host.run("cp -p /etc/ditto/operator.toml /etc/ditto/worker.toml")
    host.edit("/etc/ditto/worker.toml", network.telemetry("ditto-operator"), "127.0.0.1:9503")
    host.run("systemctl restart ditto-operator ditto-worker")
    wait_for("a run on the worker", lambda: network.metric("127.0.0.1:9503", "ditto_sandbox_forks_") > 0)
    expect_confined(network, "ditto-worker")
    host.run("systemctl stop ditto-worker; mv without-workers.toml /etc/ditto/operator.toml")


def removal(network: Installation) -> None:
    network.host.run("dpkg --remove ditto-operator ditto-aggregator")
    left = network.host.run("systemctl list-units --no-legend --state=running,failed 'ditto-*'")
    expect(not left, f"all services to stop cleanly:\n{left}")
    expect(not network.host.run("find /run/ditto-keys -type f"), "no copy of a key to remain")
