// Acts some time after an event: executes a governor's proposals in the order in which they were queued.
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi, parseEventLogs } from "viem";

const abi = parseAbi([
  "event ProposalQueued(uint256 id, uint256 eta)",
  "function state(uint256 id) view returns (uint8)",
  "function execute(uint256 id)",
]);
/** The `state` of a proposal that is neither executed, cancelled nor expired. */
const QUEUED = 5;

export default defineWorkflow<{ chainId: number }>({
  async run(ctx) {
    const chain = ctx.chain(ctx.args.chainId);
    const proposals = parseEventLogs({ abi, logs: ctx.events }).map(({ address, args }) => ({ address, ...args }));
    const contracts = proposals.map(({ address, id }) => ({
      address,
      abi,
      functionName: "state" as const,
      args: [id] as const,
    }));
    const states = await chain.multicall({ contracts, allowFailure: false });
    const queued = proposals.filter((_, index) => states[index] === QUEUED);
    const [oldest] = queued;
    if (!oldest) return "discard";

    // Returning nothing keeps the events for the next scheduled time, unless further ones wait behind them.
    const { timestamp } = await chain.getBlock();
    if (timestamp < oldest.eta && !ctx.moreEvents) return;

    // Leaving a proposal out would drop its event. One that is not ready reverts in the dry run, so the network executes
    // those before it, and keeps the other events.
    return queued.map(({ address, id }) => ({
      to: address,
      data: encodeFunctionData({ abi, functionName: "execute", args: [id] }),
    }));
  },
});
