// expect: threw
import { decodeAbiParameters } from "viem";
export default {
  async run(ctx) {
    // The elements have no size, so the length alone decides how many are created.
    const [list] = decodeAbiParameters([{ type: "uint256[0][]" }], `0x${"20".padStart(64, "0")}${"ff".repeat(32)}`);
    ctx.log(list.length);
  },
};
