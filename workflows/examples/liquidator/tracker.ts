// Keeps Borrowers.sol up to date from the events of an Aave v3 pool, which does not list its borrowers.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, parseAbi, parseEventLogs } from "viem";

const abi = parseAbi([
  "event Borrow(address indexed reserve, address user, address indexed onBehalfOf, uint256 amount, uint8 interestRateMode, uint256 borrowRate, uint16 indexed referralCode)",
  "event Repay(address indexed reserve, address indexed user, address indexed repayer, uint256 amount, bool useATokens)",
  "event LiquidationCall(address indexed collateralAsset, address indexed debtAsset, address indexed user, uint256 debtToCover, uint256 liquidatedCollateralAmount, address liquidator, bool receiveAToken)",
  "function needsUpdate(address borrower) view returns (bool)",
  "function update(address borrower)",
]);

export default defineWorkflow<{ chainId: number; borrowers: Address }>({
  async run(ctx) {
    const { chainId, borrowers } = ctx.args;
    const events = parseEventLogs({ abi, logs: ctx.events });
    // The `user` of a `Borrow` gets the tokens, and need not be the one who owes them.
    const users = [...new Set(events.map((log) => (log.eventName === "Borrow" ? log.args.onBehalfOf : log.args.user)))];
    const needsUpdate = await ctx.chain(chainId).multicall({
      contracts: users.map((user) => ({ address: borrowers, abi, functionName: "needsUpdate", args: [user] }) as const),
      allowFailure: false,
    });
    const items = users
      .filter((_, index) => needsUpdate[index])
      .map((user) => {
        const data = encodeFunctionData({ abi, functionName: "update", args: [user] });
        return { key: user, calls: [{ to: borrowers, data }] };
      });
    return { items };
  },
});
