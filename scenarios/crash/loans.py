"""The loans of the liquidator's scenario, and what a liquidation must do to each."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

from scenarios.abi import calldata
from scenarios.chain import ETHER
from scenarios.crash.market import CRASH_PRICE, LIQUIDATION_BONUS_BPS, VARIABLE_RATE, Aave
from scenarios.jobs.contracts import addresses
from scenarios.jobs.job import DOLLAR

# With fewer loans, none is repaid. Each takes a second of the time that the network has for its setup.
FEWEST = 4
MOST = 4000
# One loan in this many becomes unhealthy, as far as the example's budget allows.
UNHEALTHY_PARTS = 16
MOST_UNHEALTHY = 64
# One in this many of all kinds is repaid before the crash.
REPAID_PARTS = 10
# For the interest since a loan was opened.
TOLERANCE = 0.001


@dataclass(frozen=True)
class Terms:
    collateral: int
    debt: int
    # What a liquidator repays after the crash.
    covered: int

    @property
    def seized(self) -> int:
        return self.covered * ETHER * LIQUIDATION_BONUS_BPS // (CRASH_PRICE * DOLLAR * 10_000)


# The crash takes their health factors to 1.6, 0.96, 0.91 and 0.91.
SAFE = Terms(10 * ETHER, 12_000 * DOLLAR, covered=0)
HALF = Terms(10 * ETHER, 20_000 * DOLLAR, covered=10_000 * DOLLAR)
WHOLE = Terms(10 * ETHER, 21_000 * DOLLAR, covered=21_000 * DOLLAR)
TOO_LARGE = Terms(1000 * ETHER, 2_100_000 * DOLLAR, covered=0)


@dataclass(frozen=True)
class Loan:
    borrower: str
    terms: Terms
    is_repaid: bool

    @property
    def is_liquidated(self) -> bool:
        return self.terms.covered > 0 and not self.is_repaid

    def supply(self, aave: Aave) -> bytes:
        return calldata("supply(address,uint256,address,uint16)", aave.market.weth, self.terms.collateral, self.borrower, 0)

    def borrow(self, aave: Aave) -> bytes:
        terms = (aave.market.usdc, self.terms.debt, VARIABLE_RATE, 0, self.borrower)
        return calldata("borrow(address,uint256,uint256,uint16,address)", *terms)

    def repay(self, aave: Aave) -> bytes:
        """The pool takes no more than the debt with its interest."""
        terms = (aave.market.usdc, 2 * self.terms.debt, VARIABLE_RATE, self.borrower)
        return calldata("repay(address,uint256,uint256,address)", *terms)

    def is_settled(self, collateral: int, debt: int) -> bool:
        """Whether these balances show exactly the liquidation that is due, or none if none is."""
        terms = self.terms
        expected_collateral = terms.collateral - (terms.seized if self.is_liquidated else 0)
        expected_debt = 0 if self.is_repaid else terms.debt - terms.covered
        has_collateral = math.isclose(collateral, expected_collateral, abs_tol=TOLERANCE * terms.collateral)
        return has_collateral and math.isclose(debt, expected_debt, abs_tol=TOLERANCE * terms.debt)


def plan(count: int) -> Sequence[Loan]:
    """The first loan is too large for the liquidator. The other unhealthy ones are spread evenly, and include the last."""
    step = max(UNHEALTHY_PARTS, math.ceil(count / MOST_UNHEALTHY))
    terms = [SAFE] * count
    for number, index in enumerate(range(count - 1, 0, -step)):
        terms[index] = WHOLE if number % 4 == 0 else HALF
    terms[0] = TOO_LARGE
    # Counted from the end like the unhealthy ones, so that some loans are both.
    repaid = range(count - 3, 0, -REPAID_PARTS)
    return [Loan(borrower, terms[index], index in repaid) for index, borrower in enumerate(addresses("borrowers", count))]
