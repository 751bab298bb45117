// Pays salaries in one operation, so either everybody is paid or nobody.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, formatUnits, parseUnits } from "viem";

interface Args {
  chainId: number;
  token: Address;
  /** Amounts are in whole tokens, such as "4200.50". */
  salaries: { to: Address; amount: string }[];
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, token, salaries } = ctx.args;
    const [decimals, balance] = await ctx.chain(chainId).readContracts([
      { address: token, abi: erc20Abi, functionName: "decimals" },
      { address: token, abi: erc20Abi, functionName: "balanceOf", args: [ctx.account] },
    ]);
    const payments = salaries.map(({ to, amount }) => [to, parseUnits(amount, decimals)] as const);
    const total = payments.reduce((sum, [, amount]) => sum + amount, 0n);
    // Returning nothing would skip the month. A run that throws is retried for `late_hours`.
    if (balance < total) throw new Error(`waits for a deposit of ${formatUnits(total - balance, decimals)}`);
    return payments.map((args) => ({
      to: token,
      data: encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args }),
    }));
  },
});
