// expect: timed_out
export default {
  async run(ctx) {
    // Each read of a property of this result loops forever.
    return new Proxy([], { get() { for (;;) {} } });
  },
};
