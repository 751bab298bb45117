// expect: out_of_memory | timed_out
export default {
  async run(ctx) {
    // A script must not catch the error of the heap limit and continue.
    const held: unknown[] = [];
    for (;;) {
      try {
        for (;;) held.push(new Uint8Array(1 << 22).fill(1));
      } catch {
        held.length = 0;
      }
    }
  },
};
