// The connection to the user's wallet.
import { prepareAccount } from "@ditto/workflow/actions";
import { type EIP1193Provider, createWalletClient, custom, publicActions } from "viem";
import { Refusal } from "./input";
import { network } from "./settings";

export type Connection = Awaited<ReturnType<typeof connect>>;

export const provider = () => (window as { ethereum?: EIP1193Provider }).ethereum;

/** `account` makes the owner's payments. `creation` is empty once it exists. */
export async function connect() {
  const wallet = provider();
  if (!wallet) throw new Refusal("This browser has no wallet. Install MetaMask, or open this page in its app.");
  const [owner] = await wallet.request({ method: "eth_requestAccounts" });
  if (!owner) throw new Refusal("Unlock your wallet, and try again.");
  const client = createWalletClient({ account: owner, transport: custom(wallet), pollingInterval: 1000 }).extend(
    publicActions,
  );
  if ((await client.getChainId()) !== network.chainId) await client.switchChain({ id: network.chainId });
  const creation = await prepareAccount(client, { network, owner });
  return { client, owner, account: creation.account, creation };
}

/** Whether `connect` works without asking the user. */
export async function isConnected(): Promise<boolean> {
  const wallet = provider();
  if (!wallet) return false;
  const [accounts, chain] = await Promise.all([
    wallet.request({ method: "eth_accounts" }),
    wallet.request({ method: "eth_chainId" }),
  ]);
  return accounts.length > 0 && Number(chain) === network.chainId;
}
