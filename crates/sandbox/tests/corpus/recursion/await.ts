// expect: out_of_memory
export default {
  async run(ctx) {
    // This recursion uses memory, but no stack.
    const f = async (): Promise<number> => {
      await null;
      return 1 + (await f());
    };
    await f();
  },
};
