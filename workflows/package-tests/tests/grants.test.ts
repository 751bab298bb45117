// Workflows that take their funds from a wallet's permission, on MetaMask's bytecode and a network of real processes.
import { readFileSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import { decodeDelegations } from "@metamask/delegation-core";
import { stringify } from "smol-toml";
import { type Address, createWalletClient, custom, encodeFunctionData, parseAbi, parseEther, toHex } from "viem";
import { beforeAll, expect, inject, test } from "vitest";
import { directory, root, workflow, workflowJson } from "./support/commands";
import { type Client, connect } from "./support/devnet";
import { unlimited } from "./support/limits";
import { at, deployMetaMask, manager, metaMask } from "./support/metamask";

const devnet = await connect();
const { network } = devnet;
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
const TRANSFER = "transfer(address to, uint256 amount)";
const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 100_000, interval: 500 });
const oneLine = (text: string) => text.replace(/\s+/g, " ");
let bank: Client;
let token: Address;

const balanceOf = (holder: Address) =>
  bank.readContract({ address: token, abi: demo.abi, functionName: "balanceOf", args: [holder] });

beforeAll(async () => {
  bank = await devnet.wallet("grants");
  await deployMetaMask(bank);
  const hash = await bank.deployContract({
    abi: demo.abi,
    bytecode: demo.bytecode.object ?? demo.bytecode,
    args: ["Dollar", "USD"],
  });
  token = (await bank.waitForTransactionReceipt({ hash })).contractAddress as Address;
});

/** A user with MetaMask and 100 tokens, and no account yet. */
async function newUser(name: string, ignored?: string[]) {
  const key = await devnet.wallet(name);
  const [owner, provider] = [key.account.address, await metaMask(key, ignored)];
  await key.waitForTransactionReceipt({
    hash: await key.writeContract({
      address: token,
      abi: demo.abi,
      functionName: "mint",
      args: [owner, parseEther("100")],
    }),
  });
  const client = createWalletClient({
    account: owner,
    transport: custom(provider, { retryCount: 0 }),
    pollingInterval: 200,
  });
  const after = await actions.prepareAccount(client, { network, owner });
  return { key, owner, provider, client, after, account: after.account };
}

const paying = (account: Address, to: Address, grant: object, more = {}) =>
  unlimited({
    name: "rent",
    account,
    triggers: [{ every: 1 }],
    count: 2,
    interval: 86_400,
    steps: [{ target: token, abi: TRANSFER, args: [to, `${parseEther("4")}`] }],
    policy: { max_fee_per_gas: "100 gwei", allow: [{ target: token, call: TRANSFER, where: { to } }] },
    grant,
    ...more,
    ...devnet.tables,
  });

test("every view shows what is left of a grant, and that it was revoked", async () => {
  const [{ key, client, after, account }, to] = [await newUser("views"), toHex(0xd3 * 2 ** 32, { size: 20 })];
  const grant = await actions.requestGrant(client, {
    network,
    account,
    token,
    amount: parseEther("10"),
    periodSeconds: 86_400,
    expiry: 4_000_000_000,
  });
  const parameters = { network, manifest: paying(account, to, grant), after, deposit: "1 ether" };
  expect(
    (await actions.preparePublish(client, parameters)).permits.map((sentence) =>
      sentence.replace(/0x[\w…]+|(?<=due at ).* UTC/g, "…"),
    ),
  ).toEqual([
    "You create the account …, which … owns.",
    "You deposit 1 ether for the account's gas. Its owner can withdraw what is left.",
    "Pays 4 USD to … as soon as possible, at most every day, 2 times in all.",
    "Operators may move USD (…) from your wallet to your account …: at most 10 USD every day, until 2096-10-02 07:06:40 UTC.",
    "Operators may send USD (…) to …: at most 4 USD at a time, and 4 USD a run, and 8 USD a day.",
    "The workflow ends after 2 runs.",
    "The account pays for the gas: at most 100 gwei a unit, and at most 1.5 ether a day.",
    "This holds until you cancel the workflow.",
    "The first run is due at ….",
    "It has 2 runs left.",
  ]);
  const late = { ...parameters, manifest: paying(account, to, grant, { valid_after: 4_000_000_001 }) };
  expect((await actions.preparePublish(client, late)).warnings.join()).toContain("before the first run");
  const longer = { ...parameters, manifest: paying(account, to, grant, { valid_until: 4_000_000_001 }) };
  expect((await actions.preparePublish(client, longer)).warnings.join()).toContain("before `valid_until`");
  const { id } = await actions.publishWorkflow(client, parameters);
  await eventually(() => balanceOf(to)).toBe(parseEther("4"));
  const dir = directory({ "workflow.toml": stringify(parameters.manifest) });
  // The command line would publish the same bytes.
  const same = await workflowJson(dir, "publish", "--dry-run");
  expect([same.workflow, same.steps]).toEqual([Number(id), []]);

  const page = async (path: string) => (await fetch(`${inject("devnet").operator}/${path}`)).text();
  const listed = async () => (await actions.listWorkflows(client, { network, account }))[0];
  expect(await listed()).toMatchObject({ failing: false, grant: { state: "active", left: parseEther("6") } });
  expect(oneLine(await workflow(dir, "status", "rent").catch(String))).toMatch(
    /up to 10 USD every day from wallet \S+; 6 USD left now/,
  );
  await eventually(() => page(`workflow/${id}`)).toMatch(/Pays 4 USD to .* 6 USD left now/);

  const [delegation] = decodeDelegations(grant.context);
  await key.waitForTransactionReceipt({
    hash: await key.writeContract({ ...manager, functionName: "disableDelegation", args: [delegation] }),
  });
  expect(await listed()).toMatchObject({
    failing: true,
    hindrances: expect.arrayContaining([expect.stringContaining("The wallet's permission was revoked")]),
    grant: { state: "revoked", left: 0n },
  });
  for (const command of [["status", "rent"], ["list"], ["watch", "--once"]])
    expect(oneLine(await workflow(dir, ...command).catch(String))).toContain("permission was revoked");
  expect(oneLine(await workflow(dir, "publish", "--dry-run", "--set", "count=3"))).toMatch(
    /would execute nothing now: the wallet's permission was revoked/,
  );
  await eventually(() => page(`account/${account}`)).toContain("permission was revoked");
});

test("a script redeems a grant of ether, until the wallet revokes all or replaces its code", async () => {
  const [{ key, owner, client, after, account }, to] = [await newUser("script"), toHex(0xd4 * 2 ** 32, { size: 20 })];
  await actions.sendPlan(client, { network, plan: after });
  await actions.sendPlan(client, {
    network,
    plan: await actions.prepareDeposit(client, { network, account, amount: "1 ether" }),
  });
  const grant = await actions.requestGrant(client, { network, account, amount: "1 ether", periodSeconds: 3600 });
  const manifest = paying(
    account,
    to,
    { ...grant, amount: "0.25 ether" },
    {
      steps: undefined,
      args: { to },
      policy: { max_value: "1 ether", max_fee_per_gas: "100 gwei", allow: [{ target: to, max_value: "1 ether" }] },
    },
  );
  const code = "export default { run: (ctx: any) => [ctx.args.grant, { to: ctx.args.to, value: 10n ** 18n / 4n }] };\n";
  const dir = directory({ "workflow.toml": stringify(manifest), "workflow.ts": code });
  const plan = await actions.preparePublish(client, { network, manifest, code });
  const planned = await workflowJson(dir, "publish", "--dry-run");
  const words = ({ data }) => data.match(/.{1,64}/g);
  expect(planned.account_calls.map(words)).toEqual(plan.calls.map(words));
  expect(planned.permits.calls.join()).toContain("taking up to 1 ether every hour from wallet");
  await actions.sendPlan(client, { network, plan });
  await eventually(() => bank.getBalance({ address: to })).toBe(parseEther("0.25"));

  const states = async () => {
    const status = JSON.parse(
      /{.*}/s.exec(await workflow(dir, "status", "rent", "--no-run", "--json").catch(String))?.[0] as string,
    );
    return [
      status.grant.state,
      status.grant.left,
      (await actions.listWorkflows(client, { network, account }))[0].grant?.state,
    ];
  };
  expect(await states()).toEqual(["active", `${parseEther("0.75")}`, "active"]);
  // The account has no ether of its own.
  expect(await workflow(dir, "status", "rent").catch(String)).toContain("2 calls, which works");
  const nonces = { address: at.NonceEnforcer, abi: parseAbi(["function incrementNonce(address)"]) };
  await key.waitForTransactionReceipt({ hash: await key.writeContract({ ...nonces, args: [manager.address] }) });
  expect(await states()).toEqual(["revoked", "0", "revoked"]);
  await key.setCode({ address: owner, bytecode: `0xef0100${token.slice(2)}` });
  await eventually(states).toEqual(["unusable", "0", "unusable"]);
});

test("every view tells an allowance that renews from a wallet without funds", async () => {
  const [{ key, client, after, account }, to] = [await newUser("exhausted"), toHex(0xd6 * 2 ** 32, { size: 20 })];
  const request = { network, account, token, amount: parseEther("5"), periodSeconds: 86_400 };
  for (const wrong of [{ amount: 0 }, { amount: "5 gwei" }, { expiry: 1 }]) {
    await expect(actions.requestGrant(client, { ...request, ...wrong })).rejects.toMatchObject({
      field: Object.keys(wrong)[0],
    });
  }
  await expect(
    actions.requestGrant((await newUser("forgetful", ["expiry"])).client, { ...request, expiry: 4_000_000_000 }),
  ).rejects.toMatchObject({ field: "expiry" });
  const grant = await actions.requestGrant(client, request);
  const parameters = { network, manifest: paying(account, to, grant), after, deposit: "1 ether" };
  const tooLittle = paying(account, to, { ...grant, amount: "3 ether" });
  expect((await actions.preparePublish(client, { ...parameters, manifest: tooLittle })).warnings.join()).toContain(
    "next payment needs 4 USD",
  );
  expect((await actions.publishWorkflow(client, parameters)).warnings).toEqual([]);
  await eventually(() => balanceOf(to)).toBe(parseEther("4"));

  const dir = directory({ "workflow.toml": stringify(parameters.manifest) });
  const listed = async () => (await actions.listWorkflows(client, { network, account }))[0];
  expect(await listed()).toMatchObject({ failing: false, grant: { state: "exhausted", left: parseEther("1") } });
  expect(oneLine(await workflow(dir, "status", "rent").catch(String))).toMatch(
    /is active account .* 1 USD left now, which is too little for a run until the allowance renews/,
  );
  expect(await workflow(dir, "list")).not.toContain("failing");
  await workflow(dir, "watch", "--once");

  await key.waitForTransactionReceipt({
    hash: await key.writeContract({
      address: token,
      abi: demo.abi,
      functionName: "transfer",
      args: [to, parseEther("95")],
    }),
  });
  expect(await listed()).toMatchObject({
    failing: true,
    hindrances: expect.arrayContaining([expect.stringContaining("The wallet has less than a run takes")]),
    grant: { state: "unfunded" },
  });
  for (const command of [["status", "rent"], ["list"], ["watch", "--once"]])
    expect(oneLine(await workflow(dir, ...command).catch(String))).toContain("wallet has less than a run takes");
});

test("a grant that renews too late for the next run makes the workflow fail", async () => {
  const [{ client, after, account }, to] = [await newUser("weekly"), toHex(0xd7 * 2 ** 32, { size: 20 })];
  const grant = await actions.requestGrant(client, {
    network,
    account,
    token,
    amount: parseEther("5"),
    periodSeconds: 2 * 86_400,
  });
  const { warnings } = await actions.publishWorkflow(client, {
    network,
    manifest: paying(account, to, grant),
    after,
    deposit: "1 ether",
  });
  expect(warnings.join()).toContain("covers only 1 run every 2 days");
  await eventually(() => balanceOf(to)).toBe(parseEther("4"));
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([
    { failing: true, hindrances: expect.arrayContaining([expect.stringContaining("is used up until")]) },
  ]);
});

test("whatever would let a quorum choose the recipient is refused", async () => {
  const [{ client, provider, after, account }, to] = [
    await newUser("refused", ["payee"]),
    toHex(0xd5 * 2 ** 32, { size: 20 }),
  ];
  await expect(actions.requestGrant(client, { network, account, token, amount: 5, periodSeconds: 60 })).rejects.toThrow(
    "choose the recipient",
  );
  const permission = { data: { tokenAddress: token, periodAmount: toHex(parseEther("10")), periodDuration: 60 } };
  const ask = async (wallet: typeof provider, payee: Address, delegate = account) => {
    const [{ context }] = await wallet.request({
      method: "wallet_requestExecutionPermissions",
      params: [{ to: delegate, permission, rules: [{ type: "payee", data: { addresses: [payee] } }] }],
    });
    return { context };
  };
  const careful = (await newUser("careful")).provider;
  const good = await ask(careful, account);
  for (const [field, manifest] of [
    ["grant.context", paying(account, to, await ask(provider, account))],
    ["grant.context", paying(account, to, await ask(careful, to))],
    ["grant.context", paying(account, to, await ask(careful, to, to))],
    ["grant.context", paying(account, to, { context: good.context.slice(0, 600) })],
    ["grant.amount", paying(account, to, { ...good, amount: "11 ether" })],
    [
      "policy.allow",
      paying(account, to, good, { policy: { max_fee_per_gas: "1 gwei", allow: [{ target: token, call: TRANSFER }] } }),
    ],
  ] as const) {
    await expect(actions.preparePublish(client, { network, manifest, after })).rejects.toMatchObject({ field });
    await expect(workflow(directory({ "workflow.toml": stringify(manifest) }), "check")).rejects.toThrow(field);
  }
});

test.each([
  ["a token", 0xd8],
  ["ether", 0xd9],
] as const)("a script takes less of %s than its grant allows", async (kind, recipient) => {
  const { client, after, account } = await newUser(`metered ${kind}`);
  const to = toHex(recipient * 2 ** 32, { size: 20 });
  const isEther = kind === "ether";
  const grant = await actions.requestGrant(client, {
    network,
    account,
    token: isEther ? undefined : token,
    amount: 100,
    periodSeconds: 30 * 86_400,
  });
  const policy = {
    max_value: 100,
    max_fee_per_gas: "100 gwei",
    allow: [
      { target: to, max_value: 100 },
      { target: token, call: TRANSFER, where: { to } },
    ],
  };
  const manifest = paying(account, to, { ...grant, amount: 0 }, { steps: undefined, policy });
  const payment = isEther
    ? `{ to: "${to}", value: 7n }`
    : `{ to: "${token}", data: "${encodeFunctionData({ abi: demo.abi, functionName: "transfer", args: [to, 7n] })}" }`;
  const script = `import { takeFromGrant } from "@ditto/workflow/grant";\nexport default { run: (ctx: any) => [takeFromGrant(ctx.args.grant, 7n), ${payment}] };\n`;
  const dir = directory({ "workflow.toml": stringify(manifest), "workflow.ts": script });
  await workflow(dir, "build", "--out", "built.txt");
  await actions.publishWorkflow(client, {
    network,
    manifest,
    code: readFileSync(`${dir}/built.txt`, "utf8"),
    after,
    deposit: "1 ether",
  });
  const has = (address: Address) => (isEther ? bank.getBalance({ address }) : balanceOf(address));
  await eventually(() => has(to)).toBe(7n);
  expect(await has(account)).toBe(0n);
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([
    { failing: false, grant: { state: "active", left: 93n } },
  ]);
});
