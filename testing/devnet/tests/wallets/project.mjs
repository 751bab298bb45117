// An author's directory, and the command line in it.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { encryptKeystoreJson } from "ethers";
import { binaries, chainId, network, newKey, token } from "./chain.mjs";

function workflow(cwd, line) {
  return new Promise((done) => {
    execFile(
      resolve(binaries, "ditto-operator"),
      ["workflow", ...line.split(" ")],
      { cwd },
      (error, stdout, stderr) => {
        if (process.env.VERBOSE) console.log(`$ ${line}\n${stdout}${stderr}`);
        done({ error, stdout, stderr });
      },
    );
  });
}

/** Saves a key as a keystore, and returns the flags that name it. */
export async function keystore(key, flag = "--key") {
  const [file, password] = [resolve(`${key.address}.json`), resolve(`${key.address}.password`)];
  writeFileSync(file, await encryptKeystoreJson(key, "open sesame", { scrypt: { N: 1024 } }), { mode: 0o600 });
  writeFileSync(password, "open sesame\n", { mode: 0o600 });
  return `${flag} ${file} --password-file ${password} --yes`;
}

/** A workflow that pays whenever the account has dollars, so that the test decides when it runs. */
export async function newProject(name, account) {
  assert.ifError((await workflow(".", `new ${name} --network ${network} --account ${account}`)).error);
  const { address: payee } = await newKey();
  const template = readFileSync(`${name}/workflow.toml`, "utf8");
  const hasDollars = `onchain = { target = "${token}", abi = "balanceOf(address) returns (uint256)", args = ["${account}"], \
chainId = ${chainId}, onchainCondition = { condition = "GREATER_THAN", value = "0" } }`;
  const project = {
    account,
    payee,
    write(result, trigger = hasDollars) {
      const tables = `[[triggers]]\n${trigger}\n[policy]\nmax_fee_per_gas = "100 gwei"\nmax_value = "0.1 ether"
max_value_per_day = "1 ether"\nmax_fees_per_day = "10 ether"
[[policy.allow]]\ntarget = "${token}"\ncall = "transfer(address to, uint256 amount)"\nwhere.to = "${payee}"
budget = { amount = "amount", per_day = 5_000_000 }
[[policy.allow]]\ntarget = "${payee}"\nmax_value = "0.1 ether"\n`;
      writeFileSync(
        `${name}/workflow.toml`,
        template.replace(/# When the workflow runs.*(?=# The chains it reads)/s, tables),
      );
      const script = `// </pre><img src=x> stays text on the page.
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, erc20Abi } from "viem";

const pay = (amount: bigint) => encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: ["${payee}", amount] });
export default defineWorkflow({ run: async () => ${result} });\n`;
      writeFileSync(`${name}/workflow.ts`, script);
    },
    pays: (dollars, more = "") => project.write(`[{ to: "${token}", data: pay(${dollars * 1e6}n) }, ${more}]`),
    async run(line) {
      const { error, stdout } = await workflow(name, line);
      assert.ifError(error);
      return stdout;
    },
    async refuses(line, reason) {
      const { error, stderr } = await workflow(name, line);
      assert.equal(error?.code, 1, line);
      assert.match(stderr.replace(/\s+/g, " "), reason);
    },
    async file(line) {
      await project.run(`${line} out.json`);
      return JSON.parse(readFileSync(`${name}/out.json`, "utf8"));
    },
    async status(which = name) {
      const { stdout, stderr } = await workflow(name, `status ${which} --json --no-run`);
      assert.ok(stdout, stderr);
      return JSON.parse(stdout);
    },
  };
  project.pays(1.5);
  return project;
}
