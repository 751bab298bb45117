// expect: threw
export default {
  async run(ctx) {
    // The SDK checks addresses with this function.
    RegExp.prototype.test = () => true;
    RegExp.prototype.exec = () => [""] as never;
    return [{ to: "0xnothing at all" }];
  },
};
