"""Announces the newest edition, as the AttestationCenter's owner."""

from chain import MinedChain

EDITION_KEY = "edition_5_from"
# Nodes need ten slots of notice, and the transaction may land in the next slot.
NOTICE_SLOTS = 11
OWNER = "0x8da5cb5b"
ANNOUNCEMENT = "0x9f5755ae"
ANNOUNCE = "0xea0a5237"
WORD = 32


def announce_edition(chain: MinedChain, slot: int) -> None:
    """Does nothing if the network was founded in that edition."""
    center = chain.center
    encoded = bytes.fromhex(chain.ask("eth_call", {"to": center, "data": ANNOUNCEMENT}, "latest")[2:])
    length = int.from_bytes(encoded[WORD : 2 * WORD])
    text = encoded[2 * WORD :][:length]
    if EDITION_KEY.encode() in text:
        return
    text += f"\n#: network.{EDITION_KEY} = {slot}\n".encode()
    argument = WORD.to_bytes(WORD) + len(text).to_bytes(WORD) + text + bytes(-len(text) % WORD)
    owner = "0x" + chain.ask("eth_call", {"to": center, "data": OWNER}, "latest")[-40:]
    chain.ask("anvil_impersonateAccount", owner)
    chain.ask("anvil_setBalance", owner, hex(10**20))
    chain.ask("eth_sendTransaction", {"from": owner, "to": center, "data": ANNOUNCE + argument.hex()})
