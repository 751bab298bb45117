"""What a network's governance and operators change for Glamsterdam and for high fees."""

from scenarios.chain import GWEI
from scenarios.network import Founding, Network, Role

# The AttestationCenter's gas terms that docs/contracts.md prescribes for the fork.
GLAMSTERDAM_TERMS = [170_000, 8_000, 320_000, 40_000, 350_000]
# The default of `submission.max_fee_wei`.
SUBMITTER_FEE_LIMIT = 200 * GWEI


def raise_gas_terms(network: Network, founding: Founding) -> None:
    terms = f"({','.join(map(str, GLAMSTERDAM_TERMS))})"
    contract = ("--node-url", network.chain.url, "--contract-addr", founding.contracts["attestation_center"])
    network.run(
        "ditto-network", "call", "AttestationCenter.setGasTerms", terms, *contract, "--key", founding.governance_key, "--yes"
    )


def fee_overrides(role: Role, base_fee: int) -> dict[str, object]:
    """Lets a node's submitter offer twice the base fee."""
    if 2 * base_fee <= SUBMITTER_FEE_LIMIT:
        return {}
    table = "submission" if role == "aggregator" else "standby.submission"
    return {f"{table}.max_fee_wei": 2 * base_fee}
