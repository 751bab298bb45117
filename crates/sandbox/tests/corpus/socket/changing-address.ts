// expect: threw; says: getBalance; answer: "0x1"
export default {
  async run(ctx) {
    // If the SDK read the address twice, it could check one text and use another.
    let asked = 0;
    const address: any = { toString: () => (asked++ ? "x" : ctx.account), toLowerCase: () => "x" };
    await ctx.chain(31337).getBalance(address);
  },
};
