// The shared network, and its users.
import { readFileSync } from "node:fs";
import type { Network } from "@ditto/workflow/actions";
import { parse } from "smol-toml";
import {
  type Address,
  createTestClient,
  http,
  keccak256,
  parseEther,
  publicActions,
  stringToHex,
  walletActions,
} from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { foundry } from "viem/chains";
import { inject } from "vitest";
import { anvil, directory, serve, workflow, workflowJson } from "./commands";

export type Devnet = Awaited<ReturnType<typeof connect>>;
export type Client = Awaited<ReturnType<Devnet["wallet"]>>;
export type User = Awaited<ReturnType<Devnet["user"]>>;

export const keyOf = (name: string) => keccak256(stringToHex(name));

/** The package of 0.3 refuses a later edition. */
export const forThirdRelease = (network: Network): Network => ({ ...network, edition: 3 });

/** A copy of the network's chain without operators, which mines a block for each transaction. */
export async function copyChain(file: string = inject("devnet").file) {
  const [{ tables, network }, settings] = [await connect(file), readFileSync(file, "utf8")];
  const { host } = new URL(tables.chains[network.chainId].rpc[0]);
  const { found, stop } = await serve(
    anvil,
    ["--port=0", "--accounts=0", "--hardfork=prague", "--no-request-size-limit"],
    /Listening on (\S+)\n/,
  );
  const [original, copy] = [host, found].map((at) =>
    createTestClient({
      mode: "anvil",
      transport: http(`http://${at}`, { timeout: 60_000, maxResponseBodySize: false }),
    }),
  );
  await copy.loadState({ state: await original.dumpState() });
  return { stop, file: `${directory({ "network.toml": settings.replaceAll(host, found) })}/network.toml` };
}

export async function connect(file: string = inject("devnet").file) {
  const network: Network = JSON.parse(await workflow(".", "network", "--network", file));
  const { chains } = parse(readFileSync(file, "utf8")) as { chains: Record<number, { rpc: string[] }> };

  async function wallet(name: string) {
    const [account, transport] = [
      privateKeyToAccount(keyOf(name)),
      http(chains[network.chainId].rpc[0], { timeout: 60_000 }),
    ];
    const client = createTestClient({ mode: "anvil", account, chain: foundry, transport, pollingInterval: 200 })
      .extend(publicActions)
      .extend(walletActions);
    await client.setBalance({ address: account.address, value: parseEther("1000000") });
    return client;
  }

  /** An owner with a new smart account that has ether. */
  async function user(name: string) {
    const [client, key] = [await wallet(name), `${directory({ key: keyOf(name) })}/key`];
    const account: Address = (await workflowJson(".", "account", "new", "--network", file, "--key", key)).account;
    await client.setBalance({ address: account, value: parseEther("10") });
    return { client, key, account };
  }

  /** What `workflow new --network` puts into a manifest. */
  const tables = {
    target_chain: network.chainId,
    network: { genesis_seconds: network.genesisSeconds, slot_seconds: network.slotSeconds },
    chains,
  };
  return { file, network, tables, wallet, user };
}
