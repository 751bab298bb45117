// Typical actions of dapps. With RECORD_PROFILE=1, their requests become the profile by which scripts/engine orders the
// module's pages: docs/package-engine.md.
import { readFileSync, writeFileSync } from "node:fs";
import { brotliCompressSync } from "node:zlib";
import * as actions from "@ditto/workflow/actions";
import { type Address, createWalletClient, custom, parseAbiItem, parseEther } from "viem";
import { expect, test } from "vitest";
import { root } from "./support/commands";
import { connect } from "./support/devnet";
import { deployMetaMask, metaMask } from "./support/metamask";

const devnet = await connect();
const { network } = devnet;
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
const TRANSFER = "transfer(address to, uint256 amount)";
const PAYEE = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
const DAY = 86_400;
const recordings: object[] = [];

async function newUser(name: string, hasMetaMask: boolean) {
  const key = await devnet.wallet(name);
  const sender = key.account.address;
  const provider = hasMetaMask ? await metaMask(key) : key;

  /** The group "publish" becomes the first page. Other groups load at once if they have an engine's action as their name. */
  async function record(group: string, action: string, given: object, { fails = false, lacks = /^$/ } = {}) {
    const parameters = { network, ...given };
    const answers: object[] = [];
    async function request({ method, params }) {
      try {
        if (lacks.test(`${method} ${params?.length}`)) throw { code: -32601, details: "not supported" };
        const result = await provider.request({ method, params } as never);
        answers.push({ method, params, result });
        return result;
      } catch ({ code, details, data }) {
        const error = { code, message: details, data };
        answers.push({ method, params, error });
        throw error;
      }
    }
    recordings.push({ group, action, parameters, sender, now: Date.now(), fails, answers });
    const result = { ...actions }[action](createWalletClient({ account: sender, transport: custom({ request }, { retryCount: 0 }) }), parameters);
    return fails ? expect(result).rejects.toThrow() : result;
  }
  const after: actions.Plan = await record("publish", "prepareAccount", { owner: sender });
  const client = hasMetaMask ? createWalletClient({ account: sender, transport: custom(provider), pollingInterval: 200 }) : key;
  return { key, record, after, account: after.account, send: (plan: actions.Plan) => actions.sendPlan(client, { network, plan }) };
}

const ether = {
  steps: [{ target: PAYEE, abi: "", value: "0.01 ether" }],
  policy: { max_fee_per_gas: 10n ** 11n, max_value: "1 ether", max_call_gas: 300_000, allow: [{ target: PAYEE, max_value: "1 ether" }] },
};

const payment = (token: Address, limits = {}, amount = parseEther("9.99")) => ({
  steps: [{ target: token, abi: TRANSFER, args: [PAYEE, amount] }],
  policy: { max_fee_per_gas: "100 gwei", allow: [{ target: token, call: TRANSFER, ...limits }] },
});

async function withOwnFunds(token: Address) {
  const { key, record, after, account, send } = await newUser("recorded plain", false);
  const plan = (group: string, fields: object, more = {}, options = {}) =>
    record(group, "preparePublish", { manifest: { name: "rent", account, triggers: [{ cron: "0 9 * * *" }], ...fields }, ...more }, options);
  await plan("publish", ether, { after });
  await send(after);
  await record("publish", "prepareAccount", { owner: key.account.address, salt: 0 });
  await plan("publish", payment(token, {}, 5n));
  await key.setBalance({ address: account, value: parseEther("1") });
  await key.writeContractSync({ address: token, abi: demo.abi, functionName: "mint", args: [account, parseEther("100")] });
  await plan("publish", payment(token), {}, { lacks: /eth_simulateV1|eth_call 3/ });
  for (const cron of ["@daily", "*/5 * * * *", "30 8 1 * *", "0 12 * * MON", "0 0,12 * * 1-5"]) await plan("publish", { ...ether, triggers: [{ cron }], count: 12, valid_until: "2090-01-01T00:00:00Z" });
  const limited = payment(token, { where: { to: [PAYEE, token], amount: { max: parseEther("20") } }, budget: { amount: "amount", per_run: parseEther("20"), per_day: parseEther("50") } });
  await plan("publish", { ...limited, steps: [...limited.steps, { target: token, abi: TRANSFER, args: [PAYEE, 5] }] });
  const running = { ...payment(token), triggers: [{ every: 1 }], interval: DAY };
  await send(await plan("publish", running, { deposit: "0.1 ether" }));
  await record("list", "listWorkflows", { account });
  await plan("again", running);
  await plan("again", { ...ether, name: "second" });
  await plan("again", { ...running, name: "twin" });
  await plan("edit", limited);
  await expect.poll(async () => (await actions.listWorkflows(key, { network, account }))[0].successes, { timeout: 100_000, interval: 1000 }).toBe(1);
  await send(await plan("edit", ether));
  await plan("edit", { ...ether, count: 5 });
  const [, { id }] = await record("list", "listWorkflows", { account, all: true });

  const { chainId } = network;
  const event = { signature: "Transfer(address indexed from, address indexed to, uint256 value)", contractAddress: token, chainId, filter: { to: account } };
  const onchain = { target: token, abi: "balanceOf(address) view returns (uint256)", args: [PAYEE], chainId, onchainCondition: { condition: "LESS_THAN", value: 5 } };
  const other = { ...ether, name: "other" };
  await plan("event", { ...other, triggers: [{ event }] });
  await plan("condition", { ...other, triggers: [{ onchain, once_per_crossing: true }] });
  await plan("condition", { ...other, triggers: [{ onchain }, { every: 10 }] });
  const abi = parseAbiItem("function swap((address token, uint24 fee) pool, address[] path, bytes data, string note, bool exact)");
  const approve = "function approve(address spender, uint256 amount) returns (bool)";
  const steps = [{ target: token, abi: approve, args: [PAYEE, "5"] }, { target: token, abi, args: [[token, 500], [token], "0x12", "note", true] }];
  await plan("calls", { ...other, steps, policy: { ...ether.policy, max_fees_per_day: "0.1 ether", allow: [{ target: token, call: approve }, { target: token, call: abi }] } });
  await plan("mistake", { ...other, policy: limited.policy }).catch(() => undefined);
  for (const wrong of [{ triggers: [{ cron: "61 * * * *" }] }, { unknown: 1 }, { steps: [{ target: "0x12", abi: "" }] }]) await plan("mistake", { ...other, ...wrong }, {}, { fails: true });
  for (const name of ["payroll", "dca"]) {
    await plan("script", { policy: limited.policy, name, state: true, args: { token, rate: 1.5, list: ["a"] } }, { code: readFileSync(`examples/${name}/workflow.ts`, "utf8") });
  }
  await send(await record("pause", "preparePause", { id }));
  await record("list", "listWorkflows", { account });
  await send(await record("resume", "prepareResume", { id }));
  await record("cancel", "prepareCancel", { id });
  await record("deposit", "prepareDeposit", { account, amount: "0.01 ether" });
  await record("withdraw", "prepareWithdraw", { account });
  await record("close", "prepareClose", { account });
  await send(await record("revoke", "prepareRevoke", { account }));
}

async function withGrant(token: Address) {
  const { key, record, after, account, send } = await newUser("recorded grant", true);
  await key.writeContractSync({ address: token, abi: demo.abi, functionName: "mint", args: [key.account.address, parseEther("100")] });
  await record("publish", "listWorkflows", { account });
  const grant = await record("grant", "requestGrant", { account, token, amount: parseEther("9.99"), periodSeconds: 30 * DAY });
  const manifest = { name: "rent", account, ...payment(token, { where: { to: PAYEE } }), triggers: [{ every: 1 }], interval: 30 * DAY };
  const plan = await record("grant", "preparePublish", { manifest: { ...manifest, grant }, after, deposit: "0.01 ether" });
  const local = { ...manifest, interval: undefined, triggers: [{ cron: "0 9 L * *", time_zone: "Europe/Berlin" }] };
  await record("calendar", "preparePublish", { manifest: local, after });
  await record("calendar", "preparePublish", { manifest: { ...local, grant, ...actions.monthly(new Date(Date.now() + 600_000), "America/New_York") }, after });
  await send(plan);
  await record("again", "preparePublish", { manifest: { ...manifest, name: "second", grant }, after });
  const [{ id }] = await record("list", "listWorkflows", { account });
  await record("close", "prepareClose", { account });
  await send(await record("cancel", "prepareCancel", { id, endGrants: true }));
}

/** An account that has nothing yet, and fees that are too low, so that plans have warnings. */
async function withoutFunds(token: Address) {
  const { record, after, account, send } = await newUser("recorded poor", true);
  const plan = (group: string, cron: string, fields: object) => record(group, "preparePublish", { after, manifest: { name: "Café №1", account, triggers: [{ cron }], ...fields } });
  const call = `function ${TRANSFER} external returns (bool)`;
  const inTokens = { steps: [{ target: token, abi: call, args: [PAYEE, "2500000000"] }], policy: { max_fee_per_gas: "20 gwei", allow: [{ target: token, call, where: { to: PAYEE } }] } };
  await plan("publish", "@monthly", { steps: [{ target: PAYEE, abi: "", value: 1000 }], policy: { max_fee_per_gas: "1 gwei", max_value: 1000, allow: [{ target: PAYEE, max_value: 1000 }] } });
  await send(await plan("publish", "45 17 * * SAT", inTokens));
  await plan("edit", "0 */4 * * *", inTokens);
}

test.runIf(process.env.RECORD_PROFILE)("records typical actions", async () => {
  const bank = await devnet.wallet("recorded bank");
  await deployMetaMask(bank);
  const hash = await bank.deployContract({ abi: demo.abi, bytecode: demo.bytecode.object ?? demo.bytecode, args: ["Dollar", "USD"] });
  const token = (await bank.waitForTransactionReceipt({ hash })).contractAddress as Address;
  await withGrant(token);
  await withoutFunds(token);
  await withOwnFunds(token);
  const json = JSON.stringify(recordings, (_, value) => (typeof value === "bigint" ? `${value}` : value));
  writeFileSync(`${root}/scripts/engine/recordings.json.br`, brotliCompressSync(json));
});
