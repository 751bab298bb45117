"""Scenarios that run Ditto's programs on local chains. Start them in the repository's root, with `python3 -m`.

They share these modules, which need only the standard library:

- `processes` starts programs, and waits for conditions.
- `sockets` reserves ports, and makes HTTP requests.
- `chain` is a chain's JSON-RPC endpoint.
- `geth` runs a chain on geth instead of anvil.
- `proxy` puts latency and faults between a node and its chain.
- `network` has one run's chains, keys and nodes. `ditto-devnet` founds its contracts.
- `deployment` founds contracts with the users' commands instead.

`abi` encodes calls. It needs the packages of requirements.txt, which `scripts/setup.sh` installs into target/scenarios.
"""
