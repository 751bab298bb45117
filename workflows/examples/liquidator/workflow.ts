// Liquidates the unhealthy Aave v3 loans of one pair of tokens, with the account's own funds. The account keeps the
// collateral. The borrowers come from Borrowers.sol, which tracker.ts fills.
import { type Chain, defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, parseAbi, parseEther } from "viem";

interface Args {
  chainId: number;
  pool: Address;
  borrowers: Address;
  /** The borrowed token, and Aave's token for its variable debt. */
  asset: Address;
  debtToken: Address;
  /** The token to seize, and Aave's token for its deposits. */
  collateral: Address;
  aToken: Address;
}

export const abi = parseAbi([
  "function count() view returns (uint256)",
  "function page(uint256 first, uint256 size) view returns (address[])",
  "function getUserAccountData(address user) view returns (uint256, uint256, uint256, uint256, uint256, uint256 healthFactor)",
  "function liquidationCall(address collateralAsset, address debtAsset, address user, uint256 debtToCover, bool receiveAToken)",
]);
const PAGE_SIZE = 1000;
const HEALTHY = parseEther("1");
/** Above this health factor, Aave lets a liquidator repay only half of a debt. */
const HALF_ONLY = parseEther("0.95");

const balanceOf = (address: Address, holder: Address) =>
  ({ address, abi: erc20Abi, functionName: "balanceOf", args: [holder] }) as const;

/** The loans of one page that can be liquidated, with the amounts to repay. */
async function unhealthyLoans(chain: Chain, { pool, borrowers, debtToken, aToken }: Args, first: number) {
  const users = await chain.readContract({ address: borrowers, abi, functionName: "page", args: [first, PAGE_SIZE] });
  const accounts = await chain.multicall({
    contracts: users.map((user) => ({ address: pool, abi, functionName: "getUserAccountData", args: [user] }) as const),
  });
  // A loan whose read reverts, as when one of its tokens has no price, must not hide the others.
  const loans = users
    .map((user, index) => ({ user, health: accounts[index].result?.[5] ?? HEALTHY }))
    .filter(({ health }) => health < HEALTHY);
  const balances = (token: Address) =>
    chain.multicall({ contracts: loans.map(({ user }) => balanceOf(token, user)), allowFailure: false });
  const [debts, deposits] = await Promise.all([balances(debtToken), balances(aToken)]);
  return loans
    .map(({ user, health }, index) => ({ user, amount: health > HALF_ONLY ? debts[index] / 2n : debts[index] }))
    .filter(({ amount }, index) => amount > 0n && deposits[index] > 0n);
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, pool, borrowers, asset, collateral } = ctx.args;
    const chain = ctx.chain(chainId);
    const [count, balance] = await chain.readContracts([
      { address: borrowers, abi, functionName: "count" },
      balanceOf(asset, ctx.account),
    ]);
    const firsts = Array.from({ length: Math.ceil(Number(count) / PAGE_SIZE) }, (_, page) => page * PAGE_SIZE);
    const loans = (await Promise.all(firsts.map((first) => unhealthyLoans(chain, ctx.args, first)))).flat();
    // The largest loans earn the most for their gas.
    loans.sort((a, b) => Number(b.amount - a.amount));

    const items = [];
    let funds = balance;
    for (const { user, amount } of loans) {
      if (amount > funds) {
        ctx.log(`cannot afford ${amount} for ${user}`);
        continue;
      }
      funds -= amount;
      const args = [collateral, asset, user, amount, false] as const;
      const calls = [
        { to: asset, data: encodeFunctionData({ abi: erc20Abi, functionName: "approve", args: [pool, amount] }) },
        { to: pool, data: encodeFunctionData({ abi, functionName: "liquidationCall", args }) },
      ];
      items.push({ key: user, calls });
    }
    return { items };
  },
});
