// `ctx.feed` and `ctx.pyth`. The host has verified the values.
const { freeze, hasOwn } = Object;

/** The two functions for these values, which are keyed by the names of their feeds. */
export function feedsOf(values) {
  const find = (method, name) => {
    if (typeof name !== "string" || !hasOwn(values, name)) {
      throw new TypeError(`ctx.${method}: workflow.toml has no table [feeds.${String(name)}]`);
    }
    const right = hasOwn(values[name], "price") ? "pyth" : "feed";
    if (right !== method) throw new TypeError(`ctx.${method}: read "${name}" with ctx.${right}`);
    return values[name];
  };
  return {
    feed: (name) => freeze(find("feed", name)),
    pyth(name) {
      const value = { ...find("pyth", name) };
      for (const key of ["price", "conf", "emaPrice", "emaConf"]) value[key] = BigInt(value[key]);
      return freeze(value);
    },
  };
}
