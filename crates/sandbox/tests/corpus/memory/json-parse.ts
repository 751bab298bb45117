// expect: out_of_memory
export default {
  async run(ctx) {
    JSON.parse("[" + "1,".repeat(2_000_000) + "1]");
  },
};
