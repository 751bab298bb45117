// Keeps a Pyth price fresh on the chain: posts the signed update when the price has moved or is old.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, parseAbi } from "viem";

interface Args {
  chainId: number;
  pyth: Address;
  deviationBps: number;
  heartbeatSeconds: number;
}

export const pythAbi = parseAbi([
  "struct Price { int64 price; uint64 conf; int32 expo; uint256 publishTime; }",
  "function priceFeedExists(bytes32 id) view returns (bool)",
  "function getPriceUnsafe(bytes32 id) view returns (Price)",
  "function getUpdateFee(bytes[] updates) view returns (uint256)",
  "function updatePriceFeeds(bytes[] updates) payable",
]);

const abs = (value: bigint) => (value < 0n ? -value : value);

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, pyth, deviationBps, heartbeatSeconds } = ctx.args;
    const chain = ctx.chain(chainId);
    const { id, price, expo, publishTime, update } = ctx.pyth("price");

    if (await chain.readContract({ address: pyth, abi: pythAbi, functionName: "priceFeedExists", args: [id] })) {
      const stored = await chain.readContract({
        address: pyth,
        abi: pythAbi,
        functionName: "getPriceUnsafe",
        args: [id],
      });
      const age = publishTime - Number(stored.publishTime);
      const hasMoved =
        expo !== stored.expo || abs(price - stored.price) * 10_000n >= abs(stored.price) * BigInt(deviationBps);
      // Pyth ignores an update that is not newer, but still charges for it.
      if (age <= 0 || (!hasMoved && age < heartbeatSeconds)) return;
    }
    const fee = await chain.readContract({
      address: pyth,
      abi: pythAbi,
      functionName: "getUpdateFee",
      args: [[update]],
    });
    return [
      {
        to: pyth,
        value: fee,
        data: encodeFunctionData({ abi: pythAbi, functionName: "updatePriceFeeds", args: [[update]] }),
      },
    ];
  },
});
