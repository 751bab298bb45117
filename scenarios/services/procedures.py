"""The manual's procedures, on a running network. Each starts from the state that the previous one leaves."""

import json

from scenarios.processes import wait_for
from scenarios.services.container import expect
from scenarios.services.installation import Installation, config_of, state_of

# More than the ten slots that an announcement needs, with time to start the new aggregator.
ROTATION_NOTICE_SECONDS = 75


def start_first_chain(network: Installation) -> None:
    network.configure(network.first)
    network.register(network.first)
    network.host.refuses("systemctl start ditto-operator", "ditto-operator.service")
    network.host.run("""
        systemctl stop ditto-operator
        ditto-operator-as-service journal init
        systemctl enable --now ditto-aggregator ditto-operator
    """)
    network.begin_work(network.first)


def add_second_chain(network: Installation) -> None:
    for heading in ("An operator on another chain", "An aggregator on another chain"):
        network.host.follow("operator/scaling.md", heading, **network.second.variables)
    network.begin_work(network.second)
    network.expect_work()


def replace_one_journal(network: Installation) -> None:
    host = network.host
    config = config_of(network.second.operator)
    host.run(f"ditto-operator trace 1 --offline --config {config}")
    host.run("systemctl stop ditto-operator ditto-operator@base")
    host.run("rm /var/lib/ditto-operator-base/journal.redb.marks")
    host.refuses(f"ditto-operator journal check --config {config}", "ditto-operator-as-service @base journal init --replace")
    for command in ("journal init --replace", "journal export --retire", "trace 1"):
        host.refuses(f"ditto-operator {command} --config {config} --set state_dir=/var/lib/ditto-operator", "eip155:31337")
    host.run(f"ditto-operator journal init --replace --config {config}")
    expect("replaced" not in host.run("ls /var/lib/ditto-operator/"), "the first chain's journal to stay")
    host.run("systemctl start ditto-operator ditto-operator@base")
    network.expect_work()


def back_up_and_restore(network: Installation) -> None:
    databases = {network.first.aggregator: "ledger.redb", network.second.operator: "journal.redb"}
    host = network.host
    for service in databases:
        host.follow("operator/slashing-protection.md", "Taking a backup", SERVICE=service, STATE_DIR=state_of(service))
    network.expect_work()
    for service, database in databases.items():
        host.run(f"systemctl stop {service}; shred --iterations=1 {state_of(service)}/{database}")
        host.refuses(f"systemctl start {service}", service)
        host.follow("operator/slashing-protection.md", "Restoring a backup", SERVICE=service, STATE_DIR=state_of(service))
    network.expect_work()


def change_password(network: Installation) -> None:
    network.host.write("/etc/ditto/new-password", "another long password")
    network.host.follow("operator/keys.md", "Changing the password", KEYSTORES="/etc/ditto/*.json")
    # The test's other keystores share the typed password.
    network.host.run("""
        for keystore in founder.json keys/controller.json; do
          ditto-operator keys password $keystore --light --new-password-file /etc/ditto/keystore-password
        done
        cp /etc/ditto/keystore-password "$CREDENTIALS_DIRECTORY"
    """)


def replace_signer(network: Installation) -> None:
    """Replaces it on the second chain, and checks that the first keeps the old one."""
    host = network.host
    service = network.second.operator
    variables = {"SERVICE": service, "CONFIG": config_of(service)}
    procedure = ("operator/keys.md", "Replacing the signer")
    host.follow(*procedure)
    host.follow(*procedure, 1, NEW_SIGNER=network.fund("/etc/ditto/signer-new.json"), **variables)
    old_set = network.status(service)["operator_set"]["id"]
    network.govern(network.second, f"power {network.address('keys/controller.json')}=101")
    wait_for("the next operator set", lambda: network.status(service)["operator_set"]["id"] > old_set)
    host.edit(config_of(service), r"signer\.json", "signer-new.json")
    host.follow(*procedure, 2, **variables)
    host.run("systemctl restart ditto-operator")
    network.expect_work()
    network.expect_key(service, "/etc/ditto/signer-new.json")
    network.expect_key("ditto-operator", "/etc/ditto/signer.json")


def move(network: Installation) -> None:
    host = network.host
    host.follow("operator/slashing-protection.md", "Moving")
    for chain in network.chains:
        host.refuses(f"ditto-operator-as-service {chain.operator} journal check", "was exported with --retire")
    # The new server is this one without its state.
    host.run("rm -r /var/lib/ditto-operator* /var/lib/private/ditto-operator*")
    host.follow("operator/slashing-protection.md", "Moving", 1)
    network.expect_work()


def replace_submitter(network: Installation) -> None:
    host = network.host
    chain = network.first
    procedure = ("operator/aggregator.md", "Replacing the key")
    host.refuses("ditto-aggregator instance add new", "the same submitter key")
    host.follow(*procedure)
    submitter = network.fund("/etc/ditto/submitter-new.json")
    network.manage(chain, f"schedule aggregator={submitter} --after {ROTATION_NOTICE_SECONDS}")
    network.govern(chain, "apply")
    host.follow(*procedure, 1)
    wait_for("the end of the old key's term", lambda: not network.status("ditto-aggregator")["ready"])
    host.follow(*procedure, 2)
    chain.aggregator = "ditto-aggregator@new"
    wait_for("a submission by the new key", lambda: chain.ask("eth_getTransactionCount", submitter, "latest") != "0x0")
    host.run("systemctl restart ditto-aggregator@base")
    network.expect_work()
    network.expect_key("ditto-aggregator@base", "/etc/ditto/submitter.json")


def leave(network: Installation) -> None:
    network.host.follow("operator/stake.md", "Leaving")
    for chain in network.chains:
        states = [operator["state"] for operator in json.loads(network.manage(chain, "operators --json"))]
        expect("active" not in states, f"no active operator on chain {chain.id}")


def replace_consensus_key(network: Installation) -> None:
    """A second operator takes the place of the one that has left."""
    procedure = ("operator/scaling.md", "A second operator on the same chain")
    network.host.follow(*procedure)
    network.fund("/etc/ditto/second/signer.json")
    controller = network.fund("/etc/ditto/second/controller.json")
    network.host.follow(*procedure, 1)
    network.govern(network.first, f"power {controller}=100")
    network.host.run("systemctl disable --now ditto-operator")
    network.first.operator = "ditto-operator@second"
    network.expect_work(network.first)


def encrypt_password(network: Installation) -> None:
    network.host.follow("operator/keys.md", "Encrypting the password")
    network.host.run(f"systemctl restart {' '.join(network.services)}")
    network.host.run("ditto-operator-as-service @base keys")
    network.expect_work(network.first)
