// What a page downloads, with viem.
import { readFileSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { root } from "./support/commands";
import { connect, copyChain } from "./support/devnet";
import { unlimited } from "./support/limits";
import { deployMetaMask, metaMask } from "./support/metamask";
import { buildSite } from "./support/site";

/** Far above what a page needs. It catches accidents, such as a module that is not optimised or is loaded twice. */
const MAX_BYTES = 2_500_000;
const chain = await copyChain();
afterAll(chain.stop);
const devnet = await connect(chain.file);
const { network } = devnet;
const bank = await devnet.wallet("size");
await deployMetaMask(bank);
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
const hash = await bank.deployContract({
  abi: demo.abi,
  bytecode: demo.bytecode.object ?? demo.bytecode,
  args: ["Euro", "EURC"],
});
const token = (await bank.waitForTransactionReceipt({ hash })).contractAddress;

const site = await buildSite(`import { prepareAccount, publishWorkflow, requestGrant } from "@ditto/workflow/actions";
  import { createWalletClient, custom } from "viem";
  const request = (asked) => post(JSON.stringify(asked)).then(JSON.parse).then(({ result, error }) => error ? Promise.reject(error) : result);
  window.publish = async ({ network, owner, code, allowance, ...fields }) => {
    const client = createWalletClient({ account: owner, transport: custom({ request }), pollingInterval: 50 });
    const after = await prepareAccount(client, { network, owner });
    const grant = allowance && await requestGrant(client, { network, account: after.account, ...allowance });
    return (await publishWorkflow(client, { network, after, code, manifest: { name: "Gym – Zürich", account: after.account, grant, ...fields } })).hashes.length;
  };`);
afterAll(site.close);

const payee = `0x${"7".repeat(40)}`;
const call = "function transfer(address recipient, uint256 value) returns (bool)";
const inTokens = {
  steps: [{ target: token, abi: call, args: [payee, "1200000000"] }],
  policy: { max_fee_per_gas: "50 gwei", allow: [{ target: token, call, where: { recipient: payee } }] },
};
const inEther = {
  triggers: [{ cron: "@monthly" }],
  steps: [{ target: payee, abi: "", value: 5 }],
  policy: { max_fee_per_gas: "1 gwei", max_value: 5, allow: [{ target: payee, max_value: 5 }] },
};
const { chainId } = network;

/** A new visitor's page, and a function that publishes from it with a new wallet. */
async function visitor(name: string) {
  const key = await devnet.wallet(name);
  const wallet = await metaMask(key);
  const post = (body: string) =>
    wallet
      .request(JSON.parse(body))
      .then(
        (result) => ({ result }),
        ({ code, details, data }) => ({ error: { code, message: details, data } }),
      )
      .then(JSON.stringify);
  const { page, downloads } = await site.visit(post);
  onTestFinished(() => page.close());
  const publish = (fields: object) =>
    page.evaluate(`publish(${JSON.stringify({ network, owner: key.account.address, ...fields })})`);
  const engineFiles = () => [...downloads.keys()].filter((path) => !path.includes("index"));
  return { page, downloads, publish, engineFiles };
}

test.each([
  ["a payment in ether", [inEther]],
  [
    "a payment in tokens, and its edit",
    ["15 7 * * FRI", "0 */6 * * *"].map((cron) => ({ ...inTokens, triggers: [{ cron }] })),
  ],
  [
    "a monthly payment from a grant",
    [
      {
        ...inTokens,
        ...actions.monthly(new Date(Date.now() + 86_400_000), "Australia/Sydney"),
        allowance: { token, amount: "1200000000", periodSeconds: 30 * 86_400 },
      },
    ],
  ],
  [
    "an event",
    [
      {
        ...inTokens,
        interval: 3600,
        triggers: [
          {
            event: {
              signature: "Approval(address indexed owner, address indexed spender, uint256 value)",
              contractAddress: token,
              chainId,
            },
          },
        ],
      },
    ],
  ],
  [
    "a condition",
    [
      {
        ...inEther,
        triggers: [
          {
            onchain: {
              target: token,
              abi: "totalSupply() returns (uint256)",
              chainId,
              onchainCondition: { condition: "GREATER_THAN", value: "1000" },
            },
          },
        ],
        interval: 3600,
      },
    ],
  ],
  ["a script", [unlimited({ ...inEther, steps: undefined, code: "export default { run() {} };" })]],
])("a page downloads only the module to publish %s", async (name, manifests) => {
  const { downloads, publish, engineFiles } = await visitor(name);
  expect(engineFiles()).toEqual([]);
  for (const fields of manifests) expect(await publish(fields)).toBeGreaterThan(0);
  expect(engineFiles()).toEqual([expect.stringContaining("module")]);
  const bytes = [...downloads.values()].reduce((sum, size) => sum + size);
  console.log(`${name}: ${bytes} bytes`);
  expect(bytes).toBeLessThanOrEqual(MAX_BYTES);
});

test("a browser that cannot decompress downloads only the fallback", async () => {
  const { page, publish, engineFiles } = await visitor("old browser");
  await page.evaluate("delete window.DecompressionStream");
  expect(await publish(inEther)).toBeGreaterThan(0);
  expect(engineFiles()).toEqual([expect.stringContaining("fallback")]);
});

test("a failed download tells the user to reload the page", async () => {
  const { page, publish, engineFiles } = await visitor("offline");
  await page.route("**/module-*.js", (route) => route.abort());
  await expect(publish(inEther)).rejects.toThrow("could not be downloaded: reload it");
  expect(engineFiles()).toEqual([]);
});
