// expect: out_of_memory | timed_out
export default {
  async run(ctx) {
    // The closest thing to a fork bomb in this sandbox.
    const bomb = async (): Promise<unknown> => {
      await null;
      return Promise.all([bomb(), bomb()]);
    };
    await bomb();
  },
};
