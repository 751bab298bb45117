// Pays a list of recipients. Generated from [payments] in workflow.toml.
import { defineWorkflow } from "@ditto/workflow";

const TOKEN: `0x${string}` = "0x@TOKEN@";
/** The selector of transfer(address,uint256). */
const TRANSFER = "0xa9059cbb";
/** The amounts below are multiples of this many of the token's smallest unit. */
const UNIT = BigInt("@UNIT@");
/** In each line an address and its amount. */
const ROWS = `
@ROWS@
`;

export default defineWorkflow({
  run() {
    const items = ROWS.trim().split("\n").map((row) => {
      const address = row.slice(0, 40);
      const units = (BigInt(row.slice(41)) * UNIT).toString(16);
      const data = `${TRANSFER}${address.padStart(64, "0")}${units.padStart(64, "0")}` as const;
      return { key: `0x${address}`, calls: [{ to: TOKEN, data }] };
    });
    return { items };
  },
});
