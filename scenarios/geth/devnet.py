"""What a network's governance changes for Glamsterdam."""

from scenarios.network import Founding, Network

# The AttestationCenter's gas terms that docs/spec/contracts.md prescribes for the fork.
GLAMSTERDAM_TERMS = [170_000, 8_000, 320_000, 40_000, 350_000]


def raise_gas_terms(network: Network, founding: Founding) -> None:
    terms = f"({','.join(map(str, GLAMSTERDAM_TERMS))})"
    contract = ("--node-url", network.chain.url, "--contract-addr", founding.contracts["attestation_center"])
    network.run(
        "ditto-network", "call", "AttestationCenter.setGasTerms", terms, *contract, "--key", founding.governance_key, "--yes"
    )
