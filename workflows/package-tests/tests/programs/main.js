// Runs the released dapps. `post` sends a request's text to the chain, and resolves to the answer's text.
import { createWalletClient, custom } from "viem";
import * as third from "./0.3.js";
import * as fourth from "./0.4.js";
import * as candidate from "./1.0.0-rc.1.js";

export async function main({ network, owner, account }, post) {
  async function request(asked) {
    const { result, error } = JSON.parse(await post(JSON.stringify({ jsonrpc: "2.0", id: 1, ...asked })));
    if (error) throw error;
    return result;
  }
  const client = createWalletClient({ account: owner, transport: custom({ request }), pollingInterval: 50 });
  return JSON.stringify([
    await third.run(client, network, account),
    await fourth.run(client, network),
    await candidate.run(client, network),
  ]);
}
