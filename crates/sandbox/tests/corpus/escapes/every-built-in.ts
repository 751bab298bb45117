// expect: nothing_to_do
// No built-in may need a system call at its first use.
export default {
  async run() {
    const receivers = [Math, Date, JSON, Number, String, BigInt, new Date(0), "Ä", 1.5, 7n, /\p{L}/iu, [2, 1]];
    for (const receiver of receivers) {
      for (const holder of [receiver, Object.getPrototypeOf(receiver)]) {
        for (const key of Reflect.ownKeys(Object(holder))) {
          for (const operands of [[], [2, 3], ["2001-02-03 04:05"]]) {
            try {
              receiver[key](...operands);
            } catch {}
          }
        }
      }
    }
  },
};
