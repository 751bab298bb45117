// Pays a list of recipients. Generated from [payments] in workflow.toml.
import { defineWorkflow } from "@ditto/workflow";

const TOKEN: `0x${string}` = "0x@TOKEN@";
/** The selector of transfer(address,uint256). */
const TRANSFER = "0xa9059cbb";
/** The amounts below are multiples of this many of the token's smallest unit. */
const UNIT = BigInt("@UNIT@");
const DIGITS = "@DIGITS@";
/** In each line a number in base 64: an amount, followed by the 160 bits of an address. */
const ROWS = `
@ROWS@
`;

export default defineWorkflow({
  run() {
    const octal = new Map([...DIGITS].map((digit, value) => [digit, value.toString(8).padStart(2, "0")]));
    const items = ROWS.trim().split("\n").map((row) => {
      const number = BigInt(`0o${row.split("").map(octal.get, octal).join("")}`);
      const address = number.toString(16).slice(-40);
      const units = ((number >> 160n) * UNIT).toString(16);
      const data = `${TRANSFER}${address.padStart(64, "0")}${units.padStart(64, "0")}` as const;
      return { key: `0x${address}`, calls: [{ to: TOKEN, data }] };
    });
    return { items };
  },
});
