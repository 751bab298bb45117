// Asks for spending limits, and keeps track of those whose payment was never set up. The chain does not show them.
import * as ditto from "@ditto/workflow/actions";
import { type Hex, erc20Abi, isAddressEqual } from "viem";
import { Refusal } from "./input";
import { PERIODS, type Payment } from "./payment";
import { network, tokens } from "./settings";
import type { Connection } from "./wallet";
import { limit, number } from "./wording";

export interface Abandoned {
  /** In words. */
  limits: string[];
  /** The wallet's transactions that end them. */
  transactions: ditto.Call[];
}

/** A browser that blocks storage remembers grants until the page is closed. */
function openStorage(): Record<string, string> {
  try {
    return localStorage;
  } catch {
    return {};
  }
}

const storage = openStorage();
const prefix = ({ account }: Connection): string => `grant ${network.chainId} ${account} `;

export async function requestGrant(connection: Connection, payment: Payment, text: string): Promise<{ context: Hex }> {
  const { client, account } = connection;
  const { token, amount, period } = payment;
  try {
    const terms = { token, amount, periodSeconds: PERIODS[period], exact: true };
    const grant = await ditto.requestGrant(client, { network, account, ...terms });
    storage[prefix(connection) + grant.context] = text;
    return grant;
  } catch (error) {
    if (!(error instanceof ditto.FieldError)) throw error;
    if (error.field === "client")
      throw new Refusal("This wallet cannot set spending limits. Use a current version of MetaMask.");
    if (error.grant) storage[prefix(connection) + error.grant.context] = "the amount that you set in your wallet";
    throw new Refusal(
      "Your wallet did not set the limit that this payment needs. End that limit, and try again without changing it.",
    );
  }
}

/** The remembered grants that are open and unused, except for one that is about to be published. */
export async function abandoned(connection: Connection, except?: Hex): Promise<Abandoned> {
  const { client, account } = connection;
  const own = prefix(connection);
  const keys = Object.keys(storage).filter((key) => key.startsWith(own) && key !== own + except);
  const found: Abandoned = { limits: [], transactions: [] };
  if (keys.length === 0) return found;
  // A publication may be mined although the wallet reported an error, so the chain decides.
  const { grants: used = [] } = await ditto.prepareEndGrants(client, { network, account });
  const endings = async (contexts: Hex[]) =>
    (await ditto.prepareEndGrants(client, { network, account, contexts })).transactions;
  // A grant can be encoded in several ways, but only one call ends it.
  const ofUsed = await endings(used.map(({ context }) => context));
  for (const key of keys) {
    const [ending] = await endings([key.slice(own.length) as Hex]);
    if (ending && !ofUsed.some(({ data }) => data === ending.data)) {
      found.limits.push(storage[key]);
      found.transactions.push(ending);
    } else {
      delete storage[key];
    }
  }
  return found;
}

/** A plan that also ends the abandoned grants. Ending one twice would revert. */
export function alsoEnding<P extends ditto.Plan>(plan: P, { transactions }: Abandoned): P {
  const added = transactions.filter(({ data }) => !plan.transactions.some((planned) => planned.data === data));
  return { ...plan, transactions: [...plan.transactions, ...added] };
}

export async function describeGrant({ client }: Connection, grant: ditto.OpenGrant): Promise<string> {
  const { token, allowance, periodSeconds } = grant;
  const name = token && Object.keys(tokens).find((known) => isAddressEqual(tokens[known], token));
  if (!token || !name || !periodSeconds || periodSeconds % PERIODS.day !== 0) return grant.text;
  const decimals = await client.readContract({ address: token, abi: erc20Abi, functionName: "decimals" });
  return limit(`${number(allowance, decimals)} ${name}`, periodSeconds);
}
