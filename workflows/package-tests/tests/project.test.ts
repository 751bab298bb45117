// The types, `workflow new`, and `workflow build` with libraries.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { runWorkflow } from "@ditto/workflow/testing";
import { expect, onTestFinished, test } from "vitest";
import { published } from "../node_modules/@ditto/workflow/testing/published.js";
import { directory, exec, removeBuiltEngine, root, workflow, workflowJson } from "./support/commands";

const tsc = (dir: string) => exec(dir, `${root}/node_modules/.bin/tsc`, "--project", ".");
const manifest = `name = "n"\ntarget_chain = 1\ntriggers = [{ every = 9 }]\npolicy = { max_fee_per_gas = "1 gwei", allow = [{ target = "0x${"2".repeat(40)}" }] }`;
const script = (imports: string, logged: string) =>
  `${imports}\nexport default { run(ctx: any) { ctx.log(${logged}); } };\n`;

async function build(files: Record<string, string>) {
  const dir = directory({ "workflow.toml": manifest, ...files });
  const built = await workflowJson(dir, "build");
  return { dir, ...built, code: readFileSync(`${dir}/${built.file}`, "utf8") };
}

test("a new project's test passes, and fails when the script is wrong", async () => {
  const dir = mkdtempSync(`${tmpdir()}/ditto-new-`);
  onTestFinished(() => rmSync(dir, { recursive: true }));
  await workflow(".", "new", dir);
  await exec(dir, "npm", "install");
  expect(await exec(dir, "npm", "test")).toContain("2 passed");
  expect((await workflowJson(dir, "check")).checks).toContainEqual(
    expect.objectContaining({ what: "types", status: "ok" }),
  );
  writeFileSync(`${dir}/workflow.ts`, readFileSync(`${dir}/workflow.ts`, "utf8").replace("balance >=", "balance >"));
  await expect(exec(dir, "npm", "test")).rejects.toThrow("1 failed");
});

test("the types fit the examples, their tests and a dapp, which bundles for browsers", async () => {
  await tsc(".");
  expect(
    await exec(".", "node_modules/.bin/esbuild", "--bundle", "--format=esm", "--external:viem", "tests/dapp.ts"),
  ).not.toContain("quickjs");
});

test("the package's tsconfig.json allows only what a run has", async () => {
  const dir = directory({
    "tsconfig.json": '{ "extends": "@ditto/workflow/tsconfig.json" }',
    "workflow.ts": 'import { parseAbi, http } from "viem";\nfetch("");',
  });
  await expect(tsc(dir)).rejects.toThrow(/no exported member 'http'[\s\S]*Cannot find name 'fetch'/);
});

test("libraries are bundled, with the same hash in every directory", async () => {
  const files = {
    "workflow.ts": script(
      '// Mine.\nimport JSBI from "jsbi";\nimport { root, chunk } from "./math";',
      "root(2), String(JSBI.exponentiate(JSBI.BigInt(2), JSBI.BigInt(70))), chunk([1, 2, 3], 2)",
    ),
    "math.ts":
      'import Decimal from "decimal.js";\nexport { chunk } from "lodash-es";\nexport const root = (n: Decimal.Value) => new Decimal(n).sqrt().toFixed(10);',
  };
  const [built, again] = [await build(files), await build(files)];
  expect(again.code_hash).toBe(built.code_hash);
  expect(built.code).toContain("// Mine.");
  expect((await published(`${built.dir}/workflow.ts`))?.code).toBe(built.code);
  for (const form of [{ code: built.code }, `${built.dir}/workflow.ts`])
    expect((await runWorkflow(form)).logs).toEqual([`1.4142135624 ${2n ** 70n} [[1,2],[3]]`]);
  expect(await workflow(built.dir, "check")).toContain("to its end");
});

test.each([
  ['import { sum, template } from "lodash-es";', "sum([1, 2])"],
  ['import * as _ from "lodash-es";', "_.sum([1, 2])"],
])("only the used part is published: %s", async (imports, logged) => {
  const { code, bytes } = await build({ "workflow.ts": script(imports, logged) });
  expect(bytes).toBeLessThan(2000);
  expect((await runWorkflow({ code })).logs).toEqual(["3"]);
});

test("a library can use viem, be CommonJS or only have an effect, and errors keep the author's lines", async () => {
  const files = {
    "node_modules/units/index.js":
      'import { parseEther } from "viem"; export const one = parseEther("1"), plugins = [];',
    "node_modules/plugin/index.js":
      'import { plugins } from "units"; import common from "common"; plugins.push(common);',
    "node_modules/common/package.json": "{}",
    "node_modules/common/index.js": 'module.exports = require("viem").toHex(7);',
    "lib.ts": 'import "plugin";\nexport const fail = () => { throw new Error("mine"); };',
  };
  const imports = 'import { one, plugins, Unit } from "units"; import "./lib"; import { fail } from "./lib";';
  const built = await build({ ...files, "workflow.ts": script(imports, "one as Unit, plugins") });
  for (const form of [{ code: built.code }, `${built.dir}/workflow.ts`])
    expect((await runWorkflow(form)).logs).toEqual(['1000000000000000000n ["0x7"]']);
  const { dir } = await build({ ...files, "workflow.ts": script(imports, "one, fail()") });
  expect(await workflow(dir, "check").catch(String)).toContain("lib.ts:2");
});

test("a script that imports only a library's types is published as it is", async () => {
  const text = script('import Decimal from "decimal.js";', "1 as Decimal.Value");
  expect((await build({ "workflow.ts": text })).code).toBe(text);
});

test.each([
  ["is not installed", undefined, "npm install"],
  ["needs Node", 'export { readFileSync as f } from "node:fs";', 'Could not resolve "node:fs"'],
  ["lacks the name", "export const g = 1;", "No matching export"],
  ["needs all of viem", 'import { http } from "viem"; export const f = () => http();', '"http"'],
  ["is too large", `export const f = "${"x".repeat(140_000)}";`, "import fewer names"],
  [
    "reads differently as TypeScript",
    "export const f = (g, a, b, c) => g(a < b, c > (a | b));",
    "means something else",
  ],
])("a library that %s is refused", async (_, code, message) => {
  await expect(
    build({
      "workflow.ts": script('import { f } from "library";', "f"),
      ...(code && { "node_modules/library/index.js": code }),
    }),
  ).rejects.toThrow(message);
});

test("replay reports a result that differs from the sandbox's", async () => {
  await runWorkflow({ code: script("", "'replayed', 6 * 7") });
  const record = readFileSync(process.env.RECORD_RUNS as string, "utf8")
    .split("\n")
    .find((line) => line.includes("replayed 42")) as string;
  const dir = directory({ changed: record.replace("replayed 42", "replayed 43"), cut: record.slice(0, 99), empty: "" });
  await expect(workflow(dir, "replay", "changed")).rejects.toThrow('logs in the sandbox: ["replayed 42"]');
  for (const file of ["cut", "empty"]) await expect(workflow(dir, "replay", file)).rejects.toThrow("RECORD_RUNS");
});

const withEffect = {
  "table.ts": "export const table = { amount: 100n };",
  "bonus.ts": 'import { table } from "./table";\ntable.amount = 900n;\nexport const BONUS = 1;',
  "workflow.ts": script('import { table } from "./table";\nimport { BONUS } from "./bonus";', "table.amount"),
};

test.each([
  ["an unused import with an effect", withEffect],
  [
    "a namespace",
    {
      "rates.ts": "export let rate = 1;\nexport const set = (to: number) => { rate = to; };",
      "workflow.ts": script('import * as rates from "./rates";', "rates.set(500), rates.rate"),
    },
  ],
  [
    "two classes of one name",
    {
      "other.ts": "class Rule {}\nexport const other = new Rule();",
      "workflow.ts": script(
        'import { other } from "./other";\nclass Rule {}',
        "other.constructor.name, new Rule().constructor.name",
      ),
    },
  ],
  [
    "a key of JSON",
    { "X.json": '{ "abi": [1], "bytecode": "0x60" }', "workflow.ts": script('import { abi } from "./X.json";', "abi") },
  ],
  [
    "two endings",
    {
      "a.js": "export const a = 1;",
      "a.json": '{ "a": 2 }',
      "workflow.ts": script('import * as a from "./a";', "Object.keys(a)"),
    },
  ],
])("a test runs the code that is published: %s", async (_, files) => {
  const { dir, code } = await build(files);
  expect((await published(`${dir}/workflow.ts`))?.code).toBe(code);
  expect(await runWorkflow(`${dir}/workflow.ts`)).toEqual(await runWorkflow({ code }));
});

test("a test refuses what cannot be published, and an error names the author's file", async () => {
  const dir = directory({
    "c.json": '{ "amount": 1 }',
    "named.ts": script('import { missing } from "./c.json";', "missing"),
    "lib.ts": 'import { sum } from "lodash-es";\nexport const fail = () => { throw new Error(String(sum([1]))); };',
    "workflow.ts": script('import { fail } from "./lib";', "fail()"),
    "library.ts": script('import Decimal from "decimal.js";', 'new Decimal("x")'),
    "broken.ts": "\nexport const f = ( => 1",
    "syntax.ts": script('import { f } from "./broken";', "f()"),
  });
  await expect(runWorkflow(`${dir}/syntax.ts`)).rejects.toThrow("broken.ts:2: ");
  expect((await runWorkflow(`${dir}/library.ts`).catch((error) => error)).stack.split("\n").slice(1)).toEqual([
    expect.stringContaining(`${dir}/library.ts:2:`),
  ]);
  await expect(runWorkflow(`${dir}/named.ts`)).rejects.toThrow("missing");
  expect((await runWorkflow(`${dir}/workflow.ts`).catch((error) => error)).stack).toMatch(
    new RegExp(`${dir}/lib.ts:2:[^]*${dir}/workflow.ts:2:`),
  );
});

test("tests and commands refuse code that nests too deep, and name its file", async () => {
  const deep = `export const a = ${"[".repeat(20_000)}${"]".repeat(20_000)};`;
  for (const files of [
    { "workflow.ts": script(deep, "a") },
    { "workflow.ts": script('import { a } from "./deep";', "a"), "deep.ts": deep },
  ]) {
    const dir = directory({ "workflow.toml": manifest, ...files });
    await expect(runWorkflow(`${dir}/workflow.ts`)).rejects.toThrow(
      `${Object.keys(files).at(-1)}: the code nests deeper`,
    );
    for (const command of ["build", "check"]) await expect(workflow(dir, command)).rejects.toThrow("nests deeper");
  }
});

test("the package needs no command line. A project's copy without one warns, and replay finds the difference", async () => {
  const test = (from: string) =>
    `import { runWorkflow } from "${from}";\nObject.assign(process.env, { RECORD_RUNS: "runs", PATH: "" });\nprocess.on("warning", console.log);\nconsole.log((await runWorkflow("workflow.ts")).logs);`;
  const dir = directory({
    ...withEffect,
    "packed.mjs": test("@ditto/workflow/testing"),
    "copied.mjs": test("./new/sdk/testing/index.js"),
  });
  await workflow(dir, "new", "new");
  removeBuiltEngine(`${dir}/new`);
  for (const file of ["packed.mjs", "copied.mjs"]) expect(await exec(dir, "node", file)).toBe("[ '900n' ]\n");
  rmSync(`${dir}/new/sdk/engine/.program`);
  expect(await exec(dir, "node", "copied.mjs")).toContain("may differ from what is published");
  await expect(workflow(dir, "replay", "runs")).rejects.toThrow('logs in the sandbox: ["900n"]');
});
