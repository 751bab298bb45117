// `tsc` checks that the SDK accepts an ABI from a compiler's artifact, whose texts TypeScript knows only as `string`.
import type { Chain, Context } from "@ditto/workflow";
import {
  type Address,
  decodeErrorResult,
  decodeEventLog,
  decodeFunctionData,
  encodeFunctionData,
  getAbiItem,
  parseEventLogs,
} from "viem";
import { abi } from "./Artifact.json";

export async function useArtifact(chain: Chain, ctx: Context, address: Address) {
  const request = { address, abi, functionName: "owed", args: [address] };
  const owed: bigint = await chain.readContract<bigint>(request);
  const unnamed = await chain.readContract({ address, abi, functionName: "owed", args: [address] });
  const data = encodeFunctionData({ abi, functionName: "owed", args: [address] });
  return [
    owed,
    unnamed,
    await chain.simulateContract(request),
    await chain.readContracts([request]),
    await chain.multicall({ contracts: [request] }),
    decodeFunctionData({ abi, data }).functionName,
    decodeErrorResult({ abi, data }),
    decodeEventLog({ abi, topics: [] }).args,
    parseEventLogs({ abi, logs: ctx.events, eventName: "Paid" })[0].args,
    getAbiItem({ abi, name: "owed" }),
  ];
}
