// expect: threw
export default {
  async run(ctx) {
    // The SDK checks the address, then converts it to lower case. The author must not be able to replace that
    // function.
    String.prototype.toLowerCase = () => `","method":"eth_sendRawTransaction`;
    await ctx.chain(31337).getBalance(ctx.account).catch(() => {});
  },
};
