// Programs for released packages, with today's package, in each environment in which the package of 0.3 worked.
import { cpSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { EdgeVM } from "@edge-runtime/vm";
import { afterAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { directory, exec, removeBuiltEngine, root, workflow } from "./support/commands";
import { connect, copyChain, forThirdRelease } from "./support/devnet";
import { buildSite } from "./support/site";

const chain = await copyChain();
afterAll(chain.stop);
const devnet = await connect(chain.file);
const { network } = devnet;
const { client, account } = await devnet.user("released");
const owner = client.account.address;
await client.impersonateAccount({ address: owner });
const [url] = devnet.tables.chains[network.chainId].rpc;
const post = (body: string) =>
  fetch(url, { method: "POST", headers: { "content-type": "application/json" }, body }).then((answer) => answer.text());

const IMPORT = `import { main } from ${JSON.stringify(resolve("tests/programs/main.js"))};`;
const RUN = `main(${JSON.stringify({ network, owner, account })}, post)`;
/** Node's `fetch` needs WebAssembly, and jsdom has none. */
const NODE_POST = `import { request } from "node:http"; import { text } from "node:stream/consumers";
  const post = (body) => new Promise((done) => request("${url}", { method: "POST", headers: { "content-type": "application/json" } }, done).end(body)).then(text);`;
const tool = (name: string) => resolve(`node_modules/.bin/${name}`);
const bundle = (source: string, ...flags: string[]) =>
  exec(
    directory({ "main.js": source }),
    tool("esbuild"),
    "--bundle",
    "--minify-whitespace",
    "--format=esm",
    "main.js",
    ...flags,
  );

async function saveChain() {
  const id = await client.snapshot();
  return () => client.revert({ id });
}
beforeEach(saveChain);

const restore = await saveChain();
const onReleased = readFileSync("tests/programs/0.3.js", "utf8").replace(
  "@ditto/workflow/actions",
  resolve("released/9e081520/actions/index.js"),
);
const third = await import(`${directory({ "main.js": onReleased })}/main.js`);
const payee = `0x${"5".repeat(40)}`;
const expected = [
  await third.run(client, forThirdRelease(network), account),
  { sent: [5, 1, 1, 1], name: "tip", state: "revoked", failing: false },
  {
    next: Date.parse("2090-01-31T08:00:00Z") / 1000,
    payments: [`8 to ${payee}`],
    history: [],
    sending: [`20 to ${payee}`],
    ending: 0,
    deposit: "11",
    remaining: [],
    state: "cancelled",
  },
];
await restore();
const expectSame = (output: string) => expect(JSON.parse(output)).toEqual(expected);

test("a page with script-src 'self'", async () => {
  const site = await buildSite(`${IMPORT} window.result = ${RUN};`);
  onTestFinished(site.close);
  const { page, downloads } = await site.visit(post, { "content-security-policy": "script-src 'self'" });
  expectSame(await page.evaluate("window.result"));
  expect([...downloads.keys()].filter((path) => !path.includes("index"))).toEqual([
    expect.stringContaining("fallback"),
  ]);
});

test("a Cloudflare Worker", async () => {
  const worker = await bundle(
    `${IMPORT} const url = "${url}"; const post = ${post}; export default { async test() { console.log("result", await ${RUN}); } };`,
    "--conditions=workerd,worker,browser",
  );
  // Cloudflare's limit on every plan, before compression.
  expect(Buffer.byteLength(worker)).toBeLessThan(64 * 2 ** 20);
  const config = `using Workerd = import "/workerd/workerd.capnp";
    const config :Workerd.Config = (services = [
      (name = "main", worker = (modules = [(name = "worker", esModule = embed "worker.js")], compatibilityDate = "2025-01-01", globalOutbound = "chain")),
      (name = "chain", external = (address = "${new URL(url).host}", http = ()))]);`;
  const output = await exec(
    directory({ "worker.js": worker, "config.capnp": config }),
    tool("workerd"),
    "test",
    "config.capnp",
  );
  expectSame(/result (.*)/.exec(output)?.[1] ?? output);
});

test("the edge runtime of Next.js", async () => {
  const runtime = new EdgeVM({
    codeGeneration: { strings: false, wasm: false },
    extend: (context) => Object.assign(context, { post }),
  });
  runtime.evaluate(await bundle(`${IMPORT} globalThis.result = ${RUN};`, "--format=iife", "--conditions=edge-light"));
  expectSame(await runtime.context.result);
});

test("a new project's sdk/, in an engine with neither WebAssembly nor Node's modules", async () => {
  const dir = directory();
  await workflow(dir, "new", "project");
  const code = await bundle(
    `${IMPORT} console.log(await ${RUN});`,
    `--alias:@ditto/workflow/actions=${dir}/project/sdk/actions/index.js`,
  );
  // React Native's bundler refuses it.
  expect(code.includes("import.meta")).toBe(false);
  const start = `${NODE_POST} globalThis.post = post; for (const name of ["WebAssembly", "DecompressionStream", "Blob", "atob", "Buffer", "process"]) delete globalThis[name]; await import("./dapp.js");`;
  expectSame(await exec(directory({ "dapp.js": code, "start.js": start }), "node", "start.js"));
});

test("the sdk/ that 1.0.0-rc.1 wrote without its engine, with today's ditto-operator", async () => {
  const dir = directory();
  cpSync(`${root}/tests/released/5a7c8152/state/workflow/sdk`, `${dir}/sdk`, { recursive: true });
  removeBuiltEngine(dir);
  const code = await bundle(
    `${IMPORT} ${NODE_POST} console.log(await ${RUN});`,
    "--platform=node",
    `--alias:@ditto/workflow/actions=${dir}/sdk/actions/index.js`,
  );
  expectSame(await exec(directory({ "dapp.js": code }), "node", "dapp.js"));
});

const UNIT_TEST = `${IMPORT} ${NODE_POST} test("dapp", async () => expect(JSON.parse(await ${RUN})).toEqual(${JSON.stringify(expected)}), 280000);`;

test("Vitest with jsdom", async () => {
  const dir = directory({
    "dapp.test.js": UNIT_TEST,
    "vitest.config.js": `export default { server: { fs: { strict: false } }, test: { globals: true, environment: "jsdom" } };`,
  });
  expect(await exec(dir, tool("vitest"), "run")).toContain("1 passed");
});

test("Jest with Babel and jsdom", async () => {
  const jest = {
    testEnvironment: "jsdom",
    cacheDirectory: "cache",
    setupFiles: ["./for-viem.js"],
    transform: { "\\.js$": ["babel-jest", { presets: [["@babel/preset-env", { targets: { node: "current" } }]] }] },
    transformIgnorePatterns: ["node_modules/(?!@ditto)"],
    // Jest must get the WebAssembly module, because Babel is slow to transform the fallback.
    moduleNameMapper: { "^\\./fallback\\.js$": "<rootDir>/no-fallback.js" },
  };
  const forViem =
    'const { TextDecoder, TextEncoder } = require("node:util"); Object.assign(globalThis, { TextDecoder, TextEncoder });';
  const dir = directory({
    "dapp.test.js": UNIT_TEST,
    "for-viem.js": forViem,
    "package.json": JSON.stringify({ jest }),
  });
  expect(JSON.parse(await exec(dir, tool("jest"), "--json")).numPassedTests).toBe(1);
});

test("ditto-workflow keeps the commands and flags of 1.0.0-rc.1, unless the changelog names their removal", async () => {
  const record = `${root}/tests/released/5a7c8152/package-command-lines.txt`;
  expect(await exec(".", `${root}/tests/released/surface.py`, resolve("node_modules/.bin"), record)).toBe("");
});
