"""WETH and USDC, a mock of their price feed, and the protocols in which they are traded and lent."""

import math
from typing import Any

from scenarios.abi import calldata, read
from scenarios.chain import ETHER, Chain, address
from scenarios.crash.packages import Deployer
from scenarios.jobs.contracts import Sender
from scenarios.jobs.job import DOLLAR, FEED_DOLLAR

FIRST_PRICE = 3000
CRASH_PRICE = 2400
# The examples' pool fee in millionths, and the slippage that their sales allow.
POOL_FEE = 500
SLIPPAGE = 0.02
# So many sales of one WETH stay within that slippage after the crash.
POOL_DEPTH = 7
# Uniswap's widest range at that fee.
LAST_TICK = 887_270
# Further than the examples can move the price.
OVERSHOOT = 0.05
TRADER_WETH = 10**6 * ETHER
TRADER_USDC = 10**10 * DOLLAR
UNLIMITED = 2**256 - 1
NOBODY = address(0)
SPARE_GAS = 200_000

# The crash takes such a loan's health factor from 1.41 to 1.13.
COLLATERAL = 10 * ETHER
DEBT = 17_000 * DOLLAR
LOAN_TO_VALUE_BPS = 7500
LIQUIDATION_THRESHOLD_BPS = 8000
LIQUIDATION_BONUS_BPS = 10_500
VARIABLE_RATE = 2
# In Aave's 27 decimals.
PERCENT = 10**25


class Trader(Sender):
    def transact(self, to: str | None, data: bytes) -> Any:
        """Both protocols need more gas once time has passed, which an estimate may miss."""
        call = {"from": self.address, "to": to, "data": f"0x{data.hex()}"}
        gas = int(self.chain.ask("eth_estimateGas", call), 16) + SPARE_GAS
        return self.chain.receipt(self.chain.send({**call, "gas": hex(gas)}))


class Market:
    def __init__(self, chain: Chain) -> None:
        self.chain = chain
        self.maker = Trader(chain, "market")
        self.deployer = Deployer(self.maker)
        self.weth = self.deployer.deploy("WETH9")
        self.usdc = self.deployer.deploy("MintableERC20", "USD Coin", "USDC", 6)
        self.feed = self.maker.deploy("Feed")
        self.maker.transact(self.feed, self.report(FIRST_PRICE))
        self.endow(self.maker)

    def endow(self, trader: Sender) -> None:
        self.chain.fund(trader.address, 2 * TRADER_WETH)
        self.chain.receipt(self.chain.send({"from": trader.address, "to": self.weth, "value": hex(TRADER_WETH)}))
        trader.send(self.usdc, "mint(uint256)", TRADER_USDC)

    def approve(self, trader: Sender, spender: str) -> None:
        for token in (self.weth, self.usdc):
            trader.send(token, "approve(address,uint256)", spender, UNLIMITED)

    def balance(self, token: str, holder: str) -> int:
        return int(read(self.chain, token, "balanceOf(address) returns uint256", holder))

    @staticmethod
    def report(dollars: int) -> bytes:
        """The feed's call that sets this price."""
        return calldata("set(int256)", dollars * FEED_DOLLAR)


class Uniswap:
    """A deployment with one shallow pool."""

    def __init__(self, market: Market) -> None:
        self.market = market
        factory = market.deployer.deploy("UniswapV3Factory")
        self.router = market.deployer.deploy("SwapRouter", factory, market.weth)
        self.add_pool(market.deployer.deploy("NonfungiblePositionManager", factory, market.weth, NOBODY))
        self.arbitrageur = self.new_trader("arbitrageur")

    def add_pool(self, positions: str) -> None:
        market = self.market
        pair = sorted([market.weth, market.usdc])
        create = "createAndInitializePoolIfNecessary(address,address,uint24,uint160)"
        market.maker.send(positions, create, *pair, POOL_FEE, self.sqrt_price(FIRST_PRICE))
        # A sale moves the price by twice its share of the reserve, and the reserve grows as the price falls.
        reserve = 2 * POOL_DEPTH / SLIPPAGE * math.sqrt(CRASH_PRICE / FIRST_PRICE)
        amounts = [int(reserve * ETHER) if token == market.weth else TRADER_USDC for token in pair]
        position = (*pair, POOL_FEE, -LAST_TICK, LAST_TICK, *amounts, 0, 0, market.maker.address, UNLIMITED)
        mint = "mint((address,address,uint24,int24,int24,uint256,uint256,uint256,uint256,address,uint256))"
        market.approve(market.maker, positions)
        market.maker.send(positions, mint, position)

    def new_trader(self, name: str) -> Sender:
        trader = Trader(self.market.chain, f"{name} at {self.router}")
        self.market.endow(trader)
        self.market.approve(trader, self.router)
        return trader

    def sqrt_price(self, dollars: float) -> int:
        ratio = dollars * DOLLAR / ETHER
        return int(math.sqrt(ratio if self.market.weth < self.market.usdc else 1 / ratio) * 2**96)

    def swap(self, trader: Sender, sold: str, amount: int, least: int = 0, limit: int = 0) -> bytes:
        bought = self.market.usdc if sold == self.market.weth else self.market.weth
        terms = (sold, bought, POOL_FEE, trader.address, UNLIMITED, amount, least, limit)
        return calldata("exactInputSingle((address,address,uint24,address,uint256,uint256,uint256,uint160))", terms)

    def arbitrage(self, dollars: int) -> bytes:
        """The router's call that leaves the pool at this price. It sells too much and buys back, so it works from either side."""
        down = self.swap(self.arbitrageur, self.market.weth, TRADER_WETH, limit=self.sqrt_price(dollars * (1 - OVERSHOOT)))
        up = self.swap(self.arbitrageur, self.market.usdc, TRADER_USDC, limit=self.sqrt_price(dollars))
        return calldata("multicall(bytes[])", [down, up])


class Aave:
    """A deployment that lends USDC against WETH, with interest."""

    def __init__(self, market: Market) -> None:
        self.market = market
        admin = market.maker
        deploy = market.deployer.deploy
        self.provider = deploy("PoolAddressesProvider", "crash", admin.address)
        admin.send(self.provider, "setACLAdmin(address)", admin.address)
        access = deploy("ACLManager", self.provider)
        admin.send(access, "addPoolAdmin(address)", admin.address)
        feeds = [market.feed, deploy("MockAggregator", FEED_DOLLAR)]
        self.oracle = deploy("AaveOracle", self.provider, [market.weth, market.usdc], feeds, NOBODY, NOBODY, FEED_DOLLAR)
        parts = {
            "ACLManager": access,
            "PriceOracle": self.oracle,
            "PoolImpl": deploy("Pool", self.provider),
            "PoolConfiguratorImpl": deploy("PoolConfigurator"),
        }
        for name, part in parts.items():
            admin.send(self.provider, f"set{name}(address)", part)
        self.pool: str = read(market.chain, self.provider, "getPool() returns address")
        self.add_reserves()
        # After eight numbers, a reserve has its tokens for deposits, stable debt and variable debt.
        reserve = "getReserveData(address) returns (uint256[8],address,address,address)"
        self.collateral_token: str = read(market.chain, self.pool, reserve, market.weth)[1]
        self.debt_token: str = read(market.chain, self.pool, reserve, market.usdc)[3]
        market.approve(admin, self.pool)
        self.supply(market.usdc, TRADER_USDC // 100, admin)

    def add_reserves(self) -> None:
        market = self.market
        admin = market.maker
        configurator = read(market.chain, self.provider, "getPoolConfigurator() returns address")
        tokens = [market.deployer.deploy(name, self.pool) for name in ("AToken", "StableDebtToken", "VariableDebtToken")]
        # The optimal use and the base rate, without slopes.
        rates = market.deployer.deploy("DefaultReserveInterestRateStrategy", self.provider, 80 * PERCENT, 4 * PERCENT, *[0] * 7)
        fields = "address,address,address,uint8,address,address,address,address,string,string,string,string,string,string,bytes"
        for asset in (market.weth, market.usdc):
            decimals = read(market.chain, asset, "decimals() returns uint8")
            reserve = (*tokens, decimals, rates, asset, admin.address, NOBODY, *["crash"] * 6, b"")
            admin.send(configurator, f"initReserves(({fields})[])", [reserve])
        terms = (LOAN_TO_VALUE_BPS, LIQUIDATION_THRESHOLD_BPS, LIQUIDATION_BONUS_BPS)
        admin.send(configurator, "configureReserveAsCollateral(address,uint256,uint256,uint256)", market.weth, *terms)
        admin.send(configurator, "setReserveBorrowing(address,bool)", market.usdc, True)

    def supply(self, asset: str, amount: int, owner: Sender) -> None:
        self.market.maker.send(self.pool, "supply(address,uint256,address,uint16)", asset, amount, owner.address, 0)

    def open_loan(self, name: str) -> str:
        """Returns the borrower."""
        borrower = Trader(self.market.chain, name)
        self.supply(self.market.weth, COLLATERAL, borrower)
        terms = (self.market.usdc, DEBT, VARIABLE_RATE, 0, borrower.address)
        borrower.send(self.pool, "borrow(address,uint256,uint256,uint16,address)", *terms)
        return borrower.address

    def health(self, borrower: str) -> float:
        return int(read(self.market.chain, self.pool, "getUserAccountData(address) returns uint256[6]", borrower)[-1]) / ETHER
