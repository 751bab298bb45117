// An owner prepares decisions, by the command line and by the package, and a wallet executes them in any order and any number of
// times. Once a decision has executed, neither it nor an earlier one may permit or pay more.
import { readFileSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import { stringify } from "smol-toml";
import {
  type Address,
  type Hex,
  concat,
  encodeAbiParameters,
  keccak256,
  parseAbi,
  slice,
  stringToHex,
  toHex,
} from "viem";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import * as released from "../released/9e081520/actions/index.js";
import { directory, root, workflowJson } from "./support/commands";
import { type Devnet, type User, connect, copyChain, forThirdRelease } from "./support/devnet";
import { unlimited } from "./support/limits";

const [SEEDS, DECISIONS, NEVER] = [3, 12, 2 ** 48 - 1];
const script = "export default { run() {} };\n";
const token = `0x${"4".repeat(40)}` as const;
const abi = parseAbi([
  "function sessionOf(address, address) view returns ((address key, uint48 validAfter, uint48 validUntil, bytes32 policy))",
  "function count() view returns (uint64)",
]);

type Decision = { what: string; transactions: { to: Address; data: Hex }[]; hasExecuted: boolean };

describe.each(["this release", "eb6ccadc"])("the module of %s", async (release) => {
  // This release can pause, resume and stop on an earlier module. Only an earlier package can publish there.
  const canPublish = release === "this release";
  const chain = await copyChain();
  let devnet: Devnet;
  afterAll(chain.stop);

  beforeAll(async () => {
    devnet = await connect(chain.file);
    const client = await devnet.wallet("deployer");
    await client.setCode({ address: token, bytecode: "0x6101006000f3" });
    if (canPublish) return;
    const { DittoValidatorModule } = JSON.parse(
      readFileSync(`${root}/tests/released/${release}/bytecode.json`, "utf8"),
    );
    const creation = concat([
      DittoValidatorModule,
      encodeAbiParameters([{ type: "address" }], [devnet.network.hook as Address]),
    ]);
    await client.setCode({
      address: devnet.network.validatorModule as Address,
      bytecode: (await client.call({ data: creation })).data as Hex,
    });
  });

  async function stateOf({ client, account }: User, payee: Address) {
    const [module, registry] = [devnet.network.validatorModule, devnet.network.registry] as Address[];
    const args = [
      account,
      slice(keccak256(concat([stringToHex("ditto workflow session"), account, stringToHex("rent")])), 12),
    ] as const;
    const session = await client
      .readContract({ address: module, abi, functionName: "sessionOf", args })
      .catch(() => undefined);
    const limits = await client.call({
      to: module,
      data: concat([
        slice(keccak256(stringToHex("limitsOf(address,address)")), 0, 4),
        encodeAbiParameters([{ type: "address" }, { type: "address" }], args),
      ]),
    });
    const published = await client.readContract({ address: registry, abi, functionName: "count" });
    return { session, limits: limits.data, published, paid: await client.getBalance({ address: payee }) };
  }

  /** The transactions of a decision, or none if it makes no sense in the present state. */
  async function prepare({ client, account }: User, what: string, byPackage: boolean, number: number, payee: Address) {
    const { network } = devnet;
    const id =
      (await actions.listWorkflows(client, { network, account, all: true }))
        .map(({ id }) => id)
        .sort((a, b) => Number(b - a))[0] ?? 0n;
    const budget = number % 3 === 0 ? {} : { budget: { amount: "amount", per_day: 1 + (number % 2) } };
    const policy = {
      max_fee_per_gas: "100 gwei",
      enforce_on_chain: number % 3 !== 0,
      allow: [{ target: token, call: "transfer(address to, uint256 amount)", ...budget }],
    };
    const manifest = {
      name: "rent",
      account,
      args: { n: number % 2 },
      triggers: [{ cron: "0 9 * * *" }],
      policy,
      ...devnet.tables,
    } as actions.Manifest;
    const until = what === "pause" && number % 2 ? 4_000_000_000 + number : undefined;
    if (what === "publish" && !canPublish) {
      await released.publishWorkflow(client, { network: forThirdRelease(network), manifest, code: script });
      return [];
    }
    const planned: Record<string, () => Promise<actions.Plan>> = {
      publish: () =>
        actions.preparePublish(client, {
          network,
          manifest: unlimited(manifest),
          code: script,
          accept: ["no_contract"],
        }),
      pause: () => actions.preparePause(client, { network, id, until }),
      resume: () => actions.prepareResume(client, { network, id }),
      cancel: () => actions.prepareCancel(client, { network, id }),
      revoke: () => actions.prepareRevoke(client, { network, account }),
    };
    const dir = directory({ "workflow.toml": stringify(unlimited(manifest)), "workflow.ts": script });
    const words: Record<string, string[]> = {
      publish: ["publish", "--accept", "no_contract"],
      revoke: ["revoke"],
      send: ["account", "send", "--to", payee, "--amount", "1 gwei"],
    };
    try {
      if (byPackage && planned[what]) return (await planned[what]()).transactions;
      await workflowJson(
        dir,
        ...(words[what] ?? [what, `${id}`, ...(until ? ["--until", `${until}`] : [])]),
        "--unsigned",
        "file",
      );
      return JSON.parse(readFileSync(`${dir}/file`, "utf8")).transactions;
    } catch (error) {
      expect(`${error}`).toMatch(/cancelled|revoked|no session|ENOENT|no workflow|`id`|id: |workflow 0/);
      return [];
    }
  }

  test.each(Array.from({ length: SEEDS }, (_, seed) => seed))("seed %i", async (seed) => {
    let draws = 0;
    const draw = (below: number) => Number(BigInt(keccak256(toHex(`${seed} ${draws++}`))) % BigInt(below));
    const [user, payee] = [await devnet.user(`order ${seed}`), toHex(0xfee00 + seed, { size: 20 })];
    const decisions: Decision[] = [];
    let stale = 0;

    async function execute(index: number) {
      const decision = decisions[index];
      // Payments do not depend on the session.
      const isStale =
        decision.hasExecuted ||
        (decision.what !== "send" &&
          decisions.slice(index).some((later) => later.hasExecuted && later.what !== "send"));
      const before = await stateOf(user, payee);
      let succeeded = true;
      for (const { to, data } of decision.transactions) {
        succeeded &&=
          (await user.client.sendTransactionSync({ to, data, gas: 9_000_000n, throwOnReceiptRevert: false })).status ===
          "success";
      }
      decision.hasExecuted ||= succeeded;
      if (!isStale) return succeeded;
      stale++;
      const [after, story] = [
        await stateOf(user, payee),
        `${decision.what} ${index} of ${decisions.map(({ what }) => what)}`,
      ];
      expect([after.published, after.paid], story).toEqual([before.published, before.paid]);
      if (after.session) {
        expect([after.session.policy, after.limits], story).toEqual([before.session?.policy, before.limits]);
        expect(after.session.validAfter, story).toBeGreaterThanOrEqual(before.session?.validAfter ?? NEVER + 1);
        expect(after.session.validUntil || NEVER, story).toBeLessThanOrEqual(before.session?.validUntil || NEVER);
      }
    }

    for (let number = 0; number < DECISIONS; number++) {
      const what =
        number === 0
          ? "publish"
          : ["publish", "publish", "pause", "pause", "resume", "cancel", "revoke", "send"][draw(8)];
      const transactions = await prepare(user, what, draw(2) === 0, draw(6), payee);
      if (transactions.length === 0) continue;
      const index = decisions.push({ what, transactions, hasExecuted: false }) - 1;
      if (number === 0 || draw(3) > 0) expect(await execute(index), `a fresh ${what} executes`).toBe(true);
      for (let more = draw(3); more > 0; more--) await execute(draw(decisions.length));
    }
    for (let index = decisions.length - 1; index >= 0; index--) await execute(index);
    expect(stale).toBeGreaterThan(DECISIONS / 2);
  });
});
