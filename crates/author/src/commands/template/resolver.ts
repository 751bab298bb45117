// Replaces a Gelato task: asks its resolver, and sends the payload to the target when the resolver says so.
//
// args (in workflow.toml): chainId, resolver, checkerData (hex), target, and optionally proxy
import { defineWorkflow } from "@ditto/workflow";
import { decodeAbiParameters, encodeFunctionData, parseAbi, parseAbiParameters, toFunctionSelector } from "viem";

/** The target's function that the policy allows. */
const FUNCTION = "@FUNCTION@";
const answer = parseAbiParameters("bool canExec, bytes execPayload");
const proxyAbi = parseAbi(["function executeCall(address target, bytes data, uint256 value) payable"]);

interface Args {
  chainId: number;
  resolver: `0x${string}`;
  checkerData: `0x${string}`;
  target: `0x${string}`;
  proxy?: `0x${string}`;
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, resolver, checkerData, target, proxy } = ctx.args;

    const { data } = await ctx.chain(chainId).call({ to: resolver, data: checkerData });
    const [canExec, execPayload] = decodeAbiParameters(answer, data ?? "0x");
    if (!canExec) return; // nothing to do this time

    if (!execPayload.startsWith(toFunctionSelector(FUNCTION))) {
      throw new Error(`the resolver's payload calls ${execPayload.slice(0, 10)}, which is not ${FUNCTION}`);
    }
    if (proxy === undefined) return [{ to: target, data: execPayload }];
    return [{ to: proxy, data: encodeFunctionData({ abi: proxyAbi, functionName: "executeCall", args: [target, execPayload, 0n] }) }];
  },
});
