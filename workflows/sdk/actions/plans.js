// The functions that only read the chain. The engine does their work.
import { getAddress } from "viem";
import { getChainId } from "viem/actions";
import { Endpoint } from "../engine/endpoint.js";
import { act } from "../engine/index.js";
import { FieldError, address, bounded, isTable, only } from "../fields.js";
import { toJson } from "./values.js";

/** @import { Client } from "viem" */
/** @import { Call, Network, Plan } from "./index.js" */
/** @typedef {Awaited<ReturnType<typeof import("./index.js").listWorkflows>>} Listed */

const ADDRESSES = ["account", "owner", "to"];

/** @param {Client} client @param {string} action @param {{ network: Network }} given @param {string[]} keys @param {object} more */
async function read(client, action, given, keys, more = {}) {
  only("parameters", given, ["network", ...keys]);
  const { network, ...parameters } = given;
  if (!isTable(network)) throw new FieldError("network", "pass the output of `ditto-operator workflow network`");
  for (const [key, value] of Object.entries(parameters)) if (ADDRESSES.includes(key) && value !== undefined) address(key, value);
  const request = { action, network, parameters: toJson({ ...parameters, ...more }) };
  const [chainId, block] = await Promise.all([getChainId(client), client.request({ method: "eth_getBlockByNumber", params: ["latest", false] })]);
  if (chainId !== bounded("network.chainId", network.chainId)) throw new FieldError("client", `it is on chain ${chainId}: switch to chain ${network.chainId}`);
  if (!block?.hash || !block.number) throw new Error("the endpoint has no latest block");
  return act({ ...request, block }, { endpoint: new Endpoint(client, { number: block.number, hash: block.hash }) });
}

/** @param {Call[]} calls */
const withValues = (calls) => calls.map((call) => ({ ...call, value: BigInt(call.value) }));

/** @param {Parameters<typeof read>} request @returns {Promise<Plan & { id?: number }>} */
async function plan(...request) {
  const planned = /** @type {Plan} */ (await read(...request));
  const { account, from, uploads, calls, transactions } = planned;
  return { ...planned, account: getAddress(account), from: getAddress(from), uploads: withValues(uploads), calls: withValues(calls), transactions: withValues(transactions) };
}

/** @type {typeof import("./index.js").preparePublish} */
export async function preparePublish(client, parameters) {
  const { id, ...planned } = await plan(client, "publish", parameters, ["manifest", "code", "resetState", "keepState", "after", "deposit"]);
  return { id: id === undefined ? undefined : BigInt(id), ...planned };
}

/** @type {typeof import("./index.js").preparePause} */
export const preparePause = (client, parameters) => plan(client, "pause", parameters, ["id", "until"]);
/** @type {typeof import("./index.js").prepareResume} */
export const prepareResume = (client, parameters) => plan(client, "resume", parameters, ["id"]);
/** @type {typeof import("./index.js").prepareCancel} */
export const prepareCancel = (client, parameters) => plan(client, "cancel", parameters, ["id"]);
/** @type {typeof import("./index.js").prepareAccount} */
export const prepareAccount = (client, parameters) => plan(client, "account", parameters, ["owner", "salt"]);
/** @type {typeof import("./index.js").prepareDeposit} */
export const prepareDeposit = (client, parameters) => plan(client, "deposit", parameters, ["account", "amount"], { from: client.account?.address });
/** @type {typeof import("./index.js").prepareWithdraw} */
export const prepareWithdraw = (client, parameters) => plan(client, "withdraw", parameters, ["account", "to", "amount"]);
/** @type {typeof import("./index.js").prepareRevoke} */
export const prepareRevoke = (client, parameters) => plan(client, "revoke", parameters, ["account"]);

/** @type {typeof import("./index.js").listWorkflows} */
export async function listWorkflows(client, parameters) {
  const listed = /** @type {Listed} */ (await read(client, "list", parameters, ["account", "all"]));
  return listed.map(({ grant, ...workflow }) => ({
    ...workflow,
    id: BigInt(workflow.id),
    name: workflow.name ?? undefined,
    sessionKey: getAddress(workflow.sessionKey),
    ...(grant && {
      grant: {
        state: grant.state,
        wallet: getAddress(grant.wallet),
        token: grant.token ? getAddress(grant.token) : undefined,
        allowance: BigInt(grant.allowance),
        periodSeconds: grant.periodSeconds ?? undefined,
        left: BigInt(grant.left),
      },
    }),
  }));
}
