// Pays each employee as an item of a list.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi } from "viem";

export default defineWorkflow<{ token: Address; employees: Address[]; salary: string }>({
  async run(ctx) {
    const { token, employees, salary } = ctx.args;
    const items = employees.map((employee) => {
      const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [employee, BigInt(salary)] });
      return { key: employee, calls: [{ to: token, data }] };
    });
    return { items };
  },
});
