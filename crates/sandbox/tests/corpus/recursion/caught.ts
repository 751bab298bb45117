// expect: out_of_memory
export default {
  async run(ctx) {
    // The depth differs between builds.
    const depth = (): number => {
      try {
        return 1 + depth();
      } catch {
        return 1;
      }
    };
    return [{ to: ctx.account, value: BigInt(depth()) }];
  },
};
