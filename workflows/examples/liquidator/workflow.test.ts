import { Revert, runWorkflow } from "@ditto/workflow/testing";
import { type Address, decodeFunctionData, erc20Abi, getAddress, parseAbi, parseEther, toHex } from "viem";
import { describe, expect, test } from "vitest";
import { abi } from "./workflow";

const address = (number: number) => getAddress(toHex(number, { size: 20 }));
const [pool, borrowers, asset, debtToken, collateral, aToken] = [1, 2, 3, 4, 5, 6].map(address);
const borrower = (index: number) => address(1000 + index);

describe("the liquidator", () => {
  interface Loan {
    /** Without one, the pool reverts. */
    health?: string;
    debt?: bigint;
    deposit?: bigint;
  }

  function runWith(loans: Loan[], funds = 1_000_000n) {
    const loanOf = (user: Address) => loans[Number(user) - 1000];
    const page = (first: bigint, size: bigint) =>
      loans.map((_, index) => borrower(index)).slice(Number(first), Number(first + size));
    const getUserAccountData = (user: Address) => {
      const { health } = loanOf(user);
      return health ? [0n, 0n, 0n, 0n, 0n, parseEther(health)] : new Revert("no price");
    };
    const contracts = [
      { address: borrowers, abi, returns: { count: BigInt(loans.length), page } },
      { address: pool, abi, returns: { getUserAccountData } },
      { address: asset, abi: erc20Abi, returns: { balanceOf: funds } },
      { address: debtToken, abi: erc20Abi, returns: { balanceOf: (user: Address) => loanOf(user).debt ?? 100n } },
      { address: aToken, abi: erc20Abi, returns: { balanceOf: (user: Address) => loanOf(user).deposit ?? 1n } },
    ];
    const args = { chainId: 1, pool, borrowers, asset, debtToken, collateral, aToken };
    return runWorkflow(new URL("workflow.ts", import.meta.url), { args, chains: { 1: { contracts } } });
  }

  /** Each item's borrower and amount. It must approve exactly that amount. */
  async function liquidations(loans: Loan[], funds?: bigint) {
    const { items } = await runWith(loans, funds);
    return items.map(({ key, calls }) => {
      const [approval, call] = calls.map(({ data }) => decodeFunctionData({ abi: [...erc20Abi, ...abi], data }).args);
      const amount = approval?.[1];
      expect(calls.map(({ to }) => to)).toEqual([asset, pool]);
      expect(approval).toEqual([pool, amount]);
      expect(call).toEqual([collateral, asset, getAddress(key), amount, false]);
      return [getAddress(key), amount];
    });
  }

  test.each([
    ["0.99", 50n],
    ["0.95", 100n],
  ])("at a health factor of %s, repays %s of 100", async (health, amount) => {
    expect(await liquidations([{ health }])).toEqual([[borrower(0), amount]]);
  });

  test.each<[string, Loan[]]>([
    ["no borrower", []],
    ["a healthy loan", [{ health: "1" }]],
    ["a debt in another token", [{ health: "0.9", debt: 0n }]],
    ["a loan with other collateral", [{ health: "0.9", deposit: 0n }]],
  ])("has nothing to do with %s", async (_, loans) => {
    expect((await runWith(loans)).calls).toEqual([]);
  });

  test("takes the largest loans first, and passes over those that the remaining funds do not cover", async () => {
    const loans = [100n, 5000n, 300n, 800n].map((debt) => ({ health: "0.9", debt }));
    expect(await liquidations(loans, 900n)).toEqual([
      [borrower(3), 800n],
      [borrower(0), 100n],
    ]);
  });

  test("passes over a loan whose health cannot be read", async () => {
    expect(await liquidations([{}, { health: "0.9" }])).toEqual([[borrower(1), 100n]]);
  });

  test("reads every page", async () => {
    const loans = Array.from({ length: 1001 }, (_, index) => ({ health: index < 999 ? "2" : "0.9" }));
    expect(await liquidations(loans)).toEqual([
      [borrower(999), 100n],
      [borrower(1000), 100n],
    ]);
  });
});

describe("the tracker", () => {
  const abi = parseAbi([
    "event Borrow(address indexed reserve, address user, address indexed onBehalfOf, uint256 amount, uint8 interestRateMode, uint256 borrowRate, uint16 indexed referralCode)",
    "event Repay(address indexed reserve, address indexed user, address indexed repayer, uint256 amount, bool useATokens)",
    "event LiquidationCall(address indexed collateralAsset, address indexed debtAsset, address indexed user, uint256 debtToCover, uint256 liquidatedCollateralAmount, address liquidator, bool receiveAToken)",
    "function needsUpdate(address borrower) view returns (bool)",
    "function update(address borrower)",
  ]);
  const [alice, bob, carol, stranger] = [0, 1, 2, 3].map(borrower);
  const event = (eventName: string, args: unknown[]) => ({ address: pool, abi, eventName, args });
  const borrow = (user: Address) => event("Borrow", [asset, stranger, user, 100n, 2, 0n, 0]);
  const repay = (user: Address) => event("Repay", [asset, user, stranger, 100n, false]);
  const liquidation = (user: Address) => event("LiquidationCall", [collateral, asset, user, 100n, 1n, stranger, false]);

  async function updates(events: ReturnType<typeof event>[], upToDate: Address[] = []) {
    const needsUpdate = (user: Address) => !upToDate.includes(user);
    const { calls } = await runWorkflow(new URL("tracker.ts", import.meta.url), {
      args: { chainId: 1, borrowers },
      chains: { 1: { contracts: [{ address: borrowers, abi, returns: { needsUpdate } }] } },
      events,
    });
    return calls.map(({ data }) => decodeFunctionData({ abi, data }).args[0]);
  }

  test("updates each event's debtor once", async () => {
    expect(await updates([borrow(alice), repay(bob), liquidation(carol), repay(alice)])).toEqual([alice, bob, carol]);
  });

  test("pays for no update that would change nothing", async () => {
    expect(await updates([borrow(alice), repay(bob)], [alice, bob])).toEqual([]);
  });
});
