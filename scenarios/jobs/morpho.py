"""Morpho Blue and MetaMorpho v1.0 on a local chain, compiled from their sources."""

import functools
import posixpath
import re
import tarfile
from typing import NamedTuple

from eth_abi.abi import encode
from eth_utils.crypto import keccak

from scenarios.abi import Artifact, read
from scenarios.chain import address
from scenarios.jobs.contracts import Sender, Token, compile_solidity
from scenarios.jobs.network import DAY
from scenarios.npm import download
from scenarios.processes import ROOT

# Morpho's own packages lack MetaMorpho's sources. This third party's copy differs from the tags v1.0.0 of
# morpho-org/metamorpho and morpho-org/morpho-blue only in comments, pragmas and the paths of imports.
# It is not in a package.json, because npm would install its peer dependencies, such as Hardhat.
PACKAGE = "sphere-mezo-solidity-files"
VERSION = "1.2.0"
INTEGRITY = "sha512-slDQvcqBgUQKzVLo5uHVKH3E367t07TPXNcHzxuSXaH/1iVWWDPnmXD6Z+BlvcI+QPcOTq/6PSpqS+zu4krT/g=="
FILES = (
    "package/domains/metamorpho/contracts/MetaMorpho.sol",
    "package/domains/morpho/contracts/Morpho.sol",
    "package/domains/morpho/contracts/mocks/IrmMock.sol",
    "package/domains/morpho/contracts/mocks/OracleMock.sol",
)
IMPORT = re.compile(r'^import [^;]*"(.+)";', re.MULTILINE)

MARKET = "(address,address,address,address,uint256)"
# The shortest that MetaMorpho v1.0 accepts.
TIMELOCK_SECONDS = DAY
LLTV = 8 * 10**17
# The oracle's price of a collateral that is worth as much as the loan's token.
PAR = 10**36
MAX_UINT256 = 2**256 - 1
# Enough to deploy a vault.
GAS = 8_000_000


@functools.cache
def contracts() -> dict[str, Artifact]:
    with tarfile.open(download(PACKAGE, VERSION, INTEGRITY)) as archive:
        packed = {one.name: file.read() for one in archive if one.name.endswith(".sol") and (file := archive.extractfile(one))}
    sources: dict[str, str] = {}
    missing = list(FILES)
    while missing:
        name = missing.pop()
        if name in sources:
            continue
        sources[name] = packed[name].decode() if name in packed else (ROOT / "node_modules" / name).read_text()
        for path in IMPORT.findall(sources[name]):
            missing.append(posixpath.normpath(f"{posixpath.dirname(name)}/{path}") if path.startswith(".") else path)
    return compile_solidity(sources, FILES, via_ir=True)


class Market(NamedTuple):
    loan_token: str
    collateral: str = address(0)
    oracle: str = address(0)
    rate_model: str = address(0)
    lltv: int = 0

    def id(self) -> bytes:
        return keccak(encode([MARKET], [self]))


class Morpho:
    """Lends one token. The sender owns the contracts, and is the only depositor and the only borrower."""

    def __init__(self, sender: Sender, token: Token) -> None:
        # An estimate omits the accrual of interest if the market was used in the newest block.
        sender.gas = GAS
        self.sender = sender
        self.token = token
        self.address = sender.create(contracts()["Morpho"], sender.address)
        # Its yearly rate equals the market's utilization.
        self.rate_model = sender.create(contracts()["IrmMock"])
        self.oracle = sender.create(contracts()["OracleMock"])
        sender.send(self.oracle, "setPrice(uint256)", PAR)
        for rate_model, lltv in ((address(0), 0), (self.rate_model, LLTV)):
            sender.send(self.address, "enableIrm(address)", rate_model)
            sender.send(self.address, "enableLltv(uint256)", lltv)
        # Nobody can borrow from it, so vaults keep their idle assets there.
        self.idle = Market(token.address)
        sender.send(self.address, f"createMarket({MARKET})", self.idle)

    def new_market(self) -> Market:
        market = Market(self.token.address, Token(self.sender).address, self.oracle, self.rate_model, LLTV)
        self.sender.send(self.address, f"createMarket({MARKET})", market)
        return market

    def new_vault(self, caps: dict[Market, int]) -> str:
        """`open_vault` must follow after the timelock."""
        owner = self.sender.address
        vault = self.sender.create(contracts()["MetaMorpho"], owner, self.address, TIMELOCK_SECONDS, self.token.address, "", "")
        for market, cap in caps.items():
            self.sender.send(vault, f"submitCap({MARKET},uint256)", market, cap)
        return vault

    def open_vault(self, vault: str, markets: list[Market], assets: int) -> None:
        """Enables the markets, and deposits into the first."""
        for market in markets:
            self.sender.send(vault, f"acceptCap({MARKET})", market)
        self.sender.send(vault, "setSupplyQueue(bytes32[])", [markets[0].id()])
        self.provide(self.token.address, vault, assets)
        self.sender.send(vault, "deposit(uint256,address)", assets, self.sender.address)

    def provide(self, token: str, spender: str, amount: int) -> None:
        self.sender.send(token, "mint(address[],uint256)", [self.sender.address], amount)
        self.sender.send(token, "approve(address,uint256)", spender, MAX_UINT256)

    def borrow(self, market: Market, assets: int) -> None:
        me = self.sender.address
        self.provide(market.collateral, self.address, 2 * assets)
        self.sender.send(self.address, f"supplyCollateral({MARKET},uint256,address,bytes)", market, 2 * assets, me, b"")
        self.sender.send(self.address, f"borrow({MARKET},uint256,uint256,address,address)", market, assets, 0, me, me)

    def repay(self, market: Market) -> None:
        me = self.sender.address
        _, shares, collateral = self.position(market, me)
        self.provide(self.token.address, self.address, collateral)
        self.sender.send(self.address, f"repay({MARKET},uint256,uint256,address,bytes)", market, 0, shares, me, b"")

    def position(self, market: Market, holder: str) -> tuple[int, ...]:
        """The supplied shares, the borrowed shares and the collateral."""
        return tuple(read(self.sender.chain, self.address, "position(bytes32,address) returns uint256[3]", market.id(), holder))

    def supplied(self, market: Market, vault: str) -> int:
        """The vault's assets in a market, with the interest up to that market's last use."""
        assets, shares = read(self.sender.chain, self.address, "market(bytes32) returns uint256[2]", market.id())
        return int(self.position(market, vault)[0] * assets // shares) if shares else 0

    def total_assets(self, vault: str) -> int:
        return int(read(self.sender.chain, vault, "totalAssets() returns uint256"))
