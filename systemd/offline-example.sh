#!/bin/sh
# Prints an example configuration with a made-up network written out, for tests that have no chain to read one from:
# systemd/offline-example.sh operator
set -eu
sed '/^contracts\.attestation_center/d' "$(dirname "$0")/$1.toml"
cat <<'TOML'

[network]
name = "devnet"
target_chain = 31337
genesis_seconds = 1700000000
slot_seconds = 2
aggregator = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"

[chains.31337.contracts]
attestation_center = "0x0000000000000000000000000000000000001a01"
obls = "0x0000000000000000000000000000000000001a02"
hook = "0x0000000000000000000000000000000000001a03"
validator_module = "0x0000000000000000000000000000000000001a04"
registry = "0x0000000000000000000000000000000000001a05"
TOML
