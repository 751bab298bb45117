"""Announces the newest edition, as the AttestationCenter's owner."""

from scenarios.abi import announcement, calldata, read
from scenarios.chaos.chain import MinedChain

EDITION_KEY = "edition_7_from"
# Nodes need ten slots of notice, and the transaction may land in the next slot.
NOTICE_SLOTS = 11


def announce_edition(chain: MinedChain, slot: int) -> None:
    text = f"{announcement(chain, chain.center)}\n#: network.{EDITION_KEY} = {slot}\n"
    owner = read(chain, chain.center, "owner() returns address")
    chain.ask("anvil_impersonateAccount", owner)
    chain.fund(owner)
    chain.ask("eth_sendTransaction", {"from": owner, "to": chain.center, "data": f"0x{calldata('announce(string)', text).hex()}"})
