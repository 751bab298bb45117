// Keeps a contract with log triggers (ILogAutomation) going as it is: shows each log to its `checkLog`, and calls `performUpkeep`
// for those that need it. Each log is an item of its own, as Chainlink performs each separately.
//
// args (in workflow.toml): chainId, upkeep, checkData (hex)
import { type Event, defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi } from "viem";

const abi = parseAbi([
  "struct Log { uint256 index; uint256 timestamp; bytes32 txHash; uint256 blockNumber; bytes32 blockHash; address source; bytes32[] topics; bytes data; }",
  "function checkLog(Log log, bytes checkData) returns (bool upkeepNeeded, bytes performData)",
  "function performUpkeep(bytes performData)",
]);
/** Blocks whose time is read; a run may read 64 times. */
const BLOCKS = 60;

interface Args {
  chainId: number;
  upkeep: `0x${string}`;
  checkData: `0x${string}`;
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, upkeep, checkData } = ctx.args;
    const chain = ctx.chain(chainId);

    // After a long pause there may be logs of more blocks than can be read: the time of the last one that was stands for theirs.
    const numbers = [...new Set(ctx.events.map((event) => event.blockNumber))].slice(0, BLOCKS);
    const blocks = await Promise.all(numbers.map((blockNumber) => chain.getBlock({ blockNumber })));
    const timeOf = (event: Event) => (blocks.find((block) => block.number === event.blockNumber) ?? blocks.at(-1))?.timestamp ?? 0n;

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
      // A log that the contract cannot read keeps the others from nothing.
      if (answer.status === "failure") {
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
