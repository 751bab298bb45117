"""The network's rival: it simulates its sales in sequence on the latest block, and sends those that pass."""

from scenarios.abi import calldata
from scenarios.chain import ETHER
from scenarios.crash.market import CRASH_PRICE, SLIPPAGE, TRADER_USDC, TRADER_WETH, Market, Uniswap
from scenarios.jobs.job import DOLLAR


class Bot:
    """It has a twin of the examples' pool, so that neither side takes the other's places."""

    def __init__(self, market: Market, sales: int) -> None:
        self.market = market
        self.sales = sales
        self.uniswap = Uniswap(market)
        self.trader = self.uniswap.new_trader("bot")

    def sold(self) -> int:
        return (TRADER_WETH - self.market.balance(self.market.weth, self.trader.address)) // ETHER

    def proceeds(self) -> int:
        return self.market.balance(self.market.usdc, self.trader.address) - TRADER_USDC

    def next_call(self, dollars: int) -> bytes | None:
        """Its call of the router after a block with this price."""
        if dollars > CRASH_PRICE:
            return None
        sale = self.uniswap.swap(self.trader, self.market.weth, ETHER, least=round(dollars * DOLLAR * (1 - SLIPPAGE)))
        longest = None
        for count in range(1, self.sales - self.sold() + 1):
            call = calldata("multicall(bytes[])", [sale] * count)
            if not self.passes(call):
                break
            longest = call
        return longest

    def passes(self, data: bytes) -> bool:
        call = {"from": self.trader.address, "to": self.uniswap.router, "data": f"0x{data.hex()}"}
        return "result" in self.market.chain.post({"jsonrpc": "2.0", "id": 1, "method": "eth_call", "params": [call, "latest"]})
