// The same scenarios through `ditto-operator workflow`, and through `ditto-workflow` with only Node.
import { spawn } from "node:child_process";
import { createCipheriv, randomBytes, scryptSync } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { parse, stringify } from "smol-toml";
import { type Address, type Hex, erc20Abi, keccak256, parseEther, parseGwei, slice, toBytes } from "viem";
import { describe, expect, onTestFinished, test } from "vitest";
import { directory, exec, root, stop, withOnlyNode, workflowJson } from "./support/commands";
import { type Client, connect, copyChain, keyOf } from "./support/devnet";

const live = await connect();
const { rpc, contracts } = live.tables.chains[live.network.chainId];
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
const PASSWORD = "correct hörse";
const PATIENTLY = { timeout: 120_000, interval: 500 };
const DAY = 86_400;

function keystore(key: Hex) {
  const salt = randomBytes(32);
  const iv = randomBytes(16);
  const derived = scryptSync(PASSWORD, salt, 32, { N: 4096 });
  const ciphertext = createCipheriv("aes-128-ctr", derived.subarray(0, 16), iv).update(toBytes(key));
  const mac = keccak256(Buffer.concat([derived.subarray(16), ciphertext])).slice(2);
  const kdfparams = { dklen: 32, n: 4096, r: 8, p: 1, salt: salt.toString("hex") };
  return JSON.stringify({
    version: 3,
    crypto: {
      cipher: "aes-128-ctr",
      cipherparams: { iv: iv.toString("hex") },
      ciphertext: ciphertext.toString("hex"),
      kdf: "scrypt",
      kdfparams,
      mac,
    },
  });
}

/** A webhook's URL, and the messages that it has received. */
async function webhook() {
  const messages: { workflow: number; trouble: string | null }[] = [];
  const server = createServer(async (request, response) => {
    messages.push(JSON.parse(await text(request)));
    response.end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { url: `http://user:secret@127.0.0.1:${(server.address() as AddressInfo).port}/hook`, messages };
}

const balanceOf = (client: Client, address: Address, holder: Address) =>
  client.readContract({ address, abi: erc20Abi, functionName: "balanceOf", args: [holder] });

describe.each([
  { name: "ditto-operator workflow", program: [`XDG_STATE_HOME=${directory()}`, "ditto-operator", "workflow"] },
  { name: "ditto-workflow", program: withOnlyNode() },
])("$name", ({ name, program }) => {
  const command = (cwd: string, ...args: string[]) => exec(cwd, "env", ...program, ...args);
  const json = async (cwd: string, ...args: string[]) => JSON.parse(await command(cwd, ...args, "--format", "json"));

  function background(cwd: string, ...args: string[]) {
    const child = spawn("env", [...program, ...args], { cwd, stdio: "ignore" });
    onTestFinished(() => stop(child));
    return child;
  }

  /** A new account, whose owner has a keystore. */
  async function author(job: string, chain = live) {
    const client = await chain.wallet(name + job);
    const home = directory({ key: keystore(keyOf(name + job)), password: `${PASSWORD}\r\n` });
    const key = ["--key", `${home}/key`, "--password-file", `${home}/password`];
    const { account } = await json(home, "account", "new", "--network", chain.file, "--balance", "5 ether", ...key);
    return { client, home, key, account, payee: slice(keyOf(`payee ${name} ${job}`), 12) };
  }

  async function ownChain() {
    const copy = await copyChain();
    onTestFinished(copy.stop);
    return connect(copy.file);
  }

  test("a script is published, pays, is reported when it fails, and is stopped", async () => {
    const { client, home, key, account, payee } = await author("script");
    const variables = [`DITTO_NODE_URL=${rpc[0]}`, `DITTO_CONTRACT_ADDR=${contracts.attestation_center}`];
    await exec(home, "env", ...program.toSpliced(1, 0, ...variables), "network", "--save", "network.toml");
    expect(
      await command(home, "new", "job", "--network", "network.toml", "--account", account, "--recipient", payee),
    ).toContain(`${name} check`);
    const dir = `${home}/job`;
    writeFileSync(
      `${dir}/workflow.toml`,
      stringify({ ...parse(readFileSync(`${dir}/workflow.toml`, "utf8")), triggers: [{ every: 1 }] }),
    );
    expect(await json(dir, "build")).toEqual(await workflowJson(dir, "build"));
    await json(dir, "curate", ...key);
    expect((await json(dir, "curated", `${client.account.address}/job`)).versions).toHaveLength(1);

    const { workflow: id } = await json(dir, "publish", "--min-deposit", "0.5 ether", ...key);
    expect(await command(dir, "publish", "--min-deposit", "0.4 ether", ...key)).toContain("nothing to do");
    await expect.poll(() => client.getBalance({ address: payee }), PATIENTLY).toBeGreaterThan(0n);
    await command(dir, "list", "--check");

    const hook = await webhook();
    const watch = background(dir, "watch", "--every", "2", "--webhook", hook.url, "--state", "watched.json");
    // The payee needs ether again, and refuses it.
    await client.setCode({ address: payee, bytecode: "0x5f5ffd" });
    await client.setBalance({ address: payee, value: 0n });
    await expect
      .poll(() => hook.messages.some((message) => message.workflow === id && message.trouble), PATIENTLY)
      .toBe(true);
    await stop(watch);
    expect(watch.exitCode).toBe(0);
    for (const args of [
      ["status", "job"],
      ["status", `${id}`, "--json"],
      ["list", "--check"],
    ])
      await expect(command(dir, ...args)).rejects.toThrow("revert");

    await json(dir, "pause", "job", ...key);
    expect(await json(dir, "status", "job", "--check")).toMatchObject({ workflow: id, state: "paused" });
    await json(dir, "account", "close", ...key);
    expect([
      await client.getBalance({ address: account }),
      await balanceOf(client, contracts.entry_point, account),
    ]).toEqual([0n, 0n]);
  });

  test("an imported payroll's missed payday is paid once", async () => {
    const chain = await ownChain();
    const { client, home, key, account, payee } = await author("payroll", chain);
    const hash = await client.deployContract({
      abi: demo.abi,
      bytecode: demo.bytecode.object ?? demo.bytecode,
      args: ["Dollar", "USD"],
    });
    const token = (await client.waitForTransactionReceipt({ hash })).contractAddress as Address;
    await client.writeContract({
      address: token,
      abi: demo.abi,
      functionName: "mint",
      args: [account, parseEther("100")],
    });
    writeFileSync(`${home}/staff.csv`, `\uFEFFaddress;amount\r\n${payee};9,99\r\n`, "utf16le");
    const payday = new Date(Date.now() + 2 * DAY * 1000);
    const cron = `0 9 ${payday.getUTCDate()} ${payday.getUTCMonth() + 1} *`;
    const { directory: made } = await json(
      home,
      "import",
      "payroll",
      "staff.csv",
      "--total",
      "9.99",
      "--token",
      token,
      "--cron",
      cron,
      "--network",
      chain.file,
      "--account",
      account,
    );
    const dir = `${home}/${made}`;
    const { workflow: id } = await json(dir, "publish", ...key);
    await client.increaseTime({ seconds: 20 * DAY });
    await client.mine({ blocks: 100, interval: 1 });
    for (const _ of ["first", "again"]) {
      await json(dir, "retry", `${id}`, ...key);
      expect(await balanceOf(client, token, payee)).toBe(parseEther("9.99"));
    }
  });

  test("a repeated command replaces its stuck transaction, and deposits once", async () => {
    const chain = await ownChain();
    const { client, home, key, account } = await author("stuck", chain);
    const before = await balanceOf(client, contracts.entry_point, account);
    const topUp = [
      "account",
      "top-up",
      "--amount",
      "1 ether",
      "--account",
      account,
      "--network",
      chain.file,
      "--yes",
      ...key,
    ];
    await client.setAutomine(false);
    const first = background(home, ...topUp);
    await expect.poll(async () => (await client.getTxpoolStatus()).pending, PATIENTLY).toBe(1);
    await stop(first);
    async function dearBlock() {
      await client.setNextBlockBaseFeePerGas({ baseFeePerGas: parseGwei("500") });
      await client.mine({ blocks: 1 });
    }
    await dearBlock();
    expect(await balanceOf(client, contracts.entry_point, account)).toBe(before);
    const second = background(home, ...topUp);
    await expect.poll(() => dearBlock().then(() => second.exitCode), PATIENTLY).toBe(0);
    expect(await command(home, ...topUp)).toContain("`--again` repeats it");
    expect(await balanceOf(client, contracts.entry_point, account)).toBe(before + parseEther("1"));
  });
});
