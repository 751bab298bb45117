// expect: out_of_memory; memory_mib: 64
export default {
  async run(ctx) {
    // The SDK survives a full stack. An outcome must not depend on the size of the stack.
    let o: any = {};
    for (let i = 0; i < 60_000; i++) o = { o };
    ctx.log(o);
  },
};
