// expect: out_of_memory; memory_mib: 48
export default {
  async run(ctx) {
    // Holds little memory at a time, but keeps one string in each arena, which no other size can use. So the heap
    // grows until the machine refuses. When that happens depends on the machine, so the script must not catch it and
    // continue.
    const held: string[] = [];
    try {
      for (let length = 8; length < 216; length += length < 96 ? 8 : 16) {
        const passing: string[] = [];
        for (let bytes = 0; bytes < 10 << 20; bytes += length + 40) passing.push("x".repeat(length));
        const apart = Math.floor(980 / (length + 48));
        for (let i = 0; i < passing.length; i += apart) held.push(passing[i]);
      }
    } catch {
      ctx.log("caught", held.length);
    }
  },
};
