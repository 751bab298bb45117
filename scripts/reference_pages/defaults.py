"""A node's defaults, from `config show`. The schemas omit them, because presets and the network can change any value."""

import json
import subprocess
import tempfile
from pathlib import Path

CHAIN = 31337
# Only the keys without a default. The file names every contract, so `config show` contacts no endpoint.
REQUIRED = f"""
[network]
name = "example"
target_chain = {CHAIN}
genesis_seconds = 1700000000
slot_seconds = 2
aggregator = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"

[chains.{CHAIN}]
rpc = ["https://node.invalid"]
contracts.attestation_center = "0x0000000000000000000000000000000000000a01"
contracts.obls = "0x0000000000000000000000000000000000000a02"
contracts.hook = "0x0000000000000000000000000000000000000a03"
contracts.validator_module = "0x0000000000000000000000000000000000000a04"
contracts.registry = "0x0000000000000000000000000000000000000a05"
"""
# `config show` prints an optional table's defaults only if the table exists.
WEB3SIGNER = """
[keys.web3signer]
url = "https://signer.invalid"
address = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"
"""
OPERATORS_TABLES = """
[workers]
broker = "tls://broker.invalid:4222"

[stake]
governance = "0x0000000000000000000000000000000000000a06"
rpc = ["https://l1.invalid"]
"""
FILES = {"operator": REQUIRED + WEB3SIGNER + OPERATORS_TABLES, "aggregator": REQUIRED + WEB3SIGNER}
# The page must not depend on the machine that writes it.
ONE_PER_CORE = ("sandbox.workers", "stages.verify.workers")


def defaults(binaries: Path, node: str) -> dict[str, str]:
    """Each default as Markdown, by its dotted key. `N` stands for a chain's id."""
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, f"{node}.toml")
        file.write_text(FILES[node])
        command = [str(binaries / f"ditto-{node}"), "config", "show", "--json", "--config", str(file)]
        shown = subprocess.run(command, env={}, check=True, stdout=subprocess.PIPE, text=True).stdout
    found = {}
    for setting in json.loads(shown):
        if setting["origin"] == "default" and setting["value"] is not None:
            key = setting["key"].replace(f"chains.{CHAIN}.", "chains.N.")
            found[key] = "number of cores" if key in ONE_PER_CORE else f"`{json.dumps(setting['value'])}`"
    return found
