"""The liquidator's rival: it reads every loan on the latest block, and sends a transaction for each unhealthy one."""

from collections.abc import Sequence

from scenarios.abi import calldata
from scenarios.crash.loans import Loan
from scenarios.crash.market import UNLIMITED, Aave, Market, Trader
from scenarios.crash.miner import Miner


class Keeper:
    """It has a twin of the pool, with the loans that the network must liquidate, so that neither takes the other's."""

    def __init__(self, market: Market, miner: Miner, loans: Sequence[Loan]) -> None:
        self.miner = miner
        self.aave = Aave(market)
        self.trader = Trader(market.chain, "keeper")
        market.endow(self.trader)
        market.approve(self.trader, self.aave.pool)
        for loan in loans:
            market.maker.transact(self.aave.pool, loan.supply(self.aave))
            market.chain.fund(loan.borrower)
            market.chain.receipt(miner.send(loan.borrower, self.aave.pool, loan.borrow(self.aave)))
        self.open = [loan.borrower for loan in loans]
        self.transactions: list[str] = []

    def act(self) -> None:
        market = self.aave.market
        for borrower in [borrower for borrower in self.open if self.aave.health(borrower) < 1]:
            terms = (market.weth, market.usdc, borrower, UNLIMITED, False)
            call = calldata("liquidationCall(address,address,address,uint256,bool)", *terms)
            self.transactions.append(self.miner.send(self.trader.address, self.aave.pool, call))
            self.open.remove(borrower)
