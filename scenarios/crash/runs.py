"""The operations for which accounts have paid, and whether they did their work."""

from collections.abc import Collection
from dataclasses import dataclass

from scenarios.abi import topic
from scenarios.chain import address
from scenarios.crash.market import Market
from scenarios.jobs.network import JobNetwork
from scenarios.jobs.operations import Operation, operations


@dataclass(frozen=True)
class Runs:
    """Both lists are in the chain's order."""

    executed: list[Operation]
    reverted: list[Operation]

    @classmethod
    def read(cls, network: JobNetwork, market: Market, after_block: int) -> Runs:
        """Every sale, purchase and rescue moves its account's USDC. Any other operation counts as a revert."""
        paid = [one for one in operations(network) if one.block > after_block]
        search = {"address": market.usdc, "topics": [topic("Transfer(address,address,uint256)")], "fromBlock": hex(after_block)}
        parties: dict[str, set[str]] = {}
        for log in network.chain.ask("eth_getLogs", search):
            parties.setdefault(log["transactionHash"], set()).update(address(int(party, 16)) for party in log["topics"][1:])
        executed = [one for one in paid if one.account in parties.get(one.transaction, ())]
        return cls(executed, [one for one in paid if one not in executed])

    def of(self, accounts: Collection[str]) -> Runs:
        executed = [one for one in self.executed if one.account in accounts]
        return Runs(executed, [one for one in self.reverted if one.account in accounts])
