// Repays part of an Aave v3 loan before it can be liquidated. The borrower can be another wallet than the account.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, parseAbi, parseEther } from "viem";

interface Args {
  chainId: number;
  pool: Address;
  oracle: Address;
  borrower: Address;
  /** The borrowed token, and Aave's token for its variable debt. */
  asset: Address;
  debtToken: Address;
  /** The health factor to restore, such as "1.5". */
  target: string;
  /** The most that one run repays. */
  maxAmount: string;
}

export const aaveAbi = parseAbi([
  "function getUserAccountData(address user) view returns (uint256, uint256 totalDebtBase, uint256, uint256, uint256, uint256 healthFactor)",
  "function getAssetPrice(address asset) view returns (uint256)",
  "function repay(address asset, uint256 amount, uint256 interestRateMode, address onBehalfOf) returns (uint256)",
]);
const VARIABLE_RATE = 2n;

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, pool, oracle, borrower, asset, debtToken, maxAmount } = ctx.args;
    const [[, totalDebt, , , , health], price, decimals, balance, owed] = await ctx.chain(chainId).readContracts([
      { address: pool, abi: aaveAbi, functionName: "getUserAccountData", args: [borrower] },
      { address: oracle, abi: aaveAbi, functionName: "getAssetPrice", args: [asset] },
      { address: asset, abi: erc20Abi, functionName: "decimals" },
      { address: asset, abi: erc20Abi, functionName: "balanceOf", args: [ctx.account] },
      { address: debtToken, abi: erc20Abi, functionName: "balanceOf", args: [borrower] },
    ]);
    const target = parseEther(ctx.args.target);
    if (health >= target) return;

    // The health factor is inversely proportional to the debt.
    const needed = (totalDebt * (target - health) * 10n ** BigInt(decimals)) / (target * price) + 1n;
    const amount = [needed, balance, owed, BigInt(maxAmount)].reduce((a, b) => (a < b ? a : b));
    if (amount === 0n)
      throw new Error(`cannot repay: the account has ${balance}, and the debt in this token is ${owed}`);
    return [
      { to: asset, data: encodeFunctionData({ abi: erc20Abi, functionName: "approve", args: [pool, amount] }) },
      {
        to: pool,
        data: encodeFunctionData({
          abi: aaveAbi,
          functionName: "repay",
          args: [asset, amount, VARIABLE_RATE, borrower],
        }),
      },
    ];
  },
});
