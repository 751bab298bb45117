// expect: timed_out
export default {
  async run(ctx) {
    // If the termination ran `finally` blocks, it would never end.
    outer: for (;;) {
      try {
        for (;;) {}
      } finally {
        continue outer;
      }
    }
  },
};
