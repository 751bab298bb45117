// Keeps a contract with log triggers (ILogAutomation) going as it is: shows each log to its `checkLog`, and calls `performUpkeep`
// for those that need it. Each log is an item of its own, as Chainlink performs each separately.
//
// args (in workflow.toml): chainId, upkeep, checkData (hex)
import { type Event, defineWorkflow } from "@ditto/workflow";
import { type ContractFunctionExecutionError, encodeFunctionData, parseAbi, toFunctionSelector } from "viem";

const abi = parseAbi([
  "struct Log { uint256 index; uint256 timestamp; bytes32 txHash; uint256 blockNumber; bytes32 blockHash; address source; bytes32[] topics; bytes data; }",
  "function checkLog(Log log, bytes checkData) returns (bool upkeepNeeded, bytes performData)",
  "function performUpkeep(bytes performData)",
]);
const STREAMS_LOOKUP = toFunctionSelector("StreamsLookup(string,string[],string,uint256,bytes)");

interface Args {
  chainId: number;
  upkeep: `0x${string}`;
  checkData: `0x${string}`;
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, upkeep, checkData } = ctx.args;
    const chain = ctx.chain(chainId);

    // If these are too many reads, the network runs the script again with fewer logs.
    const numbers = [...new Set(ctx.events.map((event) => event.blockNumber))];
    const blocks = await Promise.all(numbers.map((blockNumber) => chain.getBlock({ blockNumber })));
    const timeOf = (event: Event) => blocks[numbers.indexOf(event.blockNumber)]!.timestamp;

    const answers = await chain.multicall({
      contracts: ctx.events.map((event) => ({
        address: upkeep,
        abi,
        functionName: "checkLog" as const,
        args: [
          {
            index: BigInt(event.logIndex),
            timestamp: timeOf(event),
            txHash: event.transactionHash,
            blockNumber: event.blockNumber,
            blockHash: event.blockHash,
            source: event.address,
            topics: event.topics,
            data: event.data,
          },
          checkData,
        ] as const,
      })),
    });
    const items = answers.flatMap((answer, index) => {
      if (answer.status === "failure") {
        // This revert asks for a report, so the log still needs its upkeep. Throwing leaves it waiting.
        if ((answer.error as ContractFunctionExecutionError).data?.startsWith(STREAMS_LOOKUP)) {
          throw new Error("checkLog asks for a report of Data Streams (StreamsLookup), which operators cannot fetch");
        }
        // After any other revert, the log needs no upkeep.
        ctx.log(`checkLog: ${answer.error.message}`);
        return [];
      }
      const [upkeepNeeded, performData] = answer.result;
      if (!upkeepNeeded) return [];
      const { blockNumber, logIndex } = ctx.events[index]!;
      const data = encodeFunctionData({ abi, functionName: "performUpkeep", args: [performData] });
      return [{ key: `${blockNumber}-${logIndex}`, calls: [{ to: upkeep, data }] }];
    });
    // Without "discard", logs that need nothing would be checked again in every later run.
    return items.length === 0 ? "discard" : { items };
  },
});
